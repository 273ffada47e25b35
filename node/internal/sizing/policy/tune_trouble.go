package policy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/facts"
	"github.com/karasu-project/karasu/node/internal/sizing/finding"
	"github.com/karasu-project/karasu/node/internal/sizing/harm"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// formerlyFaster returns the next smaller size of a job that has long been late, if that was clearly faster
// when it last ran. Forecasts assume that it has slowed down too, which only a run can show.
func (t tuner) formerlyFaster(candidates []model.Configuration) (_ model.Configuration, found bool) {
	j, now := t.job, t.decision.Incumbent
	recent := seq.Last(j.Counted, params.RecentRuns)
	isStuck := seq.All(recent, func(r *history.Run) bool { return r.Configuration == now && r.Completed() && r.Late })
	if !isStuck || j.Logged() || t.lastMissLeft() {
		return now, false
	}
	smaller := seq.Filter(j.TriedSizes, func(c model.Configuration) bool {
		isTowardsBaseline := cluster.Smaller(c, now) && !j.Shrinks(c)
		return isTowardsBaseline && slices.Contains(candidates, c) && t.rules.AllowedButForLateness(c)
	})
	if len(smaller) == 0 {
		return now, false
	}
	next := smaller[len(smaller)-1]
	// An excluded run counts too, or the check would be repeated.
	there := history.Chronological(seq.Filter(j.History.Runs, func(r *history.Run) bool { return r.Configuration == next }))
	last := there[len(there)-1]
	hadAsMuchInput := params.SameInput*last.Input() >= j.Input()
	return next, last.Completed() && hadAsMuchInput && params.OrdinarySlowdown*last.RuntimeSeconds < t.forecasts.Of(now).Seconds
}

// punctualButFailed returns a size that a late job would move to, had it not failed there.
func (t tuner) punctualButFailed() (_ model.Configuration, found bool) {
	sizes := seq.Filter(t.job.TriedSizes, func(c model.Configuration) bool {
		failedUnderTuning := slices.ContainsFunc(t.job.On(c), func(r *history.Run) bool { return r.Chosen && !r.Completed() })
		isRejected := failedUnderTuning && t.rules.RejectedAsUnfinished(c)
		return isRejected && t.permits(c) && !t.usuallyLate(c)
	})
	return seq.MinBy(sizes, t.forecasts.Cost), len(sizes) > 0 && t.usuallyLate(t.decision.Incumbent)
}

// whyBaselineFails names the remedy if the baseline itself keeps failing, and is otherwise "". Tuning
// keeps it if the user has stated it, or if the cause is unknown.
func (t tuner) whyBaselineFails() string {
	j, baseline := t.job, t.job.History.Baseline
	failures := min(j.FailuresInARow(), len(j.Unrecovered(baseline)))
	if failures < params.ConclusiveFailures || j.Runs() == 0 {
		return ""
	}
	minCores := params.RetryGrowth * t.largestLostCores()
	larger := seq.Filter(t.Candidates(), func(c model.Configuration) bool { return cluster.Smaller(baseline, c) && j.Cores(c) >= minCores })
	mayBeTooSmall := t.guard.BaselineFromSearch || t.HasOutgrownBaseline()
	if measured := seq.Filter(larger, j.Reliable); len(measured) > 0 || !mayBeTooSmall {
		larger = measured
	}
	if len(larger) == 0 {
		return ""
	}
	return fmt.Sprintf("the last %d runs on the baseline did not succeed; if the job has outgrown it, give it a larger one, such as %s", failures, seq.MinBy(larger, j.Cores))
}

// whyNoSizeIsSafe names a measured size that would meet the target, if only the caller could apply it.
func (t tuner) whyNoSizeIsSafe() string {
	j := t.job
	withheld := seq.Filter(j.TriedSizes, func(c model.Configuration) bool { return !t.applicable(c) && t.permits(c) && !t.rules.Inadequate(c) })
	if len(withheld) > 0 {
		return fmt.Sprintf("this size risks being late, and %s would be in time, but this command does not vary the machine type (--vary-machine-type)", seq.MinBy(withheld, t.forecasts.Cost))
	}
	reason := fmt.Sprintf("no allowed size is %.0f%% likely to finish within %s", 100*j.Confidence, finding.Seconds(j.Deadline))
	if now := j.Current(); now != t.decision.Incumbent && j.Latest.Late {
		reason = fmt.Sprintf("%s was late, and this size may be better, but %s", now, reason)
	}
	return strings.Join(append([]string{reason}, j.Refusals()...), "; ")
}

// mayNotScale reports whether a compute-bound job was enlarged for a new input, and was as late as its baseline
// would be if its runtime grew with that input. Only a run there can tell the size's effect from the input's.
func (t tuner) mayNotScale() bool {
	j, latest := t.job, t.job.Latest
	isEnlargedButLate := latest.Late && j.Grows(latest.Configuration) && latest.HadInput(j.Input())
	if !isEnlargedButLate || t.guard.Paused || t.forecasts.Framework().Style != model.ComputeBound {
		return false
	}
	// A run that was excused leaves no control, so the check must not wait for one.
	runsWithInput := seq.Count(j.Counted, func(r *history.Run) bool { return r.HadInput(latest.Input()) })
	if runsWithInput > params.MinRepeats || t.guard.Fallback == harm.RunFailed {
		return false
	}
	controls := j.On(j.Own())
	if !seq.All(controls, func(r *history.Run) bool { return facts.HadMoreInput(latest, r.Input()) }) {
		return false
	}
	proportional := seq.Median(history.Completed(controls), func(r *history.Run) float64 { return r.RuntimeSeconds * latest.Input() / r.Input() })
	return proportional <= params.ClearlySlower*latest.RuntimeSeconds
}
