package bellamy

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model/runtime"
)

// Variant says what fine-tuning does to the pre-trained network. The auto-encoder
// stays as it is in all of them (section III-E).
type Variant int

// The variants of section IV-C.
const (
	// PartialUnfreeze trains z, and f from the middle on.
	PartialUnfreeze Variant = iota
	// FullUnfreeze trains z and f from the start.
	FullUnfreeze
	// PartialReset forgets z first.
	PartialReset
	// FullReset forgets z and f first.
	FullReset
	// Local is not pre-trained at all.
	Local
)

var variantNames = map[Variant]string{
	PartialUnfreeze: "partial-unfreeze", FullUnfreeze: "full-unfreeze",
	PartialReset: "partial-reset", FullReset: "full-reset", Local: "local",
}

// String returns the paper's name.
func (v Variant) String() string { return variantNames[v] }

// Variants are all.
var Variants = []Variant{PartialUnfreeze, FullUnfreeze, PartialReset, FullReset, Local}

// Learner pre-trains networks.
type Learner struct{ Variant Variant }

// Name implements [predict.Learner].
func (l Learner) Name() string { return "bellamy-" + l.Variant.String() }

// Fit implements [predict.Learner]. It takes seconds for hundreds of contexts and
// scale-outs.
func (l Learner) Fit(ctx context.Context, history []predict.History) (predict.General, error) {
	g, err := newGeneral(l.Variant, newSchema(history)).fit(ctx, history)
	if err != nil {
		return nil, err
	}
	return g, nil
}

// fit pre-trains a new network, unless its variant is [Local].
func (g *General) fit(ctx context.Context, history []predict.History) (*General, error) {
	if err := predict.ValidateHistory(history); err != nil {
		return nil, err
	}
	var used []predict.History
	for _, h := range history {
		if len(h.Runs) > 0 {
			used = append(used, h)
			g.contexts++
			g.runs += len(h.Runs)
		}
	}
	if g.variant == Local || len(used) == 0 {
		return g, ctx.Err()
	}
	g.norms = newNorms(used)
	g.ranges = newRanges(g.schema, used)
	var err error
	g.weights, err = pretrain(ctx, &g.layout, g.schema, g.norms, used)
	return g, err
}

// newGeneral returns a network without weights.
func newGeneral(v Variant, s schema) *General {
	return &General{variant: v, schema: s, layout: newLayout(s.essentials())}
}

// General is a pre-trained network.
type General struct {
	variant        Variant
	schema         schema
	layout         layout
	norms          norms
	ranges         ranges
	contexts, runs int
	// weights are nil where nothing was trained.
	weights []float64
}

// With returns the same network with another way to fine-tune it.
func (g *General) With(v Variant) *General {
	c := *g
	c.variant = v
	return &c
}

// Condition implements [predict.General].
func (g *General) Condition(target predict.Context, runs []predict.Observation) (predict.Predictor, error) {
	tuned, err := g.FineTune([]predict.History{{Context: target, Runs: runs}})
	if err != nil {
		return nil, err
	}
	return tuned.Predictor(target)
}

// FineTune trains a copy of the network on the runs of one job, which may differ in their
// contexts. Without runs the copy is the pre-trained network. Errors wrap [model.ErrInvalid], or
// [predict.ErrNoRuns] if there is neither a run nor a pre-trained network.
func (g *General) FineTune(job []predict.History) (*Tuned, error) {
	if err := predict.ValidateHistory(job); err != nil {
		return nil, err
	}
	hasRuns := slices.ContainsFunc(job, func(h predict.History) bool { return len(h.Runs) > 0 })
	if g.weights == nil && !hasRuns {
		return nil, predict.ErrNoRuns
	}
	network := *g
	if g.weights == nil {
		network.norms = newNorms(job)
	}
	b, err := newBatch(g.schema, network.norms, job)
	if err != nil {
		return nil, err
	}
	t := newTuner(g, b)
	t.tune()
	network.weights = t.w
	tuned := &Tuned{network: &network, residual: untunedResidual, low: -maxDeviation, high: maxDeviation}
	if hasRuns {
		tuned.residual = t.residual() * network.norms.sd
	}
	// Another organisation's job may be far slower or faster than any that pre-training saw.
	if hasRuns && g.schema.rounded {
		tuned.low += min(slices.Min(b.target), 0)
		tuned.high += max(slices.Max(b.target), 0)
	}
	return tuned, nil
}

// Tuned is a fine-tuned network. It is safe for concurrent use.
type Tuned struct {
	network *General
	// residual is the mean absolute error of ln(runtime) on the runs that it was tuned to.
	residual float64
	// low and high bound the standardised ln(runtime) of a prediction.
	low, high float64
}

// Predictor returns the runtimes of a context by scale-out. Errors wrap [model.ErrInvalid] or
// [predict.ErrNumeric].
func (t *Tuned) Predictor(target predict.Context) (predict.Predictor, error) {
	if err := target.Validate(); err != nil {
		return nil, err
	}
	g := t.network
	b, err := newBatch(g.schema, g.norms, []predict.History{{Context: target}})
	if err != nil {
		return nil, err
	}
	curve, err := newTuner(g, b).curve()
	if err != nil {
		return nil, err
	}
	return &predictor{tuned: t, curve: curve}, nil
}

const (
	// untunedResidual is the usual error of ln(runtime) without a run of the context.
	untunedResidual = .1
	// minResidual is what few runs do not show.
	minResidual     = .06
	residualFreedom = 4
	// maxDeviation from the mean ln(runtime) that training saw, in standard deviations:
	// a network that was tuned to two runs may say anything elsewhere.
	maxDeviation = 3.5
)

// predictor holds the fine-tuned f and z, of which the context is fixed.
type predictor struct {
	tuned *Tuned
	curve *curve
}

// Predict implements [predict.Predictor].
func (p *predictor) Predict(scaleOut int) (predict.Distribution, error) {
	if err := predict.ValidateScaleOut(scaleOut); err != nil {
		return predict.Distribution{}, err
	}
	t, k := p.tuned, &p.tuned.network.norms
	v := p.curve.at(k.scale(float64(scaleOut)))
	v = k.mean + k.sd*min(max(v, t.low), t.high)
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return predict.Distribution{}, fmt.Errorf("%w: the network predicted %g", predict.ErrNumeric, v)
	}
	return predict.NewDistribution(v, max(t.residual, minResidual), residualFreedom)
}
