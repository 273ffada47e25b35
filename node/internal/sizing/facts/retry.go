package facts

import (
	"slices"

	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// excludeSlowTrials excludes the late first runs on a size that may have fallen on a slow day, so that the size
// is tried again. Nothing else could show the difference, since the job never returns to a late size.
func (j *Job) excludeSlowTrials() {
	runs := j.Counted
	isBad := func(r *history.Run) bool { return r.Chosen && (!r.Completed() || r.Late && !r.Tolerated) }
	for i, r := range runs {
		if !isBad(r) || !j.mayBeSlowDay(r) {
			continue
		}
		isOnSize := func(other *history.Run) bool { return other.Configuration == r.Configuration }
		refutes := func(later *history.Run) bool {
			isNoLarger := later.Configuration.MachineType == r.Configuration.MachineType && later.Configuration.ScaleOut <= r.Configuration.ScaleOut
			wasFaster := !later.Late && params.MinOnsetSlowdown*later.RuntimeSeconds < r.RuntimeSeconds
			return isNoLarger && later.Completed() && wasFaster && later.Input() >= r.Input()/params.SameInput
		}
		later := runs[i+1:]
		// A second miss would leave the job one short of a suspension, which is worth it only once.
		hasPassed := len(later) >= params.RetryAfter && !later[0].Late
		mayRetry := hasPassed && seq.Count(runs[max(0, i-params.HarmWindow):], isBad) == 1
		if !slices.ContainsFunc(runs[:i], isOnSize) && (mayRetry || slices.ContainsFunc(later, refutes)) {
			history.Exclude(history.SlowDay, r)
		}
	}
	j.Counted = history.With(runs, history.Counts)
}

// mayBeSlowDay reports whether a run took far longer than its forecast, but shows no sign of a memory cliff or a peak.
func (j *Job) mayBeSlowDay(r *history.Run) bool {
	spilled := r.Logged() && r.Log.SpillBytes > 0
	isSurprising := r.Surprise() > params.OrdinarySlowdown && r.Surprise() < params.CliffSlowdown
	mayBePeak := j.History.Class.AtPeak() || r.Input() == 0 && j.mayRecur(r)
	return r.Completed() && isSurprising && !spilled && !mayBePeak
}
