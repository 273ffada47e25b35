package advisor

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
)

// A trial can get a bad node, or hang until its time limit. A study that has a curve of its own goes on beside such a
// trial, and repeats it at its end if the result depends on it. Without a curve, that trial would put the study in doubt and end it.

// repeatOfSlowTrial returns the repeat of a trial that alone suggests that the job does not scale, or that it has crashed on other sizes.
func (ev *evaluation) repeatOfSlowTrial() (_ policy.Trial, isNeeded bool) {
	if mayGoOn := !ev.goal.IsStudy() && !ev.hasStopped(); mayGoOn || ev.advising() || len(ev.underWay()) > 0 {
		return policy.Trial{}, false
	}
	size, found := ev.slowSideOfStep()
	if !found && ev.goal.IsStudy() {
		size, found = ev.loneSlowSize()
	}
	// The gate's forecast of a time limit is based on the slow trial itself, so only a closed size prevents the repeat.
	if !found || ev.runsOn(size) != 1 || slices.Contains(ev.gate.Closed(), size) {
		return policy.Trial{}, false
	}
	reason := fmt.Sprintf("the run on %s was slow for its size, and no other run confirms that, so it is repeated", size)
	next := policy.Trial{Next: candidateIndex(ev.problem, size), RunnerUp: -1, Reason: reason}
	return next, next.Next >= 0
}

// slowSideOfStep returns the size of a completed trial beside which others seem to have crashed. If its repeat is as slow,
// that has at least left the job's output whole.
func (ev *evaluation) slowSideOfStep() (_ model.Configuration, found bool) {
	step := doubt.StepAmong(ev.runtimes().points, ev.counted, ev.problem.Style)
	isCompletedTrial := func(r *history.Run) bool { return r.Trial && r.Outcome == model.OK }
	return step.Slow, step.Exists() && !doubt.AreTooShort(ev.counted) && slices.ContainsFunc(ev.job.On(step.Slow), isCompletedTrial)
}

// loneSlowSize returns the size of a trial that was stopped or slow. Either it is the larger of the only two sizes with a runtime,
// and no faster than the reference, or it was too slow to count, and the study still needs its size.
func (ev *evaluation) loneSlowSize() (_ model.Configuration, found bool) {
	for _, r := range history.With(ev.job.Judged(), history.TooSlow) {
		if !ev.trial.Stop && candidateIndex(ev.problem, r.Configuration) == ev.trial.Next {
			return r.Configuration, r.Trial
		}
	}
	measured := ev.runtimes()
	timed := model.Runtimes(measured.points)
	if !measured.isFlat || len(timed) != 2 {
		return model.Configuration{}, false
	}
	larger := slices.MaxFunc(timed, func(a, b model.Point) int { return a.Configuration.ScaleOut - b.Configuration.ScaleOut }).Configuration
	return larger, slices.ContainsFunc(ev.job.On(larger), func(r *history.Run) bool { return r.Trial })
}
