package advisor

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/choice"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
)

// offerOf describes a candidate's forecast to the chooser.
func (t *evidence) offerOf(c *search.Candidate, q *search.Prediction, bar float64) choice.Offer {
	return choice.Offer{
		LogObjective: c.ExpectedLogObjective(t.goal.Objective(), q), Chance: q.MeetsTarget, Bar: bar,
		Overrun: q.RuntimeSeconds / t.goal.SecondsOn(c),
	}
}

// offer describes one candidate, with the bar of a tried size.
func (ev *evaluation) offer(candidate int) choice.Offer {
	o := ev.offerOf(&ev.problem.Candidates[candidate], &ev.result.Predictions[candidate], ev.bar())
	if ev.expectedObjectives(candidate) == nil {
		o.LogObjective = math.Inf(1)
	}
	return o
}

// offers describes all candidates.
func (ev *evaluation) offers() []choice.Offer {
	out, forUntried := make([]choice.Offer, len(ev.problem.Candidates)), ev.barForUntried()
	for i := range out {
		out[i] = ev.offer(i)
		if c := ev.configuration(i); forUntried < out[i].Bar && ev.job.Tried(c) == 0 && ev.job.Option(c).Evidenced() {
			out[i].Bar = forUntried
		}
	}
	return out
}

// bar is the probability of meeting the limits that a size needs. It is the stated confidence, or that of
// a job in production. Otherwise the price of lateness decides among the sizes that probably meet them.
// Several objectives have no such price.
func (ev *evaluation) bar() float64 {
	if ev.goal.IsFront() {
		return ev.requiredConfidence()
	}
	return cmp.Or(ev.problem.Confidence, likelierThanNot)
}

// barForUntried is lower than [evaluation.bar] if the job needs a trial, since none of its tried sizes meets
// the limits. One run removes most of the doubt about a size, so certainty is not worth any price. A stated
// confidence binds trials too, and so does the engine if it has logs or tunes the job.
func (ev *evaluation) barForUntried() float64 {
	isBound := ev.goal.Confidence > 0 || ev.goal.IsFront() || ev.job.Logged() || ev.job.Tuned()
	if isBound || !ev.goal.Limited() || !ev.forecastByEngine() || ev.hasAdequateSize() {
		return ev.bar()
	}
	return likelierThanNot
}

// hasAdequateSize reports whether a tried size meets the limits.
func (ev *evaluation) hasAdequateSize() bool {
	return slices.ContainsFunc(ev.job.TriedSizes, func(c model.Configuration) bool {
		acceptedByEngine := ev.job.InProduction() && ev.job.Option(c).Objection(rules.Goal, rules.Veto) == nil
		return acceptedByEngine || ev.job.Prediction(c).MeetsTarget >= ev.bar()
	})
}

// leadsWithTrial reports whether the first option is there only because the job needs a trial.
func (ev *evaluation) leadsWithTrial(ranked ranking) bool {
	if len(ranked.options) == 0 || ev.barForUntried() == ev.bar() {
		return false
	}
	first := ranked.options[0]
	return ev.job.Tried(first.Configuration) == 0 && ev.job.Option(first.Configuration).Evidenced() && first.forecast.MeetsTarget >= likelierThanNot
}

// safeBeside returns the option to take instead of a choice if a run must not miss its limits, or nil.
func (ev *evaluation) safeBeside(chosen option, ranked ranking) *option {
	if !chosen.checked || chosen.forecast == nil || ev.goal.IsFront() {
		return nil
	}
	allowed := slices.DeleteFunc(slices.Clone(ranked.considered), ev.isRuledOut)
	safe := choice.Safe(ev.offers(), allowed, chosen.forecast.MeetsTarget, ev.requiredConfidence())
	if safe < 0 || ev.configuration(safe) == chosen.Configuration {
		return nil
	}
	return new(ev.option(safe))
}

// safeBesideIncumbent is [evaluation.safeBeside] for the best size of a search.
func (ev *evaluation) safeBesideIncumbent() *option {
	return ev.safeBeside(ev.option(ev.result.Incumbent), ev.rank())
}

func indices(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i
	}
	return out
}
