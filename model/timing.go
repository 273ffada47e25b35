package model

import (
	"fmt"
	"slices"
	"strings"
)

// Timing is what a run's source knows about its runtime. It is private, and no part of the run's ID.
type Timing int

// The timings of a run. Their numbers are stored.
const (
	// TimingMeasured is a runtime that nothing is known against.
	TimingMeasured Timing = iota
	// TimingStated is a runtime that a trial stated itself, in place of the time that its command took.
	TimingStated
	// TimingRestarted is the runtime of the last attempt of a run that was requeued or restarted.
	TimingRestarted
	// TimingAmbiguous is a difference of local times, one of which is in an hour that the clocks repeated or skipped.
	TimingAmbiguous
	// TimingClockGap is a runtime on which the wall and monotonic clocks disagree, as when the computer slept.
	TimingClockGap
	// TimingUnstated is the runtime of a trial that could have stated one, and did not.
	TimingUnstated
	// TimingExtrapolated is a runtime that follows from the speed of a short trial. No run took that long.
	TimingExtrapolated
)

var timingNames = []string{"measured", "stated", "restarted", "ambiguous", "clock-gap", "unstated", "extrapolated"}

// Partial reports whether the runtime may not cover the whole run. Such a run is no measurement.
func (t Timing) Partial() bool {
	return t == TimingRestarted || t == TimingAmbiguous || t == TimingClockGap
}

func (t Timing) known() bool { return t >= 0 && int(t) < len(timingNames) }

// String returns measured, stated, restarted, ambiguous, clock-gap, unstated or extrapolated.
func (t Timing) String() string {
	if !t.known() {
		return fmt.Sprintf("timing(%d)", int(t))
	}
	return timingNames[t]
}

// ParseTiming reverses [Timing.String].
func ParseTiming(s string) (Timing, error) {
	i := slices.Index(timingNames, s)
	if i < 0 {
		return 0, invalid("timing", "must be one of %s: %q", strings.Join(timingNames, ", "), Clip(s))
	}
	return Timing(i), nil
}
