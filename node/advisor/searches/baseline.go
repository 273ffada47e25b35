package searches

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Baseline returns the size that the user compares the result with, or the zero value if they have named none.
func (g Gate) Baseline() model.Configuration {
	return jobs.Configuration(g.logbook.GetTerms().GetBaseline())
}

// isOwnSize reports whether a size is the baseline, or has completed a dated run outside a search. Without a stated
// baseline, the client sends the size of the job's script or settings as one.
func (g Gate) isOwnSize(c model.Configuration) bool {
	return c == g.Baseline() || slices.ContainsFunc(g.runs, func(r model.Run) bool {
		return r.Configuration == c && r.Outcome == model.OK && !r.Trial && !r.Start.IsZero()
	})
}

// Affords reports whether the limits allow a further trial for each of some forecasts.
func (g Gate) Affords(forecasts ...*karasuv1.Prediction) bool {
	terms, spent := g.logbook.GetTerms(), spending(g.logbook)
	limit, cost := terms.GetMaxCostUsd(), spent.GetCost()
	for _, p := range forecasts {
		whole := p.GetCostUsd()
		if isPriced := p.CostUsd != nil; !isPriced {
			limit, whole = maxCoreHours(terms), p.GetCoreHours()
		}
		if shortSeconds := terms.GetShortSeconds(); shortSeconds > 0 {
			whole *= shortSeconds / p.GetRuntimeSeconds()
		}
		cost += whole
	}
	return int(spent.GetTrials())+len(forecasts) <= int(terms.GetMaxRuns()) && cost <= limit
}
