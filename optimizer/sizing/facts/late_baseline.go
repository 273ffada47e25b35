package facts

import (
	"cmp"

	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// BaselineKeepsMissing reports whether the baseline's latest runs all completed, but missed their target.
// A run that was in time with less input than is planned does not interrupt them.
func (j *Job) BaselineKeepsMissing() bool {
	runs := calc.Filter(j.On(j.History.Baseline), func(r *history.Run) bool {
		hadLessInput := r.Input() < j.Input() && !r.HadInput(j.Input())
		return r.Late || !hadLessInput
	})
	missed := calc.Count(history.Completed(calc.Last(runs, params.ConfirmingStreak)), missedTarget)
	return missed == params.ConfirmingStreak
}

// BaselineMissMayBeChance reports whether the job left its baseline after a miss that no later run there has confirmed,
// and whether a cold cache, a backlog or a slow night could explain why that took longer than a given runtime.
// Peaks are too rare to spend one on finding out.
func (j *Job) BaselineMissMayBeChance(seconds float64) bool {
	since := j.sinceUnconfirmedMiss()
	return len(since) > 0 && !j.History.Class.AtPeak() && chanceExplainsMiss(since, seconds)
}

// sinceUnconfirmedMiss returns the finished runs from the baseline's latest miss on. It returns nil if the baseline has
// been in time since, or if it has missed on separate occasions.
func (j *Job) sinceUnconfirmedMiss() []*history.Run {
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
	if !isOneSpell {
		return nil
	}
	return runs[misses[len(misses)-1]:]
}

// chanceExplainsMiss reports whether the first of some runs was late by no more than a passing slowdown of a given
// runtime, and whether the later ones leave that explanation open.
func chanceExplainsMiss(since []*history.Run, seconds float64) bool {
	// A size that was in time after the miss, and then repeatedly far slower, shows that the job really has more to do.
	for i, r := range since {
		isFarSlower := func(later *history.Run) bool {
			return later.Configuration == r.Configuration && later.Late && later.RuntimeSeconds > params.OrdinarySlowdown*r.RuntimeSeconds
		}
		if !r.Late && calc.Count(since[i:], isFarSlower) >= params.MinRepeats {
			return false
		}
	}
	miss := since[0]
	return miss.Late && cmp.Or(miss.Adjusted, miss.RuntimeSeconds) < params.MaxColdSlowdown*seconds
}
