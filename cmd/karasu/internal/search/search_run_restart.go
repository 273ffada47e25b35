package search

import (
	"cmp"
	"slices"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// keepLabels completes a workload from the search or the runs that a restart deletes.
func (c searchRunCmd) keepLabels(a *cmdutil.App, w *karasuv1.Workload, existing *karasuv1.SearchState) error {
	latest, err := newjob.LatestRun(a, c.Job)
	earlier := cmp.Or(existing.GetSettings().GetWorkload(), latest.GetWorkload())
	w.Infrastructure = cmp.Or(w.GetInfrastructure(), earlier.GetInfrastructure())
	w.Framework = cmp.Or(w.GetFramework(), earlier.GetFramework())
	w.Algorithm = cmp.Or(w.GetAlgorithm(), earlier.GetAlgorithm())
	w.Dataset = cmp.Or(w.GetDataset(), existing.GetSettings().GetWorkload().GetDataset())
	return err
}

// maxReplacedTrials is the number of deleted trials that the daemon accepts for a comparison with the new ones.
const maxReplacedTrials = 100

// checkAccepted fails if the daemon rejects the settings that are to replace earlier ones, which may be nil.
func (c searchRunCmd) checkAccepted(a *cmdutil.App, settings, earlier *karasuv1.SearchSettings) error {
	probe := proto.CloneOf(settings)
	if c.short.study != nil || (model.Workload{Dataset: earlier.GetWorkload().GetDataset()}).IsPerStep() {
		probe.TargetSeconds, probe.BudgetUsd, probe.Confidence = 0, 0, 0 // the daemon rejects them beside times per step
	}
	if _, err := cmdutil.Call(a, cmdutil.Daemon.Recommend, &karasuv1.RecommendRequest{Settings: probe}); connect.CodeOf(err) == connect.CodeInvalidArgument {
		return err
	}
	return nil
}

// deleteTrials deletes the job's search and the runs of its trials, once the daemon has accepted the new settings.
// It returns those runs.
func (c searchRunCmd) deleteTrials(a *cmdutil.App, settings *karasuv1.SearchSettings, existing *karasuv1.SearchState) ([]*karasuv1.Run, error) {
	if err := c.checkAccepted(a, settings, existing.GetSettings()); err != nil {
		return nil, err
	}
	if existing != nil { // first, because runs that get their own labels back get other IDs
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
	if c.Restart {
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
		isSearched := slices.ContainsFunc(existing.GetSteps(), isStep) || isTrialOf(settings.GetWorkload(), w)
		return isSearched && run.GetIgnored() != report.EarlierVersion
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

// isSearchedDataset returns a test for the workloads of the command's dataset, whether of short trials or of whole runs.
func (c searchRunCmd) isSearchedDataset(existing *karasuv1.SearchState) func(model.Workload) bool {
	dataset := cmp.Or(c.asked.GetWorkload().GetDataset(), existing.GetSettings().GetWorkload().GetDataset())
	searched := model.Workload{Dataset: dataset}.Normalize().WholeRun()
	return func(w model.Workload) bool { return w.WholeRun().Dataset == searched.Dataset }
}

// trialRuns returns the runs of the job's trials on some datasets.
func (c searchRunCmd) trialRuns(a *cmdutil.App, hasDataset func(model.Workload) bool) (runs []*karasuv1.Run, _ error) {
	daemon, err := a.Client()
	if err != nil {
		return nil, err
	}
	for page, err := range client.RunPages(a.Ctx, daemon, c.Job, 0) {
		if err != nil {
			return nil, err
		}
		for _, run := range page.GetRuns() {
			if run.GetTrial() && hasDataset(model.Workload{Dataset: run.GetWorkload().GetDataset()}) {
				runs = append(runs, run)
			}
		}
	}
	return runs, nil
}

// flags returns the user's words before the job's command, without --restart.
func (c searchRunCmd) flags() []string {
	words := slices.Clone(c.words[:len(c.words)-len(c.Command)])
	return slices.DeleteFunc(words, func(word string) bool { return word == "--" || word == "--restart" })
}

func (c searchRunCmd) commandLine(flags []string) string {
	return shellLine(slices.Concat([]string{"karasu"}, flags, []string{"--"}, c.Command))
}

// restartLine returns the user's command with further flags and --restart.
func (c searchRunCmd) restartLine(further ...string) string {
	return c.commandLine(slices.Concat(c.flags(), further, []string{"--restart"}))
}

func (c searchRunCmd) describeChange(measured *trials.Measured) string {
	if wrapper.SameCommand(measured.Command, c.Command) {
		return "the job's script has changed since its first trial"
	}
	words, isKnown := c.logbook.Reveal(measured.Command)
	if !isKnown {
		return "the job's earlier trials ran another command, which this machine has not kept"
	}
	return "the job's earlier trials ran another command: " + report.Clean(shellLine(words))
}
