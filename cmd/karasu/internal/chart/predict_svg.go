package chart

import (
	"cmp"
	"fmt"
	"image/color"
	"math"
	"slices"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/plotutil"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// WriteSweepSVG draws runtime and cost over the number of nodes, a line a machine type
// with 80% intervals, side by side. Without prices, hours replace cost. A sweep of one machine type
// also has speed-up and efficiency.
func WriteSweepSVG(path string, s *karasuv1.SweepResponse) error {
	expense := hoursIn(report.CostUnit(report.CostUnit(s.GetCostUnit()).Rename("core-hours")))
	if slices.ContainsFunc(s.GetPredictions(), func(p *karasuv1.RuntimePrediction) bool { return p.CostUsd != nil }) {
		expense = cost
	}
	figures := []*figure{sweepPlot(s, runtime), sweepPlot(s, expense)}
	if s.GetScaling() != nil {
		figures = append(figures, scalingPlots(s.GetTarget().GetInfrastructure(), s.GetScaling())...)
	}
	return saveFigures(path, cmp.Or(s.GetTarget().GetJob(), s.GetTarget().GetAlgorithm()), figures...)
}

// bars are points with the ends of their intervals.
type bars struct {
	plotter.XYs
	plotter.YErrors
}

func sweepPlot(s *karasuv1.SweepResponse, q quantity) *figure {
	types := machineTypesOf(s)
	units := report.SizeUnits(s.GetTarget().GetInfrastructure(), cmp.Or(types...))
	p := &figure{Plot: NewPlot(q.name+" with 80% intervals", units, q.unit)}
	p.Legend.Top, p.Legend.Left = true, q.name != runtime.name // where runtimes and costs are not
	x := func(r *karasuv1.RuntimePrediction) float64 {         // offset by machine type, since intervals overlap
		return float64(r.GetNodes()) * (1 + .02*(float64(max(0, slices.Index(types, r.GetMachineType())))-float64(len(types)-1)/2))
	}
	drawn := false
	low, high := math.Inf(1), 0.
	for k, name := range types {
		var b bars
		for _, r := range s.GetPredictions() {
			median, from, to, known := q.values(r)
			if r.GetMachineType() != name || !known {
				continue
			}
			b.XYs = append(b.XYs, plotter.XY{X: x(r), Y: median})
			b.YErrors = append(b.YErrors, struct{ Low, High float64 }{median - from, to - median})
			low, high = min(low, from), max(high, to)
		}
		if len(b.XYs) == 0 {
			continue
		}
		p.err = cmp.Or(p.err, addSeries(p.Plot, name, plotutil.Color(k), b))
		drawn = true
	}
	if !drawn {
		p.Title.Text += ": unknown"
		return p
	}
	if d := s.GetAnswer().GetDeadlineSeconds(); d > 0 && q.name == runtime.name {
		p.line("deadline", plotter.XYs{{X: p.X.Min, Y: d}, {X: p.X.Max, Y: d}}, plotter.NoStep, dashed)
		low, high = min(low, d), max(high, d)
	}
	if choice := s.GetAnswer().GetChoice(); choice != nil {
		if median, _, _, known := q.values(choice); known {
			p.points("answer", plotter.XYs{{X: x(choice), Y: median}}, draw.RingGlyph{}, color.Black, 6)
		}
	}
	p.Y.Min, p.Y.Max = low, high
	logarithmic(&p.X)
	logarithmic(&p.Y)
	var nodes []uint32
	for _, r := range s.GetPredictions() {
		nodes = append(nodes, r.GetNodes())
	}
	p.X.Tick.Marker = nodeTicks(nodes)
	return p
}

// nodeTicks are the numbers of nodes, labelled as far as there is room.
func nodeTicks(nodes []uint32) plot.ConstantTicks {
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	const labels = 12 // that fit beside each other
	apart := math.Log(float64(nodes[len(nodes)-1])/float64(nodes[0])) / labels
	out, last := plot.ConstantTicks{}, math.Inf(-1)
	for _, n := range nodes {
		t := plot.Tick{Value: float64(n)}
		if at := math.Log(t.Value); at >= last+apart {
			t.Label, last = fmt.Sprint(n), at
		}
		out = append(out, t)
	}
	return out
}

// addSeries draws one machine type.
func addSeries(p *plot.Plot, name string, c color.Color, b bars) error {
	line, points, err := plotter.NewLinePoints(b.XYs)
	if err != nil {
		return err
	}
	line.Color, points.Color = c, c
	points.Shape, points.Radius = draw.CircleGlyph{}, vg.Points(2.5)
	intervals, err := plotter.NewYErrorBars(b)
	if err != nil {
		return err
	}
	intervals.Color, intervals.CapWidth = c, vg.Points(3)
	p.Add(line, points, intervals)
	p.Legend.Add(report.Clean(name), line, points)
	return nil
}

// quantity is what a panel shows of a prediction.
type quantity struct {
	name, unit string
	// values are the median and the ends of the 80% interval; false where unknown.
	values func(p *karasuv1.RuntimePrediction) (median, low, high float64, known bool)
}

// The quantities of a sweep, a panel each.
var (
	runtime = quantity{"runtime", "seconds", func(p *karasuv1.RuntimePrediction) (float64, float64, float64, bool) {
		return p.GetRuntimeSeconds(), p.GetRuntimeLowSeconds(), p.GetRuntimeHighSeconds(), true
	}}
	cost = quantity{"cost", "USD per run", func(p *karasuv1.RuntimePrediction) (float64, float64, float64, bool) {
		return p.GetCostUsd(), p.GetCostLowUsd(), p.GetCostHighUsd(), p.CostUsd != nil
	}}
)

// hoursIn is the cost of sizes without a price.
func hoursIn(unit report.CostUnit) quantity {
	noun := report.ObjectiveNoun(string(unit))
	return quantity{noun, noun + " per run", func(p *karasuv1.RuntimePrediction) (float64, float64, float64, bool) {
		hours := unit.Of(p)
		if hours == nil {
			return 0, 0, 0, false
		}
		perSecond := *hours / p.GetRuntimeSeconds()
		return *hours, perSecond * p.GetRuntimeLowSeconds(), perSecond * p.GetRuntimeHighSeconds(), true
	}}
}

// machineTypesOf lists the machine types of a sweep in its order.
func machineTypesOf(s *karasuv1.SweepResponse) []string {
	var out []string
	for _, p := range s.GetPredictions() {
		if !slices.Contains(out, p.GetMachineType()) {
			out = append(out, p.GetMachineType())
		}
	}
	return out
}
