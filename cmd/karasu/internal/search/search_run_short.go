package search

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/cmd/karasu/internal/short"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// shortTrials is the part of a command that concerns them. The zero value is an ordinary search.
type shortTrials struct {
	study *short.Study
	// rereads is true if the job's trials are read again, with another pattern or amount of work.
	rereads bool
	// awaitsAdmission is true if the job's folder has not been checked, because its search had ended.
	awaitsAdmission bool
}

// planShortTrials combines the flags with the plan of the job's earlier short trials, and sets the search's
// dataset. It refuses a folder that cannot be copied, and changes nothing.
func (c searchRunCmd) planShortTrials(a *cmdutil.App, launcher *wrapper.Launcher, ownFolders []string) (s shortTrials, _ error) {
	var stored *short.Plan
	if err := c.logbook.ReadPlan(&stored); err != nil {
		return s, err
	}
	existing, err := c.existingSearch(a)
	if err != nil {
		return s, err
	}
	wereShort := stored != nil || hasSpeed(existing) // a backup of 0.8.0 has the runs, but not their plan
	if c.Restart {
		stored, existing = nil, nil
	}
	if resumesShortTrials := stored != nil && existing != nil; c.TrialTime == nil && !resumesShortTrials {
		if err := c.checkOrdinary(a, launcher); err != nil || !wereShort {
			return s, err
		}
		return s, c.confirmWholeTrials(a)
	}
	script, err := launcher.BatchScript()
	if err != nil {
		return s, cmdutil.Usagef("short trials need a command such as sbatch job.sh, but %w", err)
	}
	plan, err := c.completePlan(a, stored, existing)
	if err != nil {
		return s, err
	}
	s.rereads = stored != nil && !plan.ReadsLike(*stored) || stored == nil && existing != nil
	s.study, err = short.NewStudy(plan, short.Setting{
		Job: model.NormalizeName(c.Job), Script: short.Script(script), Omitted: ownFolders,
		SavePlan: func(plan short.Plan) error { return c.logbook.SavePlan(a.Ctx, plan) },
		Progress: func() func(done, total int) { return cmdutil.Progress(a, "copying the job's folder") },
	})
	if err != nil {
		return s, cmdutil.Usagef("%w", err)
	}
	s.awaitsAdmission = c.hasEnded(existing) && !s.rereads
	if s.awaitsAdmission {
		return s, nil
	}
	return s, c.admit(a, s.study)
}

func (c searchRunCmd) hasEnded(state *karasuv1.SearchState) bool {
	return state.GetNext().GetStop() && len(state.GetClaims()) == 0 && len(state.GetSteps()) >= c.MinRuns
}

// admitIfReopened checks the folder if a search that had ended needs a trial under this command's terms,
// for example on a size that Slurm refused the last time.
func (c searchRunCmd) admitIfReopened(a *cmdutil.App, state *karasuv1.SearchState) error {
	if !c.short.awaitsAdmission || c.hasEnded(state) {
		return nil
	}
	if err := c.admit(a, c.short.study); err != nil {
		return err
	}
	return c.short.study.Save()
}

// checkOrdinary keeps whole runs from being stored beside times per step.
func (c searchRunCmd) checkOrdinary(a *cmdutil.App, launcher *wrapper.Launcher) error {
	if err := cmp.Or(c.checkWholeTrials(launcher), c.checkNotChain(a, launcher)); err != nil {
		return err
	}
	if c.Restart || !launcher.Slurm {
		return nil
	}
	runs, err := c.trialRuns(a, model.Workload.IsPerStep)
	if err != nil || len(runs) == 0 {
		return err
	}
	return cmdutil.Usagef("the job's earlier trials were short; add --trial-time, or to replace them by whole runs: %s", c.restartLine())
}

// checkNotChain keeps whole trials from starting the next part of a production run in the real folder.
func (c searchRunCmd) checkNotChain(a *cmdutil.App, launcher *wrapper.Launcher) error {
	job, _ := readJob(a, launcher)
	if job == nil {
		return nil
	}
	line := job.Resubmission()
	if line == "" {
		return nil
	}
	return cmdutil.Usagef("the script submits itself (%s), so each trial would start a chain of real jobs; "+
		"remove that line for the search, or use short trials, which submit nothing: %s", report.Clean(line), c.commandLine(append(c.flags(), shortTrialFlags(launcher)...)))
}

// confirmWholeTrials keeps a forgotten flag from running a production script on its real files.
func (c searchRunCmd) confirmWholeTrials(a *cmdutil.App) error {
	if c.Yes || a.Confirm("The job's earlier trials were short, and ran in copies. Run whole trials in the real folder now?") {
		return nil
	}
	return errors.New("no trial was started; add --trial-time, or --yes for whole trials")
}

// completePlan returns the stored plan, if there is one, with what the flags state.
func (c searchRunCmd) completePlan(a *cmdutil.App, stored *short.Plan, existing *karasuv1.SearchState) (plan short.Plan, err error) {
	if stored != nil {
		plan = *stored
	} else if err := c.checkFirstPlan(a, existing); err != nil {
		return plan, err
	}
	plan.Seconds = math.Ceil(cmp.Or(c.TrialTime.Seconds(), plan.Seconds))
	if stored != nil && plan.Seconds != stored.Seconds && hasSpeed(existing) {
		return plan, cmdutil.Usagef("the job's trials took %s; to replace them by others: %s", report.Seconds(stored.Seconds), c.restartLine())
	}
	c.applyTo(&plan)
	if plan.Work == 0 && (c.asked.GetTargetSeconds() > 0 || c.asked.GetBudgetUsd() > 0) {
		return plan, cmdutil.Usagef("short trials measure only the time per step, so --target and --budget need --work, the number of steps in a real run")
	}
	if plan.Pattern.Line == "" && plan.Counter == "" {
		plan.Pattern, err = c.builtinPattern(a)
	}
	if stored != nil && !plan.ReadsLike(*stored) {
		plan.Reread()
	}
	return plan, err
}

// checkFirstPlan keeps short trials from joining runs that were measured in another way, or with an unknown plan.
func (c searchRunCmd) checkFirstPlan(a *cmdutil.App, existing *karasuv1.SearchState) error {
	runs, err := c.trialRuns(a, c.isSearchedDataset(existing))
	if err != nil || c.Restart || len(runs)+len(existing.GetClaims()) == 0 {
		return err
	}
	return cmdutil.Usagef("the job has earlier trials, which cannot be compared with these short ones; to replace them: %s", c.restartLine())
}

// builtinPattern is empty for a program that has none.
func (c searchRunCmd) builtinPattern(a *cmdutil.App) (short.Pattern, error) {
	existing, err := c.existingSearch(a)
	if err != nil {
		return short.Pattern{}, err
	}
	latest, err := newjob.LatestRun(a, c.Job)
	algorithm := cmp.Or(c.Algorithm, existing.GetSettings().GetWorkload().GetAlgorithm(), latest.GetWorkload().GetAlgorithm())
	pattern, _ := short.BuiltinPattern(algorithm)
	return pattern, err
}

func (c searchRunCmd) rereadTrials(a *cmdutil.App, journal *wrapper.Journal, launcher *wrapper.Launcher) error {
	if err := trials.CarryOver(a.Ctx, c.logbook, journal); err != nil {
		return err
	}
	reopened, err := trials.Reopen(journal, launcher)
	a.Note("the new way to count work replaces the earlier results; the output of %s is read again", report.Counted(reopened, "trial"))
	return err
}

// suggestShortTrials prints the command for a job that always reaches its time limit.
func (c searchRunCmd) suggestShortTrials(w *bytes.Buffer, r trials.Result) {
	fmt.Fprintf(w, "To measure the beginning of each size, in copies of this folder:\n  %s\n", c.restartLine(shortTrialFlags(r.Launcher)...))
}

// shortTrialFlags returns those of trials that fit the job's time limit.
func shortTrialFlags(launcher *wrapper.Launcher) []string {
	const usualSeconds = 15 * 60
	seconds := min(usualSeconds, cmp.Or(launcher.TimeLimitSeconds(), usualSeconds))
	return []string{"--trial-time", fmt.Sprintf("%.0fm", seconds/60)}
}

// label gives a workload the dataset of the command's runs.
func (s shortTrials) label(w *karasuv1.Workload) {
	labelled := model.Workload{Dataset: w.GetDataset()}.WholeRun()
	if s.arePerStep() {
		labelled = labelled.PerStep()
	}
	w.Dataset = labelled.Dataset
}

func (s shortTrials) arePerStep() bool { return s.study != nil && s.study.Work == 0 }

// begin stores the plan of a search that has just been started, or that there is none.
func (s shortTrials) begin(ctx context.Context, logbook *wrapper.Logbook) error {
	if s.study == nil {
		return logbook.SavePlan(ctx, nil)
	}
	if s.rereads {
		return s.study.Save()
	}
	return errors.Join(s.study.RemoveSnapshot(), s.study.Save())
}

// perWork names what a runtime or a cost of the search is for.
func (s shortTrials) perWork() string {
	if s.arePerStep() {
		return "for " + s.study.Steps()
	}
	return "per run"
}

// shortConclusion describes the short trials behind a search's result.
type shortConclusion struct {
	TrialSeconds float64 `json:"trial_seconds"`
	// Steps is the work that runtimes and costs are for. It is that of a real run if WholeRun is true.
	Steps    float64 `json:"steps"`
	WholeRun bool    `json:"whole_run"`
	// Counter names the one that was found in the output. If Passes is true, Steps counts its passes from 0 to its total.
	Counter string `json:"counter,omitempty"`
	Passes  bool   `json:"passes,omitempty"`
	// StepGrows is true if a step does more work on a larger size.
	StepGrows bool `json:"step_grows,omitempty"`
	// Output is the folder with the logs of the trials.
	Output string `json:"output"`
}

func (s shortTrials) conclusion() *shortConclusion {
	if s.study == nil {
		return nil
	}
	return &shortConclusion{
		TrialSeconds: s.study.Seconds, Steps: cmp.Or(s.study.Work, s.study.Unit), WholeRun: !s.arePerStep(), Output: s.study.OutputDir(),
		Counter: s.study.Counter, Passes: s.study.CountsPasses(), StepGrows: s.study.HasGrowingSteps(),
	}
}

func hasSpeed(state *karasuv1.SearchState) bool {
	return slices.ContainsFunc(state.GetSteps(), func(step *karasuv1.SearchStep) bool {
		return step.GetRun().GetTiming() == karasuv1.Timing_TIMING_EXTRAPOLATED
	})
}

func (s shortTrials) printBasis(w *bytes.Buffer, state *karasuv1.SearchState) {
	if s.study == nil || !hasSpeed(state) {
		return
	}
	fmt.Fprintf(w, "Runtimes are extrapolated to %s from the speed in a trial's first %s.", s.study.Steps(), report.Seconds(s.study.Seconds))
	if s.arePerStep() {
		fmt.Fprint(w, " For those of a real run, repeat the command with --work and its number of steps.")
	}
	if s.study.HasGrowingSteps() {
		fmt.Fprintf(w, "\nA step does more work on a larger size, so --work counts those of the script's own size, %d.", s.study.OwnSize)
		fmt.Fprint(w, " In training, a larger batch can change the model's accuracy, which this study does not measure.")
	}
	fmt.Fprintf(w, "\nThe output of the trials is in %s.\n", report.Clean(s.study.OutputDir()))
}
