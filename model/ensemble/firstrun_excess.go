package ensemble

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// excessSum adds up the candidates' relative regret over scenarios.
type excessSum struct {
	total []float64
	// values, sharps and risks describe the candidates under the current scenario; see [profile].
	values, sharps, risks []float64
	affordable            []float64
}

// expectedExcess returns [FirstRunForecast.Excess] for an outlook.
func (q *question) expectedExcess(o outlook) []float64 {
	n := len(q.sites)
	s := &excessSum{total: make([]float64, n), values: make([]float64, n), sharps: make([]float64, n)}
	for _, d := range o.draws {
		floats.MulTo(s.values, d.knee.value, d.cliff.value)
		s.risks = d.cliff.risk
		if !q.UncheckedTarget {
			s.add(math.Inf(1), MaxExcess, d.weight)
			continue
		}
		floats.MulTo(s.sharps, d.knee.sharp, d.cliff.sharp)
		for _, deadline := range s.deadlines() {
			s.add(deadline, lateExcess, d.weight/assumedDeadlines)
		}
	}
	return s.total
}

// deadlines returns equally likely guesses at the job's deadline, in the units of s.sharps.
//
// Users tend to set deadlines that their job can meet at a reasonable price. The guesses are therefore
// quantiles of the runtimes of the affordable candidates: those whose objective is at most 1+[MaxExcess]
// times the best.
func (s *excessSum) deadlines() (out [assumedDeadlines]float64) {
	limit := s.best(math.Inf(1)) * (1 + MaxExcess)
	s.affordable = s.affordable[:0]
	for i, value := range s.values {
		if value <= limit {
			s.affordable = append(s.affordable, s.sharps[i])
		}
	}
	slices.Sort(s.affordable)
	for k := range out {
		out[k] = s.affordable[(2*k+1)*len(s.affordable)/(2*assumedDeadlines)]
	}
	return out
}

// add adds each candidate's regret against the best one that meets a deadline, with a weight. A late or
// failed run is charged worst.
func (s *excessSum) add(deadline, worst, weight float64) {
	best := s.best(deadline)
	for i, value := range s.values {
		excess := worst
		if value < best*(1+worst) {
			valid := (1 - s.risks[i]) / (1 + s.sharps[i]/deadline)
			excess = valid*max(value/best-1, 0) + (1-valid)*worst
		}
		s.total[i] += weight * excess
	}
}

// best returns the minimum objective among the candidates that meet a deadline. Candidates that are
// likely to fail are considered only if there are no others.
func (s *excessSum) best(deadline float64) float64 {
	const likelyToFail = 0.5
	completing, overall := math.Inf(1), math.Inf(1)
	for i, value := range s.values {
		if value >= completing || s.sharps[i] > deadline {
			continue
		}
		overall = min(overall, value)
		if s.risks[i] < likelyToFail {
			completing = value
		}
	}
	if math.IsInf(completing, 1) {
		return overall
	}
	return completing
}
