package choice

import (
	"cmp"
	"slices"
)

// ClearLoss is the factor above which one size beats another. Noise alone rarely exceeds it.
const ClearLoss = 1.25

// Measurement is what a job's runs show of one size.
type Measurement struct {
	// Value is the goal's own measure of a typical run, of which less is better. Seconds is its runtime.
	Value, Seconds float64
	// Overrun is as in [Offer].
	Overrun float64
	// IsSure is true if the size meets the limits with the required confidence.
	IsSure bool
}

// Overruling states the law that measurements outrank forecasts and rules: no size is named that a measured one beats by
// more than [ClearLoss] in the goal's own measure, while it is sure to meet the limits. A size that misses them loses by
// that factor too. If no measured size is sure to meet them, a size that misses them is compared by its runtime.
//
// It returns the index of the best measured size if that beats the named one, and otherwise -1.
func Overruling(named Measurement, measured []Measurement) int {
	measure, miss := func(m Measurement) float64 { return m.Value }, max(1, named.Overrun)
	rivals := slices.DeleteFunc(slices.Clone(measured), func(m Measurement) bool { return !m.IsSure })
	if len(rivals) == 0 && miss > 1 {
		rivals, measure, miss = measured, func(m Measurement) float64 { return m.Seconds }, 1
	}
	if len(rivals) == 0 {
		return -1
	}
	best := slices.MinFunc(rivals, func(a, b Measurement) int { return cmp.Compare(measure(a), measure(b)) })
	if max(1, measure(named)/measure(best))*miss <= ClearLoss {
		return -1
	}
	return slices.Index(measured, best)
}
