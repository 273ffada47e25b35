package chart

import (
	"image/color"
	"math"
	"slices"
	"time"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"google.golang.org/protobuf/types/known/timestamppb"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// WriteElasticSVG draws the speeds of a training job by its number of workers, and its
// plans over time with what happened to it, side by side.
func WriteElasticSVG(path string, s *karasuv1.ElasticStatus) error {
	return saveFigures(path, s.GetJob().GetId(), speedPlot(s), planPlot(s))
}

// speedPlot is what was measured at each number of workers, what decisions expect of all of
// them, and the number that is planned.
func speedPlot(s *karasuv1.ElasticStatus) *figure {
	p := &figure{Plot: NewPlot("speed by workers", "workers", "pushes/s")}
	p.X.Min, p.X.Max, p.Y.Min, p.Y.Max = 0, 1, 0, 1
	p.X.Tick.Marker, p.Legend.Padding = plot.TickerFunc(wholeTicks), LegendPadding
	p.Add(Grid())
	var measured, fitted plotter.XYs
	for _, v := range s.GetSpeeds() {
		measured = append(measured, plotter.XY{X: float64(v.GetWorkers()), Y: v.GetPushesPerSecond()})
	}
	for _, v := range s.GetCurve() {
		fitted = append(fitted, plotter.XY{X: float64(v.GetWorkers()), Y: v.GetFitted()})
	}
	if len(measured) == 0 {
		p.Title.Text += ": none measured yet"
		return p
	}
	p.Legend.Top, p.Legend.Left = true, true
	if len(fitted) > 1 {
		p.line("fitted", fitted, plotter.NoStep, solid)
	}
	p.points("measured", measured, draw.CircleGlyph{}, color.Gray{60}, 3.5)
	n := workers(s.GetPlan())
	p.X.Max, p.Y.Max = 1.05*max(p.X.Max, n)+1, 1.15*p.Y.Max // with room on the right
	if n > 0 {
		p.line("planned", plotter.XYs{{X: n, Y: 0}, {X: n, Y: p.Y.Max}}, plotter.NoStep, dashed)
	}
	return p
}

// planPlot is the workers that ran and those of each plan, by minutes or hours since the start,
// with a cross where an event was taken. The last ones go on to the last report or the end.
func planPlot(s *karasuv1.ElasticStatus) *figure {
	unit, each := "minutes", time.Minute
	since := func(t *timestamppb.Timestamp) float64 {
		return max(0, float64(t.AsTime().Sub(s.GetStarted().AsTime()))/float64(each))
	}
	end := max(since(s.GetFinished()), since(s.GetLastReport().GetTime()), since(s.GetLastDecision().GetTime()))
	if end > 120 {
		unit, each, end = "hours", time.Hour, end/60
	}
	end = max(end, float64(time.Minute)/float64(each))
	p := &figure{Plot: NewPlot("running and planned workers", unit+" since the start", "workers")}
	p.Y.Tick.Marker = plot.TickerFunc(wholeTicks)
	p.Legend.Top, p.Legend.Left, p.Legend.Padding = true, true, LegendPadding
	p.Add(Grid())
	var ran, plans plotter.XYs
	for _, r := range s.GetRan() {
		ran = append(ran, plotter.XY{X: since(r.GetTime()), Y: float64(r.GetWorkers())})
	}
	for _, d := range s.GetDecisions() {
		plans = append(plans, plotter.XY{X: since(d.GetTime()), Y: workers(d.GetPlan())})
	}
	if len(plans) == 0 {
		plans = plotter.XYs{{X: 0, Y: workers(s.GetPlan())}}
	}
	untilEnd := func(steps plotter.XYs) plotter.XYs {
		last := steps[len(steps)-1]
		return append(steps, plotter.XY{X: max(end, last.X), Y: last.Y})
	}
	if len(ran) > 0 {
		p.line("ran", untilEnd(ran), plotter.PostStep, solid)
	}
	p.line("planned", untilEnd(plans), plotter.PostStep, dashed)
	var events plotter.XYs
	for _, e := range s.GetEvents() {
		events = append(events, plotter.XY{X: since(e.GetTime()), Y: planAt(plans, since(e.GetTime()))})
	}
	p.points("events", events, draw.CrossGlyph{}, color.RGBA{R: 200, A: 255}, 3.5)
	p.X.Min, p.Y.Min, p.Y.Max = 0, 0, 1.2*p.Y.Max+.5
	return p
}

// LegendPadding keeps the lines of a legend apart.
const LegendPadding = vg.Length(3)

// wholeTicks are those of numbers of workers: there is no half of one.
func wholeTicks(low, high float64) []plot.Tick {
	return slices.DeleteFunc(linearTicks(low, high), func(t plot.Tick) bool { return t.Value != math.Trunc(t.Value) })
}

// planAt is the number of workers that held at a time.
func planAt(plans plotter.XYs, when float64) float64 {
	at := plans[0].Y
	for _, p := range plans {
		if p.X <= when {
			at = p.Y
		}
	}
	return at
}

func workers(p *karasuv1.ElasticPlan) float64 { return float64(p.GetWorkers().GetReplicas()) }
