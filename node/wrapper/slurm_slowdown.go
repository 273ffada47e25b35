package wrapper

import (
	"cmp"
	"context"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// This file raises the time limit of the jobs that have no curve from a search for that: see [slurmCommand.timed].

// extendLimit gives a Slurm job a longer --time for a size that the daemon expects to be slower than its own.
func (j *Job) extendLimit(ctx context.Context, a *attempt) {
	c, onSlurm := a.command.(*slurmCommand)
	if !onSlurm {
		return
	}
	size := a.report.GetConfiguration()
	if c.extendedSeconds = c.longerLimit(ctx, size, a.answer.GetRuntimeSeconds(), a.answer.GetSlowdown()); c.extendedSeconds > 0 {
		j.Note("%s is slower than the script's own size, so it gets --time=%s", report.Configuration(size), slurm.Minutes(c.extendedSeconds))
	}
}

// LongerLimit is [slurmCommand.longerLimit] for the present script of a searched job. It is 0 if that cannot be read.
func (s Spool) LongerLimit(ctx context.Context, searched Searched, job string, getenv func(string) string, size *karasuv1.Configuration, seconds, slowdown float64) float64 {
	c, _ := s.presentCommand(searched, job, getenv)
	if c == nil {
		return 0
	}
	c.site.Catalog, c.site.Infrastructure = searched.machines, searched.infrastructure
	return c.longerLimit(ctx, size, seconds, slowdown)
}

// longerLimit returns the time limit for a size that takes some seconds, which is slowdown times as long as the script's
// own size. It is 0 if the job keeps its limit.
func (c *slurmCommand) longerLimit(ctx context.Context, size *karasuv1.Configuration, seconds, slowdown float64) float64 {
	isSlower, isFixed := slowdown > 1 && seconds > 0, c.own.StatesTimeLimit() || c.own.IsChain()
	if !isSlower || isFixed || c.site.sizing.timingOn(size.GetMachineType()) != nil {
		return 0
	}
	allowance, unknown := c.allowanceOn(ctx, size.GetMachineType())
	limit := handover.Limit{
		Seconds: cmp.Or(c.own.TimeLimitSeconds(), allowance.DefaultSeconds), MaxSeconds: allowance.MaxSeconds, Stop: c.own.Stop(),
		RaisesOnlyIfNeeded: unknown != nil || allowance.HasHiddenLimits,
	}
	if longer := limit.SecondsIfSlower(seconds, slowdown); longer > limit.Seconds {
		return longer
	}
	return 0
}
