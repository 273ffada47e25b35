package wrapper

import (
	"context"
	"time"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// longWait is the time in the queue from which a user may prefer other machines.
const longWait = 10 * time.Minute

// describeLongWait returns clauses, each with its separator, once a pending job has waited long or is expected to, and until then "".
// Slurm's estimate is stated once and never acted on. It assumes that every job uses its whole time limit, so it is seldom right.
func (f *follower) describeLongWait(ctx context.Context) string {
	if f.longWait != "" || f.status.IsDeferred() {
		return f.longWait
	}
	start, isEstimated := f.job.EstimatedStart(ctx)
	switch remaining := time.Until(start); {
	case isEstimated && remaining >= longWait:
		f.longWait = "; Slurm estimates a wait of " + report.Seconds(remaining.Round(time.Minute).Seconds()) + ", but such estimates are often far off"
	case time.Since(f.began) >= longWait:
		f.longWait = "; it has waited for over " + report.Seconds(longWait.Seconds())
	default:
		return ""
	}
	if wayOut := f.wayOut(); wayOut != "" { // a trial of an earlier release has none
		f.longWait += "; " + wayOut
	}
	return f.longWait
}

const (
	// exampleDeadline is relative, because the job is submitted again once it has passed.
	exampleDeadline    = "a --deadline such as now+4hours"
	waitEndsAtDeadline = "its --deadline limits the wait"
)

// wayOutOfRun says how a production run can get other machines than those for which it waits.
func wayOutOfRun(a *attempt, hasSecondChoice bool) string {
	switch c, onSlurm := a.command.(*slurmCommand); {
	case onSlurm && c.own.HasDeadline():
		return waitEndsAtDeadline
	case hasSecondChoice:
		return "with " + exampleDeadline + ", a run that cannot start in time gets another machine type"
	case a.isTuned():
		return "with " + exampleDeadline + ", a run that cannot start in time gets the job's baseline"
	}
	return "it may start sooner with a shorter --time, or with several names in --partition"
}

// wayOutOfTrial says how a search can go on without the machines for which its trial waits.
func (c *slurmCommand) wayOutOfTrial(machineType string) string {
	if c.own.HasDeadline() {
		return waitEndsAtDeadline
	}
	if s := c.site.sizing; c.hasType() || s != nil && len(s.Compared)+len(s.Listed) > 1 {
		return "to go on with other types, press Ctrl-C and add --exclude " + catalog.NodeOf(machineType) + ", or give the job " + exampleDeadline
	}
	return "to skip this size, press Ctrl-C and give the job " + exampleDeadline + ", or use karasu search delete, which keeps the runs, and list fewer --nodes"
}
