package trials

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// QueueTimed is a job that has trials whose runtime is that of a Slurm command, as release 0.5.0 measured it.
type QueueTimed struct {
	Job  string
	Runs int
}

// Finding describes the problem.
func (q QueueTimed) Finding() string {
	return fmt.Sprintf("the job %s has %s whose runtime may include a wait in Slurm's queue, and may have been published with it", q.Job, report.Counted(q.Runs, "trial"))
}

// Advice says how to delete the runs, which also retracts what was published of them.
func (q QueueTimed) Advice() string {
	return strings.ReplaceAll("run karasu search delete --job JOB and karasu runs delete --job JOB, and repeat the search", "JOB", terminal.ShellWord(q.Job))
}

// FindQueueTimed returns the jobs of which the daemon still has such trials.
func FindQueueTimed(a *cmdutil.App, spool wrapper.Spool) (found []QueueTimed, err error) {
	seconds := map[string][]float64{}
	for _, run := range spool.QueueTimedRuns() {
		seconds[run.Job] = append(seconds[run.Job], run.Seconds)
	}
	for _, job := range slices.Sorted(maps.Keys(seconds)) {
		stored, err := cmdutil.Call(a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Job: job})
		if err != nil {
			return nil, err
		}
		isOther := func(run *karasuv1.Run) bool { return !slices.Contains(seconds[job], run.GetRuntimeSeconds()) }
		if runs := slices.DeleteFunc(stored.GetRuns(), isOther); len(runs) > 0 {
			found = append(found, QueueTimed{job, len(runs)})
		}
	}
	return found, nil
}
