package search

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// isStudy reports whether the goal of a search is a parallel efficiency.
func isStudy(s *karasuv1.SearchSettings) bool { return s.GetMinEfficiency() > 0 }

// printMeasuredScaling prints the speed-up and efficiency of the sizes that a search has measured, if there
// are several.
func printMeasuredScaling(w *bytes.Buffer, s *karasuv1.Scaling) {
	if measured := report.MeasuredPoints(s); len(measured) > 1 {
		fmt.Fprintln(w)
		report.PrintScaling(w, s, measured)
	}
}

// describeEfficiency returns what follows a run of a study, with its leading colon, or "" if the run's size
// is the reference or did not complete.
func describeEfficiency(s *karasuv1.Scaling, run *karasuv1.Run) string {
	p := report.ScalingPointAt(s, run.GetConfiguration().GetScaleOut())
	isOnCurve := run.GetConfiguration().GetMachineType() == s.GetMachineType() && p.GetRuns() > 0
	if !isOnCurve || p == s.GetPoints()[0] {
		return ""
	}
	return ": " + report.DescribeSpeedUp(s, p)
}

// printStudyResult names the size that a study has found, and how to run the job on it.
func printStudyResult(w *bytes.Buffer, s *karasuv1.Scaling, out conclusion, perWork string) {
	chosen := report.ChosenPoint(s)
	fmt.Fprintf(w, "Result: %s, %s and %s %s", out.Best, report.Seconds(chosen.GetRuntimeSeconds()), report.DescribeCost(chosen), perWork)
	if chosen != s.GetPoints()[0] {
		fmt.Fprintf(w, ", with %s", report.DescribeSpeedUp(s, chosen))
	}
	fmt.Fprint(w, ".")
	out.printCommand(w)
}

// bestOfStudy returns the size that a study has found so far, and its efficiency.
func bestOfStudy(s *karasuv1.Scaling) (config, value string) {
	chosen := report.ChosenPoint(s)
	if chosen == nil {
		return report.Unknown, report.Unknown
	}
	return report.ChosenSize(s), report.Percent(chosen.GetEfficiency())
}
