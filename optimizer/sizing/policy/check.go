package policy

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Related jobs nearly always say that a smaller size is slower. A job that has stopped scaling can refute them
// only by running on one, so a search that relies on them measures about half of its best size.

const (
	// About half of a size has between minHalf and maxHalf of its vCPUs.
	minHalf, maxHalf = 0.33, 0.6
	// minCheckedRuns is the number of production runs from which the check is worth a trial.
	minCheckedRuns = 10
	// maxCheckedRisk is the probability of failure from which the job's own failures have answered the question.
	maxCheckedRisk = 0.5
	// A job still scales if its runtime falls at least with this power of its vCPUs.
	stillScalingPower = 0.35
)

// CheckRelated replaces a search's next step by a trial on about half of its best size, unless the job's own runs
// show what happens there. It waits until the search would stop, or until growing has not helped it to meet a
// deadline. incumbent is -1 if there is none.
func (p *Planner) CheckRelated(t Trial, problem *search.Problem, forecasts []search.Prediction, incumbent int, open []int) Trial {
	runsTooRarely := cmp.Or(problem.Horizon, search.DefaultHorizon) < minCheckedRuns
	if runsTooRarely || p.job.Runs() == 0 {
		return t
	}
	// A search also ends if the peers' cliff leaves it no size, although its model would go on.
	t.Stop = t.Stop || t.Next < 0
	best := p.sizeToCheck(problem, incumbent)
	if problem.Objective == search.Runtime { // half of the fastest size is no rival
		return p.checkSecondSize(t, best, problem, forecasts, open)
	}
	if p.knowsHalfOf(best, problem.Target.Seconds()) {
		return t
	}
	halves := calc.Filter(open, func(i int) bool {
		c := problem.Candidates[i].Configuration
		return p.isHalfOf(best, c) && p.forecasts.ProfilingRisk(c) < maxCheckedRisk
	})
	growsInVain := problem.Target > 0 && problem.Style != model.ComputeBound && p.hasGrownBeyond(best)
	isDue := t.Stop || growsInVain && !slices.Contains(halves, t.Next)
	if !isDue {
		return t
	}
	if len(halves) == 0 {
		return p.checkSecondSize(t, best, problem, forecasts, open)
	}
	return checkAmong(halves, forecasts, fmt.Sprintf("only other jobs suggest that this one needs as much as %s, so about half of that is tried", best))
}

// checkSecondSize keeps a search from ending before it has measured a ratio. Peers publish only ratios, so one size
// cannot contradict them, even if it is far below a memory cliff. A job that has failed below its only number of vCPUs
// is checked too, because its problem is probably larger than theirs, and may scale further.
//
// GPUs get no such trial. A search among their models may end after one trial without peers too, and the second would
// cost a job of ten runs all that its peers have saved it.
func (p *Planner) checkSecondSize(t Trial, best model.Configuration, problem *search.Problem, forecasts []search.Prediction, open []int) Trial {
	if problem.MostlyAccelerated() {
		return t
	}
	j, sizeOf := p.job, func(i int) model.Configuration { return problem.Candidates[i].Configuration }
	knowsRatio := slices.ContainsFunc(p.timedSizes(), func(c model.Configuration) bool { return c != best })
	knowsScaling := slices.ContainsFunc(p.timedSizes(), func(c model.Configuration) bool { return j.Cores(c) != j.Cores(best) })
	failedBelow := slices.ContainsFunc(p.sizesWith(model.Failed), func(c model.Configuration) bool { return j.Cores(c) < j.Cores(best) })
	endsWithoutRatio := t.Stop && !knowsRatio
	mayScaleFurther := failedBelow && !knowsScaling && problem.Objective != search.Runtime

	safe := calc.Filter(open, func(i int) bool { return p.forecasts.ProfilingRisk(sizeOf(i)) < maxCheckedRisk })
	doubles := calc.Filter(safe, func(i int) bool { return p.isHalfOf(sizeOf(i), best) })
	switch {
	case len(doubles) > 0 && (endsWithoutRatio || mayScaleFurther):
		return checkAmong(doubles, forecasts, fmt.Sprintf("only other jobs suggest that this one gains nothing from more than %s, so about twice that is tried", best))
	case len(safe) > 0 && endsWithoutRatio:
		return checkAmong(safe, forecasts, fmt.Sprintf("only other jobs suggest that %s is the best size, so a second one is tried", best))
	}
	return t
}

func checkAmong(candidates []int, forecasts []search.Prediction, reason string) Trial {
	next := calc.MinBy(candidates, func(i int) float64 { return -forecasts[i].Acquisition })
	return Trial{Next: next, RunnerUp: -1, Improvement: forecasts[next].Improvement, IsCheck: true, Reason: reason}
}

// timedSizes returns the sizes on which the job has completed or been stopped.
func (p *Planner) timedSizes() []model.Configuration {
	return slices.Concat(p.job.TriedSizes, p.sizesWith(model.Timeout))
}

// sizeToCheck returns the incumbent. With a deadline, it is the smallest tried size that is about as fast as that
// or, if all were late, as the fastest.
func (p *Planner) sizeToCheck(problem *search.Problem, incumbent int) model.Configuration {
	if incumbent >= 0 && problem.Target == 0 {
		return problem.Candidates[incumbent].Configuration
	}
	seconds := func(c model.Configuration) float64 { return p.forecasts.Of(c).Seconds }
	limit := params.DisturbedFactor * slices.Min(calc.Map(p.job.TriedSizes, seconds))
	if incumbent >= 0 {
		limit = params.ClearlySlower * seconds(problem.Candidates[incumbent].Configuration)
	}
	asFast := calc.Filter(p.job.TriedSizes, func(c model.Configuration) bool { return seconds(c) <= limit })
	return calc.MinBy(asFast, p.job.Cores)
}

func (p *Planner) isHalfOf(whole, c model.Configuration) bool {
	share := p.job.Cores(c) / p.job.Cores(whole)
	return share >= minHalf && share <= maxHalf
}

// hasGrownBeyond reports whether the job has completed or been stopped on another size with at least as many vCPUs.
func (p *Planner) hasGrownBeyond(size model.Configuration) bool {
	return slices.ContainsFunc(p.timedSizes(), func(c model.Configuration) bool {
		return c != size && p.job.Cores(c) >= p.job.Cores(size)
	})
}

// knowsHalfOf reports whether the job has a runtime on about half of a size, or still scales so well above it that half
// would miss a deadline. A deadline of 0 is none.
func (p *Planner) knowsHalfOf(size model.Configuration, deadline float64) bool {
	j, seconds := p.job, p.forecasts.Of(size).Seconds
	if slices.ContainsFunc(p.timedSizes(), func(c model.Configuration) bool { return p.isHalfOf(size, c) }) {
		return true
	}
	showsHalfIsLate := func(larger model.Configuration) bool {
		growth := j.Cores(larger) / j.Cores(size)
		if growth < math.Sqrt2 {
			return false
		}
		power := math.Log(seconds/p.forecasts.Of(larger).Seconds) / math.Log(growth)
		return power > stillScalingPower && seconds/math.Pow(maxHalf, power) > deadline
	}
	return deadline > 0 && slices.ContainsFunc(j.TriedSizes, showsHalfIsLate)
}
