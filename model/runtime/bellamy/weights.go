package bellamy

import (
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model/runtime"
)

// Families name the network and its encoding of properties.
const (
	// Family encodes numbers exactly, as the paper does.
	Family = "bellamy/1"
	// RoundedFamily encodes input sizes and numeric arguments as [Round] returns them, both in
	// training and in prediction, so that published weights hold no exact figure. Its weights end
	// with the ranges that they were trained on.
	RoundedFamily = "bellamy/2"
)

// IsFamily reports whether weights of a family are a Bellamy network.
func IsFamily(name string) bool { return name == Family || name == RoundedFamily }

// normValues is the number of values of [norms].
const normValues = 2*scaleFeatures + 2

// Weights implements [predict.General]: norms, the flat weights, then any ranges.
func (g *General) Weights() (*predict.Weights, error) {
	if g.weights == nil {
		return nil, fmt.Errorf("%w: it was not pre-trained", predict.ErrNotPortable)
	}
	w := &predict.Weights{
		Family: Family, Arguments: append([]predict.WeightArgument(nil), g.schema.arguments...),
		Sizes: []int{g.layout.essentials}, Contexts: g.contexts, Runs: g.runs,
	}
	w.Values = append(w.Values, g.norms.low[:]...)
	w.Values = append(w.Values, g.norms.high[:]...)
	w.Values = append(w.Values, g.norms.mean, g.norms.sd)
	w.Values = append(w.Values, g.weights...)
	if g.schema.rounded {
		w.Family = RoundedFamily
		w.Values = append(w.Values, g.ranges.encode()...)
	}
	return w, w.Validate()
}

// Bounds of norms that come from outside: ln(seconds) of ten years is 20.
const (
	maxMean = 25
	maxNorm = 1e5
	maxSD   = 10
	minNorm = 1e-9
)

// FromWeights returns the network that the weights describe, which is fine-tuned by
// the variant. It copies the weights. It wraps [predict.ErrWeights], and never
// panics, whoever made them.
func FromWeights(w *predict.Weights, v Variant) (*General, error) {
	if err := w.Validate(); err != nil {
		return nil, err
	}
	if !IsFamily(w.Family) {
		return nil, fmt.Errorf("%w: family %.40q, want %q or %q", predict.ErrWeights, w.Family, Family, RoundedFamily)
	}
	g := &General{
		variant: v, schema: schema{arguments: slices.Clone(w.Arguments), rounded: w.Family == RoundedFamily},
		contexts: w.Contexts, runs: w.Runs,
	}
	g.layout = newLayout(g.schema.essentials())
	if len(w.Sizes) != 1 || w.Sizes[0] != g.layout.essentials {
		return nil, fmt.Errorf("%w: sizes %v for %d essential properties", predict.ErrWeights, w.Sizes, g.layout.essentials)
	}
	networkEnd := normValues + g.layout.total
	if want := networkEnd + g.schema.rangeValues(); len(w.Values) != want {
		return nil, fmt.Errorf("%w: %d values, want %d", predict.ErrWeights, len(w.Values), want)
	}
	k, rest := &g.norms, w.Values
	copy(k.low[:], rest)
	copy(k.high[:], rest[scaleFeatures:])
	k.mean, k.sd = rest[2*scaleFeatures], rest[2*scaleFeatures+1]
	for i := range k.low {
		if !(k.high[i]-k.low[i] > minNorm) || math.Abs(k.low[i]) > maxNorm || math.Abs(k.high[i]) > maxNorm {
			return nil, fmt.Errorf("%w: scale feature from %g to %g", predict.ErrWeights, k.low[i], k.high[i])
		}
	}
	if math.Abs(k.mean) > maxMean || !(k.sd >= minSD && k.sd <= maxSD) {
		return nil, fmt.Errorf("%w: runtimes of e^(%g ± %g) s", predict.ErrWeights, k.mean, k.sd)
	}
	g.weights = slices.Clone(rest[normValues:networkEnd])
	var err error
	if g.ranges, err = decodeRanges(rest[networkEnd:]); err != nil {
		return nil, err
	}
	return g, nil
}
