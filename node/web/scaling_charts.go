package web

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/web/internal/chart"
)

// scalingCharts show the same curves as speed-ups and as parallel efficiencies.
type scalingCharts struct {
	speedUp, efficiency *chart.Chart
	// smallest is the size to which both are relative.
	smallest float64
}

// newScalingCharts completes the titles "Speed-up" and "Parallel efficiency" with a subject, which may be "".
func newScalingCharts(subject, units string, smallest float64) scalingCharts {
	return scalingCharts{
		speedUp:    &chart.Chart{Title: "Speed-up" + subject, XLabel: units, X: chart.Count, Y: chart.Number, Log: true},
		efficiency: &chart.Chart{Title: "Parallel efficiency" + subject + " in percent", XLabel: units, X: chart.Count, Y: chart.Number, LogX: true},
		smallest:   smallest,
	}
}

func (c scalingCharts) add(name string, mark chart.Mark, colour chart.Colour, speedUps []chart.Point) {
	c.speedUp.Add(name, mark, colour, speedUps...)
	percents := slices.Clone(speedUps)
	for i := range percents {
		percents[i].Y *= 100 * c.smallest / percents[i].X
	}
	c.efficiency.Add(name, mark, colour, percents...)
}

func (c scalingCharts) both() []*chart.Chart { return []*chart.Chart{c.speedUp, c.efficiency} }

func speedUpTip(title, size string, speedUp, growth float64) string {
	return fmt.Sprintf("%s\n%s: speed-up %.2f, efficiency %s", title, size, speedUp, report.Percent(speedUp/growth))
}

// ScalingCharts draws a study's speed-up and efficiency beside what peers' jobs suggest. It is empty for other searches.
func (v searchView) ScalingCharts() []*chart.Chart {
	curve := report.WithoutFarForecasts(v.GetScaling())
	if v.GetSettings().GetMinEfficiency() == 0 || len(curve.GetPoints()) < 2 {
		return nil
	}
	units := report.SizeUnits(v.GetSettings().GetWorkload().GetInfrastructure(), curve.GetMachineType())
	charts := newScalingCharts("", capital(units), float64(curve.GetPoints()[0].GetNodes()))
	var ideal, peers, measured []chart.Point
	for _, p := range curve.GetPoints() {
		nodes, name := float64(p.GetNodes()), sizeOf(curve.GetMachineType(), p.GetNodes())
		at := func(title string, speedUp float64) chart.Point {
			return chart.Point{X: nodes, Y: speedUp, Tip: speedUpTip(title, name, speedUp, nodes/charts.smallest)}
		}
		ideal = append(ideal, chart.Point{X: nodes, Y: nodes / charts.smallest})
		if p.PeersSpeedUp != nil {
			peers = append(peers, at("Peers", p.GetPeersSpeedUp()))
		}
		if p.GetRuns() > 0 {
			measured = append(measured, at("Your runs", p.GetSpeedUp()))
		}
	}
	charts.add("Ideal", chart.Guide, chart.Ink, ideal)
	charts.add("Peers", chart.Line, chart.Warning, peers)
	charts.add("Your runs", chart.Dots, chart.Primary, measured)
	charts.efficiency.Add("Minimum", chart.Level, chart.Bad, chart.Point{Y: 100 * curve.GetMinEfficiency()})
	return charts.both()
}
