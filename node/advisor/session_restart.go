package advisor

import (
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/searches"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// maxDeletedTrials bounds the trials that a command has deleted, and sends for a comparison.
const maxDeletedTrials = 100

// planRestart returns what a new search takes the place of, and the part of its job that it may rely on.
func (a *Advisor) planRestart(ctx context.Context, req *karasuv1.StartSearchRequest, j jobs.Job) (searches.Restart, jobs.Job, error) {
	restart := searches.Restart{Deleted: req.GetReplacedTrials()}
	if len(restart.Deleted) > maxDeletedTrials {
		return restart, j, badInput("replaced_trials", fmt.Sprintf("exceed the limit of %d", maxDeletedTrials))
	}
	for _, m := range restart.Deleted {
		if _, err := wire.ToRun(m); err != nil {
			return restart, j, err
		}
	}
	if !req.GetReplacesSearch() {
		return restart, j, nil
	}
	if !req.GetRestarted() {
		return restart, j, badInput("replaces_search", "needs restarted")
	}
	asked := statedWorkload(req.GetSettings())
	var err error
	if restart.Standing, err = a.jobs.Search(ctx, model.Workload{Job: asked.Job}); err != nil {
		return restart, j, err
	}
	earlier := statedWorkload(restart.Standing.GetSettings())
	isReplaced := func(r *model.Run) bool {
		hasDataset := r.Workload.WholeRun().Dataset == asked.WholeRun().Dataset
		isOfEarlierSearch := restart.Standing != nil && isTrialOf(earlier, r)
		isOfEitherSearch := isTrialOf(asked, r) || isOfEarlierSearch
		return r.Trial && hasDataset && isOfEitherSearch
	}
	for _, r := range j.WithoutEarlierVersions() {
		if isReplaced(&r) {
			restart.Replaced = append(restart.Replaced, private.RunMark(&r))
		}
	}
	hasLabels := asked.Infrastructure != "" && asked.Framework != "" && asked.Algorithm != ""
	if !hasLabels && len(restart.Replaced) > 0 {
		return restart, j, badInput("replaces_search", "needs the infrastructure, the framework and the algorithm")
	}
	return restart, j.Only(func(r *model.Run) bool { return !isReplaced(r) }), nil
}

func statedWorkload(s *karasuv1.SearchSettings) model.Workload {
	w := wire.ToLabels(s.GetWorkload().GetJob(), s.GetWorkload()).Normalize()
	w.InputBytes = s.GetWorkload().GetInputBytes()
	return w
}

// isTrialOf reports whether a trial states no other infrastructure and no other input than a search.
func isTrialOf(searched model.Workload, trial *model.Run) bool {
	hasInfrastructure := slices.Contains([]string{searched.Infrastructure, model.Unlabelled}, trial.Workload.Infrastructure)
	return hasInfrastructure && history.MayBeSame(searched, trial.Workload, history.SameWorkFactor)
}

// beginRestart lets a new search measure its job again. The trials of an unfinished attempt never count.
func (a *Advisor) beginRestart(ctx context.Context, t *session, restart searches.Restart) error {
	t.SetAside = t.whole.Unchecked()
	if len(t.whole.WithoutEarlierVersions()) == 0 {
		return nil
	}
	older, err := a.olderResult(ctx, t)
	if err != nil {
		return err
	}
	t.RemeasureRestart(restart, older)
	t.hideOlderRuns()
	return a.jobs.KeepChoice(ctx, t.workload.Job)
}

// goalAfterRestart returns the goal that a job has once it follows a restarted search.
func (a *Advisor) goalAfterRestart(ctx context.Context, search *karasuv1.Search) (goal.Stored, error) {
	tuned, err := a.jobs.Tuning(ctx, search.GetSettings().GetWorkload().GetJob())
	if err != nil {
		return goal.Stored{}, err
	}
	return jobs.StoredGoal(search, tuned)
}
