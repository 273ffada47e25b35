package followup

import (
	"slices"

	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// waitOf returns how long a profiled run waited for its first executor.
func waitOf(r *history.Run) float64 { return r.Log.StartSeconds }

// commonWait returns the wait for executors at which the runs around a change must be compared, or nil
// if their waits are unknown or about equal. The wait depends on the cluster's other jobs, so it is no
// effect of the change. The shorter of the two usual waits gives the smaller difference in cost.
func commonWait(before, after []*history.Run) *float64 {
	before, after = calc.Filter(before, (*history.Run).Profiled), calc.Filter(after, (*history.Run).Profiled)
	if len(before) == 0 || len(after) == 0 {
		return nil
	}
	all := slices.Concat(before, after)
	waits := calc.Map(all, waitOf)
	if slices.Max(waits)-slices.Min(waits) <= params.MinMeasuredSaving*calc.Median(all, seconds) {
		return nil
	}
	return new(min(calc.Median(before, waitOf), calc.Median(after, waitOf)))
}

// withWait returns copies of runs as if each had waited for a time. A run without a log is assumed to have
// had the usual wait of the others, of which there must be one.
func withWait(runs []*history.Run, wait float64) []*history.Run {
	usual := calc.Median(calc.Filter(runs, (*history.Run).Profiled), waitOf)
	return calc.Map(runs, func(r *history.Run) *history.Run {
		waited := usual
		if r.Profiled() {
			waited = waitOf(r)
		}
		if waited >= r.RuntimeSeconds {
			return r
		}
		adjusted := *r
		adjusted.RuntimeSeconds += wait - waited
		// An autoscaled run holds no executors while it waits, so their total time stays the same.
		adjusted.HeldShare = min(1, r.HeldShare*r.RuntimeSeconds/adjusted.RuntimeSeconds)
		return &adjusted
	})
}
