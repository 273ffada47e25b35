package web

import (
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/web/internal/chart"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ScalingCharts draws the speed-up and the parallel efficiency of a program's pooled curve, with the user's
// runs. It is empty without a pooled curve.
func (*topicView) ScalingCharts(p *karasuv1.PooledProgram) []*chart.Chart {
	if len(p.GetCurve()) == 0 {
		return nil
	}
	speedUp := &chart.Chart{Title: "Speed-up of " + p.GetName(), XLabel: "Total vCPUs", X: chart.Count, Y: chart.Number, Log: true}
	efficiency := &chart.Chart{Title: "Parallel efficiency of " + p.GetName() + " in percent", XLabel: "Total vCPUs", X: chart.Count, Y: chart.Number, LogX: true}
	smallest := p.GetCurve()[0].GetVcpus()
	add := func(name string, mark chart.Mark, colour chart.Colour, speedUps []chart.Point) {
		speedUp.Add(name, mark, colour, speedUps...)
		percents := slices.Clone(speedUps)
		for i := range percents {
			percents[i].Y *= 100 * smallest / percents[i].X
		}
		efficiency.Add(name, mark, colour, percents...)
	}
	var ideal, pooled []chart.Point
	for _, at := range p.GetCurve() {
		growth, gain := at.GetVcpus()/smallest, 1/at.GetRelativeRuntime()
		ideal = append(ideal, chart.Point{X: at.GetVcpus(), Y: growth})
		pooled = append(pooled, chart.Point{X: at.GetVcpus(), Y: gain, Tip: speedUpTip("Pooled model", plottedSize(p.GetMachineType(), at), gain, growth)})
	}
	add("Ideal", chart.Guide, chart.Ink, ideal)
	add("Pooled model", chart.Line, chart.Primary, pooled)
	for _, curve := range p.GetOwnCurves() {
		add("Your runs", chart.Triangles, chart.Good, ownSpeedUps(curve, pooled))
	}
	return []*chart.Chart{speedUp, efficiency}
}

// ownSpeedUps starts a measured curve on the pooled one, at its own smallest size. The tips have its figures
// relative to that size.
func ownSpeedUps(curve *karasuv1.TopicCurve, pooled []chart.Point) (points []chart.Point) {
	smallest := curve.GetPoints()[0].GetVcpus()
	start := math.Exp(logValueAt(pooled, smallest))
	for _, p := range curve.GetPoints() {
		gain := 1 / p.GetRelativeRuntime()
		tip := speedUpTip(report.TableName(curve.GetWorkload()), plottedSize(curve.GetMachineType(), p), gain, p.GetVcpus()/smallest)
		points = append(points, chart.Point{X: p.GetVcpus(), Y: start * gain, Tip: tip})
	}
	return points
}

func speedUpTip(title, size string, speedUp, growth float64) string {
	return fmt.Sprintf("%s\n%s: speed-up %.2f, efficiency %s", title, size, speedUp, report.Percent(speedUp/growth))
}
