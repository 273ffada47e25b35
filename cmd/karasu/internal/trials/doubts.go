package trials

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/batch"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A study ends early when its first trials show that further ones would measure nothing either.

// doubtsAbout returns those of a trial that has ended.
func (r *Runner) doubtsAbout(t *trial) (doubts model.Doubts) {
	if t.ending.Kind == wrapper.Failed {
		return nil
	}
	if t.crashStatus() == suspectedCrash { // nothing else that the trial shows can be trusted
		return model.DoubtsFor(model.DoubtSuspectedCrash)
	}
	if r.mixesCommands(t) {
		doubts = model.DoubtsFor(model.DoubtChangedCommand)
	}
	if t.GotOtherGPUs {
		return doubts.With(model.Doubt{Reason: model.DoubtTrialGPUs})
	}
	ofEnding := r.Launcher.Doubt(t.ending, t.Configuration)
	if isComparable := t.ending.Kind == wrapper.Completed && len(doubts) == 0; isComparable {
		ofEnding = cmp.Or(ofEnding, r.doubtAmongTrials(t))
	}
	return doubts.With(ofEnding).With(r.doubtOfLoad(t)...)
}

// doubtAmongTrials compares a completed trial with the others on its machine type.
func (r *Runner) doubtAmongTrials(t *trial) model.Doubt {
	var series []wrapper.SizedEnding
	for _, other := range r.presentTrials() {
		if completed := other == t || other.Outcome == model.OK; completed && other.Configuration.MachineType == t.Configuration.MachineType {
			series = append(series, wrapper.SizedEnding{Ending: other.ending, Size: other.Configuration.ScaleOut})
		}
	}
	launcher := r.Launcher
	if r.Short != nil && r.Short.UsesAllGPUs() {
		launcher = launcher.WithWorkerPerGPU()
	}
	return cmp.Or(model.Doubt{Reason: r.doubtOfSpeed(t)}, launcher.DoubtAmong(series))
}

func (s *situation) isStudy() bool { return s.state.GetSettings().GetMinEfficiency() > 0 }

// futility says why a study's trials do not show how its program scales. It is zero if they do.
type futility struct {
	reason string
	// pointer is a result of [seeOutput]. The daemon does not get it, since an argument may have named the file.
	pointer string
}

func (s *situation) futility() futility {
	if obstacle := cmp.Or(s.varyingGPUs(), s.lackOfMemory()); obstacle.reason != "" {
		return obstacle
	}
	if awaitsControl := s.suspectsCrash() && s.controlSize() != nil; awaitsControl || !s.isStudy() {
		return futility{}
	}
	if pattern := cmp.Or(futility{reason: s.timeLimitPattern()}, s.failurePattern(), s.endlessFailures()); pattern.reason != "" {
		return pattern
	}
	// The user was warned of a command whose time includes the queue, and has started it all the same.
	if s.Spent().Trials > 0 && !s.Launcher.HidesSlurm && slices.ContainsFunc(s.state.GetDoubts(), s.isEndedBy) {
		return futility{"the trials may not show how the program scales" + s.unitHint() + s.flatHint(), seeOutput(s.trials...)}
	}
	return futility{}
}

// isEndedBy reports whether a doubt ends the study now. One about its curve waits for a trial that may end it, and one that
// the job's own size can clear waits for the study's result.
func (s *situation) isEndedBy(d *karasuv1.Doubt) bool {
	next := s.state.GetNext()
	mayBeCleared := len(d.GetWithholding().GetClearingSizes()) > 0 && s.ownSize().ScaleOut > 0
	checksCurve, goesOn := next.GetRepeat() || next.GetChecksWork(), !next.GetStop() && !next.GetExhausted()
	waits := (checksCurve || mayBeCleared && goesOn) && doubt.Kind(d.GetKind()).SuspectsEarlyCrash()
	return d.GetEndsStudy() && !d.GetConfirmed() && !waits
}

// unitHint is for a script with one task or one node, whose options do not show whether its program could use several.
func (s *situation) unitHint() string {
	launcher := s.Launcher
	script, _ := launcher.BatchScript() // any other command states no GPUs
	switch unit, _ := launcher.Unit(); {
	case unit == "node" && script.Nodes == 1 && script.GPUs > 1:
		return "; if it runs within one node, add " + batch.FlagsForGPUsOfOneNode(script) + " --restart"
	case !launcher.Slurm, launcher.Own.ScaleOut != 1:
	case unit == "task":
		return "; if it uses threads and not ranks, add --unit core"
	case unit == "node":
		return "; if it runs within one node, add --unit task, core or gpu"
	}
	return ""
}

// flatHint is for a batch script that takes equally long on every size, as it would with idle GPUs, with -maxh or with steps that grow.
func (s *situation) flatHint() string {
	isFlat := slices.ContainsFunc(s.state.GetDoubts(), func(d *karasuv1.Doubt) bool { return d.GetKind() == "flat" })
	script, _ := s.Launcher.BatchScript() // any other command states no GPUs
	// A job without --framework is taken for MPI.
	mayBeTraining := script.GPUs > 0 || model.FrameworkOf(s.state.GetSettings().GetWorkload().GetFramework()).Training
	idle := ""
	if script.GPUs > 0 {
		idle = "; the added GPUs may be idle, so check nvidia-smi during a run"
	}
	switch {
	case !isFlat, !s.canBeShort():
		return ""
	case s.Short == nil:
		return idle + "; if it stops after a fixed time, add --trial-time"
	case !mayBeTraining, s.Short.SeemsFixed, s.Short.HasGrowingSteps():
		return idle
	}
	return idle + "; only if a step does more work on a larger size, as with a batch per GPU, add --step-grows, which needs no new trial"
}

// timeLimitPattern describes a job that has never completed, and has reached its time limit on its own size. Otherwise it returns "".
func (s *situation) timeLimitPattern() string {
	t := s.review.GetTimedOut()
	if t == nil {
		return ""
	}
	limit := "a time limit after " + report.Seconds(t.GetWallSeconds())
	if stated := s.Launcher.TimeLimitSeconds(); stated > 0 && stated <= t.GetWallSeconds() {
		limit = "its time limit of " + report.Seconds(stated)
	}
	return fmt.Sprintf("the job reached %s on %s and has never completed, so its runtime cannot be measured; with sbatch, --trial-time measures its speed instead",
		limit, report.Configuration(t.GetConfiguration()))
}

// failurePattern describes a job that fails on all sizes, or on all but one, for no reason that its scheduler knows.
func (s *situation) failurePattern() futility {
	completed := map[model.Configuration]bool{}
	for _, step := range s.state.GetSteps() {
		if run := step.GetRun(); run.GetOutcome() == karasuv1.Outcome_OUTCOME_OK {
			completed[configuration(run.GetConfiguration())] = true
		}
	}
	failed := slices.DeleteFunc(s.presentTrials(), func(t *trial) bool { return !t.crashed() })
	if len(completed) > 1 || len(failed) == 0 {
		return futility{}
	}
	largest := slices.MaxFunc(failed, func(a, b *trial) int { return cmp.Compare(a.Configuration.ScaleOut, b.Configuration.ScaleOut) })
	maxTrials := doubt.MaxFutileTrials
	if suspectsCause := len(s.state.GetNext().GetFailureNotes()) > 0; suspectsCause && len(completed) == 1 {
		maxTrials = maxFailedTrials
	}
	if len(completed)+len(failed) < maxTrials && !s.review.GetConcluded() {
		return futility{}
	}
	detail := fmt.Sprintf("on %s, %s", largest.Configuration, largest.ending.Note)
	for only := range completed {
		if only.ScaleOut < largest.Configuration.ScaleOut {
			return futility{fmt.Sprintf("the job ran only on %s, as it would with %s; %s", only, fixedSize, detail), seeOutput(largest)}
		}
		causes := fixedSize + ", or if it needs that much memory"
		if s.Limits.Parallel > 1 {
			causes = "parallel trials that share files, with " + causes
		}
		if next := s.state.GetNext(); next.GetStop() || next.GetExhausted() {
			return futility{fmt.Sprintf("the job ran only on %s, as it would with %s; %s", only, causes, detail), seeOutput(largest)}
		}
		return futility{}
	}
	if mayNeedMore := largest.Configuration.ScaleOut < s.Launcher.Own.ScaleOut || !s.Launcher.Slurm; mayNeedMore {
		return futility{}
	}
	return futility{fmt.Sprintf("the job failed on every size, as it would with an error in its script, or with %s; %s", fixedSize, detail), seeOutput(largest)}
}

// endlessFailures describes a job that has failed too often to go on, although a larger size might work.
func (s *situation) endlessFailures() futility {
	failed := s.failuresWithoutSuccess()
	if len(failed) < maxFailedTrials {
		return futility{}
	}
	largest := failed[len(failed)-1]
	reason := fmt.Sprintf("the job failed on all %d sizes up to %s (%s); if it needs more than that, list larger sizes with --nodes", len(failed), largest.Configuration, largest.ending.Note)
	return futility{reason, seeOutput(largest)}
}

const fixedSize = "a fixed number of ranks or domains"

// crashed reports whether the trial's program failed by itself.
func (t *trial) crashed() bool {
	counts := t.Outcome == model.Failed || t.refused
	return counts && t.ending.Kind == wrapper.Failed && !t.ending.Confirmed
}

// seeOutput points to the output of the latest of some settled trials that has a file, or returns "".
func seeOutput(trials ...*trial) string {
	for _, t := range slices.Backward(trials) {
		if t.Phase == settled && t.output() != "" {
			return "; see " + t.output()
		}
	}
	return ""
}

// output returns the file or folder with the output of a Slurm job that has ended, or "".
func (t *trial) output() string {
	switch {
	case t.Short == nil:
		return t.ending.OutputFile()
	case t.Short.HasOutput():
		return t.Short.Output
	}
	return ""
}
