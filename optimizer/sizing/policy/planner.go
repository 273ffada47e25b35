// Package policy chooses among configurations. There is one policy for each way to use Karasu:
// [Planner.Advise] proposes one change, [Planner.Tune] sizes the next production run, and
// [Planner.Explore] picks the next trial of a search. All share the forecasts and the rules.
//
// The incumbent is the best configuration that is known to work. The leader is the cheapest such
// one, even if its saving is still within noise. A trial is a run on any other.
package policy

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/backtest"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/followup"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/memory"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
	"github.com/karasu-project/karasu/optimizer/sizing/savings"
)

// Planner chooses for one job. It is not safe for concurrent use.
type Planner struct {
	job       *facts.Job
	use       memory.Use
	forecasts *forecast.Forecaster
	tester    *backtest.Tester
	rules     *rules.Checker
	// record caches [Planner.FollowUp].
	record *followup.Record
}

// New returns a planner.
func New(j *facts.Job, use memory.Use, forecasts *forecast.Forecaster, tester *backtest.Tester, checker *rules.Checker) *Planner {
	return &Planner{job: j, use: use, forecasts: forecasts, tester: tester, rules: checker}
}

// choose returns the incumbent, or a trial that clearly beats it. If no candidate is allowed, it
// returns the user's own configuration, or a less late one.
func (p *Planner) choose(candidates []model.Configuration) model.Configuration {
	candidates = p.worthTheirPrice(candidates)
	trials := calc.Filter(p.byCost(candidates), func(c model.Configuration) bool { return !p.job.Proven(c) })
	resizes := calc.Filter(trials, p.job.TriedType)
	switches := calc.Filter(trials, func(c model.Configuration) bool { return !p.job.TriedType(c) })
	best := p.incumbent(candidates, 0)
	for _, group := range [][]model.Configuration{resizes, switches} { // another machine type must beat a mere resize
		mustChange := p.rules.Inadequate(best) || !slices.Contains(candidates, best)
		i := slices.IndexFunc(group, func(c model.Configuration) bool {
			clearlyCheaper := p.score(c) < (1-p.minSaving())*p.score(best)
			return (mustChange || clearlyCheaper && p.founded(c)) && p.rules.Allowed(c)
		})
		if i >= 0 {
			best = group[i]
		}
	}
	return best
}

// minSaving is the saving that is worth a change. Tuning needs less than advice, since nobody has to make it.
func (p *Planner) minSaving() float64 {
	if p.job.Stance == facts.Experimental {
		return params.MinTunedSaving
	}
	return scaling.MinSaving
}

// founded reports whether a saving on a machine type is based on more than its processor's score.
// Only tuning, which can take a change back, pursues one that is not.
func (p *Planner) founded(c model.Configuration) bool {
	return p.job.Stance == facts.Experimental || p.forecasts.Evidenced(c)
}

// incumbent returns the best candidate that is known to work. The user's own stays unless it is
// late, or the saving is beyond doubt. misses are those that count towards the bound on harm.
func (p *Planner) incumbent(candidates []model.Configuration, misses int) model.Configuration {
	j, own := p.job, p.job.Own()
	candidates = p.worthTheirPrice(candidates)
	proven := calc.Filter(candidates, j.Proven)
	if j.Tuned() && p.missesTarget() {
		return p.weigh(candidates, misses).best(proven, own)
	}
	mustChange := p.rules.Inadequate(own) || !slices.Contains(candidates, own)
	eligible := calc.Filter(proven, func(c model.Configuration) bool {
		return (mustChange || c == own || p.worthMovingTo(c)) && p.rules.Allowed(c)
	})
	if len(eligible) > 0 {
		return calc.MinBy(eligible, p.score)
	}
	timely := calc.Filter(candidates, func(c model.Configuration) bool { return p.usuallyLate(own) && !p.usuallyLate(c) })
	return p.weigh(candidates, 0).best(timely, own)
}

// worthMovingTo reports whether a tried configuration saves enough. Tuning moves for less than
// advice, since nobody has to make the change.
func (p *Planner) worthMovingTo(c model.Configuration) bool {
	saving, significant := savings.Measured(p.job, p.forecasts, c)
	if p.job.Tuned() {
		return significant
	}
	return saving > scaling.MinSaving
}

// score is the expected cost of a run. A tuned job also pays a penalty for being late,
// since three misses suspend it. A trial's risk is taken only once, so it is left out.
func (p *Planner) score(c model.Configuration) float64 {
	if !p.job.Tuned() || !p.job.Proven(c) {
		return p.forecasts.Cost(c)
	}
	return p.forecasts.Cost(c) + params.MissPenalty*p.forecasts.Cost(p.job.Own())*(1-p.rules.InTime(c))
}

// closest returns the candidate that comes closest to meeting the deadline.
func (p *Planner) closest(candidates []model.Configuration) model.Configuration {
	allowed := calc.Filter(candidates, p.rules.WithoutBudget().AllowedButForLateness)
	return calc.MinBy(append(allowed, p.job.Current()), func(c model.Configuration) float64 { return p.forecasts.Of(c).High })
}

func (p *Planner) byCost(candidates []model.Configuration) []model.Configuration {
	return slices.SortedStableFunc(slices.Values(cluster.Distinct(candidates)), func(a, b model.Configuration) int {
		return cmp.Compare(p.forecasts.Cost(a), p.forecasts.Cost(b))
	})
}
