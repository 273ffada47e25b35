package report

import (
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAnAmountNamesTheRunsThatItCovers(t *testing.T) {
	for _, tt := range []struct {
		name    string
		allRuns uint32
		spend   *karasuv1.Spend
		want    string
	}{
		{"all priced", 138, &karasuv1.Spend{Usd: 2, Runs: 138, FailedRuns: 3, FailedUsd: 1}, ": $2.00, including $1.00 on 3 failed runs."},
		{"some unpriced", 138, &karasuv1.Spend{Usd: 2, Runs: 138, UnpricedRuns: 133}, ": $2.00 on 5 of 138 runs."},
		{"others outside the period", 298, &karasuv1.Spend{Usd: 2, Runs: 138, UnpricedRuns: 133}, ": $2.00 on 5 of 298 runs."},
		{"only unpriced failures", 138, &karasuv1.Spend{Usd: 2, Runs: 138, UnpricedRuns: 133, FailedRuns: 9}, ": $2.00 on 5 of 138 runs."},
		{"some priced failures", 138, &karasuv1.Spend{Usd: 2, Runs: 138, UnpricedRuns: 133, FailedRuns: 9, FailedUsd: 1}, "$1.00 on failed runs with a known cost."},
	} {
		got := FleetHeadline(&karasuv1.FleetTotals{Runs: tt.allRuns, Spend: &karasuv1.FleetSpend{
			Since: "2026-11-01T00:00:00Z", Until: "2026-12-01T00:00:00Z", Total: tt.spend, Kinds: []*karasuv1.Spend{{Name: "batch"}},
		}})
		if !strings.HasSuffix(got, tt.want) {
			t.Errorf("%s: %q does not end with %q", tt.name, got, tt.want)
		}
	}
}
