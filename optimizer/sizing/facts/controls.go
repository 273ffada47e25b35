package facts

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Controls returns the completed baseline runs since [Job.Reopened], and the number of runs on
// chosen sizes after the last of them.
func (j *Job) Controls() (controls []*history.Run, since int) {
	if !j.Tuned() {
		return nil, 0
	}
	reopened := j.Reopened()
	for _, r := range j.Counted {
		switch {
		case !r.Completed() || r.Start.Before(reopened):
		case r.Configuration == j.History.Baseline:
			controls = append(controls, r)
			if j.Similar(r) {
				since = 0
			}
		case r.Chosen && j.Similar(r):
			since++
		}
	}
	return controls, since
}

// RecentBaselineSeconds returns the runtimes of the latest control runs of a job without input sizes.
// If such a job grows, the job model moves all sizes alike, although small ones slow down more. Only
// these runs show the baseline as it is.
func (j *Job) RecentBaselineSeconds() []float64 {
	if j.Input() > 0 {
		return nil
	}
	controls, _ := j.Controls()
	return calc.Map(calc.Last(controls, params.MinBaselineRuns), runtimeOf)
}

// ControlDue reports whether to measure the baseline again. Controls alternate with the first
// trials. They come early after a new size, whose effect may really be a change of the job.
func (j *Job) ControlDue() bool {
	controls, since := j.Controls()
	similar := calc.Filter(controls, j.Similar)
	if len(similar) < params.MinBaselineRuns {
		return since > 0
	}
	if len(similar) < params.DecidingBaselineRuns && mostlySlow(similar) {
		return true
	}
	if since == 0 { // a surprisingly fast control is repeated until it confirms a change
		return endsSurprisinglyFast(controls)
	}
	untested := j.uncontrolled(j.Counted)
	switch {
	case len(untested) == 0:
		return since >= params.ControlInterval
	case len(j.awaitingControl(j.Counted)) > 0:
		return since >= params.EarlyControl
	}
	return since >= params.FirstControl
}

func endsSurprisinglyFast(controls []*history.Run) bool {
	if len(controls) <= params.MinBaselineRuns {
		return false
	}
	return fasterThan(controls[len(controls)-1], controls[:len(controls)-params.ConfirmingStreak+1])
}

// Unchecked returns the runs on new sizes that may owe their speed to a change of the job. Only a control
// run can show that, and only before the next change.
func (j *Job) Unchecked() (out []*history.Run) {
	for _, change := range j.Changes() {
		before := calc.Filter(j.Counted, func(r *history.Run) bool { return r.Start.Before(change.Start) })
		out = append(out, j.awaitingControl(before)...)
	}
	return append(out, j.awaitingControl(j.Counted)...)
}

// awaitingControl returns the unchecked runs at the end of some. They begin with one that was surprisingly
// fast, or that had a new target: users often change a job and its target together.
func (j *Job) awaitingControl(runs []*history.Run) []*history.Run {
	controls := calc.Filter(runs, func(r *history.Run) bool { return r.Configuration == j.History.Baseline && r.Completed() })
	if endsSurprisinglyFast(controls) { // it only adds to the doubt
		last := len(controls) - 1
		runs = calc.Filter(runs, func(r *history.Run) bool { return r != controls[last] })
		controls = controls[:last]
	}
	if len(controls) == 0 {
		return nil
	}
	untested := j.uncontrolled(runs)
	first := slices.IndexFunc(untested, func(r *history.Run) bool {
		hasNewTarget := r.Deadline != controls[len(controls)-1].Deadline
		beatForecast := r == j.On(r.Configuration)[0] && r.Surprise() < params.SurprisingSpeed
		return fasterThan(r, controls) || !r.Logged() && (hasNewTarget || beatForecast)
	})
	if first < 0 {
		return nil
	}
	return untested[first:]
}

// BaselineMayBeInTime reports whether a job that a tighter target has enlarged seems to have less to do: even
// with linear scaling, its baseline would meet that target.
func (j *Job) BaselineMayBeInTime() bool {
	controls, _ := j.Controls()
	if len(controls) == 0 || controls[len(controls)-1].Late || !j.Latest.HadInput(j.Input()) {
		return false
	}
	fits := func(r *history.Run) bool {
		linear := r.RuntimeSeconds * max(1, j.Cores(r.Configuration)/j.Cores(j.History.Baseline))
		return linear < j.ApplicationSeconds()
	}
	if j.Current() == j.History.Baseline {
		return endsSurprisinglyFast(controls) && fits(j.Latest)
	}
	latest := calc.Last(j.awaitingControl(j.Counted), params.ConfirmingStreak)
	return len(latest) == params.ConfirmingStreak && calc.All(latest, fits)
}

// BaselineInDoubt reports whether the baseline's only late run may have been a slow day: it has few
// runs, and the size that replaced it was far faster than expected. That size would otherwise cost
// more for good. A peak is not risked again, since peaks are rare and their size serves only them.
func (j *Job) BaselineInDoubt() bool {
	runs := j.On(j.History.Baseline)
	if len(runs) >= params.DecidingBaselineRuns || j.History.Class.AtPeak() || !calc.All(runs, (*history.Run).Completed) {
		return false
	}
	late := calc.Filter(runs, func(r *history.Run) bool { return r.Late })
	lateOnce := len(late) == 1 && late[0].Covers(j.Input()) && !j.onsets.latest().lasts()
	searchHadLessInput := slices.ContainsFunc(runs, func(r *history.Run) bool { return r.Trial && !r.Covers(j.Input()) })
	return lateOnce && !searchHadLessInput && slices.ContainsFunc(j.Counted, func(r *history.Run) bool {
		return r.Chosen && r.Completed() && r.RuntimeSeconds < params.SurprisingSpeed*r.Expected.Seconds
	})
}

// mostlySlow reports whether most runs took far longer than the fastest. If they fell on slow days,
// they would make every other size look fast, and so inflate the saving and the default deadline.
func mostlySlow(runs []*history.Run) bool {
	fastest := calc.MinBy(runs, (*history.Run).AdjustedSeconds)
	return calc.Median(runs, (*history.Run).AdjustedSeconds) > params.OrdinarySlowdown*fastest.Adjusted
}

// excludeConfounded excludes the runs that show nothing because of a speed-up that only a control run
// revealed. It may have begun with any size that was first tried after the previous control.
func (j *Job) excludeConfounded(runs []*history.Run) {
	var controls []*history.Run
	for i, r := range runs {
		if r.Configuration != j.History.Baseline || !r.Completed() {
			continue
		}
		followsTunedRuns := len(controls) >= params.MinBaselineRuns && runs[i-1].Chosen
		confirmable := followsTunedRuns && i+1 < len(runs)
		if confirmable && fasterThan(r, controls) && fasterThan(runs[i+1], controls) {
			// A run with less input shows nothing about the sizes that a larger one needed.
			neededForMoreInput := func(other *history.Run) bool {
				return cluster.Smaller(r.Configuration, other.Configuration) && !r.Covers(other.Input())
			}
			history.Exclude(history.Confounded, slices.DeleteFunc(j.uncontrolled(runs[:i]), neededForMoreInput)...)
		}
		controls = append(controls, r)
	}
}

// fasterThan reports whether a run completed clearly faster than all recent baseline runs,
// although it had no more workers and no smaller input explains it.
func fasterThan(r *history.Run, controls []*history.Run) bool {
	beats := func(control *history.Run) bool {
		noMoreWorkers := r.Configuration == control.Configuration || cluster.Smaller(r.Configuration, control.Configuration)
		surprising := params.SurprisingSpeed * control.RuntimeSeconds * min(1, calc.Ratio(r.Input(), control.Input()))
		return noMoreWorkers && r.RuntimeSeconds < surprising
	}
	return r.Completed() && len(controls) > 0 && calc.All(calc.Last(controls, params.UsualRuns), beats)
}

// uncontrolled returns the completed runs on sizes that were first chosen after the last baseline run.
func (j *Job) uncontrolled(runs []*history.Run) (out []*history.Run) {
	controlled := map[model.Configuration]bool{}
	for _, r := range history.Completed(runs) {
		if r.Configuration == j.History.Baseline {
			for _, earlier := range out {
				controlled[earlier.Configuration] = true
			}
			out = nil
		} else if r.Chosen && !controlled[r.Configuration] {
			out = append(out, r)
		}
	}
	return out
}
