package analyze

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type order func(a, b *karasuv1.JobAnalysis) int

func descending[T cmp.Ordered](key func(*karasuv1.JobAnalysis) T) order {
	return func(a, b *karasuv1.JobAnalysis) int { return cmp.Compare(key(b), key(a)) }
}

// bySaving ranks failing jobs first, then by saving per month; a job without a schedule counts as
// one run. Changes that save nothing come next, then the other jobs by cost, and stopped jobs last.
func bySaving(a, b *karasuv1.JobAnalysis) int {
	rank := func(j *karasuv1.JobAnalysis) (group int, usd float64) {
		cost, saving := cmp.Or(j.GetMonthlyCostUsd(), j.GetCostUsd()), cmp.Or(j.GetAdvice().GetMonthlySavingUsd(), j.GetAdvice().GetSavingUsd())
		switch status := report.JobStatus(j); {
		case status == report.StatusFailing:
			return -1, cost
		case status == report.StatusStopped:
			return 3, cost
		case saving > 0:
			return 0, saving
		case report.ProposesChange(j):
			return 1, cost
		}
		return 2, cost
	}
	groupA, usdA := rank(a)
	groupB, usdB := rank(b)
	return cmp.Or(groupA-groupB, cmp.Compare(usdB, usdA))
}

// drift is the factor of a job's latest runtime change, or 0 without one.
func drift(j *karasuv1.JobAnalysis) float64 {
	if changes := j.GetChanges(); len(changes) > 0 {
		return changes[len(changes)-1].GetFactor()
	}
	return 0
}

func byName(a, b *karasuv1.JobAnalysis) int { return cmp.Compare(a.GetJob(), b.GetJob()) }

// checkFleetRequest validates a request and returns its order.
func checkFleetRequest(r *karasuv1.AnalyzeFleetRequest) (order, error) {
	actions := []string{report.ActionKeep, report.ActionShrink, report.ActionGrow, report.ActionSwitch, report.ActionAddMemory, report.ActionReduceMemory, report.ActionAutoscale, report.ActionIdleTimeout, report.ActionUndo, report.ActionNone}
	if r.GetAction() != "" && !slices.Contains(actions, r.GetAction()) {
		return nil, &model.FieldError{Field: "action", Problem: fmt.Sprintf("must be one of %s: %q", strings.Join(actions, ", "), model.Clip(r.GetAction()))}
	}
	by, ok := map[string]order{
		"saving":       bySaving,
		"cost":         descending((*karasuv1.JobAnalysis).GetCostUsd),
		"monthly-cost": descending((*karasuv1.JobAnalysis).GetMonthlyCostUsd),
		"spent":        descending(func(j *karasuv1.JobAnalysis) float64 { return j.GetSpend().GetUsd() }),
		"runtime":      descending((*karasuv1.JobAnalysis).GetRuntimeSeconds),
		"runs":         descending((*karasuv1.JobAnalysis).GetRuns),
		"idle":         descending((*karasuv1.JobAnalysis).GetIdleShare),
		"drift":        descending(drift),
		"saved":        descending(func(j *karasuv1.JobAnalysis) float64 { return j.GetRealised().GetSavedUsd() }),
		"misses":       descending(func(j *karasuv1.JobAnalysis) uint32 { return j.GetRealised().GetDeadlineMisses() }),
		"last-run":     descending((*karasuv1.JobAnalysis).GetLastRun),
		"job":          byName,
	}[cmp.Or(r.GetSort(), "saving")]
	if !ok {
		return nil, &model.FieldError{Field: "sort", Problem: fmt.Sprintf("must be saving, cost, monthly-cost, spent, runtime, runs, idle, drift, saved, misses, last-run or job: %q", model.Clip(r.GetSort()))}
	}
	return by, nil
}

// matches reports whether a request selects a job with an action.
func matches(r *karasuv1.AnalyzeFleetRequest, job, action string) bool {
	return strings.Contains(strings.ToLower(job), strings.ToLower(r.GetFilter())) && (r.GetAction() == "" || r.GetAction() == action)
}

// page sorts and cuts a list of jobs in place.
func (s *Service) page(jobs []*karasuv1.JobAnalysis, r *karasuv1.AnalyzeFleetRequest, by order) *karasuv1.AnalyzeFleetResponse {
	slices.SortFunc(jobs, func(a, b *karasuv1.JobAnalysis) int { return cmp.Or(by(a, b), byName(a, b)) })
	if r.GetReverse() {
		slices.Reverse(jobs)
	}
	out := &karasuv1.AnalyzeFleetResponse{Totals: Totals(jobs...), SplitJobs: s.splitJobs(jobs), Jobs: jobs[min(r.GetOffset(), uint32(len(jobs))):]}
	if limit := r.GetLimit(); limit > 0 {
		out.Jobs = out.GetJobs()[:min(limit, uint32(len(out.GetJobs())))]
	}
	return out
}

// splitJobs finds the sets of jobs that one naming rule would make a recurring job.
func (s *Service) splitJobs(jobs []*karasuv1.JobAnalysis) (out []*karasuv1.SplitJob) {
	const minJobs = 3
	byRule := map[string][]string{}
	for _, j := range jobs {
		if c := s.cache[j.GetJob()]; c != nil && c.seriesRule != "" {
			byRule[c.seriesRule] = append(byRule[c.seriesRule], j.GetJob())
		}
	}
	for rule, names := range byRule {
		if len(names) >= minJobs {
			out = append(out, &karasuv1.SplitJob{Jobs: uint32(len(names)), Example: slices.Min(names), Rule: rule})
		}
	}
	slices.SortFunc(out, func(a, b *karasuv1.SplitJob) int {
		return cmp.Or(cmp.Compare(b.GetJobs(), a.GetJobs()), cmp.Compare(a.GetExample(), b.GetExample()))
	})
	return out
}

// Totals sums the runs of jobs, and the costs and savings of the live ones: batch jobs and sessions
// separately. Advice that costs more, such as more memory after a failure, is not set against the savings.
func Totals(jobs ...*karasuv1.JobAnalysis) *karasuv1.FleetTotals {
	t := &karasuv1.FleetTotals{Jobs: uint32(len(jobs))}
	for _, j := range jobs {
		t.Realised = report.AddSavings(t.GetRealised(), j.GetRealised())
		t.Runs += j.GetRuns()
		addConfirmed(t, j)
		switch report.JobStatus(j) {
		case report.StatusStopped:
			t.JobsInactive++
			continue
		case report.StatusFailing:
			t.JobsFailing++
		}
		if report.ProposesChange(j) {
			t.JobsToChange++
		}
		if drift(j) > 0 {
			t.JobsWithDrift++
		}
		if j.GetMemory().GetOutOfMemory() > 0 {
			t.JobsOutOfMemory++
		}
		switch saving := max(0, j.GetAdvice().GetMonthlySavingUsd()); cmp.Or(j.GetKind(), sparklog.KindBatch) {
		case sparklog.KindSession:
			t.SessionMonthlyCostUsd += j.GetMonthlyCostUsd()
			t.SessionMonthlySavingUsd += saving
		case sparklog.KindBatch:
			t.CostUsd += j.GetCostUsd()
			t.SavingUsd += max(0, j.GetAdvice().GetSavingUsd())
			if j.MonthlyCostUsd != nil {
				t.ScheduledJobs++
				t.MonthlyCostUsd += j.GetMonthlyCostUsd()
				t.MonthlySavingUsd += saving
			}
		}
	}
	return t
}

// addConfirmed adds what changes of a job's settings have saved and lost.
func addConfirmed(t *karasuv1.FleetTotals, j *karasuv1.JobAnalysis) {
	var saved float64
	for _, f := range j.GetFollowUps() {
		saved += max(0, f.GetSavedUsd())
		t.ConfirmedLossUsd += max(0, -f.GetSavedUsd())
	}
	if t.ConfirmedSavingUsd += saved; saved > 0 {
		t.JobsWithConfirmedSaving++
	}
}
