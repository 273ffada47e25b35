package searches

import (
	"maps"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestTermsWithoutRatesKeepTheConclusion(t *testing.T) {
	rates := map[string]float64{"1xv100": 15, "1xh100": 300}
	s := &Search{logbook: &karasuv1.Logbook{}}
	s.SetTerms(&karasuv1.TrialTerms{Script: &karasuv1.ScriptRequest{BillingRates: rates}, Billing: &karasuv1.BillingRates{Rates: rates}})
	if got := s.Billing().GetRates(); !maps.Equal(got, rates) {
		t.Errorf("the client's rates become %v", got)
	}
	s.Conclude(model.Configuration{MachineType: "v100", ScaleOut: 1}, "")
	s.SetTerms(&karasuv1.TrialTerms{Script: &karasuv1.ScriptRequest{}})
	if s.State() != Concluded || s.Billing() != nil {
		t.Errorf("after a failed question, the search has the state %d and the new rates %v", s.State(), s.Billing())
	}
	s.SetTerms(&karasuv1.TrialTerms{Script: &karasuv1.ScriptRequest{}, Billing: &karasuv1.BillingRates{Rates: rates, FollowCores: true}})
	if s.State() != Open {
		t.Error("the conclusion has outlasted the site's weights")
	}
}

func TestBilledMemoryRanksTheSizesOfAJobWithoutABill(t *testing.T) {
	script := &karasuv1.ScriptRequest{MachineType: "core", BillingFactors: map[uint32]float64{2: 5}}
	g := Gate{logbook: &karasuv1.Logbook{Terms: &karasuv1.TrialTerms{Script: script}}}
	for size, want := range map[model.Configuration]float64{{MachineType: "core", ScaleOut: 2}: 5, {MachineType: "core", ScaleOut: 8}: 1, {MachineType: "other", ScaleOut: 2}: 1} {
		if got := g.BillingFactor(size); got != want {
			t.Errorf("%s has the factor %g, want %g", size, got, want)
		}
	}
}
