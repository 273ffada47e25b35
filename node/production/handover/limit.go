package handover

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/node/platform/slurm"
)

// margin covers the start-up that a short trial omits, and the error of its speed, which has been up to 8%.
const margin = 1.25

// Point is the runtime on a size.
type Point struct {
	Size    int
	Seconds float64
}

// Curve has at least one point, by rising size.
type Curve []Point

// IsValid reports whether a stored curve can be used.
func (c Curve) IsValid() bool {
	previous := 0
	for _, p := range c {
		if p.Size <= previous || p.Seconds <= 0 {
			return false
		}
		previous = p.Size
	}
	return len(c) > 0
}

// SecondsOn interpolates in log space. Beyond the points, it errs towards good scaling, which overstates
// how much slower a smaller size is.
func (c Curve) SecondsOn(size int) float64 {
	at, isPoint := slices.BinarySearchFunc(c, size, func(p Point, size int) int { return cmp.Compare(p.Size, size) })
	if isPoint {
		return c[at].Seconds
	}
	at = min(at, len(c)-1)
	nearest, slope := c[at], -1.0
	if at > 0 {
		below := c[at-1]
		slope = math.Log(nearest.Seconds/below.Seconds) / math.Log(float64(nearest.Size)/float64(below.Size))
	}
	if size > nearest.Size {
		slope = min(max(slope, -1), 0)
	}
	return nearest.Seconds * math.Pow(float64(size)/float64(nearest.Size), slope)
}

// Times returns the curve of a job with a multiple of the work.
func (c Curve) Times(factor float64) Curve {
	scaled := slices.Clone(c)
	for i := range scaled {
		scaled[i].Seconds *= factor
	}
	return scaled
}

// Limit is a job's time limit, with the runtimes that its search implies. The zero value changes nothing.
type Limit struct {
	// Seconds is the limit that was chosen for OwnSize, and MaxSeconds the longest that the job can have; 0 is none.
	Seconds, MaxSeconds float64
	OwnSize             int
	Curve               Curve
	// IsWholeRun is false if only the ratios of the curve's runtimes are meaningful.
	IsWholeRun bool
	// HasWholeTrials is true if the curve's sizes have completed the present script, so that their runtimes need no margin.
	HasWholeTrials bool
	// RaisesOnlyIfNeeded is true if the job gets no spare time for other inputs, as when an unknown maximum might refuse it.
	RaisesOnlyIfNeeded bool
	// Stop is the program's own limit, which cannot be raised.
	Stop slurm.Stop
}

// SecondsOn returns the limit for a size. A slower size keeps the job's share of spare time, since the next input may need it.
// A raised limit is in whole minutes.
func (l Limit) SecondsOn(size int) float64 {
	mayRaise := !l.RaisesOnlyIfNeeded || l.needed(size) > l.Seconds
	if l.isUnaffected(size) || l.scaled(size) <= l.Seconds || !mayRaise {
		return l.Seconds
	}
	const minute = 60
	return min(minute*math.Ceil(l.scaled(size)/minute), l.longest())
}

// ShareOn returns how much of the work that fits the limit on the job's own size also fits on another, up to 1.
func (l Limit) ShareOn(size int) float64 {
	if l.isUnaffected(size) {
		return 1
	}
	return min(l.SecondsOn(size)/l.scaled(size), 1)
}

// isUnaffected reports whether a size has no bearing on the limit, as for a job that always runs until its time is over.
func (l Limit) isUnaffected(size int) bool {
	if l.Seconds == 0 || size >= l.OwnSize || l.runsInParts() {
		return true
	}
	return l.IsWholeRun && l.Curve.SecondsOn(l.OwnSize) > margin*l.Seconds
}

func (l Limit) fits(size int) bool { return l.needed(size) <= l.longest() && !l.StopsEarly(size) }

// StopsEarly reports whether the program may reach its own limit on a size, although it finishes on the job's own.
func (l Limit) StopsEarly(size int) bool {
	l.Seconds = l.Stop.Seconds
	return l.needed(size) > l.Seconds
}

// runsInParts reports whether the program stops before its work is done even on the job's own size.
func (l Limit) runsInParts() bool {
	if l.Stop.Seconds == 0 {
		return false
	}
	if !l.IsWholeRun {
		return l.Stop.MayResume
	}
	return l.Curve.SecondsOn(l.OwnSize) > margin*l.Stop.Seconds
}

func (l Limit) longest() float64 { return max(cmp.Or(l.MaxSeconds, math.Inf(1)), l.Seconds) }

func (l Limit) scaled(size int) float64 {
	return l.Seconds * l.Curve.SecondsOn(size) / l.Curve.SecondsOn(l.OwnSize)
}

// needed returns the shortest limit under which a size is safe, or as safe as the job's own.
func (l Limit) needed(size int) float64 {
	switch {
	case l.isUnaffected(size):
		return l.Seconds
	case !l.IsWholeRun:
		return l.scaled(size)
	case l.HasWholeTrials:
		return min(l.Curve.SecondsOn(size), l.scaled(size))
	}
	return min(margin*l.Curve.SecondsOn(size), l.scaled(size))
}
