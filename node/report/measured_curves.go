package report

import (
	"bytes"
	"fmt"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// PrintMeasuredCurves lists published curves with their largest efficient sizes, after an empty line. It prints nothing if there are none.
func PrintMeasuredCurves(w *bytes.Buffer, curves []*karasuv1.MeasuredCurve) {
	if len(curves) == 0 {
		return
	}
	fmt.Fprintf(w, "\n%s:\n", MeasuredCurvesHeading(curves))
	for _, c := range curves {
		fmt.Fprintf(w, "  %s\n", MeasuredCurve(c))
	}
}

// MeasuredCurvesHeading introduces at least one curve.
func MeasuredCurvesHeading(curves []*karasuv1.MeasuredCurve) string {
	input := "on problems that may differ from yours"
	if curves[0].GetSimilarInput() {
		input = "with a similar input"
	}
	return fmt.Sprintf("The largest sizes that were measured as at least %s efficient, %s", Percent(curves[0].GetMinEfficiency()), input)
}

// MeasuredCurve returns a line such as "acme: 16 nodes of 56 cores at 93% (sizes 1 to 56, input about 17 MB)".
func MeasuredCurve(c *karasuv1.MeasuredCurve) string {
	size := sizeOnCurve(c) + " at " + Percent(c.GetEfficiency())
	if c.GetEfficientNodes() == c.GetSmallestNodes() {
		size = "only the smallest, " + sizeOnCurve(c)
	}
	input := ""
	if c.GetInputBytes() > 0 {
		input = ", input " + MeasuredInput(c)
	}
	return fmt.Sprintf("%s: %s (sizes %d to %d%s)", TableName(Dash(c.GetOrganisation())), size, c.GetSmallestNodes(), c.GetLargestNodes(), input)
}

// MeasuredInput returns a curve's input, which must be known, as precisely as it was published.
func MeasuredInput(c *karasuv1.MeasuredCurve) string {
	if c.GetInputIsRounded() {
		return "about " + Size(c.GetInputBytes())
	}
	return Size(c.GetInputBytes())
}

func sizeOnCurve(c *karasuv1.MeasuredCurve) string {
	n := c.GetEfficientNodes()
	switch {
	case c.GetGpus() > 0:
		return fmt.Sprintf("%s of %s and %g cores", Counted(n, "node"), Counted(c.GetGpus(), "GPU"), c.GetVcpus())
	case c.GetVcpus() == 1:
		return Counted(n, "core")
	}
	return fmt.Sprintf("%s of %g cores", Counted(n, "node"), c.GetVcpus())
}
