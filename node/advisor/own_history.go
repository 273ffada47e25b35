package advisor

import (
	"context"
	"hash/crc32"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/runtime/structured"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// maxHistoryRuns bounds the runs behind a general runtime model: five for each of the
	// rows that the model can hold.
	maxHistoryRuns = 5 * structured.MaxRows
	// maxHistoryWorkloads bounds the workloads that a larger history is sampled from.
	maxHistoryWorkloads = 250
)

// historyRuns returns the runs that the general model of an algorithm is fitted to.
func (a *Advisor) historyRuns(ctx context.Context, of prediction.Scope) ([]model.Run, error) {
	runs, err := a.sampleHistory(ctx, of)
	if err != nil {
		return nil, err
	}
	return a.judge.Counted(ctx, runs)
}

// sampleHistory returns all runs of a scope, or of a large history the newest runs of a fixed sample of workloads.
func (a *Advisor) sampleHistory(ctx context.Context, of prediction.Scope) ([]model.Run, error) {
	if of.Job != "" {
		return a.Runs.Runs(ctx, private.Filter{Job: of.Job, Framework: of.Framework, Algorithm: of.Algorithm, Latest: job.MaxRuns})
	}
	anyJob := model.Workload{Framework: of.Framework, Algorithm: of.Algorithm}
	workloads, err := a.modelledWorkloads(ctx, anyJob, of.User)
	if err != nil {
		return nil, err
	}
	modelled := make(map[string]bool, len(workloads))
	total := 0
	for i := range workloads {
		total += workloads[i].Runs()
		modelled[workloads[i].Workload.Identity()] = true
	}
	if total <= maxHistoryRuns {
		runs, err := a.runsOfProgram(ctx, anyJob, of.User)
		return slices.DeleteFunc(runs, func(r model.Run) bool { return !modelled[r.Workload.Identity()] }), err
	}
	limit := maxHistoryWorkloads
	if of.IsPrior() {
		limit = prediction.MaxPriorContexts
	}
	sample := topWorkloads(workloads, limit, func(w *private.WorkloadCount) float64 {
		// Workloads that show scaling come first. The hash keeps the sample stable.
		hash := crc32.ChecksumIEEE([]byte(w.Workload.Job + "\x00" + w.Workload.Dataset))
		return float64(min(w.Configurations, 2)) + float64(hash)/(1<<32)
	})
	each := maxHistoryRuns / maxHistoryWorkloads * limit / len(sample)
	var out []model.Run
	for _, w := range sample {
		runs, err := a.Runs.Runs(ctx, private.Filter{Job: w.Workload.Job, Workload: &w.Workload, Latest: each})
		if err != nil {
			return nil, err
		}
		out = append(out, runs...)
	}
	return out, nil
}
