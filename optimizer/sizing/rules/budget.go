package rules

import (
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// WithoutBudget returns a checker of the same job that ignores its budget.
func (k *Checker) WithoutBudget() *Checker {
	if k.budgetUSD == 0 {
		return k
	}
	out := *k
	out.budgetUSD, out.checked = 0, map[question]*Objection{}
	return &out
}

// affordableSeconds returns how long a run may take within the budget; +Inf is no limit.
func (k *Checker) affordableSeconds(c model.Configuration) float64 {
	if k.budgetUSD == 0 {
		return math.Inf(1)
	}
	daily := k.job.Price(c, k.forecasts.Held(c), params.Day.Seconds())
	if daily == nil {
		return math.Inf(1)
	}
	return params.Day.Seconds() * k.budgetUSD / *daily
}

// OverBudget reports whether a typical run on a configuration costs more than the budget.
func (k *Checker) OverBudget(c model.Configuration) bool {
	return k.forecasts.Of(c).Seconds > k.affordableSeconds(c)
}

// WithinBudget returns the probability that a run meets the budget, which is 1 without one.
func (k *Checker) WithinBudget(c model.Configuration) float64 {
	seconds := k.affordableSeconds(c)
	if math.IsInf(seconds, 1) {
		return 1
	}
	f := k.forecasts.Of(c)
	return k.whileUnproven(c, f.Within(f.Estimate, seconds))
}

// MissesBudget reports whether a run is not likely enough to meet the budget.
func (k *Checker) MissesBudget(c model.Configuration) bool {
	return k.WithinBudget(c) < k.job.Confidence
}

// OnlyBudgetLimits reports whether the default limit on the slowdown gives way to a budget, because the
// job's own size misses that. What a user has stated comes before a default.
func (k *Checker) OnlyBudgetLimits() bool {
	return k.job.Deadline == 0 && k.MissesBudget(k.job.Own()) && !k.punctualSoFar()
}

// hasNoDefaultLimit reports whether a size may be any slower than the job's own. A study must measure slow sizes, and
// its efficiency is the limit that its user has stated.
func (k *Checker) hasNoDefaultLimit() bool {
	isStudied := k.job.IsStudy() && k.job.Deadline == 0 && !k.job.Tuned()
	return isStudied || k.OnlyBudgetLimits()
}
