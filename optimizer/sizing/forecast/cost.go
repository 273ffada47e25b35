package forecast

import (
	"cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// CostUSD returns the cost of a typical run; nil is unknown.
func (f *Forecaster) CostUSD(c model.Configuration) *float64 {
	return f.job.Price(c, f.Held(c), f.Of(c).Seconds)
}

// Cost compares configurations: in USD, or else in node-seconds of the job's own machine type, weighted by Slurm's bill.
func (f *Forecaster) Cost(c model.Configuration) float64 {
	cost, known := f.costs[c]
	if !known {
		cost = f.CostAt(c)(f.Of(c).Seconds)
		f.costs[c] = cost
	}
	return cost
}

// CostAt returns [Forecaster.Cost] as a function of the runtime.
func (f *Forecaster) CostAt(c model.Configuration) func(seconds float64) float64 {
	held, cores := f.Held(c), f.relativeCores(c)*f.job.BillingFactor(c)
	return func(seconds float64) float64 {
		if usd := f.job.Price(c, held, seconds); usd != nil {
			return *usd
		}
		return held * seconds * cores
	}
}

// relativeCores returns the vCPUs of a configuration's machine type, relative to those of the job's own; 1 if either is unknown.
func (f *Forecaster) relativeCores(c model.Configuration) float64 {
	vcpus, own := f.job.Machine(c).VCPUs, f.job.Machine(f.job.Own()).VCPUs
	if vcpus == 0 || own == 0 {
		return 1
	}
	return vcpus / own
}

// Held returns the mean number of workers that a typical run is billed for.
func (f *Forecaster) Held(c model.Configuration) float64 {
	j := f.job
	if j.Runs() == 0 || !j.Latest.Dynamic() && j.Tried(c) == 0 {
		return float64(c.ScaleOut)
	}
	a := f.nearest(c)
	runs := calc.Filter(a.runs, j.AllocatedAsNow)
	if len(runs) == 0 {
		a, runs = f.nearest(j.Current()), []*history.Run{j.Latest}
	}
	slowdown := f.Of(c).Seconds / a.seconds
	return stats.Mean(calc.Map(calc.Last(runs, params.RecentRuns), func(r *history.Run) float64 { return f.HeldBy(r, c, slowdown) }))
}

// HeldBy returns the mean number of workers of a stored run on a configuration that slows it by a factor.
// A run under an earlier allocation policy is taken to hold what a typical one does now.
func (f *Forecaster) HeldBy(r *history.Run, c model.Configuration, slowdown float64) float64 {
	if !f.job.AllocatedAsNow(r) {
		return f.Held(c)
	}
	size, factor := float64(c.ScaleOut), f.job.VCPUs(c)/f.job.VCPUs(r.Configuration)
	share := cmp.Or(r.HeldShare, 1)
	if r.StatesMaximum() && r.Configuration != c {
		if held, isKnown := f.heldUnderMaximum(c); isKnown {
			return held
		}
	}
	switch {
	case !r.Dynamic():
		return size
	case !f.job.Logged():
		// Nothing shows that the run ever reached its maximum, so another maximum saves none of its vCPU time.
		return size * min(1, share*max(1, 1/(factor*slowdown)))
	case factor >= 1 || !r.Logged():
		return size * share * r.UsedFactor(factor) / factor
	}
	// A lower maximum cuts off the peaks, and the extra time is spent at that maximum.
	below := share / factor * r.Log.HeldBelow(r.UsedFactor(factor)*float64(r.Log.Cluster.MaxExecutors))
	return size * min(1, (below+max(0, slowdown-1))/max(1, slowdown))
}

// heldUnderMaximum returns the mean number of workers, by interpolating their billed time between the maxima that the
// job has run with. Above them, it is known only if the job does not use the largest.
func (f *Forecaster) heldUnderMaximum(c model.Configuration) (held float64, isKnown bool) {
	below, above := f.anchorsAround(c, func(a *anchor) bool { return a.on.MachineType == c.MachineType })
	if below == nil {
		return 0, false
	}
	heldOn := func(a *anchor) float64 {
		return stats.Mean(calc.Map(calc.Last(a.runs, params.RecentRuns), (*history.Run).MeanScaleOut))
	}
	workerSeconds := heldOn(below) * below.seconds
	switch {
	case below.on == c:
		return heldOn(below), true
	case above != nil:
		position := float64(c.ScaleOut-below.on.ScaleOut) / float64(above.on.ScaleOut-below.on.ScaleOut)
		workerSeconds += position * (heldOn(above)*above.seconds - workerSeconds)
	case !history.Latest(below.runs).LeavesMaximumUnused():
		return 0, false
	}
	return min(float64(c.ScaleOut), workerSeconds/f.Of(c).Seconds), true
}
