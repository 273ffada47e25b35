package policy

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/rules"
	"github.com/karasu-project/karasu/optimizer/search"
)

// The reasons for passing over a configuration that violates no rule.
const (
	smallSaving   rules.Name = "saving"
	outsideBounds rules.Name = "bounds"
	needsTrial    rules.Name = "trials"
)

// Rejection says why a cheaper configuration was not chosen.
type Rejection struct {
	Configuration model.Configuration
	Rule          rules.Name
	// Reason is a clause for users.
	Reason string
}

// Explain returns why each candidate that is cheaper than the chosen one lost, cheapest first.
func (p *Planner) Explain(candidates []model.Configuration, chosen model.Configuration) (out []Rejection) {
	for _, c := range p.byCost(candidates) {
		saving := 1 - p.forecasts.Cost(c)/p.forecasts.Cost(chosen)
		if saving <= 0 {
			break
		}
		switch o := p.rules.Check(c, rules.Veto, rules.Caution, rules.Goal); {
		case o != nil:
			out = append(out, Rejection{c, o.Rule, o.Reason})
		case !p.founded(c):
			out = append(out, Rejection{c, rules.Evidence, rules.UntriedType})
		default:
			out = append(out, Rejection{c, smallSaving, fmt.Sprintf("a saving of %.0f%% is not worth the risk of a change", 100*saving)})
		}
	}
	return out
}

// ExplainDecision is [Planner.Explain] for a decision of tuning.
func (p *Planner) ExplainDecision(g Guard, d *Decision) []Rejection {
	chosen, trial := d.Incumbent, d.State == search.TuningTrial
	if trial {
		chosen = d.Configuration
	}
	return seq.Map(p.Explain(d.Candidates, chosen), func(r Rejection) Rejection {
		switch c := r.Configuration; {
		case !g.inBounds(c):
			return Rejection{c, outsideBounds, "it is outside the job's bounds"}
		case r.Rule == smallSaving && !trial && !p.job.Proven(c):
			return Rejection{c, needsTrial, "it needs a trial first"}
		}
		return r
	})
}
