package forecast

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
)

const (
	// inputSlopeSD is the error of a size's runtime per unit of ln(input) that it is extrapolated over.
	inputSlopeSD = 0.15
	maxAnchors   = 128
	// outlierFactor is beyond the slowdown of a memory cliff.
	outlierFactor = 50
	// A cliff is one-sided: less memory never speeds a job up, and more never slows it down. These
	// are standard deviations of log runtime per unit of vCPUs per GiB.
	starvedSD, relievedSD = 0.3, 0.7
	// resizedSD is that of a slowdown, per squared log distance from the node sizes that were tried.
	resizedSD = 0.05
)

// own returns the process through the tried configurations.
func (f *Forecaster) own() *process {
	if f.count != nil {
		return f.count
	}
	anchors := slices.SortedStableFunc(slices.Values(f.anchors), func(a, b *anchor) int {
		return cmp.Compare(calc.LogDistance(f.job.Cores(a.on), f.job.Cores(f.job.Own())), calc.LogDistance(f.job.Cores(b.on), f.job.Cores(f.job.Own())))
	})
	anchors = anchors[:min(len(anchors), maxAnchors)]
	distances := seq.Map(anchors, func(a *anchor) float64 {
		return slices.Min(seq.Map(f.job.On(a.on), func(r *history.Run) float64 { return calc.LogDistance(r.Input(), f.job.Input()) }))
	})
	deviations := seq.Map(anchors, func(a *anchor) float64 { return math.Log(a.seconds) - f.prior(f.site(a.on)) })
	sds, closest, usual := make([]float64, len(anchors)), slices.Min(distances), seq.Median(deviations, func(d float64) float64 { return d })
	for i, a := range anchors {
		sds[i] = math.Hypot(max(a.sd, 0.01), inputSlopeSD*(distances[i]-closest))
		if len(anchors) > 2 { // one hung run must not distort its neighbours
			sds[i] += max(0, math.Abs(deviations[i]-usual)-math.Log(outlierFactor))
		}
	}
	f.count = newProcess(seq.Map(anchors, func(a *anchor) site { return f.site(a.on) }), deviations, sds)
	return f.count
}

// extrapolate predicts the median runtime on an untried configuration from the tried ones.
func (f *Forecaster) extrapolate(c model.Configuration) scaling.Estimate {
	to := f.site(c)
	mean, variance := f.own().at(to)
	return f.withCliffs(c, calc.Widen(calc.Exactly(calc.Possible(math.Exp(f.prior(to)+mean))), calc.Z90*math.Sqrt(variance)))
}

// onType converts an estimate for the machine type of an anchor, at the vCPUs of c, to the type of c.
func (f *Forecaster) onType(e scaling.Estimate, a *anchor, c model.Configuration) scaling.Estimate {
	if a.on.MachineType == c.MachineType || f.job.SameExecutorCores(a.on, c) {
		return e
	}
	to := f.site(c)
	from := f.site(a.on).sized(to.cores)
	mean, variance, _ := f.own().between(from, to)
	return f.withCliffs(c, calc.Widen(calc.Times(e, math.Exp(f.prior(to)-f.prior(from)+mean)), calc.Z90*math.Sqrt(variance)))
}

// withCliffs widens one side of an estimate if a configuration has less or more memory per vCPU
// than all that the job has completed on, or nodes of another size.
func (f *Forecaster) withCliffs(c model.Configuration, e scaling.Estimate) scaling.Estimate {
	tried, load := seq.Map(f.anchors, func(a *anchor) float64 { return f.job.CoresPerGiB(a.on) }), f.job.CoresPerGiB(c)
	if less := load - slices.Max(tried); less > 0 && !f.FitsMemory(c) {
		e.High = calc.Widen(e, calc.Z90*starvedSD*less).High
	}
	if far := slices.Min(seq.Map(f.anchors, func(a *anchor) float64 { return calc.LogDistance(f.job.Machine(a.on).VCPUs, f.job.Machine(c).VCPUs) })); far > 0 {
		e.High = calc.Widen(e, calc.Z90*resizedSD*far*far).High
	}
	if more := slices.Min(tried) - load; more > 0 && (!f.HasStages() || f.memory.Bound()) {
		from, to := f.site(f.nearest(c).on), f.site(c)
		more *= 1 - f.vote(func(s sibling) (float64, bool) {
			_, _, known := s.process.between(from.sized(to.cores), to)
			return known, known >= minKnown
		})
		e.Low = calc.Widen(e, calc.Z90*relievedSD*more).Low
	}
	return e
}
