package goal

import (
	"cmp"
	"math"

	"github.com/karasu-project/karasu/optimizer/search"
)

// Limits are what each run must satisfy; 0 is none.
type Limits struct {
	// Deadline is the target, in seconds.
	Deadline  float64
	BudgetUSD float64
	// Confidence is the probability with which a run must meet both.
	Confidence float64
}

// Limited reports whether there is a target or a budget.
func (l Limits) Limited() bool { return l.Deadline > 0 || l.BudgetUSD > 0 }

// Noun names the limits in a sentence.
func (l Limits) Noun() string {
	switch {
	case l.Deadline > 0 && l.BudgetUSD > 0:
		return "target and budget"
	case l.BudgetUSD > 0:
		return "budget"
	}
	return "target"
}

// SecondsOn returns how long a run on a candidate may take, or +Inf. A budget applies only if the price is known.
func (l Limits) SecondsOn(c *search.Candidate) float64 {
	seconds := cmp.Or(l.Deadline, math.Inf(1))
	if offset, known := c.LogOffset(search.Cost); known && l.BudgetUSD > 0 {
		return min(seconds, l.BudgetUSD*math.Exp(-offset))
	}
	return seconds
}

// MetBy reports whether a run is within the target and the budget. An unknown cost is nil, and meets no budget.
func (l Limits) MetBy(seconds float64, usd *float64) bool {
	inTime := l.Deadline == 0 || seconds <= l.Deadline
	return inTime && (l.BudgetUSD == 0 || usd != nil && *usd <= l.BudgetUSD)
}

// Overrun returns the larger of a run's ratios to the target and to the budget, or 0 without limits.
func (l Limits) Overrun(seconds, usd float64) float64 {
	return max(seconds/cmp.Or(l.Deadline, math.Inf(1)), usd/cmp.Or(l.BudgetUSD, math.Inf(1)))
}
