package policy

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
)

// The reasons for passing over a configuration that violates no rule.
const (
	smallSaving   rules.Name = "saving"
	outsideBounds rules.Name = "bounds"
	needsTrial    rules.Name = "trials"
	laterChange   rules.Name = "later"
	notForGoal    rules.Name = "goal"
)

// Rejection says why a cheaper configuration was not chosen.
type Rejection struct {
	Configuration model.Configuration
	Rule          rules.Name
	// Reason is a clause for users.
	Reason string
}

// Explain returns why each candidate that is cheaper than the chosen one lost, cheapest first.
func (p *Planner) Explain(candidates []model.Configuration, chosen model.Configuration) (out []Rejection) {
	for _, c := range p.byCost(candidates) {
		saving := 1 - p.forecasts.Cost(c)/p.forecasts.Cost(chosen)
		if saving <= 0 {
			break
		}
		o := p.rules.Check(c, rules.Veto, rules.Caution, rules.Goal)
		// The default limit on the runtime and the minimum saving apply only to a job that seeks the lowest cost.
		hasStatedLimit := p.job.Deadline > 0 || p.job.BudgetUSD > 0
		objectsToAnyGoal := o != nil && (o.Class != rules.Goal || hasStatedLimit)
		switch {
		case !p.job.Tunable() && !objectsToAnyGoal:
			out = append(out, Rejection{c, notForGoal, "the job's goal is not the lowest cost"})
		case o != nil:
			out = append(out, Rejection{c, o.Rule, o.Reason})
		case !p.founded(c):
			out = append(out, Rejection{c, rules.Evidence, rules.UntriedType})
		default:
			out = append(out, Rejection{c, smallSaving, fmt.Sprintf("a saving of %.0f%% is not worth the risk of a change", 100*saving)})
		}
	}
	return out
}

// ExplainDecision is [Planner.Explain] for a decision of tuning.
func (p *Planner) ExplainDecision(g Guard, d *Decision) []Rejection {
	chosen, trial := d.Incumbent, d.State == search.TuningTrial
	if trial {
		chosen = d.Configuration
	}
	return calc.Map(p.Explain(d.Candidates, chosen), func(r Rejection) Rejection {
		switch c := r.Configuration; {
		case !g.inBounds(c):
			return Rejection{c, outsideBounds, "it is outside the job's bounds"}
		case r.Rule == smallSaving && !trial && !p.job.Proven(c):
			return Rejection{c, needsTrial, "it needs a trial first"}
		}
		return r
	})
}

// ExplainAdvice is [Planner.Explain] for a piece of advice. A size that is offered as the alternative
// is not rejected, and one that only waits for another change is not called too small a saving.
func (p *Planner) ExplainAdvice(candidates []model.Configuration, a Advice) []Rejection {
	if a.Alternative != nil {
		a = *a.Alternative
	}
	resized := slices.Contains([]Action{None, Keep, Shrink, Grow, Switch}, a.Action)
	return calc.Map(p.Explain(candidates, a.Size), func(r Rejection) Rejection {
		if r.Rule == smallSaving && !resized {
			r.Rule, r.Reason = laterChange, "the proposed change comes first"
		}
		return r
	})
}

// The reasons to keep a size that are worded here.
const (
	// OverLimit is the reason if the job is already slower than the default limit allows.
	OverLimit finding.Kind = "over-limit"
	// RuledOut is the reason if a rule decided against a size that seems cheaper and fast enough.
	RuledOut finding.Kind = "ruled-out"
)

// whyNotCheaper returns why the current size is kept, unless that is for the lack of a saving.
func (p *Planner) whyNotCheaper(candidates []model.Configuration) (_ finding.Finding, found bool) {
	now, fastest := p.job.Current(), p.forecasts.Fastest()
	seconds, best := p.forecasts.Of(now).Seconds, p.forecasts.Of(fastest).Seconds
	if limit := scaling.MaxSlowdown * best; p.job.Deadline == 0 && seconds > limit {
		return finding.New(OverLimit).With(fmt.Sprintf("The job takes %.1f times as long as on %s, beyond the default limit of %s. To speed it up, set a deadline with --target.",
			seconds/best, fastest, finding.Seconds(limit))), true
	}
	for _, c := range slices.Backward(p.byCost(candidates)) {
		saving := 1 - p.forecasts.Cost(c)/p.forecasts.Cost(now)
		isAlternative := c.MachineType == now.MachineType && !p.job.IsUnsuited(c)
		if !isAlternative || saving <= scaling.MinSaving || p.forecasts.Of(c).Seconds > p.rules.Limit() {
			continue
		}
		if o := p.rules.Check(c, rules.Veto, rules.Caution, rules.Goal); o != nil {
			return finding.New(RuledOut).With(fmt.Sprintf("%s would save %.0f%%, but %s.", c, 100*saving, o.Reason)), true
		}
	}
	return finding.Finding{}, false
}

// describeVetoed returns a sentence on the nearest size that is clearly cheaper than the chosen one and fast enough,
// but has a veto. It returns "" if there is none.
func (p *Planner) describeVetoed(candidates []model.Configuration, chosen model.Configuration) string {
	worthwhile := (1 - scaling.MinSaving) * p.forecasts.Cost(chosen)
	for _, c := range slices.Backward(p.byCost(candidates)) {
		seemsBetter := p.forecasts.Cost(c) < worthwhile && p.forecasts.Of(c).High <= p.rules.Limit()
		if c.MachineType != chosen.MachineType || p.job.IsUnsuited(c) || !seemsBetter {
			continue
		}
		if veto := p.rules.Check(c, rules.Veto); veto != nil {
			return fmt.Sprintf("%s would be cheaper, but is ruled out: %s.", c, veto.Reason)
		}
	}
	return ""
}
