package elastic

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// A change of speed at an unchanged size, as from a slow host, is an event of the job and says
// nothing about the size. JobState.Speeds keep their values from before the event, and
// JobState.Slowdown applies to all sizes alike.
const (
	// establishedMinutes at a size are needed before a deviation can count as a change.
	establishedMinutes = 4
	// A change is confirmed after confirmingMinutes and confirmingReports in a row. Noise of
	// throughput.SampleSD per minute exceeds spike for that long once in about 100,000 minutes.
	confirmingMinutes, confirmingReports = 5, 3
	// A rise in speed within warmUpMinutes at a size ends its warm-up, such as a compilation.
	warmUpMinutes = 10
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
}

func (d *Deviation) add(off, minutes float64) {
	d.Reports++
	d.Minutes += minutes
	d.Log += (off - d.Log) * minutes / d.Minutes
}

// continuedBy uses a lower threshold than the first report needs, so that noise does not hide a change.
func (d *Deviation) continuedBy(off float64) bool {
	return off*d.Log > 0 && math.Abs(off) > negligible
}

func (d *Deviation) complete() bool {
	return d.Minutes >= confirmingMinutes && d.Reports >= confirmingReports
}

// track takes a log speed at an established size, and holds back deviating reports until it is
// known whether they are noise or a change.
func (s *running) track(v *Speed, at time.Time, log, minutes float64) {
	off := log - v.Log - s.Slowdown
	if !s.Deviation.continuedBy(off) {
		s.dismissDeviation()
	}
	if s.Deviation.Reports == 0 && math.Abs(off) <= spike {
		s.absorb(v, off, minutes)
		return
	}
	s.Deviation.Workers = v.Workers
	s.Deviation.add(off, minutes)
	switch {
	case !s.Deviation.complete():
	case math.Abs(s.Deviation.Log) <= spike:
		s.dismissDeviation()
	default:
		s.confirmDeviation(v, at)
	}
}

// absorb takes an ordinary measurement that is off the expected log speed by some amount. During
// a slowdown, it refines the slowdown and leaves the size's usual speed alone.
func (s *running) absorb(v *Speed, off, minutes float64) {
	off = min(max(off, -spike), spike)
	if s.Slowdown == 0 || v.Slowed {
		v.add(v.Log+off, minutes)
		return
	}
	const memoryMinutes = 15
	s.setSlowdown(s.Slowdown + off*minutes/(minutes+memoryMinutes))
}

// dismissDeviation treats the reports that were held back as noise.
func (s *running) dismissDeviation() {
	d := s.Deviation
	s.Deviation = Deviation{}
	if v := s.speedOf(d.Workers); v != nil {
		s.absorb(v, d.Log, d.Minutes)
	}
}

// confirmDeviation records the reports that were held back as a change of speed at v's size.
func (s *running) confirmDeviation(v *Speed, at time.Time) {
	d := s.Deviation
	s.Deviation = Deviation{}
	if warmedUp := d.Log > 0 && s.Slowdown == 0 && v.Minutes < warmUpMinutes; warmedUp {
		v.Log += d.Log
		v.Minutes = d.Minutes
		return
	}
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

// slowdownText is the end of every reason while the job is slower than usual.
func (s *JobState) slowdownText() string {
	if s.Slowdown == 0 {
		return ""
	}
	return fmt.Sprintf("; the job is %s than earlier in this run: check for a slow host", relativeSpeed(s.Slowdown))
}

func (s *JobState) checkSlowdown() error {
	const maxLog = 200 // twice that of a speed
	d := s.Deviation
	slowdownValid := s.Slowdown <= 0 && s.Slowdown > -maxLog
	logsValid := math.Abs(d.Log) < maxLog && math.Abs(s.SpeedChange.Log) < maxLog
	deviationValid := d == Deviation{} || d.Reports > 0 && d.Minutes > 0 && d.Minutes <= maxMinutes
	if !slowdownValid || !logsValid || !deviationValid {
		return fmt.Errorf("a change of speed is out of range: %w", ErrInvalid)
	}
	return nil
}
