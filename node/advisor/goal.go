package advisor

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxBudgetUSD of one run: above it, it is a slip of the pen.
const maxBudgetUSD = 1e9

// normalizeGoal checks what is wanted of a search and spells it one way: the
// objectives, the limits, and the region that carbon is counted for.
func normalizeGoal(s *karasuv1.SearchSettings, region, infrastructure string) error {
	objectives, err := search.ParseObjectives(s.GetObjective())
	if err != nil {
		return badInput("objective", strings.TrimPrefix(err.Error(), "objective "))
	}
	s.Objective = joinObjectives(objectives)
	switch b, c := s.GetBudgetUsd(), s.GetConfidence(); {
	case math.IsNaN(b) || b < 0 || b > maxBudgetUSD:
		return badInput("budget", fmt.Sprintf("must be above 0 and at most %g USD per run: %g", float64(maxBudgetUSD), b))
	case c != 0 && !(c >= .5 && c < 1):
		return badInput("confidence", fmt.Sprintf("must be at least 0.5 and below 1: %g", c))
	case c != 0 && !isLimited(s):
		return badInput("confidence", "needs a target or a budget")
	}
	if err := checkEfficiency(s); err != nil {
		return err
	}
	found, err := catalog.LookupRegion(infrastructure, region)
	if err != nil {
		if region == "" && !slices.Contains(objectives, search.Carbon) {
			return nil // nobody asked; carbon stays unknown
		}
		return badInput("region", "is unknown: "+strings.TrimPrefix(err.Error(), catalog.ErrUnknownRegion.Error()+" "))
	}
	s.Region = found.Name
	return nil
}

// joinObjectives spells objectives as in the settings.
func joinObjectives(objectives []search.Objective) string {
	names := make([]string, len(objectives))
	for i, o := range objectives {
		names[i] = string(o)
	}
	return strings.Join(names, ",")
}

// withKnownObjective minimises core hours in place of cost if no candidate has a price. A budget
// cannot be converted, so the search rejects it.
func (r request) withKnownObjective(candidates []search.Candidate) request {
	i := slices.Index(r.objectives, search.Cost)
	priced := slices.ContainsFunc(candidates, func(c search.Candidate) bool { return c.USDPerHour > 0 })
	if i < 0 || priced || r.settings.GetBudgetUsd() > 0 {
		return r
	}
	objectives := slices.Clone(r.objectives)
	if slices.Contains(objectives, search.CoreHours) {
		objectives = slices.Delete(objectives, i, i+1)
	} else {
		objectives[i] = search.CoreHours
	}
	r.objectives, r.costReplaced = objectives, true
	return r.edited(func(s *karasuv1.SearchSettings) { s.Objective = joinObjectives(objectives) })
}
