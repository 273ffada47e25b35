package policy

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// sizesWith returns the size of each run with an outcome.
func (p *Planner) sizesWith(outcome model.Outcome) []model.Configuration {
	runs := calc.Filter(p.job.Counted, func(r *history.Run) bool { return r.Outcome == outcome })
	return calc.Map(runs, func(r *history.Run) model.Configuration { return r.Configuration })
}

// Retries narrows the sizes that are advised for the production run of a job that has never completed. It gets more memory
// after a failure, and more vCPUs and as much memory after a timeout. If no candidate has enough, the closest ones are returned.
func (p *Planner) Retries(candidates []model.Configuration) []model.Configuration {
	if p.job.Runs() > 0 || len(candidates) == 0 {
		return candidates
	}
	j := p.job
	// shortfall is 1 for a candidate that meets the requirement, and larger otherwise.
	shortfall := func(c model.Configuration) float64 {
		worst := 1.0
		for _, r := range j.Counted {
			switch {
			case r.Outcome == model.OK || j.BeyondGoal(r):
			case r.Outcome == model.Failed:
				worst = max(worst, params.RetryGrowth/j.MemoryGrowth(r.Configuration, c))
			default:
				worst = max(worst, params.RetryGrowth*j.Cores(r.Configuration)/j.Cores(c), 1/j.MemoryGrowth(r.Configuration, c))
			}
		}
		return worst
	}
	closest := slices.Min(calc.Map(candidates, shortfall))
	return calc.Filter(candidates, func(c model.Configuration) bool { return shortfall(c) <= closest+calc.Epsilon })
}
