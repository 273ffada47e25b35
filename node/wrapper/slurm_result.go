package wrapper

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"syscall"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/node/platform/slurm"
)

// result returns the ending of a job whose status is final.
func (f *follower) result() Ending {
	if _, missing := os.Stat(f.job.DoneFile); f.job.IsStandIn && missing == nil {
		return f.measured(Ending{Kind: Completed, Confirmed: true})
	}
	interruption, _ := units.ParseInterruption(string(f.status.State))
	// srun, salloc and a stand-in handle signals, so their job may then end in any state.
	handlesSignals := !f.job.Batch() || f.job.IsStandIn
	signalled := handlesSignals && f.cancellation != nil && f.cancellation.kind == Interrupted
	if signalled || f.cancellation != nil && interruption == units.Cancelled {
		return f.cancelled()
	}
	end := f.withSteps(endingOf(f.job.ID, f.status))
	if lowered := f.job.LoweredMemory; end.LackedMemory && lowered.MiB > 0 {
		end.HadLessMemory = true
		end.Note += fmt.Sprintf("; the trial had %s, the most that its cores may have", lowered)
	}
	return f.measured(end)
}

// withSteps gives a job the ending that Slurm reports for any of its steps. Slurm marks only the step that it has killed,
// so the job itself is FAILED, or COMPLETED if its script goes on. The exit code of karasu run remains the script's.
func (f *follower) withSteps(end Ending) Ending {
	r := f.record
	if r == nil {
		return end
	}
	aStep := "a step of Slurm job " + f.job.ID
	if end.Kind == Completed && r.FailedStepCode != 0 && !f.statesRuntime() {
		end = Ending{Kind: Failed, FailedStep: true, Note: fmt.Sprintf("%s failed with exit code %d", aStep, r.FailedStepCode)}
	}
	// The other ranks of a program may wait for a killed one until the job's time is up.
	hungAfterKill := r.TimedOut && r.StepLackedMemory
	needsCause := end.Kind == Failed && !end.LackedMemory || hungAfterKill
	switch {
	case !needsCause:
	case r.StepLackedMemory:
		end.Kind, end.LackedMemory, end.Confirmed = Failed, true, true
		end.Note = fmt.Sprintf("%s ended as %s", aStep, slurm.OutOfMemory)
	case f.wasKilled() && r.ExceededMemory():
		end.LackedMemory, end.Confirmed = true, true
	case r.StepTimedOut:
		end.Kind, end.Confirmed = Stopped, true
		end.Note = aStep + " reached the --time of its srun"
	}
	return end
}

const exitKilled = exitSignal + int(syscall.SIGKILL)

// wasKilled reports whether the job or one of its steps got SIGKILL.
func (f *follower) wasKilled() bool {
	return f.status.ExitCode == exitKilled || f.record != nil && f.record.FailedStepCode == exitKilled
}

// cancelled returns the ending of a job that Karasu has cancelled.
func (f *follower) cancelled() Ending {
	return f.measured(Ending{Kind: f.cancellation.kind, Note: f.cancellation.note, Confirmed: true})
}

// measured adds the job's elapsed time to an ending that says something about its configuration.
func (f *follower) measured(end Ending) Ending {
	if !end.Kind.isRun() {
		return end
	}
	if problem := f.misplaced(); problem != "" {
		return Ending{Kind: Unmeasured, Note: problem}
	}
	// Slurm counts whole seconds. A job that ends sooner has probably not run its program.
	if end.Kind == Completed && f.status.ElapsedSeconds == 0 && !f.statesRuntime() {
		return Ending{Kind: Unmeasured, Note: fmt.Sprintf("Slurm job %s completed within a second, so it has probably not run its program", f.job.ID)}
	}
	end.WallSeconds = max(f.status.ElapsedSeconds, model.MinRuntime.Seconds())
	if f.record != nil && f.record.Requeued {
		end.Timing = model.TimingRestarted
	}
	return end
}

func (f *follower) statesRuntime() bool {
	seconds, _ := statedSeconds(f.runtimePath) // the caller reports a file that cannot be read
	return seconds > 0
}

// misplaced returns why a job does not count for its configuration, or "".
func (f *follower) misplaced() string {
	s, job := f.status, f.job
	if job.Nodes > 0 && s.Nodes != job.Nodes {
		return fmt.Sprintf("Slurm ran job %s on %d nodes instead of %d; check its options for tasks and nodes", job.ID, s.Nodes, job.Nodes)
	}
	if len(job.Partitions) > 0 && !slices.Contains(job.Partitions, s.Partition) {
		return fmt.Sprintf("Slurm ran job %s in the partition %s, which has other nodes; name that partition in the command", job.ID, s.Partition)
	}
	return ""
}

// endingOf reads a final status as an import of sacct would.
func endingOf(id string, s slurm.Status) Ending {
	if interruption, interrupted := units.ParseInterruption(string(s.State)); interrupted {
		end := Ending{Kind: Disrupted, Note: fmt.Sprintf("Slurm job %s was %s", id, interruption)}
		if interruption == units.Cancelled {
			end.Kind = Interrupted
		}
		return end
	}
	end := Ending{Note: fmt.Sprintf("Slurm job %s ended as %s", id, s.State), Confirmed: true, LackedMemory: units.IsOutOfMemory(string(s.State))}
	outcome, err := units.ParseOutcome(string(s.State))
	switch {
	case err != nil:
		end.Kind = Unmeasured
	case s.State == slurm.Deadline && s.ElapsedSeconds == 0:
		return Ending{Kind: NotStarted, MissedStart: true, Note: fmt.Sprintf("Slurm job %s could not start in time for its --deadline", id)}
	case !s.GotNodes && s.ElapsedSeconds == 0:
		return Ending{Kind: NotStarted, Note: fmt.Sprintf("Slurm rejected it: %s", cmp.Or(s.Reason, string(s.State)))}
	case s.State == slurm.Failed:
		// Only the script knows why it failed, unless it was killed while it ran, as for lack of memory.
		wasKilled := s.ExitCode == exitKilled && s.ElapsedSeconds > 0
		end.Kind, end.Confirmed, end.ExitCode = kindOfFailure(s.ExitCode), wasKilled, s.ExitCode
		end.Note = fmt.Sprintf("Slurm job %s failed with exit code %d", id, s.ExitCode)
	case outcome == model.OK:
		end.Kind, end.Note = Completed, ""
	case outcome == model.Timeout:
		end.Kind = Stopped
	default:
		end.Kind = Failed
	}
	return end
}
