package tuning

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/wire"
)

// This file collects the facts for a job that has no size of its own.

// addFirstSizes completes the facts with the job's imported, best completed and interim sizes.
func (l *ledger) addFirstSizes(ctx context.Context, r *karasuv1.BeginRunRequest, f *handover.Facts) error {
	doubts, err := l.doubtsOf(ctx, l.status.GetJob())
	if err != nil {
		return err
	}
	found, err := l.searchResult(ctx)
	if err != nil {
		return err
	}
	_, isHistory := jobs.SizeInProduction(l.comparableRuns())
	isHistory = isHistory && !f.Present.IsInterim // the runs on an interim size are not imported
	suggested := found.Size
	if f.Search == nil && !isHistory {
		suggested = l.bestCompleted(ctx, r)
	}
	inDoubt := rationale.InDoubt(doubts, rationale.Move{Named: suggested})
	targetSeconds := l.targetOf(r, found.Settings)
	stays := suggested != nil && l.staysForNow(doubts, suggested, found.Settings, targetSeconds)
	switch {
	case suggested == nil:
	case inDoubt:
		interim := handover.Interim(doubts, suggested, targetSeconds)
		if stays && interim.Origin == rationale.Suggested {
			interim = handover.Decision{Objection: rationale.Doubtful}
		}
		if interim.Size == nil || canApply(r, interim.Size) {
			f.Interim = interim
		}
	case f.Search == nil && !stays && !l.mayHideCrash(doubts, suggested):
		f.BestCompleted = suggested
	}
	// A log shows the job at work, whereas a benchmark's last row was merely measured last. In doubt, either may be the false one.
	latest := l.latest()
	endsWithLog := latest != nil && latest.Origin != ""
	trustsLatestRun, prefersLatestRun := !inDoubt && !f.Present.IsInterim, suggested == nil || endsWithLog
	if isHistory || trustsLatestRun && prefersLatestRun {
		f.Imported, err = l.importedSize(ctx, r)
	}
	return err
}

// mayHideCrash reports whether a job without a framework is far too fast on a size, and no doubt has put that to its user.
// Its curve then passes for a memory cliff, which is only a guess about an unknown program.
func (l *ledger) mayHideCrash(doubts []*karasuv1.Doubt, size *karasuv1.Configuration) bool {
	w, _ := l.workload()
	hasStep := func(d *karasuv1.Doubt) bool { return d.GetWithholding().GetStep() != nil }
	return w.Framework == model.Unlabelled && !slices.ContainsFunc(doubts, hasStep) && doubt.MayBeCrash(jobs.Configuration(size), l.comparableRuns())
}

// bestCompleted returns the first of a ranking of the sizes on which the job has completed, or nil if the request's command cannot apply them.
func (l *ledger) bestCompleted(ctx context.Context, r *karasuv1.BeginRunRequest) *karasuv1.Configuration {
	if mayIgnoreSize := r.GetSizeUnstated() || r.GetSizeUnconfirmed(); mayIgnoreSize {
		return nil
	}
	question := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: l.status.GetJob()}, TargetSeconds: r.GetTargetSeconds()}
	var sizes []model.Configuration
	for _, run := range l.withChosenSizes(l.comparableRuns()) {
		size := wire.FromConfiguration(run.Configuration)
		mayMeanNodes := r.GetTakesOnlyNodes() && allocation.CountsDerivedParts(run.Allocation, size.GetMachineType())
		if run.Outcome == model.OK && canApply(r, size) && !mayMeanNodes && !slices.Contains(sizes, run.Configuration) {
			sizes, question.Configurations = append(sizes, run.Configuration), append(question.GetConfigurations(), size)
		}
	}
	// Only its user knows on which of several machine types a command runs.
	hasSeveralTypes := slices.ContainsFunc(sizes, func(c model.Configuration) bool { return c.MachineType != sizes[0].MachineType })
	if len(sizes) == 0 || hasSeveralTypes && !r.GetVaryMachineType() {
		return nil
	}
	ranked, _ := l.advisor.Recommend(ctx, question, nil) // karasu recommend reports why there is no ranking
	return ranked.GetAnswer().GetPrediction().GetConfiguration()
}

// targetOf returns how long the run of a request may take, or 0. The settings of the job's search may be nil.
func (l *ledger) targetOf(r *karasuv1.BeginRunRequest, searched *karasuv1.SearchSettings) float64 {
	if len(l.status.GetHistory()) > 0 {
		r = l.withStoredGoal(r)
	}
	return targetForTrials(r, searched)
}
