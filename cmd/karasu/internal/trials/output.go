package trials

import (
	"context"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// recentRuns is the number of the job's latest runs among which a whole one is sought.
const recentRuns = 100

// lastWriters returns the runs that may have written the job's output last. Of those that ended while no command
// was watching, any may have. There are none if each trial has its own output.
func (s *situation) lastWriters() []*trial {
	if hasOwnOutput := s.Short != nil || s.Launcher.NamesTrial(); hasOwnOutput {
		return nil
	}
	ran := slices.DeleteFunc(slices.Concat(s.trials, s.closings), func(t *trial) bool { return t.SeenEnded.IsZero() || s.neverRan(t) })
	if len(ran) == 0 {
		return nil
	}
	last := slices.MaxFunc(ran, func(a, b *trial) int { return a.SeenEnded.Compare(b.SeenEnded) }).SeenEnded
	return slices.DeleteFunc(ran, func(t *trial) bool { return !t.SeenEnded.Equal(last) })
}

// describeOutput notes in a result which of the search's runs has written the job's output, if any.
func (r *Runner) describeOutput(ctx context.Context, result *Result) {
	writers := r.lastWriters()
	if len(writers) == 0 {
		return
	}
	rewritten := r.latestWholeRun(ctx)
	for _, t := range writers {
		if rewritten.After(t.endTime()) {
			continue
		}
		result.LastRanOn = wire.FromConfiguration(t.Configuration)
		result.IsOutputIncomplete = result.IsOutputIncomplete || !t.hasCompleted()
	}
}

// latestWholeRun returns the start of the job's latest run that has completed outside a search, or the zero time.
func (r *Runner) latestWholeRun(ctx context.Context) (start time.Time) {
	res, err := r.Daemon.ListRuns(ctx, connect.NewRequest(&karasuv1.ListRunsRequest{Job: r.job(), Limit: recentRuns}))
	if err != nil { // that costs at most a closing run which was not needed
		return time.Time{}
	}
	for _, run := range res.Msg.GetRuns() {
		isWhole := run.GetOutcome() == karasuv1.Outcome_OUTCOME_OK && run.GetIgnored() == ""
		if began := time.UnixMilli(int64(run.GetStartUnixMillis())); isWhole && !run.GetTrial() && began.After(start) {
			start = began
		}
	}
	return start
}

// endTime returns when a trial ended. A command may find that out days later, if it was killed in between.
func (t *trial) endTime() time.Time {
	seconds := t.ending.WallSeconds
	if t.ending.Start.IsZero() || seconds == 0 || t.IsSlurmJob { // a Slurm job may have waited, or have been requeued
		return t.SeenEnded
	}
	return t.ending.Start.Add(time.Duration(seconds * float64(time.Second)))
}

// neverRan reports whether a trial cannot have touched the job's files.
func (s *situation) neverRan(t *trial) bool {
	tookNoTime := t.ending.WallSeconds+t.ending.HeldSeconds() == 0
	return s.lackedMachines(t) || t.ending.Kind == wrapper.NeverLaunched || t.ending.Kind == wrapper.NotStarted && tookNoTime
}

func (t *trial) hasCompleted() bool {
	return t.ending.Kind == wrapper.Completed && !t.ending.LeftRunning
}
