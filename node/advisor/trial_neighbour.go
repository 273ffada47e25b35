package advisor

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model/failure"
	"github.com/karasu-project/karasu/node/advisor/study"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A program with ranks or threads slows down beyond some size, and no model knows which. A size is therefore called
// the fastest only once a size on each side of it has run.

// neighbourFactor is how far from the best size such a run may be, unless the next candidate is further.
const neighbourFactor = 2

// seeksFastestRanks reports whether the only objective is the runtime, and the job is of no data framework.
func (r request) seeksFastestRanks() bool {
	return r.goal.Objective() == search.Runtime && !r.goal.IsFront() && failure.HasRanks(r.framework)
}

// unmeasuredSides returns the candidates near the best one on each side that lacks a run, nearest first.
func (t *evidence) unmeasuredSides(p *search.Problem, incumbent int) (sides [][]int) {
	if !t.seeksFastestRanks() || incumbent < 0 {
		return nil
	}
	best := p.Candidates[incumbent].Configuration
	hasRun := func(i int) bool { return t.has(p.Candidates[i].Configuration) }
	for _, step := range []int{-1, 1} { // the candidates of a machine type are sorted by size
		var side []int
		for i := incumbent + step; i >= 0 && i < len(p.Candidates); i += step {
			c := p.Candidates[i].Configuration
			isNear := len(side) == 0 || max(c.ScaleOut, best.ScaleOut) <= neighbourFactor*min(c.ScaleOut, best.ScaleOut)
			if c.MachineType != best.MachineType || !isNear {
				continue
			}
			if hasRun(i) || !t.job.Option(c).Futile() {
				side = append(side, i)
			}
		}
		if len(side) > 0 && !slices.ContainsFunc(side, hasRun) {
			sides = append(sides, side)
		}
	}
	return sides
}

// clearGain is how many times as fast as the best size an untried one must be able to be, in order to be worth a trial.
const clearGain = 1.25

// hiddenPeak returns the untried candidates below the best one that would clearly beat it, if the job scaled linearly up to them
// from the nearest smaller run. On a processor with slow cores, a program peaks on the fast ones, collapses, and then recovers a little.
// The most promising comes last, as on a side of [evidence.unmeasuredSides].
func (t *evidence) hiddenPeak(p *search.Problem, incumbent int) (candidates []int) {
	if !t.seeksFastestRanks() || incumbent < 0 {
		return nil
	}
	best := p.Candidates[incumbent].Configuration
	var below study.Size
	ideal := map[int]float64{}
	for i := range p.Candidates[:incumbent] { // the candidates of a machine type are sorted by size
		c := p.Candidates[i].Configuration
		switch size := t.measuredOn(c); {
		case c.MachineType != best.MachineType:
		case size.Runs > 0:
			below = size
		case below.Runs > 0 && !t.has(c):
			ideal[i] = below.Seconds * float64(below.Nodes) / float64(c.ScaleOut)
			if clearGain*ideal[i] < t.measuredOn(best).Seconds {
				candidates = append(candidates, i)
			}
		}
	}
	slices.SortStableFunc(candidates, func(a, b int) int { return cmp.Compare(ideal[b], ideal[a]) })
	return candidates
}

// orNeighbour replaces a search's stop by a trial on an unmeasured side. It takes the furthest size there, whose
// difference from the best one is the least likely to be noise.
func (t *evidence) orNeighbour(advised policy.Trial, p *search.Problem, stated *search.Evaluation) policy.Trial {
	wouldStop := advised.Stop && len(t.claims) == 0
	if !wouldStop || t.advising() || !t.capabilities().JobModel { // the papers' methods keep their own stop rules
		return advised
	}
	for _, side := range append(t.unmeasuredSides(p, stated.Incumbent), t.hiddenPeak(p, stated.Incumbent)) {
		open := t.openTrials(p)
		for _, i := range slices.Backward(side) {
			c := &p.Candidates[i]
			usd, _ := c.Value(search.Cost, stated.Predictions[i].RuntimeSeconds)
			exceedsBudget := t.goal.BudgetUSD > 0 && usd > t.goal.BudgetUSD
			if slices.Contains(open, i) && !exceedsBudget {
				reason := fmt.Sprintf("no run shows yet that %s is faster than %s", p.Candidates[stated.Incumbent].Configuration, c.Configuration)
				return policy.Trial{Next: i, RunnerUp: -1, Reason: reason}
			}
		}
	}
	return advised
}

// unmeasuredNeighbours returns the nearest size on each unmeasured side.
func (ev *evaluation) unmeasuredNeighbours() (sizes []*karasuv1.Configuration) {
	for _, side := range ev.unmeasuredSides(ev.problem, ev.result.Incumbent) {
		sizes = append(sizes, wire.FromConfiguration(ev.configuration(side[0])))
	}
	return sizes
}
