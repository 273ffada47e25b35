package wrapper

import (
	"time"

	"github.com/karasu-project/karasu/model"
)

// The monotonic clock stops while a computer sleeps, and the wall clock jumps when it is set. A remote job goes on in
// either case, so a runtime is trusted only if the two agree, within the larger of these tolerances.
const (
	clockTolerance      = 5 * time.Second
	clockShareTolerance = 0.02
)

// elapsed is the time that has passed on each clock.
type elapsed struct{ monotonic, wall time.Duration }

// since reads the clocks.
func (j *Job) since(start time.Time) elapsed {
	now := time.Now()
	return elapsed{monotonic: now.Sub(start), wall: now.Round(0).Sub(start.Round(0)) + j.simulatedSleep}
}

// seconds is the time for which the command has certainly run.
func (e elapsed) seconds() float64 { return max(e.monotonic, time.Millisecond).Seconds() }

// longestSeconds is the time for which it may have run.
func (e elapsed) longestSeconds() float64 { return max(e.seconds(), e.wall.Seconds()) }

func (e elapsed) timing() model.Timing {
	tolerance := max(clockTolerance, time.Duration(clockShareTolerance*float64(e.monotonic)))
	if (e.wall - e.monotonic).Abs() > tolerance {
		return model.TimingClockGap
	}
	return model.TimingMeasured
}

// whyPartial explains a timing that may not cover the whole run, and is "" for any other.
func whyPartial(t model.Timing) string {
	switch t {
	case model.TimingRestarted:
		return "the job was requeued, and Slurm reports only the time of its last attempt"
	case model.TimingClockGap:
		return "this computer slept or its clock was set while the command ran; a runtime in $" + runtimeVariable + " would still count"
	}
	return ""
}

// WhyPartial returns why the trial's runtime may not cover its whole run, or "".
func (e Ending) WhyPartial() string { return whyPartial(e.Timing) }
