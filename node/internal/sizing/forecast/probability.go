package forecast

import (
	"math"

	"gonum.org/v1/gonum/stat/distuv"

	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// gainQuantiles is the number of quantiles over which a gain is averaged.
const gainQuantiles = 50

// The 90th percentiles of the distributions of errors.
var (
	triedP90   = distuv.StudentsT{Sigma: 1, Nu: params.TriedFreedom}.Quantile(0.9)
	untriedP90 = distuv.StudentsT{Sigma: 1, Nu: params.UntriedFreedom}.Quantile(0.9)
)

// Within returns the probability that a run succeeds within a time, given one of the forecast's 80% intervals.
func (f Forecast) Within(e scaling.Estimate, seconds float64) float64 {
	if math.IsInf(seconds, 1) {
		return 1 - f.Risk
	}
	freedom, p90 := float64(params.UntriedFreedom), untriedP90
	if f.Source == FromRuns {
		freedom, p90 = params.TriedFreedom, triedP90
	}
	bound := e.High
	if seconds < e.Seconds {
		bound = e.Low
	}
	d := predict.Distribution{LogMedian: math.Log(e.Seconds), Scale: max(calc.LogDistance(bound, e.Seconds), 1e-6) / p90, Freedom: freedom}
	return (1 - f.Risk) * d.Within(seconds)
}

// Gain returns the expected improvement of a trial, which is adopted only if its typical runtime
// turns out to be within a limit and to be an improvement.
func (f Forecast) Gain(limit float64, improvement func(seconds float64) float64) (gain float64) {
	below, above := calc.LogDistance(f.Typical.Low, f.Seconds)/calc.Z90, calc.LogDistance(f.Typical.High, f.Seconds)/calc.Z90
	for k := range gainQuantiles {
		z := distuv.UnitNormal.Quantile((float64(k) + 0.5) / gainQuantiles)
		if seconds := f.Seconds * math.Exp(below*min(z, 0)+above*max(z, 0)); seconds <= limit {
			gain += max(0, improvement(seconds)) / gainQuantiles
		}
	}
	return (1 - f.Risk) * gain
}
