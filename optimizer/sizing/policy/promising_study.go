package policy

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/failure"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
)

// evenOdds is the probability of failure at which a trial says most about a limit.
const evenOdds = 0.5

// forStudy narrows a study's open sizes, which are sorted from the smallest. A study takes the smallest one until it has
// its reference, so omitting those that are probably too small makes it bisect.
func (p *Planner) forStudy(open []model.Configuration, failures *failure.Model) []model.Configuration {
	j := p.job
	isBelow := func(c model.Configuration) bool { return j.Runs() == 0 || c.ScaleOut < j.TriedSizes[0].ScaleOut }
	below := calc.Filter(open, isBelow)
	above := open[len(below):]
	mayWork := calc.Filter(below, func(c model.Configuration) bool { return failures.Risk(p.sizeOf(c)).TooSmall < evenOdds })
	switch {
	case len(mayWork) > 0:
	case j.Runs() == 0:
		mayWork = below
	default:
		mayWork = calc.Last(below, 1)
	}
	if j.IsStudyOfOneSize() && failures.HasFailed() {
		above = nearlyBest(above, func(c model.Configuration) float64 { return 1 - failures.Risk(p.sizeOf(c)).Rejected })
	}
	return slices.Concat(mayWork, above)
}
