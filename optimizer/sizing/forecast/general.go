package forecast

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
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

// MayUseGeneral is false for a tuned job, because karasu run waits for no fit and every command must agree with it,
// and for a job whose logs describe it better. The model knows no failures, so it is not used either once a size mostly fails.
func (f *Forecaster) MayUseGeneral() bool {
	j := f.job
	return f.known.General != nil && !j.Tuned() && !j.Logged() && calc.All(j.AttemptedSizes(), j.Reliable)
}

func (f *Forecaster) usableGeneral() *General {
	if !f.MayUseGeneral() {
		return nil
	}
	return f.known.General()
}

// withGeneral mixes a forecast with that of the general model, each weighted by its precision. Both
// precisions change smoothly with the size, so the result is one curve.
func (f *Forecaster) withGeneral(c model.Configuration, own Forecast) Forecast {
	if len(f.job.On(c)) > 0 || f.general() == nil {
		return own
	}
	d, err := f.predictGenerally(c)
	if err != nil {
		return own // the model does not cover this machine type
	}
	typical := estimateOf(d)
	anyRun := calc.Widen(typical, calc.Z90*f.job.InputSD())
	ownVariance, generalVariance := squaredWidth(own.Estimate), squaredWidth(anyRun)
	share := ownVariance / (ownVariance + generalVariance)

	out := own
	out.Estimate, out.Typical = mixture(own.Estimate, anyRun, share), mixture(own.Typical, typical, share)
	if f.job.MemoryGiB(c) < f.job.LeastTriedMemoryGiB() {
		// The model is smooth, so it cannot rule out a memory cliff below the job's runs.
		out.High = max(out.High, out.Seconds*own.High/own.Seconds)
		out.Typical.High = max(out.Typical.High, out.Typical.Seconds*own.Typical.High/own.Typical.Seconds)
	}
	out.GeneralShare, out.credits = share, ensemble.MergeCredits(nil, own.credits, 1-share)
	return out
}

func squaredWidth(e scaling.Estimate) float64 {
	width := math.Log(e.High / e.Low)
	return width * width
}

// mixture matches the moments of a mixture of two log runtimes, of which b has a share. Each side of the
// interval grows with the distance between their medians.
func mixture(a, b scaling.Estimate, share float64) scaling.Estimate {
	apart := math.Log(b.Seconds / a.Seconds)
	between := share * (1 - share) * math.Pow(calc.Z90*apart, 2)
	factor := func(boundA, boundB float64) float64 {
		within := (1-share)*math.Pow(math.Log(boundA/a.Seconds), 2) + share*math.Pow(math.Log(boundB/b.Seconds), 2)
		return math.Exp(math.Sqrt(within + between))
	}
	median := a.Seconds * math.Exp(share*apart)
	return scaling.Estimate{Seconds: median, Low: median / factor(a.Low, b.Low), High: median * factor(a.High, b.High)}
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
