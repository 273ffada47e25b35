package study

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// How far a job scales depends on its problem. Until it has a curve of its own, its answer therefore stays
// within what other jobs of its program have measured, whatever a model extrapolates from them.

const (
	// severalOrganisations is the number that must have measured a program before they justify more than cautiousGrowth.
	severalOrganisations = 3
	// cautiousGrowth is the largest multiple of the reference that is half efficient even without any speed-up.
	cautiousGrowth = 2
)

// Precedent is another job's measured curve on one machine type.
type Precedent struct {
	// Owner identifies its organisation; "" is the job's own.
	Owner string
	Curve Curve
	// Width is the size of one of its nodes, in nodes of the study.
	Width float64
	// ComparableInput is true if its input is known to be little or no larger than that of the study's job.
	ComparableInput bool
}

// Vouched returns the most nodes that some precedents justify: what two thirds of the organisations have measured
// as efficient. A step beyond [MaxGrowth] must be confirmed on a comparable input. Only a size that they measured
// as inefficient takes the result below nodesAlone, the answer without them. The study must have a curve.
func (s Study) Vouched(precedents []Precedent, nodesAlone int) int {
	growthAlone := float64(nodesAlone) / float64(s.Curve[0].Nodes)
	growth, isConfirmed := s.agreedGrowth(precedents, growthAlone)
	limit := float64(MaxGrowth)
	if !isConfirmed {
		limit = cautiousGrowth
	}
	growth = min(growth, max(limit, growthAlone))

	alike := slices.DeleteFunc(slices.Clone(precedents), func(p Precedent) bool { return !p.ComparableInput })
	if theirs, isConfirmed := s.agreedGrowth(alike, growthAlone); isConfirmed {
		growth = max(growth, theirs)
	}
	return int(min(growth*float64(s.Curve[0].Nodes)+roundingError, model.MaxScaleOut))
}

// agreedGrowth returns the multiple of the reference that two thirds of the organisations reach.
// Each votes with the lower median of its jobs. Without any, the multiple is infinite. It is confirmed if they are
// several, or if the job's own is among them.
func (s Study) agreedGrowth(precedents []Precedent, growthAlone float64) (growth float64, isConfirmed bool) {
	byOwner := map[string][]float64{}
	for _, p := range precedents {
		if measured, found := s.efficientGrowth(p, growthAlone); found {
			byOwner[p.Owner] = append(byOwner[p.Owner], measured)
		}
	}
	var votes []float64
	for _, measured := range byOwner {
		slices.Sort(measured)
		votes = append(votes, measured[(len(measured)-1)/2])
	}
	if len(votes) == 0 {
		return math.Inf(1), false
	}
	slices.Sort(votes)
	return votes[len(votes)/3], len(votes) >= severalOrganisations || len(byOwner[""]) > 0
}

// efficientGrowth returns how far a precedent stayed efficient from its size that is nearest to the reference. It
// vouches neither for a larger step nor for a larger size than it has measured, and for nothing if its curve ends there.
// A curve that is efficient to its end does not speak against growthAlone.
func (s Study) efficientGrowth(p Precedent, growthAlone float64) (growth float64, found bool) {
	reference := float64(s.Curve[0].Nodes) / p.Width
	distance := func(size Size) float64 { return math.Abs(math.Log(float64(size.Nodes) / reference)) }
	start := slices.MinFunc(p.Curve, func(a, b Size) int { return cmp.Compare(distance(a), distance(b)) })
	onward := p.Curve.where(func(size Size) bool { return size.Nodes >= start.Nodes })
	largest := New("", onward, nil, s.minEfficiency).result
	growth = max(1, float64(largest.Nodes)/max(float64(start.Nodes), reference))
	if largest == onward[len(onward)-1] {
		growth = max(growth, growthAlone)
	}
	return growth, len(onward) > 1
}
