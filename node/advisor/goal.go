package advisor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// checkedGoal returns the valid goal of settings, with the catalog's name of the region that carbon is counted for.
func checkedGoal(s *karasuv1.SearchSettings, infrastructure string) (goal.Goal, error) {
	g, err := jobs.GoalOf(s)
	if err := cmp.Or(err, g.Validate()); err != nil {
		return g, err
	}
	found, err := catalog.LookupRegion(infrastructure, g.Region)
	if isNeeded := g.Region != "" || slices.Contains(g.Objectives, search.Carbon); err != nil && isNeeded {
		return g, badInput("region", "is unknown: "+strings.TrimPrefix(err.Error(), catalog.ErrUnknownRegion.Error()+" "))
	}
	g.Region = found.Name
	return g, nil
}

// withKnownObjective minimises core hours in place of cost if no candidate has a price.
func (r request) withKnownObjective(candidates []search.Candidate) request {
	if slices.ContainsFunc(candidates, func(c search.Candidate) bool { return c.USDPerHour > 0 }) {
		return r
	}
	r.goal, r.costReplaced = r.goal.WithoutPrices()
	r.settings = jobs.WithGoal(r.settings, r.goal)
	return r
}
