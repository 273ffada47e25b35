package facts

import (
	"slices"

	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// excludeSlowTrials excludes the first runs on a size that may have fallen on a slow day, so that the size
// is tried again. Nothing else could show the difference, since the job never returns to a late size.
// Only tuning, which can take a change back, acts on the suspicion. Advice waits for a run that confirms it.
func (j *Job) excludeSlowTrials() {
	runs := j.Counted
	for i, r := range runs {
		earlier, later := runs[:i], runs[i+1:]
		isOnSize := func(other *history.Run) bool { return other.Configuration == r.Configuration }
		isSlowTrial := isMiss(r) && j.mayBeSlowDay(r) && !slices.ContainsFunc(earlier, isOnSize)
		blocksGrowth := isSlowTrial && j.Grows(r.Configuration) && (r.Forgiven || staysLate(later))
		mayBeCliff := r.Surprise() >= params.CliffSlowdown
		isSuspect := isSlowTrial && !mayBeCliff || blocksGrowth || keepsJobLate(r, runs)
		if !isSuspect {
			continue
		}
		isDue := mayRetry(earlier, later, isMiss) || blocksGrowth && (r.Forgiven || mayRetry(earlier, later, j.isMissOnLargerSize))
		if isRefuted(r, later) || j.Stance == Experimental && isDue {
			history.Exclude(history.SlowDay, r)
		}
	}
	j.Counted = history.With(runs, history.Counts)
}

// isRefuted reports whether a later run was in time and clearly faster, on no more nodes and with as much input.
func isRefuted(r *history.Run, later []*history.Run) bool {
	return slices.ContainsFunc(later, func(other *history.Run) bool {
		isNoLarger := other.Configuration == r.Configuration || cluster.Smaller(other.Configuration, r.Configuration)
		wasFaster := !other.Late && params.MinOnsetSlowdown*other.RuntimeSeconds < r.RuntimeSeconds
		return isNoLarger && other.Completed() && wasFaster && other.Input() >= r.Input()/params.SameInput
	})
}

// mayRetry reports whether a slow day between some runs has passed, and the job can afford another miss.
// A second one leaves it one short of a suspension, which is worth it only once.
func mayRetry(earlier, later []*history.Run, isMiss func(*history.Run) bool) bool {
	hasPassed := len(later) >= params.RetryAfter && !unexpectedlyLate(later[0])
	return hasPassed && !slices.ContainsFunc(calc.Last(earlier, params.HarmWindow), isMiss) && !slices.ContainsFunc(later, isMiss)
}

func isMiss(r *history.Run) bool { return r.Chosen && (!r.Completed() || r.Late && !r.Tolerated) }

// isMissOnLargerSize omits the misses that say nothing about growth.
func (j *Job) isMissOnLargerSize(r *history.Run) bool { return isMiss(r) && j.Grows(r.Configuration) }

// staysLate reports whether at least half of the first of some runs missed their target.
func staysLate(runs []*history.Run) bool {
	return calc.Count(calc.First(runs, 2*params.RetryAfter), missedTarget) >= params.RetryAfter
}

// keepsJobLate reports whether a run is a search's only trial on a size, and was slower than many late runs on fewer nodes.
// It has no forecast to be compared with. Other slow trials do not confirm it, since one slow spell can cover a whole search.
func keepsJobLate(r *history.Run, runs []*history.Run) bool {
	isTrialOnSize := func(other *history.Run) bool { return other.Trial && other.Configuration == r.Configuration }
	if !r.Trial || !r.Completed() || calc.Count(runs, isTrialOnSize) > 1 {
		return false
	}
	late := calc.Filter(runs, func(other *history.Run) bool {
		hadFewerNodes := cluster.Smaller(other.Configuration, r.Configuration)
		return hadFewerNodes && other.Completed() && missedTarget(other) && other.HadInput(r.Input())
	})
	if len(late) < params.RetryAfter {
		return false
	}
	slowdown := r.RuntimeSeconds / calc.Median(late[:params.RetryAfter], runtimeOf)
	return slowdown > params.ClearlySlower && slowdown < params.CliffSlowdown
}

// mayBeSlowDay reports whether a run took far longer than its forecast, but shows no sign of a spill or a peak.
func (j *Job) mayBeSlowDay(r *history.Run) bool {
	spilled := r.Logged() && r.Log.SpillBytes > 0
	isSurprising := r.Surprise() > params.OrdinarySlowdown
	mayBePeak := j.History.Class.AtPeak() || r.Input() == 0 && j.mayRecur(r)
	return r.Completed() && isSurprising && !spilled && !mayBePeak
}
