package tuning

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// adoptSearch starts tuning from the best size of the job's search, unless the user states a size.
// returnsToDefault is true if the previous run stated one, and this one does not.
func (l *ledger) adoptSearch(ctx context.Context, r *karasuv1.BeginRunRequest, returnsToDefault bool) error {
	// This also brings the search's stored result up to date, which tuning reads even if it keeps the job's size.
	searched, size, err := l.advisor.Searched(ctx, l.status.GetJob())
	if errors.Is(err, advisor.ErrMachinesGone) {
		return nil // karasu search status reports it
	}
	if err != nil || size == nil {
		return err
	}
	hasBaseline := l.status.GetBaseline() != nil
	hasOnlyDefault := returnsToDefault || r.GetSizeUnstated() && len(l.status.GetHistory()) == 0
	keepsOwnSize := hasBaseline && !hasOnlyDefault
	if keepsOwnSize || !canApply(r, size) {
		return nil
	}
	if hasBaseline && searched.GetMinEfficiency() > 0 {
		// The study's fastest trial may have been a crash.
		if doubtful, err := l.inDoubt(ctx); doubtful || err != nil {
			return err
		}
	}
	if target := targetForTrials(r, searched); target > 0 && target != searched.GetTargetSeconds() {
		state, err := l.advisor.Get(ctx, l.status.GetJob())
		if err != nil {
			return err
		}
		size = sizeForTarget(state.GetSteps(), size, target)
	}
	l.status.Baseline, l.state.BaselineFromSearch = size, true
	return nil
}

// originOf describes a baseline that was adopted from the job's search.
func originOf(h history.History) string {
	if cluster.Smaller(h.Search.Size, h.Baseline) {
		return "a larger size from the job's search, whose result would be late"
	}
	return "the result of the job's search"
}

// adoptLabels gives a job the program of its search, if no trial has left a run and the user names none.
func (l *ledger) adoptLabels(ctx context.Context) error {
	given := l.state.GetSettings()
	if l.latest() != nil || given.GetAlgorithm() != "" {
		return nil
	}
	searched, err := l.jobs.Search(ctx, model.Workload{Job: l.status.GetJob(), Framework: given.GetFramework()})
	if w := searched.GetSettings().GetWorkload(); w != nil {
		given.Framework, given.Algorithm = w.GetFramework(), w.GetAlgorithm()
	}
	return err
}

func (l *ledger) inDoubt(ctx context.Context) (bool, error) {
	if l.advisor.InDoubt == nil {
		return false, nil
	}
	workloads, err := l.db.SelectWorkloads(ctx, private.Filter{Job: l.status.GetJob()})
	for _, w := range workloads {
		if doubtful, err := l.advisor.InDoubt(ctx, w); doubtful || err != nil {
			return doubtful, err
		}
	}
	return false, err
}

// targetForTrials returns how long a search's trial may have taken, if its size is to finish a run in
// time; 0 is no limit. The runtime is assumed to grow in proportion to a larger input.
func targetForTrials(r *karasuv1.BeginRunRequest, searched *karasuv1.SearchSettings) float64 {
	seconds := r.GetTargetSeconds()
	if inherits := !r.GetClearTarget() || r.GetSearchTarget(); inherits {
		seconds = cmp.Or(seconds, searched.GetTargetSeconds())
	}
	searchedBytes := searched.GetWorkload().GetInputBytes()
	if hasGrown := searchedBytes > 0 && r.GetInputBytes() > params.SameInput*searchedBytes; hasGrown {
		return seconds * searchedBytes / r.GetInputBytes()
	}
	return seconds
}

// sizeForTarget returns a search's result, unless its trials missed a new target. It then returns the smallest
// larger size that met the target, or else the fastest.
func sizeForTarget(steps []*karasuv1.SearchStep, result *karasuv1.Configuration, targetSeconds float64) *karasuv1.Configuration {
	seconds := map[uint32][]float64{}
	for _, step := range steps {
		run, c := step.GetRun(), step.GetRun().GetConfiguration()
		isCandidate := c.GetMachineType() == result.GetMachineType() && c.GetScaleOut() >= result.GetScaleOut()
		if isCandidate && isMeasuredTrial(step) {
			seconds[c.GetScaleOut()] = append(seconds[c.GetScaleOut()], run.GetRuntimeSeconds())
		}
	}
	if len(seconds[result.GetScaleOut()]) == 0 {
		return result
	}
	lateness := func(nodes uint32) float64 { return max(stats.Median(seconds[nodes])-targetSeconds, 0) }
	nodes := slices.MinFunc(slices.Sorted(maps.Keys(seconds)), func(a, b uint32) int { return cmp.Compare(lateness(a), lateness(b)) })
	return &karasuv1.Configuration{MachineType: result.GetMachineType(), ScaleOut: nodes}
}

// isMeasuredTrial reports whether a step is a trial that completed with a plausible runtime.
func isMeasuredTrial(step *karasuv1.SearchStep) bool {
	completed := step.GetRun().GetOutcome() == karasuv1.Outcome_OUTCOME_OK
	return step.GetRun().GetTrial() && completed && !step.GetImplausible()
}

// canApply reports whether a client can run its job on a size, without changing what the user has stated.
func canApply(r *karasuv1.BeginRunRequest, size *karasuv1.Configuration) bool {
	if r.GetObserveOnly() {
		return false
	}
	if r.GetFramework() != "spark" {
		return true
	}
	// spark-submit sets executors, so a number of machines is no size for it.
	_, isShape := model.ParseExecutorShape(size.GetMachineType())
	return isShape && r.GetSizeUnstated() && cmp.Or(r.GetStatedShape(), size.GetMachineType()) == size.GetMachineType()
}
