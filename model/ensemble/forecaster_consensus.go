package ensemble

import (
	"slices"

	"gonum.org/v1/gonum/floats"
)

// opinion is what one related job found for a step.
type opinion struct {
	*relative
	value float64
	// known is the share of the step's variance that its runs explain.
	known float64
}

// precision falls quickly with the part of a step that was only extrapolated.
func (o opinion) precision() float64 { return o.relevance * o.known * o.known * o.known }

func (o opinion) weight() float64 { return o.fit * o.precision() }

// completeness, up to 1, is how far the opinion counts as a measurement of the job's own step.
func (o opinion) completeness() float64 {
	measured := min(max((o.known-minCompared)/(fullyMeasured-minCompared), 0), 1)
	return measured * o.relevance * min(o.fit, 1)
}

// panel is the opinions on one step, with one vote per organisation.
type panel struct {
	opinions []opinion
	// shares add up to 1. An organisation has the weight of its best job, which its jobs divide.
	shares []float64
	// centre is the weighted median of the organisations' weighted medians.
	centre float64
	// voters is the weighted number of organisations, and measurers that of those who measured the step.
	voters, measurers float64
	witnesses         int
}

func newPanel(opinions []opinion) panel {
	p := panel{opinions: opinions, shares: make([]float64, len(opinions))}
	var owners []string
	members, bestPrecision := map[string][]int{}, 0.0
	for i, o := range opinions {
		if members[o.owner] == nil {
			owners = append(owners, o.owner)
		}
		members[o.owner] = append(members[o.owner], i)
		bestPrecision = max(bestPrecision, o.precision())
	}
	var centres, votes []float64
	for _, owner := range owners {
		var values, weights []float64
		completeness, witnessed := 0.0, false
		for _, o := range pick(opinions, members[owner]) {
			values, weights = append(values, o.value), append(weights, o.weight())
			completeness, witnessed = max(completeness, o.completeness()), witnessed || o.known >= fullyMeasured
		}
		vote, sum := floats.Max(weights), floats.Sum(weights)
		for k, i := range members[owner] {
			p.shares[i] = vote * weights[k] / sum
		}
		centres, votes = append(centres, weightedMedian(values, weights)), append(votes, vote)
		p.voters += vote / bestPrecision
		p.measurers += completeness
		if witnessed {
			p.witnesses++
		}
	}
	floats.Scale(1/floats.Sum(votes), p.shares)
	p.centre = weightedMedian(centres, votes)
	return p
}

// weightedMedian interpolates between the values, so that it changes smoothly with their weights.
// Of two values it is the weighted mean.
func weightedMedian(values, weights []float64) float64 {
	sorted, order := slices.Clone(values), make([]int, len(values))
	floats.ArgsortStable(sorted, order)
	half, position := floats.Sum(weights)/2, weights[order[0]]/2
	for k := 1; k < len(order); k++ {
		step := (weights[order[k-1]] + weights[order[k]]) / 2
		if position+step >= half {
			return sorted[k-1] + (sorted[k]-sorted[k-1])*max(0, half-position)/step
		}
		position += step
	}
	return sorted[len(sorted)-1]
}

func (p panel) mean(of func(opinion) float64) (mean float64) {
	for i, o := range p.opinions {
		mean += p.shares[i] * of(o)
	}
	return mean
}

// remaining returns the variance of a step for one more job, given its prior variance. It is lower
// only if several organisations measured the step and agree. The spread is not robust on purpose:
// one dissenter restores the prior's caution, but cannot widen it.
func (p panel) remaining(prior float64) float64 {
	if p.measurers <= 1 {
		return prior
	}
	spread := p.mean(func(o opinion) float64 { return (o.value - p.centre) * (o.value - p.centre) })
	agreed := (priorOrganisations*prior + p.measurers*spread) / (priorOrganisations + p.measurers - 1)
	known := p.mean(func(o opinion) float64 { return o.known })
	return min(prior, known*agreed+(1-known)*prior+minAgreedSD*minAgreedSD)
}

// trust is the related jobs' share of the say, if they leave a share of the variance.
func (p panel) trust(remainingShare float64) float64 {
	return p.voters / (p.voters + soloWeight*remainingShare)
}

func (p panel) credits(trust float64) (out []Credit) {
	for i, o := range p.opinions {
		out = append(out, Credit{o.index, trust * p.shares[i]})
	}
	return out
}

// consensus is what related jobs add to the job's own estimate of a step.
type consensus struct {
	correction float64
	// before and after are the step's variance without and with them.
	before, after float64
	known         float64
	witnesses     int
	credits       []Credit
}

// consult asks the related jobs about the error of the job's own estimate, and limits their answers to a range.
func (f *Forecaster) consult(residual contrast, low, high float64) consensus {
	prior := residual.variance()
	out := consensus{before: prior, after: prior}
	var opinions []opinion
	for _, r := range f.relatives() {
		if r.process == nil {
			continue
		}
		value, explained := r.process.estimate(residual)
		o := opinion{r, min(max(value, low), high), min(1, explained/prior)}
		if o.known >= minKnown && o.weight() > 0 {
			opinions = append(opinions, o)
		}
	}
	if len(opinions) == 0 {
		return out
	}
	p := newPanel(opinions)
	if f.job.SameProgram {
		out.after = p.remaining(prior)
	}
	trust := p.trust(out.after / prior)
	out.correction, out.witnesses, out.credits = trust*p.centre, p.witnesses, p.credits(trust)
	out.known = trust * p.mean(func(o opinion) float64 { return o.known })
	return out
}
