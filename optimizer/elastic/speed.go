package elastic

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model/throughput"
)

// How far log speeds may be off the mean of their size.
const (
	// spike is twice the noise of a minute; a report that is further off counts as so far.
	// One wrong report must not move a job.
	spike = 2 * throughput.SampleSD
	// wrong is so far that either the report or the mean is: about a factor of two.
	wrong = 2 * spike
	// calm is the minutes after which the mean counts as known.
	calm = 2
)

// sample is a log speed as it was reported for some minutes, and the part of it that a straggler cost.
type sample struct{ log, minutes, straggling float64 }

// speed adds a measured speed to those of its size. What was measured with another number
// of servers says nothing any more.
func (s *running) speed(r Report, minutes, straggling float64) {
	if minutes <= 0 {
		return
	}
	s.forgetBorrowedSpeeds()
	s.Speeds = slices.DeleteFunc(s.Speeds, func(v Speed) bool { return otherServers(v.Servers, r.Servers) })
	if len(s.Speeds) == 0 {
		s.forgetSlowdown()
		s.restartTimeline()
	}
	if s.Deviation.Workers != r.Workers {
		s.Deviation = Deviation{}
	}
	if s.Slowdown == 0 {
		s.Speeds = s.usualSpeeds()
	}
	x := sample{log: math.Log(s.pushes(r)), minutes: minutes, straggling: straggling}
	if v := s.speedOf(r.Workers); v != nil {
		v.Servers = cmp.Or(r.Servers, v.Servers)
		if known := v.Minutes >= calm && v.Against == 0; known {
			s.track(v, r.Time, x)
		} else {
			if restarted := v.add(s.withoutSlowdown(x)); restarted {
				s.restartTimeline()
			}
		}
		return
	}
	if len(s.Speeds) >= maxSpeeds { // the size that was measured least tells least
		least := slices.MinFunc(s.Speeds, func(a, b Speed) int { return cmp.Compare(a.Minutes, b.Minutes) })
		s.Speeds = slices.DeleteFunc(s.Speeds, func(v Speed) bool { return v == least })
	}
	v := Speed{Workers: r.Workers, Servers: r.Servers, Slowed: s.Slowdown < 0}
	v.restart(s.withoutSlowdown(x))
	s.Speeds = append(s.Speeds, v)
}

// reported is the mean log speed before the correction for stragglers.
func (v *Speed) reported() float64 { return v.Log - v.Straggling }

// restart replaces the measurement by one sample.
func (v *Speed) restart(x sample) {
	v.Minutes, v.Against = x.minutes, 0
	v.Log, v.Straggling = x.log+x.straggling, x.straggling
}

// add a log speed to the mean. The first ones after a start may be all wrong, as while a
// graph compiles or a checkpoint is loaded: a mean gives way to reports in a row that
// contradict it once they are half of all (as in Boyer and Moore's majority vote).
func (v *Speed) add(x sample) (restarted bool) {
	off, minutes := x.log-v.reported(), x.minutes
	switch {
	case math.Abs(off) <= wrong:
		v.Against = 0
	case v.Against*off < 0:
		v.Against = math.Copysign(minutes, off)
	default:
		v.Against += math.Copysign(minutes, off)
	}
	if 2*math.Abs(v.Against) >= v.Minutes+minutes {
		v.restart(x)
		return true
	}
	if v.Minutes >= calm {
		off = min(max(off, -spike), spike)
	}
	v.Minutes = min(v.Minutes+minutes, maxMinutes)
	moreStraggling := (x.straggling - v.Straggling) * minutes / v.Minutes
	v.Log += off*minutes/v.Minutes + moreStraggling
	v.Straggling = max(v.Straggling+moreStraggling, 0)
	return false
}

// speedOf so many workers; nil if it was not measured.
func (s *JobState) speedOf(workers int) *Speed {
	i := slices.IndexFunc(s.Speeds, func(v Speed) bool { return v.Workers == workers })
	if i < 0 {
		return nil
	}
	return &s.Speeds[i]
}

// doubtful says that the speed of the size that runs is not known yet: it was hardly
// measured, or the last reports contradict the others.
func (s *running) doubtful() bool {
	v := s.speedOf(s.Last.Workers)
	deviates := s.Deviation.Minutes >= calm
	return v != nil && (v.Minutes < calm || math.Abs(v.Against) >= calm || deviates)
}

// pushes a second of a report; rounds a second where workers share a kept batch.
func (s *running) pushes(r Report) float64 { return s.pushesOf(r.StepsPerSecond, r.Workers) }

// pushesOf converts the steps of so many workers to pushes.
func (s *running) pushesOf(steps float64, workers int) float64 {
	if s.Job.GlobalBatch > 0 {
		return steps
	}
	return s.Job.Mode.Pushes(steps, workers)
}

// otherServers says that two numbers of servers, of which 0 is unknown, differ.
func otherServers(a, b int) bool { return a != b && a > 0 && b > 0 }

// servers that speeds were measured with, whatever the plan has; as planned where reports
// do not tell.
func (s *JobState) servers() int {
	for _, v := range s.Speeds {
		if v.Servers > 0 {
			return v.Servers
		}
	}
	return s.Plan.Servers.Replicas
}
