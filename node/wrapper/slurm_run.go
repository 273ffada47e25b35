package wrapper

import (
	"cmp"
	"context"
	"sync"
	"syscall"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A run that Slurm has not measured is not stored, so it is never published. A rejection is held against a size only
// if Slurm accepts the job's own.

// launchOnSlurm is [Job.launch] for a job that Slurm measures.
func (j *Job) launchOnSlurm(ctx context.Context, a *attempt, call invocation, env []string, runtimePath string, signals signalQueue) ending {
	if end, stopped := stoppedEarly(signals); stopped {
		return end
	}
	// Only a size that Karasu chose is given up, because the job can then run on another.
	hasSecondChoice := sync.OnceValue(func() bool { return j.hasSecondChoice(ctx, a) })
	f := &follower{job: call.Slurm, signals: signals, runtimePath: runtimePath}
	isResized := sync.OnceValue(func() bool { return a.leavesBaseline() || j.otherOwnSize(ctx, a) != nil })
	f.keepsWaiting = func() bool { return !isResized() && !hasSecondChoice() }
	f.wayOut = func() string { return wayOutOfRun(a, hasSecondChoice()) }
	f.changed = func() {
		if f.job.Progress != "" {
			j.Note("%s", f.job.Progress)
		}
	}
	job, errorOutput := *j, &rejectionWriter{next: j.Stderr}
	if call.Slurm.Batch() && j.Stderr != nil { // srun must keep its terminal
		job.Stderr = errorOutput
	}
	// Slurm records the session of a submission, which identifies a job that sbatch does not confirm.
	var attributes *syscall.SysProcAttr
	if call.Slurm.Batch() && a.mayBeResized() {
		attributes = ownSession()
	}
	begun := time.Now()
	p, refusal := f.start(ctx, job, call.Argv, env, attributes)
	if p == nil {
		return refusal
	}
	if attributes != nil {
		f.submission = &submission{session: p.cmd.Process.Pid, begun: begun}
	}
	result := f.follow(ctx)
	endLauncher(p)
	result = errorOutput.explain(result)
	isRejected := f.isRejected(result)
	// A site's plugin may reject a request with any message, so only those that are not about the request are listed.
	if isRejected && !result.Closed && !errorOutput.concernsAllJobs() && isResized() {
		result.Refused = true
	}
	if result.Kind == Lost && result.JobID != "" {
		j.Note("Slurm job %s may still be in the queue; to end it: scancel %[1]s", result.JobID)
	}
	return ending{code: f.exitCode(result), result: f.runResult(result), note: result.Note, onSlurm: &result, isRejected: isRejected}
}

// isRejected reports whether Slurm has not taken a job, and certainly will not run it. After most errors of sbatch, only
// the queue can show that, because the controller may have accepted the job and lost its answer.
func (f *follower) isRejected(end Ending) bool {
	if end.Kind != NotStarted || end.MissedStart {
		return false
	}
	isKnownFromQueue := end.JobID != "" || !f.job.Batch() || f.submission != nil && f.submission.answers > 0
	return isKnownFromQueue || end.Refused || end.Closed
}

// endLauncher ends a command that outlasts its job, as salloc does after a time limit.
func endLauncher(p *process) {
	for _, step := range []struct {
		patience time.Duration
		then     syscall.Signal
	}{{settleDelay, syscall.SIGTERM}, {killDelay, syscall.SIGKILL}} {
		select {
		case <-p.done:
			return
		case <-time.After(step.patience):
			_ = p.cmd.Process.Signal(step.then) // fails only if the command has just ended
		}
	}
}

// exitCode returns the job's own if it has one. It is 0 only if the job has completed.
func (f *follower) exitCode(end Ending) int {
	launcherCode := 0
	if !f.isLaunching() {
		launcherCode = f.launcher.ending(false).code
	}
	completed := f.status.Ended() && endingOf(f.job.ID, f.status).Kind == Completed
	switch {
	case end.Kind != Completed && f.cancellation != nil && f.cancellation.signal != 0:
		return exitSignal + int(f.cancellation.signal)
	case completed:
		return 0
	case end.Kind == Unmeasured && !f.job.Batch(): // srun and salloc return the job's
		return launcherCode
	}
	return cmp.Or(f.status.ExitCode, launcherCode, 1)
}

func (f *follower) runResult(end Ending) karasuv1.RunResult {
	// As for any command, a signal may be the time limit of whatever started karasu run.
	stoppedWhileRunning := f.cancellation != nil && f.cancellation.signal != 0 && f.status.ElapsedSeconds > 0
	switch {
	case end.Kind == Completed:
		return karasuv1.RunResult_RUN_RESULT_SUCCEEDED
	case end.Kind == Failed:
		return karasuv1.RunResult_RUN_RESULT_FAILED
	case end.Kind == Stopped, stoppedWhileRunning:
		return karasuv1.RunResult_RUN_RESULT_CANCELLED
	case end.Kind == Unmeasured, end.Kind == Lost:
		return karasuv1.RunResult_RUN_RESULT_UNKNOWN
	}
	return karasuv1.RunResult_RUN_RESULT_EXCUSED
}
