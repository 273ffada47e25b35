package ensemble

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
)

const (
	// priorWorkloads is the number of workloads at which the prior learned across
	// algorithms gets half of its mass.
	priorWorkloads = 4
	// maxGroups bounds the families and series whose effects are learned. Those of the
	// candidates come first.
	maxGroups = 256
	// trendTerms are the slopes in the base features, the curvature and the slope in
	// the CPU score.
	trendTerms = baseFeatures + 2
	// tailDegrees are the degrees of freedom of the Student-t weights of workloads.
	tailDegrees = 4
)

// population is the mean deviation of all support workloads from the built-in prior:
// the fixed effects of a linear mixed model whose random part is the shape prior.
type population struct {
	p *Params
	// d is the number of features of a position.
	d int
	// coefficients holds the trend terms, then one effect per group, in units of
	// their prior standard deviation. factor is the Cholesky factor of their
	// posterior precision.
	coefficients, factor []float64
	// workloads is the total weight of the support models, and traces lists their
	// indices.
	workloads float64
	traces    []int
}

// term is one nonzero entry of a row of the design matrix.
type term struct {
	column int
	value  float64
}

// terms returns the row of the design matrix at a position.
func (pop *population) terms(x []float64) (row [trendTerms + 2]term) {
	sd := pop.p.PopulationSlopeSD
	for i := range baseFeatures {
		row[i] = term{i, sd * x[i]}
	}
	row[baseFeatures] = term{baseFeatures, sd / 4 * bend(x[0])}
	row[baseFeatures+1] = term{baseFeatures + 1, pop.p.ScoreSD * x[pop.d+scoreColumn]}
	for i, column := range [...]int{seriesColumn, familyColumn} {
		if c := trendTerms + int(x[pop.d+column]); c < len(pop.coefficients) {
			row[trendTerms+i] = term{c, pop.p.PopulationFamilySD / math.Sqrt2}
		}
	}
	return row
}

// at returns the learned deviation at a position; 0 without a population.
func (pop *population) at(x []float64) float64 {
	if pop == nil {
		return 0
	}
	sum := 0.
	for _, t := range pop.terms(x) {
		sum += t.value * pop.coefficients[t.column]
	}
	return sum
}

func (pop *population) credence() float64 { return pop.workloads / (pop.workloads + priorWorkloads) }

// learn fits the population by generalised least squares. It is nil without supports.
func (e *evaluator) learn(supports []*support) (*population, error) {
	if e.p.PopulationMass == 0 || !slices.ContainsFunc(supports, func(s *support) bool { return s.weight*s.credence > 0 }) {
		return nil, nil
	}
	n := trendTerms + min(len(e.space.groups), maxGroups)
	pop := &population{p: e.p, d: e.space.d, coefficients: make([]float64, n), factor: make([]float64, n*n)}
	for i := range n {
		pop.factor[i*n+i] = 1
	}
	for _, s := range supports {
		if w := s.weight * s.credence; w > 0 {
			pop.accumulate(s.pooled, e.table.x, w)
			pop.workloads += w
			pop.traces = append(pop.traces, s.traces...)
		}
	}
	if _, err := factorize(pop.factor, n); err != nil {
		return nil, err
	}
	forward(pop.factor, n, pop.coefficients)
	backward(pop.factor, n, pop.coefficients)
	return pop, nil
}

// bestFit is the fit at the shape scale that explains a series best.
func (s *series) bestFit() *fit {
	best := &s.fits[0]
	for k := range s.fits {
		if s.fits[k].log > best.log {
			best = &s.fits[k]
		}
	}
	return best
}

// typicality is a Student-t weight in (0, 1]. It bounds the influence of a workload that no
// scale explains, however extreme its runtimes are.
func (s *series) typicality() float64 {
	z := s.bestFit().solved
	return min(1, float64(tailDegrees+len(z))/(tailDegrees+floats.Dot(z, z)))
}

// accumulate adds a workload to the normal equations at its own shape scale, so that
// irregular workloads count less.
func (pop *population) accumulate(s *series, positions [][]float64, weight float64) {
	best, runs, n := s.bestFit(), len(s.at), len(pop.coefficients)
	weight *= s.typicality()
	columns := make([][]float64, n)
	for i, p := range s.at {
		for _, t := range pop.terms(positions[p]) {
			if columns[t.column] == nil {
				columns[t.column] = make([]float64, runs)
			}
			columns[t.column][i] += t.value
		}
	}
	for i, a := range columns {
		if a == nil {
			continue
		}
		forward(best.factor, runs, a)
		pop.coefficients[i] += weight * floats.Dot(a, best.solved)
		for j, b := range columns[:i+1] {
			if b != nil {
				pop.factor[i*n+j] += weight * floats.Dot(a, b)
			}
		}
	}
}

// meanAt is the prior mean at a position, with what the population adds.
func (e *evaluator) meanAt(x []float64) float64 { return e.prior.mean(x) + e.population.at(x) }

// learnedMean is meanAt at all points of the space, displaced by -k in the first feature.
func (e *evaluator) learnedMean(k float64) []float64 {
	mean, moved := make([]float64, len(e.space.x)), make([]float64, e.space.d+machineColumns)
	for i, x := range e.space.x {
		copy(moved, x)
		moved[0] -= k
		mean[i] = e.meanAt(moved)
	}
	return mean
}

// rebase conditions a fitted series on the learned mean instead of the built-in
// one, so that the population supplies the effects of machine families that the
// series lacks.
func (e *evaluator) rebase(s *series) {
	for i, p := range s.at {
		s.prior[i] = e.meanAt(e.table.x[p])
	}
	s.residual = s.residuals()
	for k := range s.fits {
		f := &s.fits[k]
		copy(f.solved, s.residual)
		forward(f.factor, len(s.at), f.solved)
		f.log = -.5*floats.Dot(f.solved, f.solved) - f.logDiag
	}
}
