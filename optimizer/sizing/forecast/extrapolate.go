package forecast

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// newEnsemble gives the ensemble the job's tried sizes and the related jobs. It returns the
// related jobs too, in the order of the ensemble's indices.
func (f *Forecaster) newEnsemble() (*ensemble.Forecaster, []search.Support) {
	j := f.job
	supports := f.supports()
	related := calc.Map(supports, func(s search.Support) ensemble.RelatedJob {
		return ensemble.RelatedJob{Owner: s.OwnerID(), Summary: s.Summary}
	})
	target := ensemble.Job{
		Own: f.cluster(j.Own()), Measurements: f.measurements(), InputBytes: j.Input(),
		SameProgram: !j.CoarselyLabelled(), Processor: search.Processor, Tuned: j.Tuned(),
		Style: f.known.Framework.Style, MeasuredInputBytes: j.TypicalInput(),
	}
	e, err := ensemble.NewForecaster(target, related)
	if err != nil { // it cannot fail for one finite measurement, which leaves the prior through the job's own size
		target.Measurements = []ensemble.Measurement{{Cluster: target.Own, LogRuntime: math.Log(calc.Possible(j.Latest.RuntimeSeconds)), SD: params.MinMeasurementSD}}
		e, _ = ensemble.NewForecaster(target, related)
	}
	return e, supports
}

// supports returns the related jobs without the job itself. A runtime model stands in with the
// runtimes that it predicts for the job.
func (f *Forecaster) supports() (out []search.Support) {
	j := f.job
	w := j.Latest.Workload
	w.InputBytes = j.Input()
	for _, s := range f.known.Related {
		if !f.isItself(&s) {
			out = append(out, s.Predicted(w, j.Own(), j.Machine(j.Own()).Resources))
		}
	}
	return out
}

func (f *Forecaster) isItself(s *search.Support) bool {
	return s.Author == "" && s.Summary.Pseudonym == f.job.Latest.Workload.Job
}

// measurements returns the tried sizes, nearest to the job's own first. One that has only run with
// another input is less certain.
func (f *Forecaster) measurements() []ensemble.Measurement {
	j := f.job
	sizeDistance := func(a *anchor) float64 { return calc.LogDistance(j.Cores(a.on), j.Cores(j.Own())) }
	inputDistance := func(a *anchor) float64 {
		return slices.Min(calc.Map(j.On(a.on), func(r *history.Run) float64 { return calc.LogDistance(r.Input(), j.Input()) }))
	}
	anchors := slices.SortedStableFunc(slices.Values(f.anchors), func(a, b *anchor) int { return cmp.Compare(sizeDistance(a), sizeDistance(b)) })
	anchors = calc.First(anchors, params.MaxTriedSizes)
	closest := slices.Min(calc.Map(anchors, inputDistance))
	return calc.Map(anchors, func(a *anchor) ensemble.Measurement {
		sd := math.Hypot(max(a.sd, params.MinMeasurementSD), params.InputSlopeSD*(inputDistance(a)-closest))
		return ensemble.Measurement{Cluster: f.cluster(a.on), LogRuntime: math.Log(a.seconds), SD: sd}
	})
}

func (f *Forecaster) cluster(c model.Configuration) ensemble.Cluster {
	return ensemble.Cluster{Configuration: c, Resources: f.job.Machine(c).Resources}
}

// extrapolate predicts the median runtime on an untried configuration from the tried ones.
func (f *Forecaster) extrapolate(a *anchor, c model.Configuration) (scaling.Estimate, []ensemble.Credit) {
	e := f.ensemble.Runtime(f.cluster(a.on), f.cluster(c))
	median := calc.Exactly(calc.Possible(max(math.Exp(e.Mean), f.floorOfStops(a, c), f.floorOfSpeedUp(a, c))))
	typical := f.coverUpturn(c, calc.Widen(median, calc.Z90*math.Sqrt(e.Variance)))
	return f.withCliffs(a, c, typical), e.Credits
}

// replay predicts the median runtime on an untried configuration from the job's stages. The ensemble
// adds the slowdown of a memory cliff and the effect of the machine type.
func (f *Forecaster) replay(a *anchor, c model.Configuration, cliff ensemble.MemoryCliff) (scaling.Estimate, []ensemble.Credit) {
	granted := f.job.Granted(c)
	replayed := calc.Times(f.stages.predict(granted), a.seconds/f.stages.predict(a.on).Seconds)
	withCliff := calc.Widen(f.respectMeasured(a, granted, replayed), cliff.Slowdown)
	out := calc.Times(withCliff, math.Exp(cliff.Slowdown))
	if a.on.MachineType == c.MachineType || f.job.SameExecutorCores(a.on, c) {
		return out, cliff.SlowdownCredits
	}
	e := f.ensemble.TypeEffect(f.cluster(a.on), f.cluster(c))
	out = calc.Widen(calc.Times(out, math.Exp(e.Mean)), calc.Z90*math.Sqrt(e.Variance))
	return f.withCliffs(a, c, out), averageCredits(e.Credits, cliff.SlowdownCredits)
}

// withCliffs widens one side of an estimate if a configuration has less or more memory per vCPU
// than all that the job has completed on, or nodes of another size.
func (f *Forecaster) withCliffs(a *anchor, c model.Configuration, e scaling.Estimate) scaling.Estimate {
	j := f.job
	tried, load := calc.Map(j.TriedSizes, j.CoresPerGiB), j.CoresPerGiB(c)
	if less := load - slices.Max(tried); less > calc.Epsilon && !f.FitsMemory(c) {
		e.High = calc.Widen(e, calc.Z90*params.StarvedSD*less).High
	}
	nodeDistance := func(tried model.Configuration) float64 {
		return calc.LogDistance(j.Machine(tried).WorkingCores(), j.Machine(c).WorkingCores())
	}
	if far := slices.Min(calc.Map(j.TriedSizes, nodeDistance)); far > 0 {
		e.High = calc.Widen(e, calc.Z90*params.ResizedSD*far*far).High
	}
	mayBeShort := !f.HasStages() || f.memory.Bound()
	if more := slices.Min(tried) - load; more > calc.Epsilon && mayBeShort {
		unknown := 1 - f.ensemble.TypeEffect(f.cluster(a.on), f.cluster(c)).Known
		e.Low = calc.Widen(e, calc.Z90*params.RelievedSD*more*unknown).Low
	}
	return e
}

// HasOtherAccelerators reports whether a configuration has accelerators of a kind on which the job has never completed.
func (f *Forecaster) HasOtherAccelerators(c model.Configuration) bool {
	kind := f.job.KindOfGPU(c)
	return kind != "" && !slices.Contains(calc.Map(f.job.TriedSizes, f.job.KindOfGPU), kind)
}
