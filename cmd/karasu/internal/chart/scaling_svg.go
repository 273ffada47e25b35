package chart

import (
	"image/color"

	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// titleColumns of a configuration fit into the title of a chart.
const titleColumns = 36

// WriteScalingSVG draws a job's speed-up and parallel efficiency side by side, with the peers' curve.
func WriteScalingSVG(path, job, infrastructure string, s *karasuv1.Scaling) error {
	return saveFigures(path, job, scalingPlots(infrastructure, report.WithoutFarForecasts(s))...)
}

// scalingPanel is one way to show speed-ups.
type scalingPanel struct {
	title, unit string
	// value converts a speed-up, given the growth in nodes since the reference.
	value func(speedUp, growth float64) float64
}

func scalingPlots(infrastructure string, s *karasuv1.Scaling) []*figure {
	sizeUnits := report.SizeUnits(infrastructure, s.GetMachineType())
	reference := report.Configuration(&karasuv1.Configuration{MachineType: s.GetMachineType(), ScaleOut: s.GetPoints()[0].GetNodes()})
	speedUp := scalingPanel{"speed-up over " + report.Shorten(reference, titleColumns), "speed-up", func(speedUp, _ float64) float64 { return speedUp }}.plot(s, sizeUnits)
	speedUp.Legend.Top, speedUp.Legend.Left = true, true
	logarithmic(&speedUp.Y)

	efficiency := scalingPanel{"parallel efficiency", "percent", func(speedUp, growth float64) float64 { return 100 * speedUp / growth }}.plot(s, sizeUnits)
	efficiency.Legend.Left, efficiency.Y.Min, efficiency.Y.Max = true, 0, 1.05*efficiency.Y.Max
	if minimum := 100 * s.GetMinEfficiency(); minimum > 0 {
		dotted := draw.LineStyle{Width: 1, Color: color.Black, Dashes: []vg.Length{1, 2}}
		efficiency.line("minimum", plotter.XYs{{X: efficiency.X.Min, Y: minimum}, {X: efficiency.X.Max, Y: minimum}}, plotter.NoStep, dotted)
	}
	return []*figure{speedUp, efficiency}
}

func (panel scalingPanel) plot(s *karasuv1.Scaling, sizeUnits string) *figure {
	var ideal, peers, own, measured, chosen plotter.XYs
	var nodes []uint32
	for _, p := range s.GetPoints() {
		growth := float64(p.GetNodes()) / float64(s.GetPoints()[0].GetNodes())
		at := func(speedUp float64) plotter.XY {
			return plotter.XY{X: float64(p.GetNodes()), Y: panel.value(speedUp, growth)}
		}
		nodes, ideal, own = append(nodes, p.GetNodes()), append(ideal, at(growth)), append(own, at(p.GetSpeedUp()))
		if p.PeersSpeedUp != nil {
			peers = append(peers, at(p.GetPeersSpeedUp()))
		}
		if p.GetRuns() > 0 {
			measured = append(measured, at(p.GetSpeedUp()))
		}
		if p.GetNodes() == s.GetChosenNodes() {
			chosen = append(chosen, at(p.GetSpeedUp()))
		}
	}
	f := &figure{Plot: NewPlot(panel.title, sizeUnits, panel.unit)}
	f.Add(Grid())
	f.line("ideal", ideal, plotter.NoStep, dashed)
	if len(peers) > 0 {
		f.line("peers", peers, plotter.NoStep, draw.LineStyle{Width: solid.Width, Color: color.RGBA{R: 230, G: 126, B: 34, A: 255}})
	}
	f.line("forecast", own, plotter.NoStep, solid)
	f.points("your runs", measured, draw.CircleGlyph{}, frontColor(), 3)
	f.points("answer", chosen, draw.RingGlyph{}, color.Black, 6)
	logarithmic(&f.X)
	f.X.Tick.Marker = nodeTicks(nodes)
	return f
}

// WithoutAnswer returns a curve on which no size is marked.
func WithoutAnswer(s *karasuv1.Scaling) *karasuv1.Scaling {
	s = proto.CloneOf(s)
	s.ChosenNodes = 0
	return s
}
