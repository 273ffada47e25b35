package facts

import (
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

// BaselineMayHaveBeenCold reports whether the baseline has had only one run, and a cold cache or a backlog could
// explain why that took longer than a given runtime. Peaks are too rare to spend one on finding out.
func (j *Job) BaselineMayHaveBeenCold(seconds float64) bool {
	runs := j.On(j.History.Baseline)
	if len(runs) != 1 || j.History.Class.AtPeak() {
		return false
	}
	return runs[0].Completed() && runs[0].Late && runs[0].Adjusted < params.MaxColdSlowdown*seconds
}
