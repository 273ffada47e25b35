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
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// keepLabels completes a workload from the search or the runs that a restart replaces.
func (c searchRunCmd) keepLabels(a *cmdutil.App, w *karasuv1.Workload, existing *karasuv1.SearchState) error {
	latest, err := newjob.LatestRun(a, c.Job)
	earlier := cmp.Or(existing.GetSettings().GetWorkload(), latest.GetWorkload())
	w.Infrastructure = cmp.Or(w.GetInfrastructure(), earlier.GetInfrastructure())
	w.Framework = cmp.Or(w.GetFramework(), earlier.GetFramework())
	w.Algorithm = cmp.Or(w.GetAlgorithm(), earlier.GetAlgorithm())
	w.Dataset = cmp.Or(w.GetDataset(), existing.GetSettings().GetWorkload().GetDataset())
	return err
}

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

// prepareStart makes way for a new search, and returns the request that starts it. existing may be nil.
func (c searchRunCmd) prepareStart(a *cmdutil.App, settings *karasuv1.SearchSettings, existing *karasuv1.SearchState) (*karasuv1.StartSearchRequest, error) {
	request := &karasuv1.StartSearchRequest{Settings: settings, Restarted: c.Restart || report.IsRemeasuring(existing)}
	if c.Baseline != nil {
		request.Baseline = c.Baseline.Message()
	}
	var job *karasuv1.GetJobResponse
	if request.GetRestarted() {
		var err error
		if job, err = c.describeJob(a); err != nil {
			return nil, err
		}
	}
	request.ReplacesSearch = job != nil
	if c.short.rereads {
		deleted, err := c.deleteTrials(a, settings, existing)
		if err != nil {
			return nil, err
		}
		if c.Restart {
			request.ReplacedTrials = deleted[max(len(deleted)-maxReplacedTrials, 0):]
		}
	}
	if !request.GetReplacesSearch() {
		return request, newjob.LabelEarlierRuns(a, settings)
	}
	return request, c.lendLabels(a, settings, existing, job.GetDetails())
}

// describeJob returns nil if the job is unknown.
func (c searchRunCmd) describeJob(a *cmdutil.App) (*karasuv1.GetJobResponse, error) {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewJobServiceClient)
	if err != nil {
		return nil, err
	}
	res, err := daemon.GetJob(a.Ctx, connect.NewRequest(&karasuv1.GetJobRequest{Job: c.Job, WithoutPublication: true}))
	if err == nil {
		return res.Msg, nil
	}
	if connect.CodeOf(err) == connect.CodeNotFound {
		return nil, nil
	}
	return nil, err
}

// lendLabels gives a restart's labels to the job's unlabelled runs, unless it has only trials, which are to be replaced.
func (c searchRunCmd) lendLabels(a *cmdutil.App, settings *karasuv1.SearchSettings, existing *karasuv1.SearchState, job *karasuv1.JobDetails) error {
	stored, err := c.storedTrials(a)
	if err != nil || len(stored) == int(job.GetRuns()) {
		return err
	}
	if err := c.checkAccepted(a, settings, existing.GetSettings()); err != nil {
		return err
	}
	// Deleting a search that never ran takes back the labels that it has lent, which may be what the restart corrects.
	hasLent := slices.ContainsFunc(job.GetWorkloads(), func(w *karasuv1.JobWorkload) bool { return w.GetBorrowedRuns() > 0 })
	hasRun := slices.ContainsFunc(stored, func(r *karasuv1.Run) bool { return r.GetOutcome() == karasuv1.Outcome_OUTCOME_OK })
	if existing != nil && hasLent && !hasRun {
		if _, err := cmdutil.Call(a, cmdutil.Daemon.DeleteSearch, &karasuv1.DeleteSearchRequest{Job: c.Job}); err != nil {
			return err
		}
	}
	return newjob.LabelEarlierRuns(a, settings)
}

// isSearchedDataset returns a test for the workloads of the command's dataset, whether of short trials or of whole runs.
func (c searchRunCmd) isSearchedDataset(existing *karasuv1.SearchState) func(model.Workload) bool {
	dataset := cmp.Or(c.asked.GetWorkload().GetDataset(), existing.GetSettings().GetWorkload().GetDataset())
	searched := model.Workload{Dataset: dataset}.Normalize().WholeRun()
	return func(w model.Workload) bool { return w.WholeRun().Dataset == searched.Dataset }
}

// trialRuns returns the job's trials on some datasets that further ones would join.
func (c searchRunCmd) trialRuns(a *cmdutil.App, hasDataset func(model.Workload) bool) ([]*karasuv1.Run, error) {
	runs, err := c.storedTrials(a)
	runs = slices.DeleteFunc(runs, func(run *karasuv1.Run) bool {
		return cmdutil.IsOutdated(run) || !hasDataset(model.Workload{Dataset: run.GetWorkload().GetDataset()})
	})
	if err != nil || len(runs) == 0 {
		return nil, err
	}
	existing, err := c.existingSearch(a)
	if report.IsRemeasuring(existing) {
		runs = slices.DeleteFunc(runs, func(run *karasuv1.Run) bool { return run.GetIgnored() != report.Unchecked })
	}
	return runs, err
}

// storedTrials returns the runs of all of the job's trials.
func (c searchRunCmd) storedTrials(a *cmdutil.App) (runs []*karasuv1.Run, _ error) {
	daemon, err := a.Client()
	if err != nil {
		return nil, err
	}
	for page, err := range client.RunPages(a.Ctx, daemon, c.Job, 0) {
		if err != nil {
			return nil, err
		}
		for _, run := range page.GetRuns() {
			if run.GetTrial() {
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

// repeatAdvice says how to continue the search. With --restart, the same command would discard its trials.
func (c searchRunCmd) repeatAdvice() string {
	if c.Restart && !c.hasOtherLayout {
		return "omit --restart and repeat the command"
	}
	return "repeat the command"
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
