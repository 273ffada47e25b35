package report

import (
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAGoalStatesItsLimitsUnrounded(t *testing.T) {
	for want, s := range map[string]*karasuv1.SearchSettings{
		"3.15s and $0.00115": {TargetSeconds: 3.15, BudgetUsd: 0.00115},
		"15m0s and $2.50":    {TargetSeconds: 900, BudgetUsd: 2.5},
		"1m30.5s and $1,200": {TargetSeconds: 90.5, BudgetUsd: 1200},
	} {
		if got := DescribeAim(s); got != "lowest cost within "+want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestAConflictNamesTheMissedLimit(t *testing.T) {
	limits := &karasuv1.SearchSettings{TargetSeconds: 60, BudgetUsd: 1}
	for want, p := range map[string]*karasuv1.Prediction{
		" A typical run meets the target, but not the budget.": {RuntimeSeconds: 50, CostUsd: new(2.0)},
		" A typical run meets the budget, but not the target.": {RuntimeSeconds: 70, CostUsd: new(0.5)},
		"": {RuntimeSeconds: 70, CostUsd: new(2.0)},
	} {
		if got := describeConflict(limits, p); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
