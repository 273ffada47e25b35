package history

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// ExcludeBursts excludes the successes of a backfill. They competed for the cluster, so they would
// be taken for peaks or for a change of the job. A job whose runs often overlap keeps them all.
func ExcludeBursts(chronological []*Run) {
	inBurst := map[*Run]bool{}
	for last := params.BurstRuns - 1; last < len(chronological); last++ {
		group := chronological[last+1-params.BurstRuns : last+1]
		if allRunningAtLastStart(group) {
			for _, r := range group {
				inBurst[r] = true
			}
		}
	}
	if float64(len(inBurst)) > params.MaxBurstShare*float64(len(chronological)) {
		return
	}
	for r := range inBurst {
		if r.Outcome == model.OK && r.Verdict.Is(Counts, Excused) {
			r.Verdict = Backfill
		}
		r.LateAnyway = false // the backfill explains it
	}
}

func allRunningAtLastStart(runs []*Run) bool {
	start := runs[len(runs)-1].Start
	for _, r := range runs {
		if !r.Start.Add(r.Runtime()).After(start) {
			return false
		}
	}
	return true
}
