package trials

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxRefusals is the number of trials in a row that may fail to start before the command is taken to be wrong.
// maxDisruptions is the same for trials that are preempted, lose a node, or whose time does not cover their run.
const maxRefusals, maxDisruptions = 3, 3

// settle records the result of a trial that has ended, and releases its claim. After an error
// of the daemon, the trial stays in the journal as it is, for the next command.
func (r *Runner) settle(ctx context.Context, t *trial) error {
	if err := r.checkEnded(t); err != nil {
		return err
	}
	r.fail(t.abortError())
	if err := r.refresh(ctx); err != nil {
		return err
	}
	reported := t.ending
	r.readTermination(t)
	r.noteSubmitted(t)
	r.readSpeed(t)
	r.showOwnError(t)
	t.Ending = &reported
	if t.Phase == held && !r.confirms(t) {
		return r.withdraw(ctx, t)
	}
	if err := r.followPlace(ctx, t); err != nil {
		return err
	}
	if err := r.settlePair(ctx, t); err != nil {
		return err
	}
	return r.conclude(ctx, t)
}

// conclude does with a trial what [situation.judge] says.
func (r *Runner) conclude(ctx context.Context, t *trial) error {
	logs, expected := t.Logs(ctx, t.ending)
	kind, why := r.judge(t, logs, expected)
	if kind == tooFast {
		if isBelieved, err := r.settleQuick(ctx, t); !isBelieved {
			return err
		}
		kind, why = r.judge(t, logs, expected)
	}
	switch kind {
	case wrapper.NeverLaunched:
		return r.withdraw(ctx, t)
	case wrapper.Completed, wrapper.Failed, wrapper.Stopped:
		if err := r.adoptMachine(ctx, t); err != nil {
			return err
		}
		if err := r.adoptGPUs(ctx, t); err != nil {
			return err
		}
		r.warnOfTooFewCores(t)
		r.readErrors(t)
		if err := r.reviseCrashes(ctx); err != nil {
			return err
		}
		return r.record(ctx, t, logs)
	default:
		t.Cost, t.Disturbed = r.charge(t, nil), kind == disturbed
		if err := r.close(ctx, t); err != nil {
			return err
		}
		r.interrupted() // a signal that is waiting may have ended the trial
		defer r.showRemarks()
		return r.excuse(t, kind, why+seeOutput(t))
	}
}

// checkEnded returns an error if a trial has no supervisor, but its ending is unknown.
func (r *Runner) checkEnded(t *trial) error {
	if t.unreadable != nil {
		return t.unreadable
	}
	if id := t.UnfollowedJob(t.ending); id != "" {
		return fmt.Errorf("the search lost track of Slurm job %s (%s); %s to reattach to it, or end it with: scancel %[1]s",
			id, cmp.Or(t.ending.Note, "its supervisor was killed"), r.Repeat)
	}
	return nil
}

// abortError returns nil unless the trial's command has asked that no further trial starts.
func (t *trial) abortError() error {
	reason := t.AbortReason()
	if reason == "" {
		return nil
	}
	return fmt.Errorf("the command on %s has ended the search: %s", t.Configuration, report.Clean(reason))
}

// readTermination takes SIGTERM for a time limit if a size has ended with it twice, and from then on.
// The first time, somebody may have meant to end the trial.
func (r *Runner) readTermination(t *trial) {
	if !t.ending.Terminated || r.interrupted() {
		return
	}
	showsLimit := func(earlier *trial) bool {
		return earlier != t && earlier.Terminated && (earlier.Configuration == t.Configuration || earlier.Outcome == model.Timeout)
	}
	t.Terminated = true
	if slices.ContainsFunc(r.trials, showsLimit) {
		t.ending.Kind = wrapper.Stopped
	}
}

// judge corrects how a trial's command ended with what is known of the job, and gives a reason.
func (s *situation) judge(t *trial, logs []*karasuv1.Execution, logExpected bool) (_ wrapper.EndingKind, why string) {
	end := t.ending
	trusted := s.Launcher.Waits || end.StatedSeconds > 0 || end.Confirmed
	if end.JobID != "" && !end.Confirmed { // its script may have failed before the program started
		trusted = s.Launcher.Trusted() || end.StatedSeconds > 0 || end.FailedStep
	}
	target := s.state.GetSettings().GetTargetSeconds()
	shortest := model.ShortestJobSeconds(fastestSeconds(s.state), target)
	isBelieved := s.believesQuick && !s.hasWaitedBefore(t) // later trials are compared with the one that was believed
	failed, completed := end.Kind == wrapper.Failed, end.Kind == wrapper.Completed
	switch {
	case failed && logExpected && !wrapper.RanJob(logs):
		return wrapper.NotStarted, end.Note + " before Spark ran a job"
	case failed && !trusted && wrapper.FailedAtOnce(end.WallSeconds, shortest) && !s.mayHaveRejectedRanks(t):
		return wrapper.NotStarted, fmt.Sprintf("%s after only %s; with --no-detached, such a failure counts as the job's", end.Note, report.Seconds(end.WallSeconds))
	case completed && end.LeftRunning:
		return wrapper.Unmeasured, "the command left processes running in the background; make it wait for its job"
	case completed && timingOf(t, logs).Partial():
		return wrapper.Disrupted, end.WhyPartial()
	case completed && !trusted && !isBelieved && end.WallSeconds < model.ShortestJobSeconds(idealSeconds(s.state, t.Configuration), target):
		return tooFast, ""
	case s.isRepeatedForLoad(t):
		return disturbed, ""
	}
	return end.Kind, end.Note
}

// close marks a trial as settled, which releases its claim.
func (r *Runner) close(ctx context.Context, t *trial) error {
	t.Phase = settled
	if err := t.SaveNotes(t.notes); err != nil {
		return err
	}
	return r.retire(ctx, t)
}

// excuse reports a trial that says nothing about its configuration. It returns an error if further
// trials would probably end in the same way.
func (s *situation) excuse(t *trial, kind wrapper.EndingKind, why string) error {
	c := t.Configuration
	switch kind {
	case wrapper.Unavailable:
		if s.lackedMachines(t) {
			s.skipType(c.MachineType)
			return nil
		}
		s.Excluded = append(s.Excluded, c.MachineType)
		s.remark("the command reports that %s is unavailable, so it is excluded", c.MachineType)
		return nil
	case wrapper.NotStarted:
		return s.refuse(t, why)
	case disturbed:
		s.remark("other work on this machine slowed the trial on %s, so it does not count", c)
		return nil
	case speedless:
		return s.skipSpeedless(t, why)
	case wrapper.Disrupted:
		s.remark("the trial on %s does not count, because %s", c, why)
		s.disruptions++
		if s.disruptions >= maxDisruptions {
			return t.giveUp(karasuv1.TrialsFailureKind_TRIALS_FAILURE_KIND_DISRUPTED,
				fmt.Errorf("%d trials in a row were preempted, requeued, lost a node or could not be timed; %s to resume the search", s.disruptions, s.Repeat))
		}
		return nil
	case wrapper.Lost:
		s.remark("the trial on %s was killed and has no result; if its job is still running, cancel it", c)
		return s.haltUnlessInherited(t, "its supervisor was killed")
	case wrapper.Interrupted:
		s.remark("the trial on %s was interrupted and does not count", c)
		if !s.Launcher.Stoppable && !t.IsSlurmJob {
			s.remark("its command has ended; if that had submitted the job to a cluster, cancel the job there")
		}
		return s.haltUnlessInherited(t, cmp.Or(why, "it was interrupted"))
	}
	return fmt.Errorf("the trial on %s has no result, and nothing was recorded: %s", c, why)
}

// haltUnlessInherited ends the search if somebody else has just ended one of its trials. Starting
// it again would work against them.
func (s *situation) haltUnlessInherited(t *trial, why string) error {
	if t.inherited || s.signal != nil {
		return nil
	}
	remedy := s.Repeat + " to resume the search"
	if t.Terminated {
		remedy += "; if that size ends in this way again, it counts as stopped by a time limit"
	}
	return fmt.Errorf("a trial was ended from outside (%s); %s", why, remedy)
}

// refuse skips a configuration on which the job did not start. If it has not run on any yet, the command
// may be wrong, so only a few much smaller sizes are tried.
func (s *situation) refuse(t *trial, why string) error {
	if t.inherited { // the command may have been corrected since
		return nil
	}
	t.refused, s.approaches = true, 0
	if t.wasRejected() && len(s.running) > 0 {
		t.crowded = true
		s.remark("Slurm rejected the job on %s; it is submitted again once the other trials have ended", t.Configuration)
		return nil
	}
	// A shortage of one machine type says nothing about the command, however many types have one.
	if isExplained := t.ending.Confirmed || s.lackedMachines(t) && s.hasOtherType(t); !isExplained {
		s.refusals++
	}
	if t.ending.Kind == wrapper.Failed {
		why += s.hintAtExitCode()
	}
	problem := fmt.Sprintf("the job did not start on %s (%s), which does not count against that size", t.Configuration, why)
	if !s.doubtsCommand() {
		s.remark("%s; skipping it", problem)
		return nil
	}
	remedy := "correct the command, or limit the search with --nodes if the cluster is smaller"
	if s.Launcher.SetsMachineType && !s.Launcher.Slurm {
		remedy += ", or pass --exclude " + t.Configuration.MachineType + " if that machine type is unavailable"
	}
	if t.ending.MissedStart {
		remedy = "allow a later --deadline, or " + s.Repeat + " when the cluster is less busy"
	}
	if s.Short != nil && t.wasRejected() {
		remedy += "; if the time limit is too long for the partition, lower --trial-time, to which Karasu adds a minute"
	}
	if own := s.Launcher.Own; s.mayBeTooSmall(t) {
		remedy = fmt.Sprintf("if the script works on its own size, %d, it may have %s; if it only needs more memory, list larger sizes with --nodes", own.ScaleOut, fixedSize)
	}
	failure := t.giveUp(karasuv1.TrialsFailureKind_TRIALS_FAILURE_KIND_NOT_STARTED, fmt.Errorf("%s; %s", problem, remedy))
	s.neverStarted = cmp.Or(s.neverStarted, failure)
	if s.isStudy() && t.crashed() {
		// A program with a master and workers needs two tasks, so one more size is worth a try.
		mayNeedMore := s.mayBeTooSmall(t) || !t.IsSlurmJob
		if isFirstSize := s.refusals == 1 && mayNeedMore; isFirstSize || len(s.running) > 0 {
			s.remark("%s; skipping it", problem)
			return nil
		}
		s.neverStarted = failure // any earlier one has been reported
		return failure
	}
	if mayBeTooLarge := s.Launcher.SetsNodes && t.Configuration.ScaleOut > 1; mayBeTooLarge && s.refusals < maxRefusals {
		s.remark("the job did not start on %s (%s); trying at most half that size, in case the cluster is smaller", t.Configuration, why)
		return nil
	}
	if s.hasOtherType(t) && s.refusals < maxRefusals {
		s.remark("the job did not start on %s (%s); trying another machine type", t.Configuration, why)
		return nil
	}
	return s.neverStarted
}
