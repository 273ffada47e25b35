package analyze

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Values of AnalyzedRun.outcome that no stored run has. Neither is a failure of the job.
const (
	outcomeExcused = "excused"
	outcomeUnknown = "unknown"
)

// reports are a job's runs that only the tuning ledger has, oldest first. A run is stored only if
// its size and its outcome are known, so these are counted and listed, but provide no advice.
type reports []*karasuv1.TunedRun

func (s stored) ledger(ctx context.Context, job string) ([]*karasuv1.TunedRun, error) {
	if s.Summary(job) == nil {
		return nil, nil
	}
	state, err := s.db.GetTuning(ctx, job)
	if errors.Is(err, private.ErrNotFound) {
		return nil, nil
	}
	return state.GetStatus().GetHistory(), err
}

// withLedgers adds the jobs that have a ledger but no stored run.
func (s stored) withLedgers(all []private.Job) []private.Job {
	listed := make(map[string]bool, len(all))
	for _, j := range all {
		listed[j.Name] = true
	}
	all = slices.Clip(all)
	for _, status := range s.Statuses() {
		if !listed[status.GetJob()] {
			all = append(all, private.Job{Name: status.GetJob()})
		}
	}
	return all
}

// reportsOf selects the finished entries that have no stored run. Beside stored runs, it leaves
// out those that were excused, and those of unknown outcome, whose logs may be among the stored runs.
func reportsOf(ledger []*karasuv1.TunedRun, hasStoredRuns bool) (out reports) {
	for _, e := range ledger {
		if e.GetStoredRunId() != "" || e.GetResult() == karasuv1.RunResult_RUN_RESULT_UNSPECIFIED {
			continue
		}
		conclusive := outcomeOf(e) != outcomeExcused && outcomeOf(e) != outcomeUnknown
		if !hasStoredRuns || conclusive && !hasKnownSize(e) {
			out = append(out, e)
		}
	}
	return out
}

func hasKnownSize(e *karasuv1.TunedRun) bool {
	return e.GetConfiguration() != nil && !e.GetSizeIsCeiling()
}

func outcomeOf(e *karasuv1.TunedRun) string {
	switch result := e.GetResult(); {
	case result == karasuv1.RunResult_RUN_RESULT_SUCCEEDED:
		return model.OK.String()
	case result == karasuv1.RunResult_RUN_RESULT_EXCUSED:
		return outcomeExcused
	case result == karasuv1.RunResult_RUN_RESULT_UNKNOWN:
		return outcomeUnknown
	case result == karasuv1.RunResult_RUN_RESULT_CANCELLED && e.GetMissedDeadline():
		return model.Timeout.String()
	}
	return model.Failed.String()
}

func hasFailed(e *karasuv1.TunedRun) bool {
	return outcomeOf(e) == model.Failed.String() || outcomeOf(e) == model.Timeout.String()
}

// describe returns the analysis of a job that has no stored run, before [reports.addTo]. There must be a report.
func (all reports) describe(name string, settings *karasuv1.BeginRunRequest) *karasuv1.JobAnalysis {
	latest, reason := all[len(all)-1], report.FindingUnknownSize
	if hasKnownSize(latest) {
		reason = report.FindingUnknownOutcome
	}
	size := latest.GetConfiguration()
	return &karasuv1.JobAnalysis{
		Job: name, Kind: sparklog.KindBatch, Infrastructure: settings.GetInfrastructure(),
		Framework: cmp.Or(settings.GetFramework(), jobs.UnknownFramework), Algorithm: cmp.Or(settings.GetAlgorithm(), model.ClassBatch),
		MachineType: size.GetMachineType(), ScaleOut: size.GetScaleOut(), DynamicAllocation: latest.GetSizeIsCeiling(),
		RuntimeSeconds: all.typicalSeconds(),
		Advice: &karasuv1.SizingAdvice{
			Action: report.ActionNone, Reason: report.Finding(reason),
			Proposed: &karasuv1.ScalingPoint{MachineType: size.GetMachineType(), ScaleOut: size.GetScaleOut()},
		},
	}
}

// typicalSeconds is the median runtime of the recent successes, or else the latest runtime.
func (all reports) typicalSeconds() float64 {
	var seconds []float64
	for _, e := range all {
		if e.GetResult() == karasuv1.RunResult_RUN_RESULT_SUCCEEDED {
			seconds = append(seconds, e.GetRuntimeSeconds())
		}
	}
	if len(seconds) == 0 {
		return all[len(all)-1].GetRuntimeSeconds()
	}
	return stats.Median(seconds[max(0, len(seconds)-params.RecentRuns):])
}

// timeline merges the reports with the stored runs by start. Of a report, only the times and
// whether it failed are set.
func (all reports) timeline(stored []model.Run) []model.Run {
	if len(all) == 0 {
		return stored
	}
	out := slices.Clone(stored)
	for _, e := range all {
		r := model.Run{Start: jobs.Start(e), RuntimeSeconds: e.GetRuntimeSeconds(), Outcome: model.OK}
		if hasFailed(e) {
			r.Outcome = model.Failed
		}
		out = append(out, r)
	}
	slices.SortStableFunc(out, func(a, b model.Run) int { return a.Start.Compare(b.Start) })
	return out
}

// addTo counts the reports in an analysis, and revises its warning about failures.
func (all reports) addTo(a *karasuv1.JobAnalysis, timeline []model.Run) {
	if len(all) == 0 {
		return
	}
	warnings := slices.DeleteFunc(a.GetAdvice().GetWarnings(), func(f *karasuv1.AnalysisFinding) bool {
		return f.GetKind() == string(report.FindingFailing) || f.GetKind() == string(report.FindingLatestFailed)
	})
	if a.GetRuns() > 0 {
		warnings = append(warnings, report.Finding(report.FindingUnsizedRuns, float64(len(all))))
	}
	a.Runs += uint32(len(all))
	for _, e := range all {
		if hasFailed(e) {
			a.FailedRuns++
		}
	}
	a.LastRun = advice.Timestamp(timeline[len(timeline)-1].Start)
	switch streak := failureStreak(timeline); {
	case streak > 1:
		warnings = append(warnings, report.Finding(report.FindingFailing, float64(streak)))
	case streak == 1 && a.GetFailedRuns() < a.GetRuns():
		warnings = append(warnings, report.Finding(report.FindingLatestFailed))
	}
	a.Advice.Warnings = warnings
}

// failureStreak counts the failures since the latest run that did not fail.
func failureStreak(timeline []model.Run) (n int) {
	for _, r := range slices.Backward(timeline) {
		if r.Outcome == model.OK {
			break
		}
		n++
	}
	return n
}

// addHistory merges the reports into the history of an analysis.
func (all reports) addHistory(a *karasuv1.JobAnalysis) {
	if len(all) == 0 {
		return
	}
	for _, e := range all {
		a.History = append(a.History, withHours(e.GetHours(), &karasuv1.AnalyzedRun{
			Start: advice.Timestamp(jobs.Start(e)), Outcome: outcomeOf(e), RuntimeSeconds: e.GetRuntimeSeconds(), InputBytes: e.GetInputBytes(),
			MachineType: e.GetConfiguration().GetMachineType(), ScaleOut: e.GetConfiguration().GetScaleOut(), CostUsd: e.CostUsd,
		}))
	}
	slices.SortStableFunc(a.GetHistory(), func(x, y *karasuv1.AnalyzedRun) int { return cmp.Compare(x.GetStart(), y.GetStart()) })
	a.History = a.GetHistory()[max(0, len(a.GetHistory())-job.MaxRuns):]
}

// withHours gives a run without a price the cost that the ledger has for it, which may be nil. The job's present rates
// may not be those that the run was billed at.
func withHours(hours *karasuv1.RunCost, r *karasuv1.AnalyzedRun) *karasuv1.AnalyzedRun {
	switch unit := report.CostUnit(hours.GetCostUnit()); {
	case r.CostUsd != nil:
	case unit == report.InBillingHours:
		r.BillingHours = hours.Cost
	case unit == report.InGPUHours:
		r.GpuHours = hours.Cost
	case unit == report.InCoreHours:
		r.CoreHours = hours.Cost
	}
	return r
}

func (all reports) charges() []charge {
	out := make([]charge, len(all))
	for i, e := range all {
		start := jobs.Start(e)
		end := start.Add(time.Duration(e.GetRuntimeSeconds() * float64(time.Second)))
		out[i] = charge{start: start.UnixMilli(), end: end.UnixMilli(), usd: e.GetCostUsd(), priced: e.CostUsd != nil, failed: hasFailed(e)}
	}
	return out
}
