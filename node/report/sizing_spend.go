package report

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxUnfinished is the number of jobs with unfinished applications that are printed.
const maxUnfinished = 5

// SpendPeriod returns a period such as "2026-11-25 to 2026-12-24", both days included, or
// "since 2026-11-25" if it has no end.
func SpendPeriod(s *karasuv1.FleetSpend) string {
	since, _ := time.Parse(time.RFC3339, s.GetSince())
	if s.GetUntil() == "" {
		return "since " + Day(since.Unix())
	}
	until, _ := time.Parse(time.RFC3339, s.GetUntil())
	return Day(since.Unix()) + " to " + Day(until.Unix()-1)
}

// SpendKinds lists the spend on batch jobs, sessions and streaming.
func SpendKinds(s *karasuv1.FleetSpend) string {
	var parts []string
	for _, k := range s.GetKinds() {
		parts = append(parts, strings.Replace(k.GetName(), "session", "sessions", 1)+" "+Dollars(k.GetUsd()))
	}
	return strings.Join(parts, ", ")
}

// spendHeadline is empty if no run has a start time. allRuns is their number in any period, or 0 to omit it.
func spendHeadline(s *karasuv1.FleetSpend, allRuns uint32) string {
	total := s.GetTotal()
	switch {
	case s.GetSince() == "":
		return ""
	case s.GetUntil() == "":
		return "\nNo run " + SpendPeriod(s) + "."
	case total.GetRuns() == 0:
		return "\nNo run from " + SpendPeriod(s) + "."
	case total.GetRuns() == total.GetUnpricedRuns():
		return "\nNo run from " + SpendPeriod(s) + " has a known cost in dollars."
	}
	text := "\nSpent from " + SpendPeriod(s) + ": " + Dollars(total.GetUsd())
	if covered := SpendCoverage(total, allRuns); covered != "" {
		text += " on " + covered
	}
	if kinds := s.GetKinds(); len(kinds) != 1 || kinds[0].GetName() != "batch" {
		text += " (" + SpendKinds(s) + ")"
	}
	if failed := FailureCoverage(total); failed != "" {
		text += fmt.Sprintf(", including %s on %s", Dollars(total.GetFailedUsd()), failed)
	}
	return text + "."
}

// SpendCoverage names the runs that a sum covers, such as "5 of 298 runs". allRuns is their number in any
// period. If it is 0, the runs are those of the sum's period, and the result is empty if all have a cost.
func SpendCoverage(s *karasuv1.Spend, allRuns uint32) string {
	if allRuns == 0 && s.GetUnpricedRuns() == 0 {
		return ""
	}
	return Number(s.GetRuns()-s.GetUnpricedRuns()) + " of " + Counted(cmp.Or(allRuns, s.GetRuns()), "run")
}

// FailureCoverage names the runs that the spend on failures covers, or is empty if there are none.
func FailureCoverage(s *karasuv1.Spend) string {
	switch {
	case s.GetFailedRuns() > 0 && s.GetUnpricedRuns() == 0:
		return Counted(s.GetFailedRuns(), "failed run")
	case s.GetFailedUsd() > 0: // the count may include failed runs without a price
		return "failed runs with a known cost"
	}
	return ""
}

// SpendNotes names what the total includes beyond the listed jobs, and what it lacks.
func SpendNotes(s *karasuv1.FleetSpend) (notes []string) {
	var parts []string
	for i, u := range s.GetUnfinished() {
		if i == maxUnfinished {
			parts = append(parts, Counted(len(s.GetUnfinished())-i, "more job"))
			break
		}
		parts = append(parts, Clean(u.GetName())+" "+Spent(u))
	}
	if len(parts) > 0 {
		notes = append(notes, "Spend includes running or skipped applications, up to their last event: "+strings.Join(parts, ", ")+".")
	}
	if n := s.GetTotal().GetUnpricedRuns(); n > 0 {
		notes = append(notes, "Spend excludes "+Counted(n, "run")+" without a price or runtime.")
	}
	if n := s.GetTotal().GetUndatedRuns(); n > 0 {
		notes = append(notes, "Spend excludes "+Counted(n, "run")+" without a start time.")
	}
	return append(notes, unknownTag(s)...)
}

// unknownTag returns a note if the spend is grouped by a tag that no run has.
func unknownTag(s *karasuv1.FleetSpend) []string {
	key, tag := strings.CutPrefix(s.GetBy(), "tag:")
	if groups := s.GetGroups(); !tag || len(groups) != 1 || groups[0].GetName() != "" {
		return nil
	}
	found := "The logs have no tags."
	if keys := s.GetTagKeys(); len(keys) > 0 {
		found = "The tags found are " + strings.Join(keys, ", ") + "."
	}
	return []string{Clean("No run has the tag " + key + ". " + found)}
}

// spent returns nil if no run of the period has a known cost.
func spent(s *karasuv1.Spend) *float64 {
	if s.GetRuns() == s.GetUnpricedRuns() {
		return nil
	}
	return &s.Usd
}

// Spent formats a sum for a table.
func Spent(s *karasuv1.Spend) string { return Optional(spent(s), Dollars) }

// SpendRuns counts the runs of a sum for a table: "138", or "5 of 138" if only those have a known cost.
func SpendRuns(s *karasuv1.Spend) string {
	if spent(s) == nil || s.GetUnpricedRuns() == 0 {
		return Number(s.GetRuns())
	}
	return Number(s.GetRuns()-s.GetUnpricedRuns()) + " of " + Number(s.GetRuns())
}

// PrintSpendGroups prints the spend by a label: at most limit groups, or all if limit is 0.
func PrintSpendGroups(w *bytes.Buffer, fleet *karasuv1.AnalyzeFleetResponse, limit int) {
	s := fleet.GetTotals().GetSpend()
	groups, t := s.GetGroups(), NewTable(strings.ToUpper(Clean(s.GetBy())), ">SPENT", ">SHARE", ">RUNS", ">FAILED", ">ON FAILURES")
	for _, g := range groups[:min(len(groups), cmp.Or(limit, len(groups)))] {
		t.Add(cmp.Or(g.GetName(), "(none)"), Spent(g), Percent(Fraction(g.GetUsd(), s.GetTotal().GetUsd())), SpendRuns(g), Number(g.GetFailedRuns()), Dollars(g.GetFailedUsd()))
	}
	fmt.Fprintf(w, "%s\n\n", FleetHeadline(fleet.GetTotals()))
	t.write(w)
	if limit > 0 && len(groups) > limit {
		fmt.Fprintf(w, "... and %d more; --limit 0 lists all.\n", len(groups)-limit)
	}
	for _, note := range SpendNotes(s) {
		fmt.Fprintln(w, note)
	}
}

// ExportFleet writes the jobs as CSV, followed by the unfinished applications, so that spent_usd
// sums to the total. If the spend is grouped, it writes the groups instead.
func ExportFleet(w *bytes.Buffer, fleet *karasuv1.AnalyzeFleetResponse) error {
	s := fleet.GetTotals().GetSpend()
	row := func(name string, sum *karasuv1.Spend, more ...any) []any {
		return append([]any{name, s.GetSince(), s.GetUntil(), spent(sum), sum.GetRuns(), sum.GetFailedUsd(), sum.GetFailedRuns()}, more...)
	}
	columns, rows, rest := []string{cmp.Or(s.GetBy(), "job"), "since", "until", "spent_usd", "runs", "failed_usd", "failed_runs"}, [][]any{}, s.GetGroups()
	var status []any
	if s.GetBy() == "" {
		columns = append(columns, "status", "kind", "infrastructure", "machine_type", "scale_out", "runtime_s", "cost_usd", "monthly_cost_usd", "idle_share",
			"action", "proposed_machine_type", "proposed_scale_out", "saving_usd", "monthly_saving_usd", "settings")
		for _, j := range fleet.GetJobs() {
			a := j.GetAdvice()
			rows = append(rows, row(j.GetJob(), j.GetSpend(), JobStatus(j), j.GetKind(), j.GetInfrastructure(), j.GetMachineType(), j.GetScaleOut(), j.GetRuntimeSeconds(), j.CostUsd, j.MonthlyCostUsd, j.IdleShare,
				a.GetAction(), a.GetProposed().GetMachineType(), a.GetProposed().GetScaleOut(), a.GetSavingUsd(), a.MonthlySavingUsd, strings.ReplaceAll(ConfFlags(a.GetSettings()), "--conf ", "")))
		}
		rest, status = s.GetUnfinished(), []any{"unfinished"}
	}
	for _, sum := range rest {
		rows = append(rows, row(sum.GetName(), sum, status...))
	}
	return writeCSV(w, columns, len(rows), func(i int) []any { return rows[i] })
}
