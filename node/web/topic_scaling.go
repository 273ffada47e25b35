package web

import (
	"math"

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
	smallest := p.GetCurve()[0].GetVcpus()
	charts := newScalingCharts(" of "+p.GetName(), "Total vCPUs", smallest)
	var ideal, pooled []chart.Point
	for _, at := range p.GetCurve() {
		growth, gain := at.GetVcpus()/smallest, 1/at.GetRelativeRuntime()
		ideal = append(ideal, chart.Point{X: at.GetVcpus(), Y: growth})
		pooled = append(pooled, chart.Point{X: at.GetVcpus(), Y: gain, Tip: speedUpTip("Pooled model", plottedSize(p.GetMachineType(), at), gain, growth)})
	}
	charts.add("Ideal", chart.Guide, chart.Ink, ideal)
	charts.add("Pooled model", chart.Line, chart.Primary, pooled)
	for _, curve := range p.GetOwnCurves() {
		charts.add("Your runs", chart.Triangles, chart.Good, ownSpeedUps(curve, pooled))
	}
	return charts.both()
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
