package sizing

import (
	"cmp"
	"math"

	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Inform adds the job's noise, input and failures to a search problem.
func (a *Assessment) Inform(p *search.Problem) {
	if len(a.Counted) > 0 {
		p.Failures = a.forecasts.Failures()
	}
	if a.Runs() == 0 {
		p.InputBytes = cmp.Or(p.InputBytes, a.Latest.Input())
		return
	}
	p.InputBytes, p.InputSD = a.Input(), a.InputSD()
	if a.Recurring {
		p.NoiseSD = a.Noise()
	}
}

// Anchor centres a problem's prior on the job's own runtime, and reports whether that is known.
// The search then depends neither on the target nor on how long other jobs take.
func (a *Assessment) Anchor(p *search.Problem) bool {
	if !a.Reliable(a.Current()) {
		return false
	}
	p.LevelMean, p.LevelSD, p.LevelDoubt = math.Log(a.forecasts.Of(a.Current()).Seconds), params.SearchLevelSD, 0
	return true
}

// Observations returns the runs that count, on known machine types, at the job's input.
func (a *Assessment) Observations() (out []search.Observation) {
	for i := range a.All {
		r := &a.All[i]
		if m := a.Machine(r.Configuration); m.VCPUs > 0 && !r.Ignored() {
			out = append(out, search.Observation{
				Configuration: r.Configuration, Resources: m.Resources, Outcome: r.Outcome, LackedMemory: r.LackedMemory,
				RuntimeSeconds: r.Adjusted, Metrics: r.Metrics,
			})
		}
	}
	return out
}

// Predictions returns the job's forecast for each candidate of a search.
func (a *Assessment) Predictions(p *search.Problem) []search.Prediction {
	out := make([]search.Prediction, len(p.Candidates))
	for i := range out {
		out[i] = a.Prediction(p.Candidates[i].Configuration)
		if p.Target == 0 && p.BudgetUSD == 0 {
			out[i].MeetsTarget = 1
		}
	}
	return out
}
