package search

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model/ensemble"
)

const (
	// minIncumbentChance is the probability below which an incumbent is ignored.
	minIncumbentChance = 0.01
	// noAnswerPenalty is the log of the factor by which no answer is worse than the best one.
	noAnswerPenalty = 1.35
	// riskDiscount is the power of its chance to be valid by which a candidate's objective
	// is divided when that best one is estimated.
	riskDiscount = 0.5
	// minLookAheadGain is the mean improvement per run that continues a search.
	minLookAheadGain = 0.03
	// lookAheadRuns is how many further runs the stop rule considers together.
	lookAheadRuns = 3
	// lookAheadSteps and lookAheadStep are the grid, in log objective, on which their
	// improvement is integrated.
	lookAheadSteps, lookAheadStep = 24, 0.05
)

// incumbent is a log objective to improve on, and the probability that it is the best
// valid one so far.
type incumbent struct{ objective, probability float64 }

// incumbents allows for answers that met their limit only through noise: the best one is
// the incumbent if it is truly valid, else the next one, and so on (Letham et al. 2019,
// noisy expected improvement, with independent candidates).
func (s *state) incumbents(m *ensemble.Mixture, answers []int) []incumbent {
	all := make([]incumbent, 0, len(answers))
	for _, c := range answers {
		all = append(all, incumbent{s.problem.Candidates[c].BilledLogRuntime(s.problem.Objective, m.MeanAt(c)) + s.offset[c], m.CDF(c, s.limit[c])})
	}
	slices.SortStableFunc(all, func(a, b incumbent) int { return cmp.Compare(a.objective, b.objective) })
	var out []incumbent
	rest := 1.
	for _, in := range all {
		out = append(out, incumbent{in.objective, rest * in.probability})
		if rest *= 1 - in.probability; rest < minIncumbentChance {
			return out
		}
	}
	return append(out, incumbent{s.noAnswerObjective(m), rest})
}

// noAnswerObjective is what a search without a valid run is charged: a multiple of the
// lowest objective that a valid run is expected to have. Unlike the objective of the worst
// candidate, it does not change when expensive machine types join the candidates.
func (s *state) noAnswerObjective(m *ensemble.Mixture) float64 {
	mean, variance := m.AllMoments()
	best := math.Inf(1)
	for i, known := range s.known {
		if known {
			chance := s.history.success[i] * ensemble.NormalCDF((s.limit[i]-mean[i])/math.Sqrt(variance[i]))
			billed := s.problem.Candidates[i].BilledLogRuntime(s.problem.Objective, min(mean[i], s.limit[i]))
			best = min(best, s.offset[i]+billed-riskDiscount*math.Log(max(chance, minIncumbentChance*minIncumbentChance)))
		}
	}
	return best + noAnswerPenalty
}

// stateImprovement sets each prediction's expected improvement over the best objective so far. That is
// the lower of the incumbent's observed and expected objective, so that no slow run inflates the gain.
func (s *state) stateImprovement(e *Evaluation, m *ensemble.Mixture, aims []float64) {
	best := math.Inf(1)
	if c := e.Incumbent; c >= 0 {
		best = s.offset[c] + s.problem.Candidates[c].BilledLogRuntime(s.problem.Objective, min(s.observedLog(c), m.MeanAt(c)))
	}
	if s.problem.Best > 0 {
		best = min(best, math.Log(s.problem.Best))
	}
	if math.IsInf(best, 1) {
		return
	}
	certain := []incumbent{{best, 1}}
	improvement := expectedImprovement(m, certain, aims, s.offset, s.known)
	s.capAtBillingMinimum(improvement, certain)
	for i := range e.Predictions {
		e.Predictions[i].Improvement = improvement[i] * s.history.success[i]
	}
}

// capAtBillingMinimum limits each improvement to that of a run billed at the minimum.
func (s *state) capAtBillingMinimum(improvement []float64, incumbents []incumbent) {
	for i := range improvement {
		floor := s.offset[i] + s.problem.Candidates[i].BilledLogRuntime(s.problem.Objective, math.Inf(-1))
		if math.IsInf(floor, -1) {
			continue
		}
		limit := 0.
		for _, in := range incumbents {
			limit += in.probability * max(0, in.objective-floor)
		}
		improvement[i] = min(improvement[i], limit)
	}
}

// lookAhead continues a search that one more run would not pay for, if the best of the
// next few runs would. Candidates count as independent within a hypothesis.
func (s *state) lookAhead(e *Evaluation, m *ensemble.Mixture, incumbents []incumbent, aims []float64) {
	if !e.Stop || e.Next < 0 {
		return
	}
	var next []int
	for i, open := range s.open {
		if open && e.Predictions[i].Acquisition > 0 {
			next = append(next, i)
		}
	}
	slices.SortStableFunc(next, func(a, b int) int { return cmp.Compare(e.Predictions[b].Acquisition, e.Predictions[a].Acquisition) })
	next = next[:min(len(next), lookAheadRuns)]
	gain := 0.
	for _, h := range visible(m.Weight, visibleWeight) {
		for _, in := range incumbents {
			for step := range lookAheadSteps {
				below, none := in.objective-(float64(step)+.5)*lookAheadStep, 1.
				for _, i := range next {
					z := (min(below-s.offset[i], aims[i]) - m.Mean[h][i]) / math.Sqrt(m.Variance[h][i])
					none *= 1 - s.history.success[i]*ensemble.NormalCDF(z)
				}
				if 1-none < visibleWeight {
					break
				}
				gain += m.Weight[h] * in.probability * (1 - none) * lookAheadStep
			}
		}
	}
	if gain >= lookAheadRuns*minLookAheadGain {
		e.Stop = false
		e.Reason = fmt.Sprintf("the next %d runs are expected to save %.0f%% together", len(next), -100*math.Expm1(-gain))
	}
}
