package history

import (
	"math"
	"time"

	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Class is how heavy a run is in its job's calendar.
type Class int

// The classes of runs.
const (
	Ordinary Class = iota
	Peak
	Quiet
	// QuietPeak is a quiet hour on a peak's day. Such a run is like neither other peaks nor other quiet runs.
	QuietPeak
)

// ClassAt returns the class of a time that is in a peak's slot, in a quiet one, in both or in neither.
func ClassAt(peak, quiet bool) Class {
	switch {
	case peak && quiet:
		return QuietPeak
	case peak:
		return Peak
	case quiet:
		return Quiet
	}
	return Ordinary
}

// AtPeak reports whether runs of the class fall on a recurring peak.
func (c Class) AtPeak() bool { return c == Peak || c == QuietPeak }

// AtQuietTime reports whether runs of the class fall on a time at which the job is regularly quiet.
func (c Class) AtQuietTime() bool { return c == Quiet || c == QuietPeak }

// Expectation is what was forecast for a tuned run before it began. It is never revised, so that
// no run can shape the standard that it is judged by. Zero values are unknown.
type Expectation struct {
	// Seconds is the median runtime on the run's configuration, and BaselineSeconds on the baseline.
	Seconds, BaselineSeconds float64
	// LateFactor is the multiple of the baseline's runtime from which a run without a target is late.
	LateFactor float64
	// InputBytes is the input that the runtimes are for.
	InputBytes float64
	// Slowdown is how many times as long as on the baseline an ordinary run takes on the
	// configuration. It makes runtimes on different sizes comparable, whatever their class.
	Slowdown float64
}

// Growth returns how many times the expected input a run had. It is 1 for less, or if either is unknown.
func (e Expectation) Growth(inputBytes float64) float64 {
	return max(1, calc.Ratio(inputBytes, e.InputBytes))
}

// MaxBaselineSeconds returns the baseline's runtime if all of it grew in proportion to the input.
func (e Expectation) MaxBaselineSeconds(inputBytes float64) float64 {
	return e.BaselineSeconds * e.Growth(inputBytes)
}

// Limit returns the default deadline for a run's actual input. It does not apply to a run with far
// more input than expected, for which only a baseline run can show what is normal.
func (e Expectation) Limit(inputBytes float64) (seconds float64, applies bool) {
	growth := e.Growth(inputBytes)
	allowance := math.Pow(min(growth, params.MaxInputGrowth), params.LimitInputExponent)
	return e.LateFactor * e.BaselineSeconds * allowance, e.BaselineSeconds > 0 && growth <= params.MaxInputGrowth
}

// AtMonthEnd reports whether a date is among a month's last three days or its first four. The first
// working day of a month can be its fourth.
func AtMonthEnd(date time.Time) bool { return date.Day() <= 4 || date.AddDate(0, 0, 3).Day() <= 3 }
