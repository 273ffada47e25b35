package tuning

import (
	"math"
	"slices"
)

// limitRuns is the number of latest successful runs whose reported limits apply. Several smooth
// out noise, and few let a longer timeout take effect soon.
const limitRuns = 5

// checkLimit validates a limit. Unlike a runtime it has no maximum, since "never" is often
// written as a very large number.
func checkLimit(seconds float64) error {
	if !(seconds >= 0) || math.IsInf(seconds, 0) {
		return invalid("limit", "must be a positive number of seconds, or 0 for none: %g", seconds)
	}
	return nil
}

// setLimit stores the shortest of a limit and those that the job's latest successful runs reported.
func (l *ledger) setLimit(seconds float64) {
	considered := 0
	for _, e := range slices.Backward(l.status.GetHistory()) {
		if considered == limitRuns {
			break
		}
		if e.GetResult() == succeeded {
			considered++
			seconds = shorterLimit(seconds, e.GetLimitSeconds())
		}
	}
	l.state.Settings.LimitSeconds = seconds
}

// shorterLimit treats 0 as no limit.
func shorterLimit(a, b float64) float64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}
