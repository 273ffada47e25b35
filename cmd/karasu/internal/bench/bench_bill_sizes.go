package bench

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/node/report"
)

const sizesLegend = `
FROM ALONE  TOTAL 100 minus that of the same search without peers; here, ± is one standard error over the programs
COVERAGE    runs on untried sizes that lie within the search's 80% intervals after one completed trial, in percent
`

const partsLegend = `
NEVER TRIED  what production would overpay even on the best size that was tried
WRONG SIZE   what it overpays because the search named another size than that one
`

func printSizes(w *bytes.Buffer, rows []consortium.SizeRow) {
	t := report.NewTable("TARGET", ">PEERS' JOBS", ">SEARCHES", ">TRIALS", ">TOTAL 100", ">MEDIAN", ">FROM ALONE", ">COVERAGE")
	for _, r := range rows {
		_, fromAlone := changeCells(r.FromAlone)
		held := report.Unknown
		if r.Held != nil {
			held = pointsCell(*r.Held)
		}
		t.Add(targetCell(r.Target), fmt.Sprint(r.PeerJobs), fmt.Sprint(r.Searches), fmt.Sprintf("%.1f", r.Trials.Mean),
			pointsCell(r.Bill100.Mean)+" ± "+pointsCell(r.Bill100.SE), pointsCell(r.Median), fromAlone, held)
	}
	w.WriteString("\nThe default search, by the size of the community:\n\n")
	t.Print(w, "")
	w.WriteString(sizesLegend)
}

func printChanges(w *bytes.Buffer, rows []consortium.SizeRow) {
	t := report.NewTable("TARGET", ">PEERS' JOBS", ">TRIALS", ">TOTAL 100")
	for _, r := range rows {
		trials, bill := changeCells(r.FromEarlier)
		t.Add(targetCell(r.Target), fmt.Sprint(r.PeerJobs), trials, bill)
	}
	w.WriteString("\nThe change from --against, where that file has all of a row's searches:\n\n")
	t.Print(w, "")
}

func printParts(w *bytes.Buffer, rows []consortium.SizeRow) {
	t := report.NewTable("TARGET", ">PEERS' JOBS", ">COMPLETED TRIALS", ">FAILED TRIALS", ">NEVER TRIED", ">WRONG SIZE", ">LATE")
	for _, r := range rows {
		p := r.Parts
		t.Add(targetCell(r.Target), fmt.Sprint(r.PeerJobs), pointsCell(p.CompletedTrials), pointsCell(p.FailedTrials),
			pointsCell(p.NeverTried), pointsCell(p.WrongSize), pointsCell(p.Late))
	}
	w.WriteString("\nThe parts of its TOTAL 100:\n\n")
	t.Print(w, "")
	w.WriteString(partsLegend)
}

func changeCells(c *consortium.BillChange) (trials, bill string) {
	if c == nil {
		return report.Unknown, report.Unknown
	}
	return fmt.Sprintf("%+.1f ± %.1f", c.Trials.Mean, c.Trials.SE), fmt.Sprintf("%+.1f ± %.1f", 100*c.Bill100.Mean, 100*c.Bill100.SE)
}

// pointsCell shows a fraction in percentage points.
func pointsCell(fraction float64) string { return fmt.Sprintf("%.1f", 100*fraction) }

func targetCell(targeted bool) string {
	if targeted {
		return "yes"
	}
	return "no"
}
