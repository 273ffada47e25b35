package ensemble

import (
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// pooledOdds is the prior mass of a pool with many organisations, relative to the priors and the support
// models together.
const pooledOdds = 4

// Pooled is a [Pool] as one hypothesis of an [Ensemble].
type Pooled struct {
	// LogRuntime has one entry for each of Config.Candidates, followed by one for each of Config.Outside.
	// Only the differences between entries matter.
	LogRuntime []float64
	// Credence, from 0 to 1, grows with the pool's organisations and with their agreement.
	Credence float64
	// Class is [PoolOptions.Class].
	Class bool
	// Origin lists the traces that are credited for the hypothesis, as indices into Config.Supports.
	Origin []int
}

// Hypothesis returns what the pool expects of a job on some clusters, if the job follows the program.
// Its Origin is empty. It returns nil if the pool has nothing to say about that input size, which is 0 if unknown.
func (p *Pool) Hypothesis(inputBytes float64, clusters []Cluster) *Pooled {
	q := p.newQuestion(&NewJob{Candidates: clusters, LogRates: make([]float64, len(clusters))})
	o := q.outlookAt(inputBytes)
	if o.related < minRelevance {
		return nil
	}
	o.draws = o.draws[o.unrelatedDraws:]
	mean, _, _ := o.moments(len(clusters))
	floats.Scale(1/o.related, mean)
	return &Pooled{LogRuntime: mean, Credence: o.related * p.inputs.total / (p.inputs.total + priorVotes), Class: p.options.Class}
}

func (p *Pooled) validate(points, traces int) error {
	if p == nil {
		return nil
	}
	sum, isOutside := floats.Sum(p.LogRuntime), func(i int) bool { return i < 0 || i >= traces }
	hasCurve := len(p.LogRuntime) == points && !math.IsNaN(sum) && !math.IsInf(sum, 0)
	hasCredence := p.Credence >= 0 && p.Credence <= 1
	if !hasCurve || !hasCredence || slices.ContainsFunc(p.Origin, isOutside) {
		return fmt.Errorf("%w: a pooled hypothesis needs %d finite log runtimes, a credence from 0 to 1 and known traces", ErrInvalid, points)
	}
	return nil
}

// addPooled adds hypotheses that follow the pool's curve, at each kernel scale. p may be nil. It returns the
// factor by which the total prior mass has grown if the pool may be of other programs, and else 1.
func (e *Ensemble) addPooled(p *Pooled) (dilution float64) {
	if p == nil || p.Credence == 0 {
		return 1
	}
	mean, odds := slices.Clone(p.LogRuntime), pooledOdds*p.Credence
	centre(mean, e.s.n)
	e.addPrior(mean, odds*floats.Sum(e.prior), p.Origin)
	if !p.Class {
		return 1
	}
	return 1 + odds
}
