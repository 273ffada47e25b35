package chart

import (
	"cmp"
	"image/color"

	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg/draw"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// WriteSearchSVG draws the best value by run, and the runs by two objectives with the
// Pareto front, side by side. For the goal of a parallel efficiency, it is [WriteScalingSVG].
func WriteSearchSVG(path string, s *karasuv1.SearchState) error {
	w := s.GetSettings().GetWorkload()
	if s.GetScaling().GetMinEfficiency() > 0 {
		return WriteScalingSVG(path, w.GetJob(), w.GetInfrastructure(), curveOfStudy(s))
	}
	return saveFigures(path, w.GetJob(), bestPlot(s), scatterPlot(s))
}

// curveOfStudy marks no answer until two sizes are measured.
func curveOfStudy(s *karasuv1.SearchState) *karasuv1.Scaling {
	if len(report.MeasuredPoints(s.GetScaling())) < 2 {
		return WithoutAnswer(s.GetScaling())
	}
	return s.GetScaling()
}

// bestPlot is the best valid value of the first objective after each run.
func bestPlot(s *karasuv1.SearchState) *figure {
	name := report.Primary(s.GetSettings().GetObjective())
	p := &figure{Plot: NewPlot("best "+name+" so far", "run", axisLabel(name))}
	p.Y.Min = 0
	var line plotter.XYs
	for i, step := range s.GetSteps() {
		if step.Best != nil {
			line = append(line, plotter.XY{X: float64(i + 1), Y: step.GetBest()})
		}
	}
	if len(line) == 0 {
		return p
	}
	p.Add(Grid())
	p.line("", line, plotter.PostStep, solid)
	p.X.Min, p.X.Max = 1, max(float64(len(s.GetSteps())), 2)
	p.Y.Min = 0
	return p
}

// scatterPlot is every run by two objectives on logarithmic axes.
func scatterPlot(s *karasuv1.SearchState) *figure {
	x, y := axes(s.GetSettings().GetObjective())
	p := &figure{Plot: NewPlot(y+" versus "+x, axisLabel(x), axisLabel(y))}
	runs := placed(s)
	if len(runs) == 0 {
		return p
	}
	p.Add(Grid())
	p.Legend.Top = true
	for _, kind := range []struct {
		name  string
		mark  rune
		color color.Color
		shape draw.GlyphDrawer
	}{
		{"invalid", markInvalid, color.Gray{150}, draw.CrossGlyph{}},
		{"valid", markValid, color.Gray{60}, draw.RingGlyph{}},
		{"front", MarkFront, frontColor(), draw.CircleGlyph{}},
	} {
		var points plotter.XYs
		for _, r := range runs {
			if r.mark() == kind.mark {
				points = append(points, plotter.XY{X: r.x, Y: r.y})
			}
		}
		p.points(kind.name, points, kind.shape, kind.color, 3.5)
	}
	logarithmic(&p.X)
	logarithmic(&p.Y)
	return p
}

func axisLabel(name string) string {
	labels := map[string]string{"cost": "USD per run", "runtime": "seconds", "energy": "Wh per run", "carbon": "g CO2e per run"}
	return cmp.Or(labels[name], report.ObjectiveNoun(name)+" per run")
}

func frontColor() color.Color { return color.RGBA{R: 31, G: 119, B: 180, A: 255} }
