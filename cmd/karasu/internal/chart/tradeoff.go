package chart

import (
	"bytes"
	"errors"
	"fmt"
	"image/color"
	"slices"

	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// markCurrent is the configuration that a recommendation is compared with.
const markCurrent = '○'

// tradeOff is a recommendation's Pareto front by its first two objectives.
type tradeOff struct {
	x, y string
	// listed are the numbered rows of the table, and names their configurations.
	front, listed, current plotter.XYs
	names                  []string
	estimated              bool
}

// tradeOffOf returns nil without a front, or if only ratios of runtimes are known.
func tradeOffOf(r *karasuv1.RecommendResponse) *tradeOff {
	if len(r.GetFront()) == 0 || !r.GetLevelKnown() {
		return nil
	}
	t := &tradeOff{}
	t.x, t.y = axes(report.CostUnit(r.GetCostUnit()).Rename(r.GetObjective()))
	t.front, t.listed = t.place(r.GetFront()...), t.place(r.GetPredictions()...)
	if now := report.SizeInUse(r); now != nil {
		t.current = t.place(now)
	}
	for _, p := range r.GetPredictions() {
		t.names = append(t.names, report.Configuration(p.GetConfiguration()))
	}
	needsWatts := report.NeedsWatts(t.x) || report.NeedsWatts(t.y)
	t.estimated = needsWatts && slices.ContainsFunc(r.GetFront(), (*karasuv1.Prediction).GetEnergyEstimated)
	return t
}

// place skips predictions that lack an objective, which only the current one can.
func (t *tradeOff) place(predictions ...*karasuv1.Prediction) (at plotter.XYs) {
	for _, p := range predictions {
		if x, y := report.PredictedValue(p, t.x), report.PredictedValue(p, t.y); x != nil && y != nil {
			at = append(at, plotter.XY{X: *x, Y: *y})
		}
	}
	return at
}

// PrintTradeOff draws a recommendation's Pareto front, if it offers a choice.
func PrintTradeOff(w *bytes.Buffer, r *karasuv1.RecommendResponse) {
	t := tradeOffOf(r)
	if t == nil || len(t.front) < 2 {
		return
	}
	var dots []dot
	legend := fmt.Sprintf("1-%d as listed", len(t.listed))
	for _, p := range t.front {
		dots = append(dots, dot{p.X, p.Y, MarkFront})
	}
	if len(t.front) > len(t.listed) {
		legend += fmt.Sprintf(", %c rest of the front", MarkFront)
	}
	if len(t.current) > 0 && !slices.Contains(t.listed, t.current[0]) {
		dots = append(dots, dot{t.current[0].X, t.current[0].Y, markCurrent})
		legend += fmt.Sprintf(", %c now", markCurrent)
	}
	for i, p := range t.listed {
		dots = append(dots, dot{p.X, p.Y, '1' + rune(i)})
	}
	fmt.Fprintf(w, "\n%s", drawDots(dots, t.x, t.y, legend))
}

// WriteTradeOffSVG draws a recommendation's Pareto front on logarithmic axes.
func WriteTradeOffSVG(path, job string, r *karasuv1.RecommendResponse) error {
	legend := "Pareto front"
	if r.GetInDoubt() { // it has no front, so the picture shows what its runs suggest
		r, legend = report.Suggesting(r), "suggested, but in doubt"
		r.Front = r.GetPredictions()
	}
	t := tradeOffOf(r)
	if t == nil {
		return errors.New("--svg: there is no front to plot, because the job's runtime is unknown or no size is likely to meet the limits; omit --svg to see the answer")
	}
	title := report.ObjectiveNoun("predicted " + t.y + " versus " + t.x)
	if t.estimated {
		title += " (estimated watts)"
	}
	p := &figure{Plot: NewPlot(title, axisLabel(t.x), axisLabel(t.y))}
	p.Add(Grid())
	p.Legend.Top = true
	p.points(legend, t.front, draw.CircleGlyph{}, frontColor(), 3)
	p.points("now", t.current, draw.RingGlyph{}, color.Gray{60}, 5.5)
	labels, err := plotter.NewLabels(plotter.XYLabels{XYs: t.listed, Labels: t.names})
	if err == nil {
		labels.Offset = vg.Point{X: 6, Y: 4}
		for i := range labels.TextStyle {
			labels.TextStyle[i].Font = p.X.Tick.Label.Font
		}
	}
	p.add("", labels, err)
	logarithmic(&p.X)
	logarithmic(&p.Y)
	return saveFigures(path, job, p)
}
