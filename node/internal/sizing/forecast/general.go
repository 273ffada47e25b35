package forecast

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/internal/sizing/facts"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// General is the runtime model of a job's algorithm, fitted without the job.
type General struct {
	// Prior has seen none of the job's runs, and Conditioned has seen [GeneralRuns].
	Prior, Conditioned Model
}

// GeneralRuns returns, by machine type, the job's latest runs on each size at the input to plan for.
func GeneralRuns(j *facts.Job) map[string][]predict.Observation {
	out, taken := map[string][]predict.Observation{}, map[model.Configuration]int{}
	for _, r := range slices.Backward(history.Completed(j.Counted)) {
		if c := r.Configuration; taken[c] < params.GeneralModelRuns {
			taken[c]++
			out[c.MachineType] = append(out[c.MachineType], predict.Observation{ScaleOut: c.ScaleOut, RuntimeSeconds: r.Adjusted})
		}
	}
	return out
}

// usableGeneral returns nil for a job in production, whose every command must get the same forecast
// at once. The model knows no failures, so it is not used either once a size mostly fails.
func (f *Forecaster) usableGeneral() *General {
	j := f.job
	if f.known.General == nil || j.InProduction() || !seq.All(j.AttemptedSizes(), j.Reliable) {
		return nil
	}
	return f.known.General()
}

// sharpened replaces a forecast by that of the general model, if that is more precise and consistent
// with it. The second condition bounds the influence of an overconfident model.
func (f *Forecaster) sharpened(c model.Configuration, own Forecast) Forecast {
	if len(f.job.On(c)) > 0 || f.general() == nil {
		return own
	}
	d, err := f.predictGenerally(c)
	if err != nil {
		return own // the model does not cover this machine type
	}
	d.Scale = math.Hypot(d.Scale, f.job.InputSD())
	e := estimateOf(d)
	morePrecise := e.High/e.Low < own.High/own.Low
	consistent := e.Seconds > own.Low && e.Seconds < own.High
	if !morePrecise || !consistent {
		return own
	}
	out := Forecast{Estimate: e, Typical: calc.Narrow(e, calc.Z90*f.job.InputSD()), Risk: own.Risk, Cliff: own.Cliff, Source: FromGeneralModel}
	out.credits = f.ensemble.Cliff(f.cluster(f.nearest(c).on), f.cluster(c)).RiskCredits
	return out
}

// predictGenerally makes the general model pass through the job's current configuration. On machine
// types without runs, its error there is added to both the median and the uncertainty.
func (f *Forecaster) predictGenerally(c model.Configuration) (predict.Distribution, error) {
	g, current := f.general(), f.job.Current()
	measured := math.Log(f.Of(current).Seconds)
	d, err := g.Conditioned(c)
	switch {
	case err != nil:
		return d, err
	case c.MachineType == current.MachineType:
		there, err := g.Conditioned(current)
		d.LogMedian += measured - there.LogMedian
		return d, err
	case !f.job.TriedType(c):
		there, err := g.Prior(current)
		offset := measured - there.LogMedian
		d.LogMedian, d.Scale = d.LogMedian+offset, math.Hypot(d.Scale, offset)
		return d, err
	}
	return d, nil
}
