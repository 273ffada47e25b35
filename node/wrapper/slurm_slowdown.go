package wrapper

import (
	"cmp"
	"context"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
)

// extendLimit gives a Slurm job a longer --time for a size that the daemon expects to be slower than its own.
// It is for the jobs whose search has left no curve for that: see [slurmCommand.timed].
func (j *Job) extendLimit(ctx context.Context, a *attempt) {
	c, onSlurm := a.command.(*slurmCommand)
	size, seconds, slowdown := a.report.GetConfiguration(), a.answer.GetRuntimeSeconds(), a.answer.GetSlowdown()
	isSlower := slowdown > 1 && seconds > 0
	if !onSlurm || !isSlower || c.site.sizing.timingOn(size.GetMachineType()) != nil {
		return
	}
	if c.own.StatesTimeLimit() || c.own.IsChain() {
		return
	}
	allowance, unknown := c.allowanceOn(ctx, size.GetMachineType())
	limit := handover.Limit{
		Seconds: cmp.Or(c.own.TimeLimitSeconds(), allowance.DefaultSeconds), MaxSeconds: allowance.MaxSeconds, Stop: c.own.Stop(),
		RaisesOnlyIfNeeded: unknown != nil || allowance.HasHiddenLimits,
	}
	if longer := limit.SecondsIfSlower(seconds, slowdown); longer > limit.Seconds {
		c.extendedSeconds = longer
		j.Note("%s is slower than the script's own size, so it gets --time=%s instead of %s",
			report.Configuration(size), slurm.Minutes(longer), report.Counted(int(limit.Seconds/60), "minute"))
	}
}
