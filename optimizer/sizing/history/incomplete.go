package history

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// MarkIncomplete marks the successful runs that did not do the job's usual work. Spark logs a
// success if the driver dies between two Spark jobs, and scripts can hide an exit code.
func MarkIncomplete(runs []*Run) {
	runs = calc.Filter(Chronological(runs), func(r *Run) bool {
		isJudgedByTuning := r.Chosen && r.Outcome == model.OK && !r.Timing.Partial()
		return r.Completed() || isJudgedByTuning
	})
	markAmong(calc.Filter(runs, (*Run).Logged))
	markAmong(calc.Filter(runs, func(r *Run) bool { return !r.Logged() }))
}

// markAmong compares each run with the usual ones before it. Those are on the user's own settings.
func markAmong(runs []*Run) {
	usual := calc.First(calc.Filter(runs, func(r *Run) bool { return !r.Chosen }), params.ConfirmingStreak)
	if len(usual) == 0 {
		return
	}
	var short []*Run
	for _, r := range runs {
		if r.fallsShort(usual) {
			r.Verdict = Incomplete
		}
		shrunk := !r.Dynamic() && r.Configuration.ScaleOut < usual[len(usual)-1].Configuration.ScaleOut
		switch {
		case r.Chosen:
		case r.Verdict != Incomplete:
			usual, short = calc.Last(append(usual, r), params.UsualRuns), nil
		case !shrunk:
			short = append(short, r)
		}
		// Short runs in a row, on a size that did the full work, mean that the job has changed.
		if len(short) == params.ConfirmingStreak {
			for _, s := range short {
				s.Verdict = Counts
			}
			usual, short = short, nil
		}
	}
}

func (r *Run) fallsShort(usual []*Run) bool {
	switch {
	case !r.Logged():
		return (r.Chosen || r.Reported) && calc.All(usual, r.tooFastFor)
	case r.Log.Kind() != sparklog.KindBatch:
		return false
	}
	return r.lacksStages(usual)
}

// tooFastFor reports whether the run had no more machines than another, and yet was several times as fast.
func (r *Run) tooFastFor(usual *Run) bool {
	expected := usual.RuntimeSeconds * min(1, calc.Ratio(r.Input(), usual.Input()))
	noMoreMachines := r.Configuration == usual.Configuration || cluster.Smaller(r.Configuration, usual.Configuration)
	return noMoreMachines && r.RuntimeSeconds <= min(expected/params.IncompleteSpeedup, expected-params.IncompleteSeconds)
}

func (r *Run) lacksStages(usual []*Run) bool {
	stages, usualStages := float64(r.Log.Stages), calc.Map(usual, func(u *Run) float64 { return float64(u.Log.Stages) })
	fewest := slices.Min(usualStages)
	work, expectedWork := r.Log.TaskSeconds, calc.Median(usual, func(u *Run) float64 { return u.Log.TaskSeconds })
	inputShare := calc.Ratio(r.Input(), calc.Median(usual, (*Run).Input))
	if r.Reported || stages >= fewest { // otherwise it may have died before reading its input
		expectedWork *= min(1, inputShare)
	}
	alwaysWrites := calc.All(usual, func(u *Run) bool { return u.Log.Writes })
	switch {
	case stages <= params.FewStages*stats.Median(usualStages) && work < params.LittleWork*expectedWork:
		return true
	case stages < fewest && alwaysWrites && !r.Log.Writes:
		return true
	case !r.Chosen:
		return false
	case stages < params.FewStagesTuned*fewest && inputShare >= 1.0/params.SimilarInput:
		return true
	case !r.Reported && stages < params.FewStagesUnreported*fewest: // the missing stage may be the one that writes the result
		return true
	}
	return r.Input() > 0 && work < min(params.LittleWorkTuned*expectedWork, expectedWork-params.IncompleteSeconds)
}
