// Package calc has arithmetic on ratios, runtimes and their 80% intervals, and the operations on slices that the
// standard library lacks. No function modifies its input.
package calc

import (
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
)

// Percentiles of the standard normal distribution.
const (
	Z90 = 1.2815515655446004
	Z95 = 1.645
)

// Epsilon absorbs rounding in comparisons of quantities that should be equal.
const Epsilon = 1e-9

// Ratio returns a / b, or 1 if either is unknown.
func Ratio(a, b float64) float64 {
	if a > 0 && b > 0 {
		return a / b
	}
	return 1
}

// LogDistance returns |ln(a / b)|, or 0 if either is unknown.
func LogDistance(a, b float64) float64 { return math.Abs(math.Log(Ratio(a, b))) }

// Excess returns what must be added to part, in quadrature, to reach total.
func Excess(total, part float64) float64 { return math.Sqrt(max(0, total*total-part*part)) }

// Possible limits a runtime to the range that a run can have.
func Possible(seconds float64) float64 {
	return min(max(seconds, model.MinRuntime.Seconds()), model.MaxRuntime.Seconds())
}

// Exactly returns an estimate without uncertainty.
func Exactly(seconds float64) scaling.Estimate {
	return scaling.Estimate{Seconds: seconds, Low: seconds, High: seconds}
}

// Times multiplies an estimate and its interval.
func Times(e scaling.Estimate, factor float64) scaling.Estimate {
	return scaling.Estimate{Seconds: factor * e.Seconds, Low: factor * e.Low, High: factor * e.High}
}

// Widen adds a half-width of log runtime to both sides of an interval, in quadrature.
func Widen(e scaling.Estimate, half float64) scaling.Estimate {
	factor := func(bound float64) float64 { return math.Exp(math.Hypot(math.Log(bound/e.Seconds), half)) }
	return scaling.Estimate{Seconds: e.Seconds, Low: e.Seconds / factor(e.Low), High: e.Seconds * factor(e.High)}
}
