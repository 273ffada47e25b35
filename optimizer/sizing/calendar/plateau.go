package calendar

import (
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// subsidesBetween reports whether the load returned to normal between two of a slot's occasions. A job
// that has simply grown is heavy in every slot, until the new load has become its usual one.
func (c *Calendar) subsidesBetween(occasions [][]*history.Run, period time.Duration) bool {
	for i := 1; i < len(occasions); i++ {
		peak := calc.MinBy(occasions[i-1], func(r *history.Run) float64 { return -c.loads[r] })
		from, to := occasions[i-1][0].When(), occasions[i][0].When()
		between := calc.Filter(c.recent, func(r *history.Run) bool { return r.When().After(from) && r.When().Before(to) })
		stillHeavy := calc.Count(between, func(r *history.Run) bool { return c.raised(r) || c.asHeavyAs(r, peak) })
		wasBrief := c.spellAround(peak).Seconds() <= params.MaxRaisedShare*period.Seconds()
		if wasBrief && float64(stillHeavy) <= params.MaxRaisedShare*float64(len(between)) {
			return true
		}
	}
	return false
}

// raised reports whether a run's load is nearer to that of a peak than to the usual one.
func (c *Calendar) raised(r *history.Run) bool { return c.loads[r] >= math.Sqrt(c.peakLoad) }

// asHeavyAs compares two runs directly. Their loads are relative to their own weeks, in which a lasting rise looks brief.
func (c *Calendar) asHeavyAs(r, peak *history.Run) bool {
	measures := measuresOf(r, c.all.Baseline)
	isMatched := func(of measure) bool {
		return slices.ContainsFunc(measures, func(m measure) bool { return m.scale == of.scale && params.MinLoadContrast*m.value >= of.value })
	}
	return peak.Completed() && calc.All(measuresOf(peak, c.all.Baseline), isMatched)
}

// spellAround returns for how long the load was raised without a break around a recent run.
func (c *Calendar) spellAround(r *history.Run) time.Duration {
	first := slices.Index(c.recent, r)
	last := first
	for first > 0 && c.raised(c.recent[first-1]) {
		first--
	}
	for last+1 < len(c.recent) && c.raised(c.recent[last+1]) {
		last++
	}
	return c.recent[last].When().Sub(c.recent[first].When())
}
