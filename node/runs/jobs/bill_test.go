package jobs

import (
	"maps"
	"math"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestWhatAClientsRatesReplace(t *testing.T) {
	type rates = map[string]float64
	both := rates{"1xold": 16, "2xold": 32, "1xnew": 64}
	for _, c := range []struct {
		name   string
		before rates
		sent   *karasuv1.BillingRates
		want   rates
	}{
		{"Slurm has not answered", both, nil, both},
		{"one type has other weights", both, &karasuv1.BillingRates{Rates: rates{"1xold": 20}}, rates{"1xold": 20, "1xnew": 64}},
		{"one type has none", both, &karasuv1.BillingRates{Rates: rates{"1xold": 8}, FollowCores: true}, rates{"1xold": 8, "1xnew": 64}},
		{"the site has removed its weights", both, &karasuv1.BillingRates{Rates: rates{"1xold": 8, "1xnew": 8}, FollowCores: true}, rates{"1xold": 8, "1xnew": 8}},
		{"it bills nothing", both, &karasuv1.BillingRates{Rates: rates{"1xold": 0, "1xnew": 0}, FollowCores: true}, nil},
		{"it never had any", nil, &karasuv1.BillingRates{Rates: rates{"1xold": 8}, FollowCores: true}, nil},
	} {
		if got := Rebilled(BillOf(c.before), c.sent); !maps.Equal(got, BillOf(c.want)) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
	for _, bad := range []rates{{"old": 1}, {"1xold": -1}, {"1xold": math.NaN()}, {"1xold": math.Inf(1)}} {
		if CheckRates("billing", bad) == nil {
			t.Errorf("%v is accepted", bad)
		}
	}
}
