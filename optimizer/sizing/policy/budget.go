package policy

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// If no size meets all limits, a target comes before a budget. Tuning follows the same order.

// WithinBudget is the reason for the cheapest size of a job whose only limit is its budget.
const WithinBudget finding.Kind = "within-budget"

func (p *Planner) withoutBudget() *Planner {
	out := *p
	out.rules = p.rules.WithoutBudget()
	return &out
}

// resize returns the advice on the job's size.
func (p *Planner) resize(candidates []model.Configuration) Advice {
	advice := p.resizeWithinLimits(candidates)
	hasBothLimits := p.job.Deadline > 0 && p.job.BudgetUSD > 0
	if !hasBothLimits || !p.rules.Inadequate(advice.Size) || p.riskAccepted(advice.Size) {
		return advice
	}
	advice = p.withoutBudget().resizeWithinLimits(candidates)
	if advice.Reason.Kind == finding.DeadlineUnmet || !p.rules.MissesBudget(advice.Size) {
		return advice
	}
	if advice.Action == Keep {
		advice.Action = None
	}
	advice.Reason = finding.New(finding.BudgetUnmet).With("No allowed size is likely enough to meet both limits, and the target takes precedence over the budget.")
	return advice
}

// hasOutgrownBudget reports whether a size usually exceeds the budget, or whether production clearly misses a
// confidence that the user stated for it.
func (p *Planner) hasOutgrownBudget(c model.Configuration) bool {
	isStrict := p.job.Confidence > params.DefaultConfidence && p.job.Tuned()
	return p.rules.OverBudget(c) || isStrict && p.rules.WithinBudget(c) < params.DefaultConfidence
}

// whyHeldOverBudget is the reason for no advice if [Planner.hasOutgrownBudget] is true of a held size.
func (p *Planner) whyHeldOverBudget(c model.Configuration) finding.Finding {
	problem := "A run is now too likely to exceed the job's budget."
	if p.rules.OverBudget(c) {
		problem = "A run now costs more than the job's budget."
	}
	return finding.New(finding.BudgetUnmet).With(problem + " karasu recommend ranks the sizes for the job's goal. Search again, or raise the budget.")
}

// whyWithinBudget is the reason to move to a size whose slowdown nothing limits.
func (p *Planner) whyWithinBudget(c model.Configuration) finding.Finding {
	slowdown := p.forecasts.Of(c).Seconds / p.forecasts.Of(p.job.Current()).Seconds
	return finding.New(WithinBudget).With(fmt.Sprintf(
		"This is the cheapest size that is likely enough to meet the budget. It takes %.1f times as long; limit that with --target.", slowdown))
}
