package facts

import (
	"time"

	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// SlowByChance reports whether a tuned job's run was far slower than is typical of its size, although
// nothing shows that it had more to do. Without an input size, it counts as a possible peak until the
// time at which it would recur has passed.
func (j *Job) SlowByChance(r *history.Run, typicalSeconds float64) bool {
	if !j.Tuned() && !r.Chosen || j.History.Class.AtPeak() {
		return false
	}
	growth := max(1, calc.Ratio(r.Input(), j.Input()))
	explained := typicalSeconds
	if !j.DescribesRun() { // otherwise the run is adjusted to the input
		explained *= growth
	}
	slow := j.SecondsToday(r) > params.OrdinarySlowdown*explained
	if r.Input() > 0 {
		return slow && growth <= params.MaxInputGrowth
	}
	return slow && !j.mayRecur(r)
}

// mayRecur reports whether a run's weekday, or else its month end, has not come again yet.
func (j *Job) mayRecur(r *history.Run) bool {
	period := 7*params.Day - params.UsualStartTolerance
	if history.AtMonthEnd(r.When()) {
		period = longestMonthEnd
	}
	return j.Latest.When().Sub(r.When()) < period
}

// longestMonthEnd is the longest time between the first working days of two months.
const longestMonthEnd time.Duration = 34 * params.Day
