package prediction

import (
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/runtime/structured"
)

// beyond is the factor from the known range on that counts as extrapolation.
const beyond = 2

// extents are the ranges of what is known, of own runs and of the models that have a
// say. What nobody knows is missing.
type extents struct {
	input, nodes structured.Range
	arguments    map[string]structured.Range
}

func nothingKnown() structured.Range {
	return structured.Range{Least: math.Inf(1), Largest: math.Inf(-1)}
}

func widen(r structured.Range, low, high float64) structured.Range {
	return structured.Range{Least: min(r.Least, low), Largest: max(r.Largest, high)}
}

func (e *extents) argument(name string, low, high float64) {
	r, known := e.arguments[name]
	if !known {
		r = nothingKnown()
	}
	e.arguments[name] = widen(r, low, high)
}

// extentsOf returns the ranges of the runs.
func extentsOf(histories []predict.History) *extents {
	e := &extents{nothingKnown(), nothingKnown(), map[string]structured.Range{}}
	for _, h := range histories {
		if b := h.Context.InputBytes; b != predict.Unknown {
			e.input = widen(e.input, b, b)
		}
		for _, r := range h.Runs {
			e.nodes = widen(e.nodes, float64(r.ScaleOut), float64(r.ScaleOut))
		}
		for _, a := range h.Context.Arguments {
			if a.Text == "" {
				e.argument(a.Name, a.Number, a.Number)
			}
		}
	}
	return e
}

// extents gathers what is known.
func (o *Outlook) extents() *extents {
	e := extentsOf(o.own.histories)
	for i, p := range o.peers {
		if p.weights == nil || o.tally.peers[i] == 0 {
			continue
		}
		x, err := structured.ExtentOf(p.weights)
		if err != nil {
			continue // a family that does not tell
		}
		e.addModel(x)
	}
	return e
}

// addModel widens the ranges by those of a model.
func (e *extents) addModel(x *structured.Extent) {
	if r := x.InputBytes; !sizeless(r) {
		e.input = widen(e.input, r.Least, r.Largest)
	}
	e.nodes = widen(e.nodes, x.ScaleOuts.Least, x.ScaleOuts.Largest)
	for _, a := range x.Arguments {
		if !a.Text {
			e.argument(a.Name, a.Least, a.Largest)
		}
	}
}

// extrapolations returns a note for each of the workload's figures, and for the smallest and
// largest cluster, that is far outside the ranges. No cluster was asked about if mostNodes is 0.
func (e *extents) extrapolations(w model.Workload, leastNodes, mostNodes int) []string {
	var out []string
	say := func(what string, value float64, r structured.Range, unit string) {
		if text := outside(value, r); text != "" {
			out = append(out, fmt.Sprintf("%s is %s (%.4g to %.4g%s): this is an extrapolation, do not rely on its interval or on a deadline", what, text, r.Least, r.Largest, unit))
		}
	}
	if w.InputBytes > 0 {
		say(fmt.Sprintf("the input of %.4g bytes", w.InputBytes), w.InputBytes, e.input, " bytes")
	}
	if mostNodes > 0 {
		least, most := float64(leastNodes), float64(mostNodes)
		say(fmt.Sprintf("a cluster of %g nodes", most), most, e.nodes, " nodes")
		if least < most {
			say(fmt.Sprintf("a cluster of %g nodes", least), least, e.nodes, " nodes")
		}
	}
	for _, a := range w.Arguments {
		if r, known := e.arguments[a.Name]; known && a.Text == "" {
			say(fmt.Sprintf("the argument %s of %.4g", a.Name, a.Number), a.Number, r, "")
		}
	}
	return out
}

// outside says how far a value is outside a range; "" is not much, which for ranges that
// touch zero is the width of the range.
func outside(v float64, r structured.Range) string {
	switch {
	case r.Least > r.Largest:
		return "" // nothing is known
	case r.Least > 0 && v > 0:
		if v > beyond*r.Largest {
			return fmt.Sprintf("%.3g times above the largest known", v/r.Largest)
		}
		if v < r.Least/beyond {
			return fmt.Sprintf("%.3g times below the smallest known", r.Least/v)
		}
	default:
		width := max(r.Largest-r.Least, math.Abs(r.Largest), math.Abs(r.Least))
		if v > r.Largest+width || v < r.Least-width {
			return "far outside the known range"
		}
	}
	return ""
}

// sizeless says whether a model's extent is that of one that knows no input sizes.
func sizeless(r structured.Range) bool {
	return r.Least == structured.AnchorBytes && r.Largest == structured.AnchorBytes
}

// Extrapolations returns a note for each figure of the job that is far outside all that is known, on a
// cluster of some nodes.
func (o *Outlook) Extrapolations(nodes int) []string {
	return o.extents().extrapolations(o.workload, nodes, nodes)
}
