package facts

import (
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// fitChanges fits the job model, and again if a change began earlier than the model can see, or has outdated runs.
// Every change keeps its date, even if the runs that revealed it are among those.
func (j *Job) fitChanges() {
	j.fit(j.onsets.times())
	detected := calc.Map(j.Changes(), func(c job.Change) time.Time { return c.Start })
	dated := calc.Map(j.Changes(), j.beginningOf)
	known := slices.Concat(dated, calc.Filter(j.onsets.times(), func(t time.Time) bool { return !slices.ContainsFunc(detected, t.Equal) }))
	if !slices.EqualFunc(detected, dated, time.Time.Equal) {
		j.fit(known)
	}
	if j.excludeFromLighterTimes() {
		j.fit(known)
	}
}

// beginningOf returns the start of the first run that a change affected. The job model sees a change only
// on a size that it knows, and would take its effect on the new sizes just before for their own.
func (j *Job) beginningOf(change job.Change) time.Time {
	runs := history.Completed(j.Counted)
	seen := slices.IndexFunc(runs, func(r *history.Run) bool { return r.Start.Equal(change.Start) })
	beginning, previous := change.Start, j.changeBefore(change.Start)
	// unexplained has the last run on each size that seems unaffected, unless an earlier run had set its forecast.
	unexplained := map[model.Configuration]*history.Run{}
	for _, r := range slices.Backward(runs[:seen]) {
		if !r.Chosen || r.Logged() || !r.Start.After(previous) || changedAfter(r, runs[seen:], change) {
			break
		}
		next, isRepeated := unexplained[r.Configuration]
		wasOutlier := isRepeated && showsChange(r.RuntimeSeconds/next.RuntimeSeconds, change)
		isAffected := showsChange(r.Surprise(), change) && !wasOutlier
		if isNewSize := j.On(r.Configuration)[0] == r; isNewSize || isAffected {
			delete(unexplained, r.Configuration)
		} else if !isRepeated {
			unexplained[r.Configuration] = r
		}
		if isAffected && len(unexplained) == 0 {
			beginning = r.Start
		}
	}
	return beginning
}

// changeBefore returns the start of the last change before a time; zero is none.
func (j *Job) changeBefore(t time.Time) (start time.Time) {
	for _, c := range j.Changes() {
		if c.Start.Before(t) {
			start = c.Start
		}
	}
	return start
}

// changedAfter reports whether a change shows between a run and the first of some later ones on its size.
func changedAfter(r *history.Run, later []*history.Run, change job.Change) bool {
	next := slices.IndexFunc(later, func(other *history.Run) bool { return other.Configuration == r.Configuration })
	return next >= 0 && showsChange(later[next].RuntimeSeconds/r.RuntimeSeconds, change)
}

// showsChange reports whether a ratio of runtimes is nearer to a change's factor than to 1, and beyond noise.
func showsChange(ratio float64, change job.Change) bool {
	if change.Factor < 1 {
		return 1/ratio > max(math.Sqrt(1/change.Factor), params.ClearlySlower)
	}
	return ratio > max(math.Sqrt(change.Factor), params.ClearlySlower)
}
