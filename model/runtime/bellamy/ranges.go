package bellamy

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/runtime/structured"
)

// Round returns a context with its input size and numeric arguments rounded to two significant
// digits. The network reads numbers as binary digits, so it takes 14.54 GB and 14.55 GB for
// unrelated sizes unless both are rounded to 15 GB.
func Round(c predict.Context) predict.Context {
	if c.InputBytes != predict.Unknown {
		c.InputBytes = min(RoundNumber(c.InputBytes), model.MaxInputBytes)
	}
	c.Arguments = slices.Clone(c.Arguments)
	for i := range c.Arguments {
		c.Arguments[i].Number = RoundNumber(c.Arguments[i].Number)
	}
	return c
}

// RoundNumber rounds to two significant digits.
func RoundNumber(v float64) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 2, 64), 64) // a formatted number parses
	return rounded
}

// ranges are the rounded numbers that a network of [RoundedFamily] was pre-trained on: runtimes in
// seconds, input sizes in bytes, then one range per argument. A range of 0 to 0 stands for
// unknown sizes or a text argument. Other networks have none.
type ranges []structured.Range

// Positions in [ranges].
const (
	secondsRange = iota
	inputRange
	firstArgumentRange
)

// rangeValues is the number of values that the ranges add to the weights.
func (s schema) rangeValues() int {
	if !s.rounded {
		return 0
	}
	return 2 * (firstArgumentRange + len(s.arguments))
}

func newRanges(s schema, history []predict.History) ranges {
	if !s.rounded {
		return nil
	}
	seen := make([][]float64, firstArgumentRange+len(s.arguments))
	for _, h := range history {
		for _, r := range predict.Summarise(h.Runs) {
			seen[secondsRange] = append(seen[secondsRange], r.MedianSeconds)
		}
		if h.Context.InputBytes != predict.Unknown {
			seen[inputRange] = append(seen[inputRange], h.Context.InputBytes)
		}
		for i, known := range s.arguments {
			if a, ok := h.Context.Argument(known.Name); ok && !known.Text {
				seen[firstArgumentRange+i] = append(seen[firstArgumentRange+i], a.Number)
			}
		}
	}
	out := make(ranges, len(seen))
	for i, values := range seen {
		if len(values) > 0 {
			out[i] = structured.Range{Least: RoundNumber(slices.Min(values)), Largest: RoundNumber(slices.Max(values))}
		}
	}
	return out
}

// encode returns the inverse hyperbolic sine of each bound, which keeps its sign and fits any
// size within [predict.MaxWeight].
func (r ranges) encode() []float64 {
	var out []float64
	for _, x := range r {
		out = append(out, math.Asinh(x.Least), math.Asinh(x.Largest))
	}
	return out
}

// maxEncodedBound is above the encoding of any input size or argument: asinh(1e21) is 49.
const maxEncodedBound = 50

// decodeRanges reverses [ranges.encode] for an even number of values from outside.
func decodeRanges(values []float64) (ranges, error) {
	var out ranges
	for pair := range slices.Chunk(values, 2) {
		low, high := pair[0], pair[1]
		ordered := -maxEncodedBound <= low && low <= high && high <= maxEncodedBound
		negativeAmount := len(out) < firstArgumentRange && low < 0
		if !ordered || negativeAmount {
			return nil, fmt.Errorf("%w: range %d is from %g to %g", predict.ErrWeights, len(out), math.Sinh(low), math.Sinh(high))
		}
		out = append(out, structured.Range{Least: RoundNumber(math.Sinh(low)), Largest: RoundNumber(math.Sinh(high))})
	}
	return out, nil
}

// Extent returns the ranges that the network was pre-trained on, or nil unless it is a
// pre-trained one of [RoundedFamily]. A network has no points.
func (g *General) Extent() *structured.Extent {
	if g.ranges == nil {
		return nil
	}
	low, high := g.ScaleOuts()
	e := &structured.Extent{
		Seconds: g.ranges[secondsRange], InputBytes: g.ranges[inputRange],
		ScaleOuts: structured.Range{Least: float64(low), Largest: float64(high)},
	}
	if e.InputBytes.Largest == 0 {
		e.InputBytes = structured.Range{Least: structured.AnchorBytes, Largest: structured.AnchorBytes}
	}
	for i, a := range g.schema.arguments {
		e.Arguments = append(e.Arguments, structured.ArgumentExtent{WeightArgument: a, Range: g.ranges[firstArgumentRange+i]})
	}
	return e
}
