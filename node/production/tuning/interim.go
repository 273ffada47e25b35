package tuning

import (
	"cmp"
	"context"

	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// This file collects the facts for [handover.Interim].

// completed returns the sizes on which the job's present workload has completed.
func (l *ledger) completed() []handover.Completed {
	w, _ := l.workload()
	completed := handover.CompletedAmong(l.comparableRuns())
	for i, c := range completed {
		machine, _ := l.advisor.Catalog.Lookup(w.Infrastructure, c.Size.MachineType) // the catalog may have lost it
		completed[i].NodeCores = machine.VCPUs
	}
	return completed
}

// interimSize returns the decision for a job in doubt without a size of its own. It has no size for any other job.
func (l *ledger) interimSize(ctx context.Context, r *karasuv1.BeginRunRequest, f handover.Facts) (none handover.Decision, _ error) {
	doubts, err := l.doubtsOf(ctx, l.status.GetJob())
	if err != nil || !rationale.MayDecide(doubts) {
		return none, err
	}
	found, err := l.searchResult(ctx)
	if err != nil {
		return none, err
	}
	move := rationale.Move{Named: found.Size, Goal: rationale.GoalOfSearch(found.Settings)}
	if f.Search == nil {
		move.Named = l.suggestedByTable(ctx, r, f.Present)
	}
	if move.Named == nil || !rationale.InDoubt(doubts, move) {
		return none, nil
	}
	interim := handover.Interim(doubts, move, l.completed(), l.targetOf(r, found.Settings))
	if !canApply(r, interim.Size) {
		return none, nil
	}
	return interim, nil
}

// suggestedByTable returns the first size of a recommendation for a job whose runs were imported. It is nil for any other.
func (l *ledger) suggestedByTable(ctx context.Context, r *karasuv1.BeginRunRequest, present handover.Baseline) *karasuv1.Configuration {
	if present.IsInterim {
		return present.Size
	}
	latest := l.latestImported(r)
	if latest == nil {
		return nil
	}
	imported := wire.FromConfiguration(latest.Configuration)
	question := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: l.status.GetJob()}, TargetSeconds: r.GetTargetSeconds()}
	if !r.GetVaryMachineType() {
		question.MachineTypes = []string{imported.GetMachineType()}
	}
	ranked, _ := l.advisor.Recommend(ctx, question, nil) // the run needs a size even without a ranking
	return cmp.Or(ranked.GetAnswer().GetPrediction().GetConfiguration(), imported)
}

// targetOf returns how long the run of a request may take, or 0. The settings of the job's search may be nil.
func (l *ledger) targetOf(r *karasuv1.BeginRunRequest, searched *karasuv1.SearchSettings) float64 {
	if len(l.status.GetHistory()) > 0 {
		r = l.withStoredGoal(r)
	}
	return targetForTrials(r, searched)
}
