package facts

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Losses returns the runs which show that a tuned job's work has outgrown its baseline, oldest first, or nil. They
// ran on the baseline or above, and timed out or failed with more input than their size has ever completed.
func (j *Job) Losses() []*history.Run { return j.losses() }

func (j *Job) findLosses() []*history.Run {
	if j.Tried(j.History.Baseline) == 0 {
		return nil
	}
	unfinished := calc.Filter(j.History.Runs, func(r *history.Run) bool {
		return r.Outcome != model.OK && !r.Trial && !r.Forgiven && j.isAtLeastBaseline(r.Configuration)
	})
	var losses []*history.Run
	for _, c := range cluster.Distinct(calc.Map(unfinished, func(r *history.Run) model.Configuration { return r.Configuration })) {
		losses = append(losses, calc.Filter(j.Unrecovered(c), j.isLoss)...)
	}
	// One failure may be chance, and a size that has never worked may not suit the program.
	hasFailedRepeatedly := calc.Count(unfinished, j.failedOnNewInput) >= params.ConclusiveFailures
	isConclusive := func(r *history.Run) bool {
		return j.Tried(r.Configuration) > 0 && (r.Outcome == model.Timeout || hasFailedRepeatedly)
	}
	if !slices.ContainsFunc(losses, isConclusive) {
		return nil
	}
	return history.Chronological(losses)
}

func (j *Job) isAtLeastBaseline(c model.Configuration) bool {
	return c == j.History.Baseline || cluster.Smaller(j.History.Baseline, c)
}

func (j *Job) isLoss(r *history.Run) bool {
	if r.Outcome != model.Timeout {
		return j.failedOnNewInput(r)
	}
	refutes := func(later *history.Run) bool {
		isSmaller := cluster.Smaller(later.Configuration, r.Configuration)
		return isSmaller && later.Completed() && later.Start.After(r.Start) && !HadMoreInput(r, later.Input())
	}
	return r.OutOfTime && !j.wouldCompleteNow(r) && !slices.ContainsFunc(j.Counted, refutes)
}

// failedOnNewInput is false for a run whose log shows the cause.
func (j *Job) failedOnNewInput(r *history.Run) bool {
	hasDoneAsMuch := func(other *history.Run) bool {
		isNoLarger := other.Configuration == r.Configuration || cluster.Smaller(other.Configuration, r.Configuration)
		return isNoLarger && other.Completed() && !HadMoreInput(r, other.Input())
	}
	return r.Outcome == model.Failed && !r.Logged() && !slices.ContainsFunc(j.Counted, hasDoneAsMuch)
}

// wouldCompleteNow reports whether the runs since a stop show that it would not recur, even under
// linear scaling. The job then has less to do, or more time.
func (j *Job) wouldCompleteNow(stopped *history.Run) bool {
	since := calc.Filter(j.Counted, func(r *history.Run) bool {
		return r.Completed() && r.Start.After(stopped.Start) && !HadMoreInput(stopped, r.Input())
	})
	wouldComplete := func(r *history.Run) bool { return j.fitsTimeOf(stopped, r) }
	return calc.Count(calc.Last(since, params.ConfirmingStreak), wouldComplete) == params.ConfirmingStreak
}

// fitsTimeOf reports whether a run would have completed in the time and on the size of a stopped one, under linear scaling.
func (j *Job) fitsTimeOf(stopped, r *history.Run) bool {
	sameType := r.Configuration.MachineType == stopped.Configuration.MachineType
	slowdown := max(1, float64(r.Configuration.ScaleOut)/float64(stopped.Configuration.ScaleOut))
	return sameType && slowdown*r.RuntimeSeconds < cmp.Or(j.History.Timeout, stopped.RuntimeSeconds)
}

// LossesFrom returns the [Job.Losses] on a size or on larger ones.
func (j *Job) LossesFrom(c model.Configuration) []*history.Run {
	return calc.Filter(j.Losses(), func(r *history.Run) bool { return r.Configuration == c || cluster.Smaller(c, r.Configuration) })
}

// WhyTooSmall returns a clause for users if the job's losses rule out a size, or "".
func (j *Job) WhyTooSmall(c model.Configuration) string {
	losses := j.LossesFrom(c)
	if len(losses) == 0 {
		return ""
	}
	largest := calc.MinBy(losses, func(r *history.Run) float64 { return -j.Cores(r.Configuration) })
	if largest.Outcome == model.Timeout {
		return fmt.Sprintf("the job ran out of time on %s", largest.Configuration)
	}
	return fmt.Sprintf("the job failed on %s with more input than it has completed there", largest.Configuration)
}

// StoppedAfter returns the time within which the job's losses show that a size cannot complete its input, or 0.
func (j *Job) StoppedAfter(c model.Configuration) (seconds float64) {
	for _, r := range j.LossesFrom(c) {
		if r.Outcome == model.Timeout && !HadMoreInput(r, j.Input()) {
			seconds = max(seconds, r.RuntimeSeconds)
		}
	}
	return seconds
}

// excludePassedPeaks excludes the runs on larger sizes between a timeout of the baseline and its recovery, if they had
// more work and no input to show it. No completed run of the baseline relates them to the job's other runs.
func (j *Job) excludePassedPeaks(runs []*history.Run) {
	baseline := j.History.Baseline
	var stopped *history.Run
	var heavy []*history.Run
	for _, r := range runs {
		switch {
		case r.Configuration == baseline && r.OutOfTime:
			stopped = r
		case stopped == nil || !r.Completed():
		case r.Configuration == baseline:
			if hasLessWork := r.RuntimeSeconds < stopped.RuntimeSeconds; hasLessWork && r.HadInput(stopped.Input()) {
				history.Exclude(history.PassedPeak, heavy...)
			}
			stopped, heavy = nil, nil
		case cluster.Smaller(baseline, r.Configuration) && r.OnlyRuntimeKnown() && !j.fitsTimeOf(stopped, r):
			heavy = append(heavy, r)
		}
	}
}
