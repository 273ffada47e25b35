package advisor

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
)

// orRequired returns the trial that the search's gate requires, or else the advised one.
func (t *evidence) orRequired(advised policy.Trial, p *search.Problem, incumbent int) policy.Trial {
	var result model.Configuration
	wouldStop := advised.Stop || advised.Next < 0
	if wouldStop && incumbent >= 0 && len(t.claims) == 0 {
		result = p.Candidates[incumbent].Configuration
	}
	size, reason := t.gate.Required(result)
	if reason == "" || slices.Contains(t.claims, size) {
		return advised
	}
	return policy.Trial{Next: candidateIndex(p, size), RunnerUp: -1, Reason: reason}
}
