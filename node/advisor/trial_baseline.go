package advisor

import (
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/stat/distuv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
)

// A user who states a baseline expects a result that is at least as good. The baseline is therefore a search's last trial
// if it may be better. As the first, it would cost the warm start that peers give. If the search ends before that trial,
// production stays on the baseline.

// minBaselineChance is the probability of being better than the result from which a baseline needs a trial. On public
// tables, always trying it adds 4 to 30 points to the bill for ten runs.
const minBaselineChance = 0.1

// uncomparedBaseline returns the candidate that is the search's baseline, if nothing shows yet that the search has a
// better answer. Otherwise it returns -1.
func (ev *evaluation) uncomparedBaseline() int {
	size := ev.gate.Baseline()
	baseline := candidateIndex(ev.problem, size)
	hasOneRanking := ev.capabilities().JobModel && !ev.goal.IsFront() && !ev.goal.IsStudy() // the papers' methods keep their own rules
	if baseline < 0 || !hasOneRanking || len(ev.runs) == 0 || slices.Contains(ev.withheld, size) {
		return -1
	}
	toBeat := ev.secondsToBeatResult(baseline)
	// A trial that a limit on money has cut short may not have lost yet.
	isCompared := slices.ContainsFunc(ev.runs, func(r model.Run) bool {
		return r.Configuration == size && (r.Outcome != model.Timeout || r.RuntimeSeconds >= toBeat)
	})
	forecast := &ev.trial.forecasts[baseline]
	mayWin := distuv.Normal{Mu: forecast.LogMean, Sigma: forecast.LogSD}.CDF(math.Log(toBeat)) >= minBaselineChance
	if lacksAnswer := ev.result.Incumbent < 0; isCompared || !mayWin && !lacksAnswer {
		return -1
	}
	return baseline
}

// secondsToBeatResult returns the runtime within which a candidate meets the limits, and is better than the incumbent
// if there is one. It may be +Inf.
func (ev *evaluation) secondsToBeatResult(candidate int) float64 {
	c, best, objective := &ev.problem.Candidates[candidate], ev.result.Incumbent, ev.goal.Objective()
	limit, expected := ev.goal.SecondsOn(c), ev.trial.forecasts[candidate].RuntimeSeconds
	value, isKnown := c.Value(objective, expected)
	if best < 0 || !isKnown || value == 0 {
		return limit
	}
	ofBest, _ := ev.problem.Candidates[best].Value(objective, ev.result.Predictions[best].RuntimeSeconds)
	return min(limit, expected*ofBest/value)
}

// orBaseline returns the trial of an uncompared baseline if the search would stop, or if its limits leave room for
// only one more. That suggestion stands even if they leave none, so that a higher limit leads to it.
func (ev *evaluation) orBaseline() trial {
	next := ev.trial
	if ev.uncompared < 0 || len(ev.claims) > 0 || ev.runsOn(ev.configuration(ev.uncompared)) > 0 {
		return next
	}
	goesOn := !next.Stop && next.Next >= 0
	if goesOn && (next.Next == ev.uncompared || ev.gate.Affords(ev.trialOption(next.Next).message(), ev.trialOption(ev.uncompared).message())) {
		return next
	}
	size := ev.configuration(ev.uncompared)
	reason := fmt.Sprintf("no trial has met the job's limits, so the baseline %s is next", size)
	if ev.result.Incumbent >= 0 {
		reason = fmt.Sprintf("the baseline %s may be better than %s, so it is next", size, ev.incumbentSize())
	}
	next.Trial, next.checksBaseline = policy.Trial{Next: ev.uncompared, RunnerUp: -1, Reason: reason}, true
	return next
}
