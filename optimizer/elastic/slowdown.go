package elastic

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model/throughput"
)

// A change of speed at an unchanged size, as from a slow host, is an event of the job and says
// nothing about the size. So only undisturbed reports measure a size: once it has run at one speed
// for calm minutes, reports that deviate never enter JobState.Speeds. They become JobState.Slowdown
// if they last and JobState.LostShare if they do not, and both apply to all sizes alike.
const (
	// A change is confirmed after confirmingMinutes and confirmingReports in a row. Noise of
	// throughput.SampleSD per minute exceeds spike for that long once in about 100,000 minutes.
	confirmingMinutes, confirmingReports = 5, 3
	// A rise in speed within warmUpMinutes at a size ends its warm-up, such as a compilation.
	warmUpMinutes = 10
	// clearRise is three standard errors of the difference of two means of calm minutes each.
	clearRise = 3 * throughput.SampleSD
	// memoryMinutes is the time over which a slowdown is averaged.
	memoryMinutes = 15
	// negligible is the log of the largest slowdown that counts as a recovery: 14%.
	negligible = spike / 2
)

// SpeedChange is a confirmed change of a job's speed at an unchanged size.
type SpeedChange struct {
	Time    time.Time `json:"time"`
	Workers int       `json:"workers"`
	// Log is ln(speed after / speed before).
	Log float64 `json:"log"`
}

// String describes the change.
func (c SpeedChange) String() string {
	return fmt.Sprintf("it became %s on the same %s", relativeSpeed(c.Log), workers(c.Workers))
}

// relativeSpeed words the logarithm of a ratio of speeds, as in "30% slower".
func relativeSpeed(log float64) string { return change{gain: math.Expm1(log)}.speed() }

// Deviation is the latest reports in a row that were all faster or all slower than expected.
type Deviation struct {
	Workers int     `json:"workers"`
	Reports int     `json:"reports"`
	Minutes float64 `json:"minutes"`
	// Log is the mean of ln(reported speed / expected speed).
	Log float64 `json:"log"`
	// Straggling is the mean log speed that the reports lost to a straggler.
	Straggling float64 `json:"straggling,omitempty"`
}

func (d *Deviation) add(off float64, x sample) {
	d.Reports++
	d.Minutes += x.minutes
	weight := x.minutes / d.Minutes
	d.Log += (off - d.Log) * weight
	d.Straggling += (x.straggling - d.Straggling) * weight
}

// continuedBy uses a lower threshold than the first report needs, so that noise does not hide a change.
func (d *Deviation) continuedBy(off float64) bool {
	return off*d.Log > 0 && math.Abs(off) > negligible
}

func (d *Deviation) complete() bool {
	return d.Minutes >= confirmingMinutes && d.Reports >= confirmingReports
}

// track takes a sample of a size whose speed is known, and holds back deviating ones until it is
// clear whether they are noise, a burst or a change.
func (s *running) track(v *Speed, at time.Time, x sample) {
	off := x.log - v.reported() - s.Slowdown
	if !s.Deviation.continuedBy(off) {
		s.dismissDeviation(v)
	}
	if s.Deviation.Reports == 0 && math.Abs(off) <= spike {
		s.absorb(v, off, x.minutes, x.straggling)
		return
	}
	s.Deviation.Workers = v.Workers
	s.Deviation.add(off, x)
	switch {
	case s.wasMeasuredTooSlow(v):
		s.measureAgain(v)
	case !s.Deviation.complete():
	case math.Abs(s.Deviation.Log) <= spike:
		s.dismissDeviation(v)
	default:
		s.confirmDeviation(at)
	}
}

// absorb takes an ordinary measurement that is off the expected log speed by some amount. During
// a slowdown, it refines the slowdown and leaves the size's usual speed alone.
func (s *running) absorb(v *Speed, off, minutes, straggling float64) {
	s.lose(0, minutes)
	if s.Slowdown == 0 || v.Slowed {
		reported := sample{log: v.reported() + s.Slowdown + off, minutes: minutes, straggling: straggling}
		v.add(s.withoutSlowdown(reported))
		return
	}
	s.setSlowdown(s.Slowdown + off*minutes/(minutes+memoryMinutes))
}

// withoutSlowdown corrects a sample for the current slowdown, which includes the cost of a straggler.
func (s *running) withoutSlowdown(x sample) sample {
	if s.Slowdown < 0 {
		x.log -= s.Slowdown
		x.straggling = 0
	}
	return x
}

// lose updates LostShare with minutes in which the job lost a share of its expected speed.
func (s *running) lose(share, minutes float64) {
	const maxShare = .99 // keeps the logarithm of the rest finite
	s.LostShare += (min(share, maxShare) - s.LostShare) * minutes / (minutes + memoryMinutes)
}

// dismissDeviation ends a deviation that was too small or too short to be a change.
func (s *running) dismissDeviation(v *Speed) {
	d := s.Deviation
	s.Deviation = Deviation{}
	switch {
	case d.Reports == 0:
	case math.Abs(d.Log) <= spike:
		s.absorb(v, d.Log, d.Minutes, d.Straggling)
	case d.Reports == 1: // a pause or a hang, which the timeline tells apart
	default:
		s.lose(max(-math.Expm1(d.Log), 0), d.Minutes)
	}
}

// wasMeasuredTooSlow reports whether the deviation shows that v's own measurement was the disturbed
// one, because the speed has risen above it after a warm-up or a straggler.
func (s *running) wasMeasuredTooSlow(v *Speed) bool {
	d := s.Deviation
	rise := s.Slowdown + d.Log
	mayBeDisturbed := v.Minutes < warmUpMinutes || v.Straggling > negligible
	clearAndRepeated := rise > clearRise && d.Minutes >= calm && d.Reports > 1
	lasting := rise > negligible && d.Log > spike && d.complete()
	return mayBeDisturbed && (clearAndRepeated || lasting)
}

// measureAgain replaces v's measurement by the reports that were held back.
func (s *running) measureAgain(v *Speed) {
	d := s.Deviation
	v.restart(sample{log: v.reported() + s.Slowdown + d.Log, minutes: d.Minutes, straggling: d.Straggling})
	v.Slowed = false
	s.forgetSlowdown()
	s.restartTimeline()
}

// confirmDeviation records the reports that were held back as a change of speed.
func (s *running) confirmDeviation(at time.Time) {
	d := s.Deviation
	s.Deviation = Deviation{}
	s.SpeedChange = SpeedChange{Time: at, Workers: d.Workers, Log: d.Log}
	s.setSlowdown(s.Slowdown + d.Log)
}

// setSlowdown sets the log ratio of the job's current and usual speeds. A speed above the usual
// one becomes the usual one at all sizes.
func (s *running) setSlowdown(log float64) {
	if log < -negligible {
		s.Slowdown = log
		return
	}
	s.Slowdown = 0
	if log > negligible {
		s.restartTimeline()
	}
	for i := range s.Speeds {
		v := &s.Speeds[i]
		if log > negligible {
			v.Log += log
		}
		if v.Workers == s.Last.Workers { // later reports measure it undisturbed
			v.Slowed = false
		}
	}
}

// usualSpeeds omits the sizes that ran only during a slowdown, whose cause may not have affected them.
func (s *JobState) usualSpeeds() []Speed {
	return slices.DeleteFunc(slices.Clone(s.Speeds), func(v Speed) bool { return v.Slowed })
}

// slowdownWithBursts is ln(current speed / usual speed), including slow bursts unless they are negligible.
func (s *JobState) slowdownWithBursts() float64 {
	if bursts := math.Log1p(-s.LostShare); bursts < -negligible {
		return s.Slowdown + bursts
	}
	return s.Slowdown
}

// lag is ln(current speed / speed in Speeds) at every size, at most 0.
func (s *JobState) lag() float64 {
	lag := s.slowdownWithBursts()
	if s.Last == nil {
		return lag
	}
	for _, v := range s.ownSpeeds() {
		if v.Workers == s.Last.Workers {
			lag -= v.Straggling
		}
	}
	return lag
}

// forgetSlowdown is for when the speeds that it is relative to are discarded.
func (s *JobState) forgetSlowdown() {
	s.Slowdown, s.LostShare, s.Deviation = 0, 0, Deviation{}
}

// slowdownText is the end of every reason while the job is slower than usual.
func (s *JobState) slowdownText() string {
	if lag := s.slowdownWithBursts(); lag < 0 {
		return fmt.Sprintf("; the job is %s than earlier in this run: %s", relativeSpeed(lag), s.whatToCheck())
	}
	if lag := s.lagBehindPast(); lag < -spike {
		return fmt.Sprintf("; the job is %s than earlier runs of this size: %s", relativeSpeed(lag), s.whatToCheck())
	}
	return ""
}

// whatToCheck names the workers that keep being slow, since a launcher may ignore a plan to replace them.
func (s *JobState) whatToCheck() string {
	var slow []string
	for _, v := range s.Slow {
		if v.Times >= confirmingReports {
			slow = append(slow, v.Pod)
		}
	}
	if len(slow) == 0 {
		return "check for a slow host"
	}
	return "check " + named(slow)
}

// lagBehindPast is ln(reported speed / speed of identical past jobs) at the running size, or 0 if either is unknown.
func (s *JobState) lagBehindPast() float64 {
	if s.Last == nil {
		return 0
	}
	own := s.speedOf(s.Last.Workers)
	if own == nil || own.Minutes < calm {
		return 0
	}
	for _, past := range onlyMeasured(s.comparablePast()) {
		if past.Workers == own.Workers {
			return own.reported() - past.Log
		}
	}
	return 0
}

func (s *JobState) checkSlowdown() error {
	const maxLog = 200 // twice that of a speed
	d := s.Deviation
	slowdownValid := s.Slowdown <= 0 && s.Slowdown > -maxLog
	lostShareValid := s.LostShare >= 0 && s.LostShare < 1
	logsValid := math.Abs(d.Log) < maxLog && math.Abs(s.SpeedChange.Log) < maxLog
	lengthValid := d.Reports > 0 && d.Minutes > 0 && d.Minutes <= maxMinutes
	stragglingValid := d.Straggling >= 0 && d.Straggling < maxLog
	deviationValid := d == Deviation{} || lengthValid && stragglingValid
	if !slowdownValid || !lostShareValid || !logsValid || !deviationValid {
		return fmt.Errorf("a change of speed is out of range: %w", ErrInvalid)
	}
	return nil
}
