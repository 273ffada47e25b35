package chart

import (
	"fmt"
	"math"
	"strconv"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
)

// PeersCurve is the excess of one method's first answers against the number of peers' jobs.
type PeersCurve struct {
	Name   string
	Points []PeersPoint
}

// PeersPoint has a mean excess and its standard error, as fractions.
type PeersPoint struct {
	PeerJobs   int
	Excess, SE float64
}

// WritePeersSVG draws curves with the same numbers of peers' jobs. The first curve has error bars.
func WritePeersSVG(path string, curves []PeersCurve) error {
	p, legend := NewPlot("First answer for a new job", "jobs published by synthetic members", "cost above the optimum (%)"), NewLegend()
	p.Add(Grid())
	var ticks plot.ConstantTicks
	for _, at := range curves[0].Points {
		ticks = append(ticks, plot.Tick{Value: peersPosition(at.PeerJobs), Label: strconv.Itoa(at.PeerJobs)})
	}
	p.X.Tick.Marker = ticks
	for i, c := range curves {
		var points struct {
			plotter.XYs
			plotter.YErrors
		}
		for _, at := range c.Points {
			points.XYs = append(points.XYs, plotter.XY{X: peersPosition(at.PeerJobs), Y: 100 * at.Excess})
			points.YErrors = append(points.YErrors, struct{ Low, High float64 }{100 * at.SE, 100 * at.SE})
		}
		line, err := plotter.NewLine(points)
		if err != nil {
			return fmt.Errorf("--svg: %s: %w", c.Name, err)
		}
		line.Color, _ = lineStyle(i)
		line.Width, line.Dashes = vg.Points(1.5), []vg.Length{vg.Points(4), vg.Points(3)}
		p.Add(line)
		legend.Add(c.Name, line)
		if i > 0 {
			continue
		}
		errorBars, err := plotter.NewYErrorBars(points)
		if err != nil {
			return fmt.Errorf("--svg: %s: %w", c.Name, err)
		}
		line.Width, line.Dashes, errorBars.Color = vg.Points(2.5), nil, line.Color
		p.Add(errorBars)
	}
	p.Y.Min = 0
	return SaveWithLegend(path, p, legend)
}

// peersPosition is a logarithmic scale that also has a place for 0.
func peersPosition(jobs int) float64 { return math.Log(float64(jobs) + 0.5) }
