package advisor

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/advisor/choice"
	"github.com/karasu-project/karasu/node/advisor/study"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
)

// This file applies [choice.Overruling] to the first size of an answer, and to the best size of a search.

// lawful returns the answer, led by the measured size that overrules its first one if there is such a size.
// The answer must have an option.
func (found *answer) lawful() *answer {
	if found.concluded != nil { // the search has applied the law, and production follows its result
		return found
	}
	ev, first := found.model, found.ranking.options[0]
	rival := ev.overruling(first.Candidate)
	if rival < 0 {
		return found
	}
	out, size := *found, ev.configuration(rival)
	out.ranking, out.keepsSize = found.ranking.ledBy(ev.option(rival)), false
	out.caveats = append(slices.Clone(found.caveats), overruled(first.Configuration, size))
	if out.scaling != nil {
		out.scaling.ChosenNodes = uint32(size.ScaleOut)
		return &out
	}
	out.peers, out.review = ev.peerEffect(out.ranking, found.alone), review{backtest: advice.Backtest(ev.job, policy.Choice(size))}
	return &out
}

// withLawfulIncumbent returns the evaluation with the measured size that overrules its incumbent, if there is such a size.
// The next trial stays as the method has chosen it.
func (ev *evaluation) withLawfulIncumbent() *evaluation {
	if ev.advising() || ev.result.Incumbent < 0 {
		return ev
	}
	rival := ev.overruling(ev.problem.Candidates[ev.result.Incumbent])
	if rival < 0 {
		return ev
	}
	out, stated := *ev, *ev.result
	out.result, stated.Incumbent = &stated, rival
	if ev.goal.IsStudy() && ev.trial.Stop { // its reason names the largest efficient size
		out.trial.Reason += "; " + overruled(ev.incumbentSize(), out.incumbentSize())
	}
	return &out
}

func overruled(named, rival model.Configuration) string {
	return fmt.Sprintf("%s comes before %s, because the job's runs show that it is clearly better for the goal", rival, named)
}

// overruling returns the index of the measured candidate that must be named instead of a size, or -1. The law does not
// bind the cautious steps of a tuned job or advice from logs, and several objectives have no single measure.
func (ev *evaluation) overruling(named search.Candidate) int {
	if !ev.forecastByEngine() || ev.job.Tuned() || ev.job.Logged() || ev.goal.IsFront() || !ev.computable(&named) {
		return -1
	}
	if i := candidateIndex(ev.problem, named.Configuration); i >= 0 {
		named = ev.problem.Candidates[i]
	} else if ev.job.IsBilled() {
		named.BillingFactor = ev.job.BillingFactor(named.Configuration)
	}
	measure := ev.measure()
	var rivals []int
	var measured []choice.Measurement
	for i := range ev.problem.Candidates {
		c := &ev.problem.Candidates[i]
		if !ev.mayOverrule(i) {
			continue
		}
		m := measure(c)
		m.IsSure = m.Overrun <= 1 && ev.isSure(i)
		if mayBeOverBudget := !m.IsSure && ev.goal.BudgetUSD > 0; !mayBeOverBudget { // its speed would be no remedy
			rivals, measured = append(rivals, i), append(measured, m)
		}
	}
	if best := choice.Overruling(measure(&named), measured); best >= 0 {
		return rivals[best]
	}
	return -1
}

// mayOverrule reports whether a candidate has comparable runs, and no fact speaks against it.
func (ev *evaluation) mayOverrule(candidate int) bool {
	c := ev.configuration(candidate)
	hasAlwaysCompleted := ev.job.Tried(c) == len(ev.job.On(c))
	return ev.job.IsComparable(c) && hasAlwaysCompleted && ev.computable(&ev.problem.Candidates[candidate]) &&
		!ev.isOnlyCompared(candidate) && !ev.isRuledOut(candidate)
}

// isSure reports whether a candidate meets the limits with the required confidence. For a job in production, they
// include the default limit on its slowdown.
func (ev *evaluation) isSure(candidate int) bool {
	if ev.job.InProduction() && ev.job.Option(ev.configuration(candidate)).Objection(rules.Goal) != nil {
		return false
	}
	return ev.chanceOf(candidate) >= ev.requiredConfidence()
}

// measure returns a function that judges a candidate by the job's runs. A study seeks the shortest runtime, and its
// efficiency limits the runtime of each size.
func (ev *evaluation) measure() func(*search.Candidate) choice.Measurement {
	objective, limitOn := ev.goal.Objective(), ev.goal.SecondsOn
	if curve := ev.studiedCurve(); len(curve) > 0 {
		objective, limitOn = search.Runtime, func(c *search.Candidate) float64 {
			return curve.LongestEfficient(c.Configuration.ScaleOut, ev.goal.MinEfficiency)
		}
	}
	return func(c *search.Candidate) choice.Measurement {
		seconds := ev.creditedSeconds(c.Configuration)
		value, _ := c.Value(objective, seconds) // the candidate is computable
		return choice.Measurement{Value: value, Seconds: seconds, Overrun: seconds / limitOn(c)}
	}
}

// studiedCurve is nil unless the goal is a parallel efficiency.
func (ev *evaluation) studiedCurve() study.Curve {
	if !ev.goal.IsStudy() {
		return nil
	}
	return ev.curveOf(ev.problem, ev.result.Predictions).Curve
}

// creditedSeconds returns the typical runtime on a size. An untried one gets no more credit than the slope of its measured
// neighbours gives it, unless other jobs inform its forecast. They may have measured a memory cliff.
func (t *evidence) creditedSeconds(c model.Configuration) float64 {
	if t.job.Tried(c) > 0 {
		return t.typicalSeconds(c)
	}
	var measured study.Curve
	for _, tried := range t.comparableSizes() {
		if tried.MachineType == c.MachineType {
			measured = append(measured, study.Size{Nodes: tried.ScaleOut, Seconds: t.typicalSeconds(tried)})
		}
	}
	forecast := t.job.Option(c)
	if isInformed := forecast.GeneralShare > 0 || len(t.job.Credits(c)) > 0; isInformed || len(measured) == 0 {
		return forecast.Seconds
	}
	return measured.AtBest(c.ScaleOut)
}

// typicalSeconds returns the runtime on a tried size, as the goal's answer states it.
func (t *evidence) typicalSeconds(c model.Configuration) float64 {
	if size := t.measuredOn(c); t.goal.IsStudy() && size.Runs > 0 {
		return size.Seconds
	}
	return t.job.Option(c).Seconds
}

// comparableSizes returns those for which [sizing.Assessment.IsComparable] holds, smallest first.
func (t *evidence) comparableSizes() []model.Configuration {
	return slices.DeleteFunc(slices.Clone(t.job.TriedSizes), func(c model.Configuration) bool { return !t.job.IsComparable(c) })
}
