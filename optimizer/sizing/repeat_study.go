package sizing

import (
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Two kinds of a study's trials have other conditions than the rest. The first one may fill a cache or build an
// index, and parallel ones may crash on each other's files. Not every search repeats them, but the verdict after a
// repeat does not depend on the goal, because the runs outlast their search.

// SlowFirstTrial returns a job's first trial if it makes another size more than 100% efficient, and else nil.
func (a *Assessment) SlowFirstTrial() *history.Run {
	if len(a.TriedSizes) == 0 {
		return nil
	}
	reference := a.TriedSizes[0]
	first := history.Completed(a.On(reference))[0]
	began, _ := span(first)
	endedBefore := func(other *history.Run) bool {
		_, ended := span(other)
		return other != first && other.Trial && other.Completed() && ended.Before(began)
	}
	if !first.Trial || slices.ContainsFunc(a.Counted, endedBefore) {
		return nil
	}
	isSuperlinear := func(c model.Configuration) bool {
		seconds := calc.Median(history.Completed(a.On(c)), (*history.Run).AdjustedSeconds)
		efficiency := float64(reference.ScaleOut) * first.Adjusted / (float64(c.ScaleOut) * seconds)
		return cluster.Smaller(reference, c) && efficiency > params.Superlinear
	}
	if !slices.ContainsFunc(a.TriedSizes, isSuperlinear) {
		return nil
	}
	return first
}

// FailureBelowReference returns the trial on the next size below the smallest that works, if it failed
// without a known cause, and else nil. Had it completed, efficiency would be measured against it.
func (a *Assessment) FailureBelowReference() *history.Run {
	if len(a.TriedSizes) == 0 {
		return nil
	}
	below := calc.Filter(a.AttemptedSizes(), func(c model.Configuration) bool { return cluster.Smaller(c, a.TriedSizes[0]) })
	if len(below) == 0 {
		return nil
	}
	r := a.On(below[len(below)-1])[0]
	isFailedTrial := r.Trial && r.Outcome == model.Failed
	if !isFailedTrial || hasKnownCause(r) {
		return nil
	}
	// Failures before the job's first completed run may share a cause that has passed. A later one confirms them.
	followedSuccess := slices.Index(a.Counted, r) > slices.IndexFunc(a.Counted, (*history.Run).Completed)
	if followedSuccess && len(below) > 1 {
		return nil
	}
	return r
}

// wasColdStart reports whether a repeat of the slow first trial was clearly faster.
func (a *Assessment) wasColdStart(first *history.Run) bool {
	later := history.Completed(a.On(first.Configuration))[1:]
	repeats := calc.Filter(later, func(r *history.Run) bool { return r.Trial })
	return len(repeats) > 0 && first.Adjusted > params.ClearlySlower*calc.Median(repeats, (*history.Run).AdjustedSeconds)
}

// crashedInParallel reports whether a trial failed beside one of the assessed trials, above a size that works.
func (a *Assessment) crashedInParallel(r *history.Run) bool {
	began, ended := span(r)
	ranBeside := func(other *history.Run) bool {
		otherBegan, otherEnded := span(other)
		return other.Trial && otherBegan.Before(ended) && began.Before(otherEnded)
	}
	worksBelow := func(c model.Configuration) bool { return cluster.Smaller(c, r.Configuration) && a.Reliable(c) }
	isDatedCrash := r.Outcome == model.Failed && !r.Start.IsZero()
	return isDatedCrash && slices.ContainsFunc(a.Counted, ranBeside) && slices.ContainsFunc(a.TriedSizes, worksBelow)
}

// span returns when a trial ran. One that was only reported has the time of its report as its start.
func span(trial *history.Run) (began, ended time.Time) {
	if trial.Origin == "" {
		return trial.Start.Add(-trial.Runtime()), trial.Start
	}
	return trial.Start, trial.Start.Add(trial.Runtime())
}
