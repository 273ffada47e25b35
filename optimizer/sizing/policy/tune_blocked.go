package policy

import (
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
)

// nameBlockingRun adds to the reason of a settled job the nearest lost run that keeps it from a better
// size, and says when that size can be tested again.
func (t tuner) nameBlockingRun() {
	j, d := t.job, t.decision
	if d.State != search.TuningSettled {
		return
	}
	blocking := calc.Filter(t.rules.BlockingLosses(), t.blocksBetterSize)
	if len(blocking) == 0 {
		return
	}
	nearest := calc.MinBy(blocking, func(r *history.Run) float64 { return calc.LogDistance(j.Cores(r.Configuration), j.Cores(d.Incumbent)) })
	d.BlockedByLoss = true
	if loss := rules.Describe(nearest); !strings.Contains(d.Reason, loss) {
		d.Reason += "; " + loss
	}
	switch wait := j.RunsUntilRetest(nearest); {
	case t.rules.NeedsFixedRanks(), !j.Inconclusive(nearest):
	case wait == 1:
		d.Reason += "; that size may be tested again after this run"
	case wait > 1:
		d.Reason += fmt.Sprintf("; that size may be tested again after %d more runs", wait)
	}
}

// blocksBetterSize reports whether the size of a lost run is faster than a late incumbent, or cheaper than a punctual one.
func (t tuner) blocksBetterSize(lost *history.Run) bool {
	size, incumbent := lost.Configuration, t.decision.Incumbent
	if !t.permits(size) {
		return false
	}
	if t.rules.Inadequate(incumbent) {
		return t.forecasts.Of(size).Seconds < t.forecasts.Of(incumbent).Seconds
	}
	return t.forecasts.Cost(size) < t.forecasts.Cost(incumbent)
}
