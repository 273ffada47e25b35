package web

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/web/internal/chart"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Chart draws a program's pooled curve among the measured ones. It is nil without a pooled curve.
func (v *topicView) Chart(p *karasuv1.PooledProgram) *chart.Chart {
	if len(p.GetCurve()) == 0 {
		return nil
	}
	c := &chart.Chart{Title: "Relative runtime of " + p.GetName(), XLabel: "Total vCPUs", X: chart.Count, Y: chart.Number, Log: true}
	var pooled, band []chart.Point
	for _, at := range p.GetCurve() {
		tip := fmt.Sprintf("Pooled model\n%s: %.3g (80%%: %.3g to %.3g)", plottedSize(p.GetMachineType(), at), at.GetRelativeRuntime(), at.GetLow(), at.GetHigh())
		pooled = append(pooled, chart.Point{X: at.GetVcpus(), Y: at.GetRelativeRuntime(), Tip: tip})
		band = append(band, chart.Point{X: at.GetVcpus(), Y: at.GetLow(), To: at.GetHigh()})
	}
	c.Add("80% interval", chart.Band, chart.Pale, band...)
	for _, curve := range v.GetCurves() {
		if curve.GetProgram() != p.GetName() {
			continue
		}
		legend, colour := "Published", chart.Muted
		if curve.GetVerdict() == karasuv1.Verdict_VERDICT_DISAGREES {
			legend, colour = "Disagrees", chart.Bad
		}
		title := fmt.Sprintf("%s, workload %s", report.TableName(report.Dash(curve.GetOrganisation())), report.Short(curve.GetWorkload()))
		c.Add(legend, chart.Trace, colour, alignedPoints(curve, title, pooled)...)
	}
	c.Add("Ideal", chart.Guide, chart.Ink, idealLine(pooled[0], pooled)...)
	c.Add("Pooled model", chart.Line, chart.Primary, pooled...)
	for _, curve := range p.GetOwnCurves() {
		c.Add("Your runs", chart.Triangles, chart.Good, alignedPoints(curve, report.TableName(curve.GetWorkload()), pooled)...)
	}
	return c
}

// idealLine is linear speed-up through a point, over the sizes of a curve.
func idealLine(through chart.Point, curve []chart.Point) (line []chart.Point) {
	for _, p := range curve {
		line = append(line, chart.Point{X: p.X, Y: through.Y * through.X / p.X})
	}
	return line
}

// alignedPoints scales a measured curve to lie as close as possible to the pooled one. Only relative runtimes
// are published, so its height has no meaning of its own.
func alignedPoints(curve *karasuv1.TopicCurve, title string, pooled []chart.Point) (points []chart.Point) {
	shift := 0.0
	for _, p := range curve.GetPoints() {
		shift += (logValueAt(pooled, p.GetVcpus()) - math.Log(p.GetRelativeRuntime())) / float64(len(curve.GetPoints()))
	}
	for _, p := range curve.GetPoints() {
		value := report.Percent(p.GetRelativeRuntime()) + " of the runtime on its smallest size"
		if p.GetRuntimeSeconds() > 0 {
			value = duration(p.GetRuntimeSeconds())
		}
		tip := fmt.Sprintf("%s\n%s: %s", title, plottedSize(curve.GetMachineType(), p), value)
		switch published := curve.GetMeasured(); {
		case published.GetInputBytes() > 0:
			tip += "\n" + report.MeasuredInput(published) + " input"
		case curve.GetInputBytes() > 0: // the user's private runs
			tip += "\n" + report.Size(curve.GetInputBytes()) + " input"
		}
		points = append(points, chart.Point{X: p.GetVcpus(), Y: p.GetRelativeRuntime() * math.Exp(shift), Tip: tip})
	}
	return points
}

// logValueAt interpolates a curve of at least two points on logarithmic axes. Beyond its ends it is flat.
func logValueAt(curve []chart.Point, x float64) float64 {
	i, _ := slices.BinarySearchFunc(curve, x, func(p chart.Point, x float64) int { return cmp.Compare(p.X, x) })
	i = min(max(i, 1), len(curve)-1)
	below, above := curve[i-1], curve[i]
	weight := min(max(math.Log(x/below.X)/math.Log(above.X/below.X), 0), 1)
	return math.Log(below.Y) + weight*math.Log(above.Y/below.Y)
}

// curvePoint is a point of a pooled or a measured curve.
type curvePoint interface {
	GetNodes() uint32
	GetVcpus() float64
}

// plottedSize names the size of a point with its vCPUs, since a partner's own machine type has only a pseudonym.
func plottedSize(machineType string, p curvePoint) string {
	return fmt.Sprintf("%s (%s)", sizeOf(report.TableName(machineType), p.GetNodes()), vcpus(p.GetVcpus()))
}

// NodeVCPUs describes one node of the machine type for which a program's curve is drawn.
func (*topicView) NodeVCPUs(p *karasuv1.PooledProgram) string {
	smallest := p.GetCurve()[0]
	return vcpus(smallest.GetVcpus() / float64(smallest.GetNodes()))
}

func vcpus(n float64) string { return report.Counted(int(math.Ceil(n)), "vCPU") }
