package model

import (
	"cmp"
	"math"
	"slices"
)

// This file and plausibility.go decide what runs and summaries mean. Every model, the publisher and
// the pages read them through these functions.

// PrevailingOutcome interprets the runs of one configuration, given their numbers by outcome. It is
// Failed if more failed than completed, else Timeout if at least as many were stopped as completed,
// and else OK.
func PrevailingOutcome(ok, failed, timeout int) Outcome {
	switch {
	case failed > ok:
		return Failed
	case timeout >= ok:
		return Timeout
	}
	return OK
}

// Outcome is the [PrevailingOutcome] of the point's runs. With Timeout, its runtime is a lower bound.
func (p Point) Outcome() Outcome { return PrevailingOutcome(p.OK, p.Failed, p.Timeout) }

// IsBound reports whether the point is stopped and has no completed run, so that nothing limits its runtime from above.
func (p Point) IsBound() bool { return p.OK == 0 && p.Outcome() == Timeout }

// TypicalRuntime returns the median of one configuration's runtimes, or of their logarithms. There must
// be at least one. A stopped run would have taken longer, so it can raise the result but not lower it.
func TypicalRuntime(completed, stopped []float64) float64 {
	if len(completed) == 0 {
		return slices.Max(stopped)
	}
	all := slices.Clone(completed)
	usual := median(all)
	for _, bound := range stopped {
		all = append(all, max(bound, usual))
	}
	return median(all)
}

// median sorts the values.
func median(values []float64) float64 {
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}

// Runtimes returns the points whose LogRuntime a model may be fitted to, in their order. These are the
// points with a completed run, and the stopped ones whose lower bound is already slower than their
// neighbours suggest. Any other bound would make its size look faster than it is.
func Runtimes(points []Point) []Point {
	return slices.DeleteFunc(Informative(points), func(p Point) bool { return !p.Observed() })
}

// With returns the summary with a subset of its points, whose log runtimes are centred again.
func (s Summary) With(subset []Point) Summary {
	if slices.Equal(subset, s.Points) {
		return s
	}
	s.Points = slices.Clone(subset)
	sum, observed := 0.0, 0
	for _, p := range s.Points {
		if p.Observed() {
			sum, observed = sum+p.LogRuntime, observed+1
		}
	}
	mean := sum / float64(max(observed, 1))
	for i := range s.Points {
		if s.Points[i].Observed() {
			s.Points[i].LogRuntime -= mean
		}
	}
	if s.Absolute {
		s.Level += mean
	}
	return s
}

// maxComparedBounds limits the stopped points of a summary that are examined, because each is compared
// with all other points. Those on the smallest clusters are omitted.
const maxComparedBounds = 128

// Informative returns a copy of the points without the stopped runs that [Runtimes] omits.
func Informative(points []Point) []Point {
	points = slices.Clone(points)
	for i := range points {
		if p := &points[i]; p.OK == 0 && p.Outcome() == Failed {
			p.Timeout, p.LogRuntime = 0, 0
		}
	}
	if !slices.ContainsFunc(points, Point.IsBound) {
		return points
	}
	var trusted, bounds []Point
	for _, p := range points {
		switch {
		case p.IsBound():
			bounds = append(bounds, p)
		case p.OK > 0:
			trusted = append(trusted, p)
		}
	}
	// A bound that is kept raises what is expected of smaller clusters, so the largest comes first.
	slices.SortFunc(bounds, func(a, b Point) int {
		return cmp.Or(cmp.Compare(b.vcpus(), a.vcpus()), cmp.Compare(b.memoryGiB(), a.memoryGiB()), cmp.Compare(b.LogRuntime, a.LogRuntime))
	})
	kept := map[Configuration]bool{}
	for _, p := range bounds[:min(len(bounds), maxComparedBounds)] {
		if len(trusted) > 0 && p.LogRuntime > slowestExpected(p, trusted) {
			trusted, kept[p.Configuration] = append(trusted, p), true
		}
	}
	return slices.DeleteFunc(points, func(p Point) bool { return p.IsBound() && !kept[p.Configuration] })
}

// slowestExpected returns the highest log runtime that the two nearest of some points suggest for p: fewer
// vCPUs slow a job down in proportion, and more do not help.
func slowestExpected(p Point, others []Point) float64 {
	type neighbour struct{ distance, expected float64 }
	neighbours := make([]neighbour, len(others))
	for i, other := range others {
		moreVCPUs := math.Log(other.vcpus() / p.vcpus())
		neighbours[i] = neighbour{math.Hypot(moreVCPUs, math.Log(other.memoryGiB()/p.memoryGiB())), other.LogRuntime + max(moreVCPUs, 0)}
	}
	slices.SortFunc(neighbours, func(a, b neighbour) int {
		return cmp.Or(cmp.Compare(a.distance, b.distance), cmp.Compare(b.expected, a.expected))
	})
	return max(neighbours[0].expected, neighbours[min(1, len(neighbours)-1)].expected)
}

func (p Point) vcpus() float64     { return float64(p.Configuration.ScaleOut) * p.Resources.VCPUs }
func (p Point) memoryGiB() float64 { return float64(p.Configuration.ScaleOut) * p.Resources.MemoryGiB }
