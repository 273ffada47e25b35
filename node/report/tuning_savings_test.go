package report_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestTotalsKeepTheirUnitsApart(t *testing.T) {
	inHours := func(unit string, saved, margin float64) *karasuv1.RealisedSavings {
		return &karasuv1.RealisedSavings{
			Runs: 2, UnpricedRuns: 2, WithheldReason: "no price",
			Hours: []*karasuv1.SavedHours{{CostUnit: unit, ComparedRuns: 2, BaselineCost: 20, Saved: saved, Margin: margin}},
		}
	}
	var total *karasuv1.RealisedSavings
	for _, s := range []*karasuv1.RealisedSavings{
		inHours("gpu-hours", -3, 0), inHours("billing-hours", 4, 1),
		{Runs: 2, UnpricedRuns: 1, UncomparedReason: "the runtime is unknown", BaselineCostUsd: 8, SavedUsd: 2}, inHours("billing-hours", 6, 1),
	} {
		a, b := proto.CloneOf(total), proto.CloneOf(s)
		sum := report.AddSavings(total, s)
		if !proto.Equal(a, total) || !proto.Equal(b, s) {
			t.Errorf("adding has changed %v or %v", a, b)
		}
		total = sum
	}
	const want = "Tuning has saved $2.00 of $8.00 (25%), saved 10 of 40 billing hours (25%) and cost 3 GPU hours extra in 8 runs: " +
		"0 trials, 0 failures, 0 missed deadlines, 1 of unknown cost (the runtime is unknown). The 90% range is 8 to 12 billing hours."
	if got := report.SavingsHeadline(total); got != want {
		t.Error(got)
	}
	if got := report.SavedAmounts(total); got != "$2.00, 10 billing hours, -3 GPU hours" {
		t.Error(got)
	}
}
