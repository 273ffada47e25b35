package tuning

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/wire"
)

// importedBaseline returns the size of a job whose runs were imported. Undated ones show no latest size, so it is
// the size of most of them. Without one, they are a benchmark, and the size is nil: only the user knows it.
func (l *ledger) importedBaseline(ctx context.Context, latest *model.Run) (*karasuv1.Configuration, error) {
	completed := history.Completed(history.Wrap(l.withChosenSizes(l.comparableRuns())))
	if !latest.Start.IsZero() || len(completed) == 0 {
		size, err := l.observed(ctx, latest)
		return wire.FromConfiguration(size), err
	}
	usual, onUsual := history.History{Runs: completed}.Latest().Configuration, 0
	for _, run := range completed {
		if run.Configuration == usual {
			onUsual++
		}
	}
	if 2*onUsual <= len(completed) {
		return nil, nil
	}
	return wire.FromConfiguration(usual), nil
}

// importedSize is [ledger.importedBaseline], or nil if the job has no imported size that its client can apply.
func (l *ledger) importedSize(ctx context.Context, r *karasuv1.BeginRunRequest) (*karasuv1.Configuration, error) {
	if latest := l.latestImported(r); latest != nil {
		return l.importedBaseline(ctx, latest)
	}
	return nil, nil
}

// latestImported returns the job's latest run if that was imported, and the request's client can apply its size.
func (l *ledger) latestImported(r *karasuv1.BeginRunRequest) *model.Run {
	latest := l.latestAmong(l.withChosenSizes(l.runs))
	if latest == nil || latest.Trial {
		return nil
	}
	// spark-submit sets executors, so a number of machines is no baseline for it.
	if _, executors := model.ParseExecutorShape(latest.Configuration.MachineType); !executors && r.GetFramework() == "spark" {
		return nil
	}
	if r.GetTakesOnlyNodes() && allocation.CountsDerivedParts(latest.Allocation, latest.Configuration.MachineType) {
		return nil
	}
	return latest
}

// withChosenSizes returns the runs whose size may become a baseline. That excludes an allocation, and what a Slurm script
// asked for before it was edited.
func (l *ledger) withChosenSizes(runs []model.Run) []model.Run {
	onSlurm := l.ranOnSlurm()
	return slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool {
		return job.IsAllocation(r.Origin) || onSlurm && job.IsProduction(r.Origin)
	})
}
