package wrapper

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// runOnSlurm submits the trial's job and follows it. If an earlier supervisor has submitted it, it only follows it.
func (s *supervisor) runOnSlurm(ctx context.Context, job *Job) Ending {
	f := &follower{job: s.order.Slurm, runtimePath: s.trial.path(runtimeFile), signals: s.signals, instructions: s.instructions}
	f.outlastsSession = true
	f.wayOut = func() string { return f.job.WayOut }
	f.changed = func() {
		_ = writeJSON(s.trial.path(slurmFile), f.job) // without it, only a killed supervisor loses the job
	}
	var end Ending
	if submitted := s.trial.slurmJob(); submitted != nil {
		f.job = submitted
		if !submitted.Batch() {
			f.cancel(Interrupted, "the supervisor of its command was killed")
		}
		end = f.follow(ctx)
	} else {
		end = s.submitAndFollow(ctx, *job, f)
	}
	if s.process != nil {
		s.endLauncher()
	}
	if end.Kind == Completed || end.Kind == Failed {
		s.addStatedRuntime(&end)
	}
	if end.Slurm != nil {
		end.Slurm.Submitted = strings.Join(s.trial.withoutOtherTrials(f.job.Submitted(ctx, f.status)), " ")
	}
	return end
}

// withoutOtherTrials removes the jobs of the trial's search from some IDs, and keeps as many as an [Ending] has room for.
func (t *Trial) withoutOtherTrials(ids []string) []string {
	const maxIDs = 100
	journal := filepath.Dir(t.dir)
	folders, _ := os.ReadDir(journal) // without it, more jobs are named
	for _, folder := range folders {
		if job := (&Trial{filepath.Join(journal, folder.Name())}).slurmJob(); job != nil {
			ids = slices.DeleteFunc(ids, func(id string) bool { return id == job.ID })
		}
	}
	return ids[:min(len(ids), maxIDs)]
}

// endLauncher ends a command that outlasts its job, as salloc does after a time limit.
func (s *supervisor) endLauncher() {
	select {
	case <-s.process.done:
	case <-time.After(settleDelay):
		s.endProcesses(syscall.SIGTERM)
	}
}

// slurmJob returns the job that the trial has submitted, or nil.
func (t *Trial) slurmJob() *slurmJob {
	job := new(slurmJob)
	if readJSON(t.path(slurmFile), job) != nil || job.ID == "" {
		return nil
	}
	return job
}

// OnSlurm reports whether the trial is a Slurm job, which does not need a terminal.
func (t *Trial) OnSlurm() bool {
	var o order
	return readJSON(t.path(orderFile), &o) == nil && o.Slurm != nil
}

// IsBatchJob reports whether the trial is a job of sbatch, which needs none of Karasu's processes.
func (t *Trial) IsBatchJob() bool {
	var o order
	return readJSON(t.path(orderFile), &o) == nil && o.Slurm != nil && o.Slurm.Batch()
}

// Progress returns the latest news of the trial's Slurm job, such as why it is pending, or "".
func (t *Trial) Progress() string {
	var job slurmJob
	_ = readJSON(t.path(slurmFile), &job) // there is none before the first query
	return job.Progress
}

// UnfollowedJob returns the ID of a Slurm job that a trial with this ending may still have, or "".
// [Trial.Reattach] finds its result.
func (t *Trial) UnfollowedJob(end Ending) string {
	if job := t.slurmJob(); job != nil && end.Kind == Lost {
		return job.ID
	}
	return ""
}
