package wrapper

import (
	"context"
	"fmt"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// mayRepeat reports whether an attempt has failed, and running the job a second time does no harm. A job that appends
// to its output would write twice, so either the user must say so with [Job.Rerun], or a search must have shown it.
func (j *Job) mayRepeat(ctx context.Context, a *attempt, end ending) bool {
	r := a.report
	hasFailed := r.GetResult() == karasuv1.RunResult_RUN_RESULT_FAILED || end.onSlurm != nil && end.onSlurm.Kind == Stopped
	missedStart := end.onSlurm != nil && end.onSlurm.MissedStart
	if j.Rerun && (hasFailed || missedStart) {
		return true
	}
	// The report does not show a launcher that has refused the size at once, or a crash with exit code 0.
	isLost := hasFailed || end.result == karasuv1.RunResult_RUN_RESULT_FAILED || a.failedProbation
	isOnChosenSize := a.mayBeResized() && !a.isPinned()
	return isLost && isOnChosenSize && r.GetShortage() == gotMachines && j.hadWholeTrials(ctx)
}

// hadWholeTrials reports whether a search has run the job's present command and scripts again and again in one place.
// Short trials ran in copies of the job's folder, and {trial} gave each trial its own output.
func (j *Job) hadWholeTrials(ctx context.Context) bool {
	present := &Launcher{Words: j.Command, command: j.parse()}
	c, onSlurm := present.command.(*slurmCommand)
	if template(j.Command).has(trialPlaceholder) || onSlurm && c.own.IsChain() {
		return false
	}
	setup := j.trialSetup(ctx)
	var measured struct{ Fingerprint string }
	if len(setup.GetShortPlan()) > 0 || decodeDocument(setup.GetMeasuredCommand(), &measured) != nil {
		return false
	}
	return measured.Fingerprint == present.Fingerprint()
}

// trialSetup prefers the daemon's setup to this host's copy. It is nil if neither can be read.
func (j *Job) trialSetup(ctx context.Context) *karasuv1.TrialSetup {
	local := j.Spool.setupOf(j.Request.GetJob())
	if j.Director != nil {
		ctx, stop := j.limitWait(ctx, busyTimeout)
		defer stop()
		if setup, _, err := local.compare(ctx, j.Director, j.Request.GetJob()); err == nil {
			return setup
		}
	}
	if setup, damage := local.read(); damage == nil {
		return setup
	}
	return nil
}

// lacksMoreOn reports whether a run has lacked time or memory, of which another size has even less.
func lacksMoreOn(other *karasuv1.Configuration, run *karasuv1.FinishRunRequest) bool {
	size := run.GetConfiguration()
	isSmaller := other.GetMachineType() == size.GetMachineType() && other.GetScaleOut() < size.GetScaleOut()
	return isSmaller && (run.GetTimedOut() || run.GetUsage().GetEnding() == karasuv1.UsageEnding_USAGE_ENDING_OUT_OF_MEMORY)
}

// describeFailure returns a verb phrase. A job can exit with 0 although one of its steps has crashed.
func (e ending) describeFailure() string {
	if e.code == 0 {
		return "seems to have crashed"
	}
	return fmt.Sprintf("failed with exit code %d", e.code)
}
