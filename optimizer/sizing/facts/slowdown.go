package facts

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// When a job grows, the job model slows down all sizes alike, although small ones slow down most. The forecast of the
// baseline then rises with the tuned size's runtimes, and so does the default deadline. Only control runs show the real ratio.

// MeasuredSlowdown returns how many times as long as the control runs with the same input a size's latest runs took.
// It is 0 without such runs, or if the forecasts suffice: the input is known, and the job has logs or has not grown.
func (j *Job) MeasuredSlowdown(c model.Configuration) float64 {
	reopened := j.Reopened()
	runs := calc.Filter(j.On(c), func(r *history.Run) bool { return r.Completed() && !r.Late && !r.Start.Before(reopened) })
	controls, _ := j.Controls()
	if j.Input() > 0 {
		runs = calc.Filter(runs, j.showsGrowth)
		runs, controls = withLatestCommonInput(runs, controls)
	}
	if len(runs) == 0 || len(controls) == 0 {
		return 0
	}
	return j.presentSeconds(runs) / calc.Median(calc.Last(controls, params.MinBaselineRuns), runtimeOf)
}

// presentSeconds returns the typical runtime of the latest runs. It uses fewer of them for a growing job, since a median lags behind.
func (j *Job) presentSeconds(runs []*history.Run) float64 {
	first := calc.Median(calc.First(runs, params.UsualRuns), runtimeOf)
	usual := calc.Median(calc.Last(runs, params.UsualRuns), runtimeOf)
	isGrowing := j.showsGrowth(runs[len(runs)-1]) || usual > params.ClearlySlower*first
	if !isGrowing {
		return usual
	}
	return max(usual, calc.Median(calc.Last(runs, params.ConfirmingStreak), runtimeOf))
}

// showsGrowth reports whether a run of a job without logs had more input than the first one, but no more than is planned.
func (j *Job) showsGrowth(r *history.Run) bool {
	return !j.Logged() && r.Input() > params.SameInput*j.Counted[0].Input() && r.Input() <= params.SameInput*j.Input()
}

// withLatestCommonInput keeps the runs and controls with about the input of the latest run that has such a control.
func withLatestCommonInput(runs, controls []*history.Run) (sameRuns, sameControls []*history.Run) {
	for _, latest := range slices.Backward(runs) {
		hadInput := func(r *history.Run) bool { return r.Input() > 0 && r.HadInput(latest.Input()) }
		if slices.ContainsFunc(controls, hadInput) {
			return calc.Filter(runs, hadInput), calc.Filter(controls, hadInput)
		}
	}
	return nil, nil
}

// HasOutgrownControls reports whether a job without logs keeps having more input than any control run, and its
// runtime has come near the default deadline that those runs support. The margin widens with the unmeasured growth.
func (j *Job) HasOutgrownControls() bool {
	controls, since := j.Controls()
	if j.Logged() || len(controls) == 0 || since < params.EarlyControl {
		return false
	}
	largest := calc.MinBy(controls, func(r *history.Run) float64 { return -r.Input() })
	latest := calc.Last(history.Completed(j.Counted), params.ConfirmingStreak)
	growth := calc.Ratio(min(j.Input(), calc.Median(latest, (*history.Run).Input)), largest.Input())
	isNearDeadline := growth*calc.Median(latest, runtimeOf) > scaling.MaxSlowdown*largest.RuntimeSeconds
	return growth > params.SameInput && isNearDeadline
}
