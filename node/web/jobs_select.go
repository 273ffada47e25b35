package web

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/production/analyze"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// anyTag is the choice of a tag whose key the user has yet to name. No run has it, so the daemon lists the keys.
const anyTag = "tag:?"

// fleetRequest reads the form of the list. If its period has a problem, the request has none.
func fleetRequest(r request, f *form) *karasuv1.AnalyzeFleetRequest {
	list := &karasuv1.AnalyzeFleetRequest{
		Filter: f.text("filter"), Action: r.Get("advice"), Sort: r.Get("sort"), Reverse: r.Get("reverse") != "",
		Since: f.date("since"), Until: f.date("until"), By: f.text("by"), MaxWaitMs: firstWaitMillis,
	}
	if r.background {
		list.MaxWaitMs = backgroundWaitMillis
	}
	if list.GetUntil() != "" && list.GetSince() > list.GetUntil() {
		f.reject("until", "Enter a day that is not before the first.")
	}
	if f.err() != nil {
		list.Since, list.Until = "", ""
	}
	return list
}

func hasPeriod(list *karasuv1.AnalyzeFleetRequest) bool { return list.GetSince()+list.GetUntil() != "" }

// fleetPage returns one page of the jobs. The daemon applies a period only to the spend, and puts failing jobs
// before those with a saving, so for a period and for that order the jobs are selected here.
func (s *site) fleetPage(ctx context.Context, list *karasuv1.AnalyzeFleetRequest, offset uint32) (*karasuv1.AnalyzeFleetResponse, error) {
	if !hasPeriod(list) && list.GetSort() != "saving" {
		list.Offset, list.Limit = offset, pageSize
		return call(ctx, s.analyze.AnalyzeFleet, list)
	}
	fleet, err := call(ctx, s.analyze.AnalyzeFleet, list)
	if err != nil {
		return nil, err
	}
	jobs := fleet.GetJobs()
	if hasPeriod(list) {
		jobs = slices.DeleteFunc(jobs, func(j *karasuv1.JobAnalysis) bool { return j.GetSpend().GetRuns() == 0 })
		totals := analyze.Totals(jobs...)
		totals.Spend, totals.Runs = fleet.GetTotals().GetSpend(), 0
		for _, j := range jobs {
			totals.Runs += j.GetSpend().GetRuns()
		}
		fleet.Totals = totals
	}
	key := map[string]func(*karasuv1.JobAnalysis) float64{
		"saving": possibleSaving,
		"runs":   func(j *karasuv1.JobAnalysis) float64 { return float64(j.GetSpend().GetRuns()) },
	}[list.GetSort()]
	if key != nil {
		slices.SortStableFunc(jobs, func(a, b *karasuv1.JobAnalysis) int { return cmp.Compare(key(b), key(a)) })
		if list.GetReverse() {
			slices.Reverse(jobs)
		}
	}
	jobs = jobs[min(int(offset), len(jobs)):]
	fleet.Jobs = jobs[:min(pageSize, len(jobs))]
	return fleet, nil
}

// possibleSaving is in dollars per month, or per run for a job without a schedule.
func possibleSaving(j *karasuv1.JobAnalysis) float64 {
	if report.JobStatus(j) == report.StatusStopped {
		return 0
	}
	return max(0, cmp.Or(j.GetAdvice().GetMonthlySavingUsd(), j.GetAdvice().GetSavingUsd()))
}

// GroupMenu returns the labels by which the spend can be grouped.
func (v *jobsView) GroupMenu() []choice {
	pairs := []string{"", "Nothing", "user", "User", "queue", "Queue", "namespace", "Namespace"}
	if key, isTag := strings.CutPrefix(v.Query.Get("by"), "tag:"); isTag && !v.ChoosesTag() {
		pairs = append(pairs, v.Query.Get("by"), "Tag "+report.Clean(key))
	}
	return v.Query.Menu("by", append(pairs, anyTag, "A tag…")...)
}

// ChoosesTag reports whether the page lists the tags in place of groups.
func (v *jobsView) ChoosesTag() bool { return v.Query.Get("by") == anyTag }
