package facts

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Unrecovered returns the production runs on a size that failed or were stopped, and whose input the size has not completed
// since, latest first. It omits those with more input than is planned for, and those before tuning was resumed.
func (j *Job) Unrecovered(c model.Configuration) (out []*history.Run) {
	var largestSince *history.Run
	for _, r := range slices.Backward(j.attemptsOn(c)) {
		hasRecovered := largestSince != nil && !HadMoreInput(r, largestSince.Input())
		switch {
		case hasRecovered:
		case r.Completed():
			largestSince = r
		case !r.Trial && !r.Forgiven && r.Outcome != model.OK && !HadMoreInput(r, j.InputBytes):
			out = append(out, r)
		}
	}
	return out
}

// attemptsOn adds to [Job.On] the failures on a chosen size that were excused. The baseline's own
// failure excuses them, but does not show that the size was large enough.
func (j *Job) attemptsOn(c model.Configuration) []*history.Run {
	excused := calc.Filter(j.History.Runs, func(r *history.Run) bool {
		return r.Ignored() && r.Chosen && r.Outcome == model.Failed && r.Configuration == c
	})
	if len(excused) == 0 {
		return j.On(c)
	}
	return history.Chronological(append(excused, j.On(c)...))
}

// HadMoreInput reports whether a run had clearly more than some input, and both are known.
func HadMoreInput(r *history.Run, bytes float64) bool {
	return calc.Ratio(r.Input(), bytes) > params.SameInput
}

// FailuresInARow counts the job's production runs that have not succeeded since one did, including excused ones.
func (j *Job) FailuresInARow() (count int) {
	for _, r := range slices.Backward(history.Chronological(slices.Clone(j.History.Runs))) {
		if r.Trial || r.Outcome == model.OK {
			break
		}
		count++
	}
	return count
}

// SizeCaveats returns clauses for users on why the forecast for a size may not hold.
func (j *Job) SizeCaveats(c model.Configuration) (out []string) {
	if n := j.FailuresInARow(); n >= params.ConclusiveFailures && j.Runs() > 0 && j.History.IsTuning() {
		out = append(out, fmt.Sprintf("the job's last %d runs did not succeed, and the runtimes are based on those before", n))
	}
	if cause := j.WhyTooSmall(c); cause != "" {
		out = append(out, fmt.Sprintf("a run on %s is not expected to complete, because %s", c, cause))
	}
	if peak := calc.Ratio(j.PeakInput, j.Input()); peak > params.MaxInputGrowth && j.Deadline > 0 && j.InProduction() {
		out = append(out, fmt.Sprintf("the size and its probability also allow for earlier runs with up to %.1f times the present input; to plan for one input, pass --input", peak))
	}
	return append(out, j.layoutCaveats(c)...)
}
