package forecast

import (
	"math"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// anchor is a configuration on which the job has completed.
type anchor struct {
	on model.Configuration
	// seconds is its typical runtime at the job's input, and sd the uncertainty of its logarithm.
	seconds, sd float64
	// similar are its completed runs with about that input. Without any, seconds is extrapolated.
	similar []*history.Run
	// runs are the similar ones, or else all completed ones.
	runs []*history.Run
	// variation caches [Forecaster.variation].
	variation float64
}

func (f *Forecaster) newAnchor(c model.Configuration) *anchor {
	j := f.job
	a := &anchor{on: c, runs: history.Completed(j.On(c))}
	// The job model pools all allocation policies of a size, but only the present one applies.
	present := calc.Filter(a.runs, j.AllocatedAsNow)
	reallocated := len(present) > 0 && len(present) < len(a.runs)
	if reallocated {
		a.runs = present
	}
	a.similar = calc.Filter(a.runs, j.Similar)
	if len(a.similar) > 0 {
		a.runs = a.similar
	}
	a.seconds = calc.Median(calc.Last(j.WithPresentWork(a.runs), params.RecentRuns), (*history.Run).AdjustedSeconds)
	a.sd = j.Noise() / math.Sqrt(float64(len(a.runs)))
	// A trial is taken as measured. The job model smooths repeated runs, unless the runs with
	// similar input contradict it.
	d, err := f.predict(c)
	if err != nil || reallocated {
		return a
	}
	contradicted := len(a.similar) > 0 && calc.LogDistance(d.Median(), a.seconds) >= params.MaxSmoothing
	if f.known.Parametric != nil || j.Tried(c) > params.MinRepeats && !contradicted {
		a.seconds = d.Median()
	}
	return a
}

// predict asks the parametric model, or else the job model.
func (f *Forecaster) predict(c model.Configuration) (predict.Distribution, error) {
	j := f.job
	if f.known.Parametric != nil {
		if d, err := f.known.Parametric(c); err == nil {
			if j.InputBytes == 0 {
				d.Scale = math.Hypot(d.Scale, j.Spread(0))
			}
			return d, nil
		}
	}
	d, err := j.Predict(c, j.InputBytes)
	d.LogMedian += j.Effect.LogFactor
	return d, err
}

// variation is half the width of the 80% interval of log runtime on a tried configuration.
func (f *Forecaster) variation(a *anchor) float64 {
	if a.variation > 0 {
		return a.variation
	}
	a.variation = math.Hypot(scaling.Noise, calc.Z90*f.job.InputSD())
	// Without repeated runs the job model's noise is only its prior, which stages make unnecessary.
	repeated := f.job.Runs() > len(f.anchors)
	if d, err := f.predict(a.on); err == nil && (repeated || !f.HasStages()) {
		a.variation = math.Log(d.Quantile(0.9)) - d.LogMedian
	}
	return a.variation
}

// nearest returns the anchor from which a configuration is best predicted: one of its machine type,
// then one with a similar input or stages, and of those the nearest in vCPUs.
func (f *Forecaster) nearest(c model.Configuration) *anchor {
	const otherType, otherInput = 100, 20 // above any distance in vCPUs
	return calc.MinBy(f.anchors, func(a *anchor) float64 {
		distance := calc.LogDistance(f.job.Cores(a.on), f.job.Cores(c))
		if a.on.MachineType != c.MachineType {
			distance += otherType
		}
		if f.HasStages() && len(a.similar) == 0 && !f.stages.has(a.on) {
			distance += otherInput
		}
		return distance
	})
}

// MeasurementSD returns the uncertainty of the typical log runtime on a tried configuration.
func (f *Forecaster) MeasurementSD(c model.Configuration) float64 { return f.nearest(c).sd }

// HasSimilarRuns reports whether a tried configuration has completed about the input to plan for.
func (f *Forecaster) HasSimilarRuns(c model.Configuration) bool { return len(f.nearest(c).similar) > 0 }
