package tuning

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// importedBaseline returns the size of a job whose runs were imported. Undated ones show no latest size, so it is
// the size of most of them. Without one, they are a benchmark, and the job starts on the recommended size.
func (l *ledger) importedBaseline(ctx context.Context, r *karasuv1.BeginRunRequest, latest *model.Run) (model.Configuration, error) {
	completed := history.Completed(history.Wrap(l.withChosenSizes(l.comparableRuns())))
	if !latest.Start.IsZero() || len(completed) == 0 {
		return l.observed(ctx, latest)
	}
	usual, onUsual := history.History{Runs: completed}.Latest().Configuration, 0
	for _, run := range completed {
		if run.Configuration == usual {
			onUsual++
		}
	}
	if 2*onUsual > len(completed) || !canApply(r, wire.FromConfiguration(usual)) {
		return usual, nil
	}
	// The candidates of one machine type are finer, so only the open question has the answer of karasu recommend.
	remark := "the job's runs show no current size, so it starts on the recommended one"
	size, err := l.recommended(ctx, r)
	if size.GetMachineType() != usual.MachineType {
		remark += " for its machine type"
		size, err = l.recommended(ctx, r, usual.MachineType)
	}
	switch {
	case err != nil && !errors.Is(err, model.ErrInvalid):
		return usual, err
	case size == nil: // as for rates, which no target applies to
		l.remark = "the job's runs show no current size, so this one is assumed; --baseline sets another"
		return usual, nil
	}
	l.remark = remark + ", which " + l.describeRecommended(size) + "; --baseline sets another"
	return wire.ToConfiguration(size)
}

// recommended returns the best size for a run among some machine types, or among all. It is nil if there is none.
func (l *ledger) recommended(ctx context.Context, r *karasuv1.BeginRunRequest, machineTypes ...string) (*karasuv1.Configuration, error) {
	answer, err := l.advisor.Recommend(ctx, &karasuv1.SearchSettings{
		Workload:      &karasuv1.Workload{Job: l.status.GetJob(), InputBytes: r.GetInputBytes()},
		TargetSeconds: l.state.GetSettings().GetTargetSeconds(), MachineTypes: machineTypes,
	}, nil)
	return cmp.Or(answer.GetPredictions()...).GetConfiguration(), err
}

// describeRecommended names the goal of [ledger.recommended], which may not be the one that the user last asked about.
func (l *ledger) describeRecommended(size *karasuv1.Configuration) string {
	w, _ := l.workload()
	clause := "takes the fewest core hours"
	machine, _ := l.advisor.Catalog.Lookup(w.Infrastructure, size.GetMachineType()) // an unknown one has no price
	if isBilled := len(l.billing.GetRates()) > 0 && !l.billing.GetFollowCores(); isBilled || machine.USDPerHour > 0 {
		clause = "costs least"
	}
	if l.state.GetSettings().GetTargetSeconds() > 0 {
		clause += " within the target"
	}
	return clause
}

// importedSize is [ledger.importedBaseline], or nil if the job has no imported size that its client can apply.
func (l *ledger) importedSize(ctx context.Context, r *karasuv1.BeginRunRequest) (*karasuv1.Configuration, error) {
	latest := l.latestAmong(l.withChosenSizes(l.runs))
	if latest == nil || latest.Trial {
		return nil, nil
	}
	// spark-submit sets executors, so a number of machines is no baseline for it.
	if _, executors := model.ParseExecutorShape(latest.Configuration.MachineType); !executors && r.GetFramework() == "spark" {
		return nil, nil
	}
	c, err := l.importedBaseline(ctx, r, latest)
	return wire.FromConfiguration(c), err
}

// withChosenSizes returns the runs whose size may become a baseline. That excludes an allocation, and what a Slurm script
// asked for before it was edited.
func (l *ledger) withChosenSizes(runs []model.Run) []model.Run {
	onSlurm := l.ranOnSlurm()
	return slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool {
		return job.IsAllocation(r.Origin) || onSlurm && job.IsProduction(r.Origin)
	})
}
