package facts

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// One lost run without a known cause does not rule out its size for good, because only another run can show
// whether the size was at fault. Package harm excuses the loss if that run succeeds.

// Inconclusive reports whether a counted run is the only loss on its size, and has no known cause.
func (j *Job) Inconclusive(r *history.Run) bool {
	return r.LostUnexplained() && calc.Count(j.On(r.Configuration), (*history.Run).LostUnderTuning) == 1
}

// MayRetest reports whether the size of a lost run may have another one now. If nothing shows that the size
// can work, only tuning acts on the doubt, since it can take a change back.
func (j *Job) MayRetest(r *history.Run) bool {
	hasSucceededSince := j.Latest.Start.After(r.Start)
	if !hasSucceededSince || !j.Inconclusive(r) {
		return false
	}
	return j.hasWorkedAround(r.Configuration) || j.Stance == Experimental && j.RunsUntilRetest(r) == 0
}

// hasWorkedAround reports whether the job has completed on a size, or on both a smaller and a larger one.
func (j *Job) hasWorkedAround(c model.Configuration) bool {
	isSmaller := func(tried model.Configuration) bool { return cluster.Smaller(tried, c) }
	isLarger := func(tried model.Configuration) bool { return cluster.Smaller(c, tried) }
	return j.Tried(c) > 0 || slices.ContainsFunc(j.TriedSizes, isSmaller) && slices.ContainsFunc(j.TriedSizes, isLarger)
}

// RunsUntilRetest returns for how many more runs an inconclusive loss rules out its size. The wait lets a
// passing fault end, and is shorter for a late job. It also lasts until no other loss counts towards the
// bound on harm, since a failed test would then suspend the job.
func (j *Job) RunsUntilRetest(lost *history.Run) int {
	wait := params.RetryAfter
	if missedTarget(j.Latest) {
		wait = params.LateRetryAfter
	}
	remaining := 0
	for i, r := range j.Counted {
		runsSince := len(j.Counted) - 1 - i
		switch {
		case r == lost:
			remaining = max(remaining, wait-runsSince)
		case r.LostUnderTuning():
			remaining = max(remaining, params.HarmWindow-runsSince)
		}
	}
	return remaining
}
