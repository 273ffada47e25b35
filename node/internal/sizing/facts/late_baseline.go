package facts

import (
	"cmp"

	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// BaselineKeepsMissing reports whether the baseline's latest runs all completed, but missed their target.
// A run that was in time with less input than is planned does not interrupt them.
func (j *Job) BaselineKeepsMissing() bool {
	runs := seq.Filter(j.On(j.History.Baseline), func(r *history.Run) bool {
		hadLessInput := r.Input() < j.Input() && !r.HadInput(j.Input())
		return r.Late || !hadLessInput
	})
	missed := seq.Count(history.Completed(seq.Last(runs, params.ConfirmingStreak)), missedTarget)
	return missed == params.ConfirmingStreak
}

// BaselineMissMayBeChance reports whether the job left its baseline after a miss that no later run there has confirmed,
// and whether a cold cache, a backlog or a slow night could explain why that took longer than a given runtime.
// Peaks are too rare to spend one on finding out.
func (j *Job) BaselineMissMayBeChance(seconds float64) bool {
	runs := j.Finished()
	var misses []int // the baseline's, since it was last within the target
	wasInTime := false
	for i, r := range runs {
		switch {
		case r.Configuration != j.History.Baseline:
		case r.Late || r.RuntimeSeconds > j.ApplicationSeconds(): // the target may have been another
			misses = append(misses, i)
		default:
			misses, wasInTime = nil, true
		}
	}
	// Two slow nights in a row may have one cause, whereas a miss after the job's return is a confirmation.
	isOneSpell := len(misses) == 1 || wasInTime && len(misses) == 2 && misses[1] == misses[0]+1
	if !isOneSpell || j.History.Class.AtPeak() {
		return false
	}
	since := runs[misses[len(misses)-1]:]
	// A size that was in time after the miss, and then repeatedly far slower, shows that the job really has more to do.
	for i, r := range since {
		isFarSlower := func(later *history.Run) bool {
			return later.Configuration == r.Configuration && later.Late && later.RuntimeSeconds > params.OrdinarySlowdown*r.RuntimeSeconds
		}
		if !r.Late && seq.Count(since[i:], isFarSlower) >= params.MinRepeats {
			return false
		}
	}
	miss := since[0]
	return miss.Late && cmp.Or(miss.Adjusted, miss.RuntimeSeconds) < params.MaxColdSlowdown*seconds
}
