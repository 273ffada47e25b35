package elastic

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model/stats"
)

// Pause is the time that recurring pauses, such as evaluations and checkpoints, add to a job on one size.
type Pause struct {
	Workers int `json:"workers"`
	// Seconds per push; 0 if no pause recurred.
	Seconds float64 `json:"seconds"`
	// Pushes is the work over which that was measured.
	Pushes float64 `json:"pushes"`
}

func (p Pause) valid() bool {
	return p.Workers >= 1 && p.Workers <= MaxReplicas && p.Seconds <= maxSeconds && Span{p.Pushes, p.Seconds}.valid()
}

func invalidPause(p Pause) bool { return !p.valid() }

// ownPauses returns what the job has measured of its pauses, the latest size last.
func (s *JobState) ownPauses() []Pause {
	t := s.Timeline
	v := s.speedOf(t.Workers)
	if v == nil || t.Total.Pushes == 0 {
		return s.Pauses
	}
	progress, _ := (&running{JobState: JobState{Job: s.Job}}).progress(*s.Last)
	latest := t.pause(math.Exp(-v.reported()), progress == 1)
	sameSize := func(p Pause) bool { return p.Workers == t.Workers }
	if latest.Seconds == 0 && slices.ContainsFunc(s.Pauses, func(p Pause) bool { return sameSize(p) && p.Seconds > 0 }) {
		return s.Pauses // the job has returned to this size, and may not have paused yet
	}
	others := slices.DeleteFunc(slices.Clone(s.Pauses), sameSize)
	return append(others[max(len(others)-maxSpeeds+1, 0):], latest)
}

// pausesOf returns the pauses to expect after jobs of one description, which are oldest first, by ascending size.
// Only sizes that paused are listed: a size that did not may have run too briefly, or before the evaluations were added.
func pausesOf(jobs []Summary) (expected []Pause) {
	// consideredRuns lets a job that has become much shorter forget its long runs.
	const consideredRuns, minWorkShare = 10, .1
	var measured []Pause
	var longest float64
	for _, s := range jobs[max(len(jobs)-consideredRuns, 0):] {
		for _, p := range s.Pauses {
			measured, longest = append(measured, p), max(longest, p.Pushes)
		}
	}
	bySize := map[int][]float64{}
	var latest Pause
	runsWithout := 0
	for _, p := range measured {
		switch {
		case p.Pushes < minWorkShare*longest: // a smoke test has a whole evaluation for a few steps
		case p.Seconds > 0:
			bySize[p.Workers] = append(bySize[p.Workers], p.Seconds)
			latest, runsWithout = p, 0
		case p.Pushes >= latest.Pushes/2:
			if runsWithout++; runsWithout == 2 { // as for speeds, a lasting change takes effect after two runs
				clear(bySize)
			}
		}
	}
	for _, n := range slices.Sorted(maps.Keys(bySize)) {
		expected = append(expected, Pause{Workers: n, Seconds: stats.Median(recent(bySize[n])), Pushes: longest})
	}
	return expected[:min(len(expected), maxSpeeds)]
}

// pauses returns those of the jobs behind the curve. Those of another batch are converted for the worse case:
// pauses after so many steps if the batch is smaller now, and after so many samples if it is larger.
func (c pastCurve) pauses(j Job) []Pause {
	if len(c.identical) > 0 || len(c.similar) == 0 {
		return pausesOf(c.identical)
	}
	pauses := pausesOf(c.similar)
	for i := range pauses {
		pauses[i].Seconds = min(pauses[i].Seconds*max(j.batch()/c.similar[0].job().batch(), 1), maxSeconds)
	}
	return pauses
}

// knownPauses returns the job's own pauses, and those of past jobs on the other sizes, by ascending size.
func (s *JobState) knownPauses() []Pause {
	known := slices.DeleteFunc(slices.Clone(s.ownPauses()), func(p Pause) bool { return p.Seconds == 0 })
	for _, past := range s.PastPauses {
		if !slices.ContainsFunc(known, func(p Pause) bool { return p.Workers == past.Workers }) {
			known = append(known, past)
		}
	}
	slices.SortFunc(known, func(a, b Pause) int { return cmp.Compare(a.Workers, b.Workers) })
	return known
}

// pauseAt returns the seconds of pauses per push on n workers. Between the two nearest known sizes, it is a + b/n:
// a part that workers share, as an evaluation, and one that they do not, as a checkpoint. So it is the same on all
// sizes until two have paused, and shrinks beyond them only as far as they show.
func pauseAt(ascending []Pause, n int) float64 {
	switch len(ascending) {
	case 0:
		return 0
	case 1:
		return ascending[0].Seconds
	}
	i, _ := slices.BinarySearchFunc(ascending, n, func(p Pause, n int) int { return cmp.Compare(p.Workers, n) })
	i = min(max(i, 1), len(ascending)-1)
	below, above := ascending[i-1], ascending[i]
	share := func(workers int) float64 { return 1 / float64(workers) }
	shared := (below.Seconds - above.Seconds) / (share(below.Workers) - share(above.Workers))
	nearest := above
	if n < above.Workers {
		nearest = below
	}
	if n < below.Workers || n > above.Workers {
		shared = min(max(shared, 0), nearest.Seconds/share(nearest.Workers))
	}
	return nearest.Seconds + shared*(share(n)-share(nearest.Workers))
}

// slowedBy returns a log speed with some seconds added to each push.
func slowedBy(log, seconds float64) float64 { return log - math.Log1p(seconds*math.Exp(log)) }

// withPauses converts a known log speed of n workers to the one over a whole run. Slow bursts that recur
// are part of both the known speed and the pauses, so only the larger of the two losses counts.
func (s *running) withPauses(n int, log float64) float64 {
	if s.posterior(); len(s.pauses) == 0 {
		return log
	}
	bursts := s.slowdownWithBursts() - s.Slowdown
	return min(log, slowedBy(log-bursts, pauseAt(s.pauses, n)))
}

// pauseShare is the share of the time on n workers that goes to pauses.
func (s *running) pauseShare(n int) float64 {
	return pauseAt(s.pauses, n) * math.Exp(s.logSpeed(n))
}

// WithPauses returns the curve with the speeds over a whole run, instead of those between its pauses.
func (c Curve) WithPauses() Curve {
	c.Speeds = slices.Clone(c.Speeds)
	for i, v := range c.Speeds {
		c.Speeds[i].Log = slowedBy(v.Log, pauseAt(c.Pauses, v.Workers))
	}
	c.Pauses = nil
	return c
}

func (s *JobState) checkPauses() error {
	tooMany := max(len(s.Pauses), len(s.PastPauses)) > maxSpeeds
	if tooMany || !s.Timeline.valid() || slices.ContainsFunc(slices.Concat(s.Pauses, s.PastPauses), invalidPause) {
		return fmt.Errorf("a pause is out of range: %w", ErrInvalid)
	}
	return nil
}
