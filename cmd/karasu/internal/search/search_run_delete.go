package search

import (
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Trials are deleted only to correct them, when the output of short ones is read again.

// maxReplacedTrials is the number of deleted trials that the daemon accepts for a comparison with the new ones.
const maxReplacedTrials = 100

// deleteTrials deletes the job's search and the runs of its trials, once the daemon has accepted the new settings.
// It returns those runs.
func (c searchRunCmd) deleteTrials(a *cmdutil.App, settings *karasuv1.SearchSettings, existing *karasuv1.SearchState) ([]*karasuv1.Run, error) {
	if err := c.checkAccepted(a, settings, existing.GetSettings()); err != nil {
		return nil, err
	}
	// A search that is measuring the job again has to stay, since it keeps the earlier one.
	if existing != nil && !report.IsRemeasuring(existing) { // first, because runs that get their own labels back get other IDs
		if _, err := cmdutil.Call(a, cmdutil.Daemon.DeleteSearch, &karasuv1.DeleteSearchRequest{Job: c.Job}); err != nil {
			return nil, err
		}
	}
	runs, err := c.trialRuns(a, c.isSearchedDataset(existing))
	if err != nil {
		return nil, err
	}
	isReplaced := isRestarted(settings, existing)
	runs = slices.DeleteFunc(runs, func(run *karasuv1.Run) bool { return !isReplaced(run) })
	for batch := range slices.Chunk(runs, private.MaxBatch) {
		request := new(karasuv1.DeleteRunsRequest)
		for _, run := range batch {
			request.Ids = append(request.Ids, run.GetId())
		}
		if _, err := cmdutil.Call(a, cmdutil.Daemon.DeleteRuns, request); err != nil {
			return nil, err
		}
	}
	if c.Restart && len(runs) > 0 {
		a.Note("deleted the runs of %s; to resume the new search later, omit --restart", report.Counted(len(runs), "earlier trial"))
	}
	return runs, nil
}

// isRestarted returns a test for the trials that a restart replaces: the steps of the old search, and those that the
// new one would begin with. Those of earlier versions stay.
func isRestarted(settings *karasuv1.SearchSettings, existing *karasuv1.SearchState) func(*karasuv1.Run) bool {
	return func(run *karasuv1.Run) bool {
		w := run.GetWorkload()
		isStep := func(step *karasuv1.SearchStep) bool { return step.GetRun().GetId() == run.GetId() }
		return slices.ContainsFunc(existing.GetSteps(), isStep) || isTrialOf(settings.GetWorkload(), w)
	}
}

// isTrialOf reports whether a trial states no other infrastructure and no other input than a search.
func isTrialOf(searched, trial *karasuv1.Workload) bool {
	const sameInputFactor = 1.25
	infrastructure := model.Workload{Infrastructure: searched.GetInfrastructure()}.Normalize().Infrastructure
	smaller, larger := min(searched.GetInputBytes(), trial.GetInputBytes()), max(searched.GetInputBytes(), trial.GetInputBytes())
	hasOtherInput := smaller > 0 && larger > sameInputFactor*smaller
	return !hasOtherInput && slices.Contains([]string{infrastructure, model.Unlabelled}, trial.GetInfrastructure())
}
