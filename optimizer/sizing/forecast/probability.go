package forecast

import (
	"math"

	"gonum.org/v1/gonum/stat/distuv"

	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// gainQuantiles is the number of quantiles over which a gain is averaged.
const gainQuantiles = 50

// errorDistribution is that of a forecast's error in log runtime. Each side is scaled to the forecast's 80% interval.
type errorDistribution struct {
	freedom, p90 float64
	// quantiles are evenly spaced in probability, in units of p90.
	quantiles [gainQuantiles]float64
}

var triedErrors, untriedErrors = studentErrors(params.TriedFreedom), studentErrors(params.UntriedFreedom)

func studentErrors(freedom float64) *errorDistribution {
	t := distuv.StudentsT{Sigma: 1, Nu: freedom}
	d := &errorDistribution{freedom: freedom, p90: t.Quantile(0.9)}
	for k := range d.quantiles {
		d.quantiles[k] = t.Quantile((float64(k)+0.5)/gainQuantiles) / d.p90
	}
	return d
}

func (f Forecast) errors() *errorDistribution {
	if f.Source == FromRuns {
		return triedErrors
	}
	return untriedErrors
}

// Within returns the probability that a run succeeds within a time, given one of the forecast's 80% intervals.
func (f Forecast) Within(e scaling.Estimate, seconds float64) float64 {
	if math.IsInf(seconds, 1) {
		return 1 - f.Risk
	}
	bound := e.High
	if seconds < e.Seconds {
		bound = e.Low
	}
	d := predict.Distribution{LogMedian: math.Log(e.Seconds), Scale: max(calc.LogDistance(bound, e.Seconds), 1e-6) / f.errors().p90, Freedom: f.errors().freedom}
	return (1 - f.Risk) * d.Within(seconds)
}

// Gain returns the expected improvement of a trial, which is adopted only if its typical runtime
// turns out to be within a limit and to be an improvement.
func (f Forecast) Gain(limit float64, improvement func(seconds float64) float64) float64 {
	return (1 - f.Risk) * f.Mean(func(seconds float64) float64 {
		if seconds > limit {
			return 0
		}
		return max(0, improvement(seconds))
	})
}

// Mean returns the expectation of a function of the typical runtime.
func (f Forecast) Mean(of func(seconds float64) float64) (mean float64) {
	below, above := calc.LogDistance(f.Typical.Low, f.Seconds), calc.LogDistance(f.Typical.High, f.Seconds)
	for _, z := range f.errors().quantiles {
		mean += of(f.Seconds*math.Exp(below*min(z, 0)+above*max(z, 0))) / gainQuantiles
	}
	return mean
}

// Exceeds returns the probability that a run takes longer than a limit, if the typical runtime were known.
func (f Forecast) Exceeds(typicalSeconds, limit float64) float64 {
	return distuv.UnitNormal.CDF(math.Log(typicalSeconds/limit) * calc.Z90 / max(f.variation, 1e-6))
}

// Revealed returns the forecast that one run will lead to. Its typical interval is that of the median after the
// run, which is narrower the noisier runs are. The doubt that remains is part of its variation.
func (f Forecast) Revealed() Forecast {
	doubt := calc.LogDistance(f.Typical.High, f.Typical.Low) / 2
	share := doubt / max(math.Hypot(doubt, f.variation), 1e-6)
	f.Typical.Low = f.Seconds * math.Pow(f.Typical.Low/f.Seconds, share)
	f.Typical.High = f.Seconds * math.Pow(f.Typical.High/f.Seconds, share)
	f.variation = math.Hypot(f.variation, share*f.variation)
	return f
}
