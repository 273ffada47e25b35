// Package study finds the largest size of one machine type that has a minimum parallel efficiency.
//
// The result is the largest measured size that reaches the minimum. The next larger size that was tried is
// the bound, and the sizes between the two are undecided. The job's own runs choose every trial, and other
// jobs only bound an answer before it has a curve. The package has no I/O and no messages.
//
// The first trial is the smallest size. The second is up to three times as large, or four times if a typical program
// would still be efficient there. Peers choose no trials, because a study must measure its reference, its result and
// its bound even if it knows the answer.
package study

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
)

const (
	// MaxGrowth limits a step that the job's own runs have not justified, as a multiple of its largest efficient
	// size. A job that stops scaling there then pays for at most that many runs.
	MaxGrowth = 4
	// secondGrowth is the step that the second trial may always take. Two nearer sizes say little about the curve.
	secondGrowth = 3
	// suddenDrop is the share of its expected efficiency below which a size may just be awkward for the program.
	suddenDrop = 0.75
	// roundingError keeps a size whose efficiency is exactly the minimum.
	roundingError = 1e-9
)

// Study is what a job's runs say about its largest efficient size. It is immutable.
type Study struct {
	// Curve has the job's own estimates for the untried sizes if OwnCurve is true.
	Curve    Curve
	OwnCurve bool
	// Justified is the most nodes that the job's own runs justify: [MaxGrowth] times its largest efficient size.
	Justified int

	machineType   string
	minEfficiency float64
	// result is zero until a size is measured.
	result Size
	// above are the tried sizes beyond the result that fell short, smallest first. One that did not complete has no runs.
	above Curve
	// undecided are the untried sizes that could be the answer. If doubtsBound is true, they lie above the bound.
	undecided   Curve
	doubtsBound bool
}

// New assesses a curve that starts at its smallest measured size, if it has one. offCurve are the other
// sizes that were tried: those that are measured but no candidates, and without runs those that did not complete.
func New(machineType string, curve Curve, offCurve Curve, minEfficiency float64) Study {
	s := Study{Curve: curve, machineType: machineType, minEfficiency: minEfficiency, undecided: curve}
	measured := curve.where(func(size Size) bool { return size.Runs > 0 })
	if len(measured) == 0 {
		return s
	}
	efficient := measured.where(s.reaches)
	s.result = efficient[len(efficient)-1]
	tried := slices.Concat(measured, offCurve)
	slices.SortFunc(tried, func(a, b Size) int { return a.Nodes - b.Nodes })
	s.above = tried.where(func(size Size) bool { return size.Nodes > s.result.Nodes && (size.Runs == 0 || !s.reaches(size)) })
	measured = tried.where(func(size Size) bool { return size.Runs > 0 && size.Nodes >= curve[0].Nodes })
	s.Justified = MaxGrowth * slices.MaxFunc(measured.where(s.reaches), func(a, b Size) int { return a.Nodes - b.Nodes }).Nodes
	s = s.following(measured, s.above)
	if len(s.undecided) > 0 || len(s.above) == 0 {
		return s
	}
	return s.pastDoubtfulBound(measured)
}

// following returns the study with the estimates of some measured sizes, up to the first of some bounds.
func (s Study) following(measured, bounds Curve) Study {
	s.Curve, s.OwnCurve = slices.Clone(s.Curve), len(measured) > 1
	for i, size := range s.Curve {
		if size.Runs == 0 && s.OwnCurve {
			s.Curve[i] = measured.at(size.Nodes)
		}
	}
	s.undecided = s.Curve.where(func(size Size) bool {
		isBelowBound := len(bounds) == 0 || size.Nodes < bounds[0].Nodes
		return size.Runs == 0 && size.Nodes > s.result.Nodes && isBelowBound
	})
	return s
}

// pastDoubtfulBound reopens a decided study if the other sizes contradict its bound. That may have crashed by
// chance, or may not divide the program's grid, so it holds only once a larger size agrees.
func (s Study) pastDoubtfulBound(measured Curve) Study {
	bound, further := s.above[0], s.above[1:]
	others := measured.where(func(size Size) bool { return size.Nodes != bound.Nodes })
	past := s.following(others, further)
	switch {
	case len(further) > 0 && further[0].Runs == 0:
	case len(past.undecided) == 0:
	case bound.Runs == 0:
		past.doubtsBound = !past.OwnCurve || s.reaches(others.at(bound.Nodes))
	case past.OwnCurve:
		isSudden := s.efficiency(bound) < suddenDrop*s.efficiency(others.at(bound.Nodes))
		past.doubtsBound = isSudden && s.reaches(others.at(bound.Nodes))
	}
	if past.doubtsBound {
		return past
	}
	return s
}

func (s Study) efficiency(size Size) float64 { return s.Curve[0].nodeSeconds() / size.nodeSeconds() }

func (s Study) reaches(size Size) bool { return s.efficiency(size)+roundingError >= s.minEfficiency }

func (s Study) configuration(size Size) model.Configuration {
	return model.Configuration{MachineType: s.machineType, ScaleOut: size.Nodes}
}

// HasResult reports whether any size is measured.
func (s Study) HasResult() bool { return s.result.Runs > 0 }

// Result returns the largest measured size that reaches the minimum, or the zero value.
func (s Study) Result() model.Configuration {
	if !s.HasResult() {
		return model.Configuration{}
	}
	return s.configuration(s.result)
}

// Ranked returns the result and the sizes that could replace it. Those that are expected to reach the minimum
// come first, largest first, and the others follow by their efficiency.
func (s Study) Ranked() []model.Configuration { return s.rank(s.undecided) }

// RankedNearby is [Study.Ranked] among the sizes that a trial may have.
func (s Study) RankedNearby() []model.Configuration { return s.rank(s.nearby()) }

func (s Study) rank(untried Curve) (out []model.Configuration) {
	among := slices.Clone(untried)
	if s.HasResult() {
		among = append(among, s.result)
	}
	shortfall := func(size Size) float64 { return max(s.minEfficiency-s.efficiency(size), roundingError) }
	slices.SortFunc(among, func(a, b Size) int { return cmp.Or(cmp.Compare(shortfall(a), shortfall(b)), b.Nodes-a.Nodes) })
	for _, size := range among {
		out = append(out, s.configuration(size))
	}
	return out
}

// nearby returns the undecided sizes within [MaxGrowth] of the result or the reference. If no larger one is
// that near, it includes the nearest.
func (s Study) nearby() Curve {
	if len(s.undecided) == 0 {
		return nil
	}
	from := max(s.result.Nodes, s.Curve[0].Nodes)
	limit := MaxGrowth * from
	if larger := s.undecided.where(func(size Size) bool { return size.Nodes > from }); len(larger) > 0 {
		limit = max(limit, larger[0].Nodes)
	}
	return s.undecided.where(func(size Size) bool { return size.Nodes <= limit })
}

// IsBeyondFailure reports whether a decided study did not complete on its largest size, and a size is larger still.
// A forecast for it would ignore that failure.
func (s Study) IsBeyondFailure(nodes int) bool {
	if len(s.undecided) > 0 || len(s.above) == 0 {
		return false
	}
	largest := s.above[len(s.above)-1]
	return largest.Runs == 0 && nodes > largest.Nodes
}
