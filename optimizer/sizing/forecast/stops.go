package forecast

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/stat/distuv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// lateStop is a size above the tried ones on which a compute-bound job was still running when it was predicted to have ended.
type lateStop struct {
	on model.Configuration
	// seconds is the typical runtime of the part of the prediction that lies beyond the stop.
	seconds float64
}

func (f *Forecaster) findLateStops() (out []lateStop) {
	if f.known.Framework.Style != model.ComputeBound {
		return nil
	}
	for _, c := range calc.Filter(f.job.AttemptedSizes(), f.isAboveTried) {
		predicted := f.ensemble.Runtime(f.cluster(f.nearest(c).on), f.cluster(c))
		stop := math.Log(f.longestTimeout(c))
		if predicted.Mean >= stop {
			continue
		}
		sd := max(math.Sqrt(predicted.Variance), params.MinMeasurementSD)
		excess := sd * meanExcess((stop-predicted.Mean)/sd)
		out = append(out, lateStop{c, math.Exp(stop + excess)})
	}
	return out
}

func (f *Forecaster) isAboveTried(c model.Configuration) bool {
	return !slices.ContainsFunc(f.job.TriedSizes, func(tried model.Configuration) bool { return tried == c || cluster.Smaller(c, tried) })
}

// meanExcess returns by how much a standard normal value exceeds z on average, given that it does.
func meanExcess(z float64) float64 {
	const maxZ = 6 // beyond, the tail's probability is imprecise
	z = min(z, maxZ)
	return distuv.UnitNormal.Prob(z)/distuv.UnitNormal.Survival(z) - z
}

// floorOfStops returns the minimum forecast that late stops allow for an untried size; 0 is none. A size is no
// faster than a larger stopped one, unless the anchor is. Beyond one stop the job scales as well as up to it, and beyond
// several not at all.
func (f *Forecaster) floorOfStops(a *anchor, c model.Configuration) (seconds float64) {
	stops := calc.Filter(f.lateStops, func(s lateStop) bool { return s.on.MachineType == c.MachineType })
	if len(stops) == 0 || !f.isAboveTried(c) {
		return 0
	}
	for _, s := range stops {
		exponent := 1.0
		if cluster.Smaller(a.on, s.on) {
			exponent = math.Log(a.seconds/s.seconds) / math.Log(f.job.Cores(s.on)/f.job.Cores(a.on))
		}
		growth := max(1, f.job.Cores(c)/f.job.Cores(s.on))
		seconds = max(seconds, s.seconds/math.Pow(growth, exponent))
	}
	if len(stops) >= params.ConclusiveFailures {
		seconds = max(seconds, calc.MinBy(stops, func(s lateStop) float64 { return s.seconds }).seconds)
	}
	if a.on.MachineType != c.MachineType {
		return seconds
	}
	return min(seconds, a.seconds)
}

// raiseStoppedAnchors covers a tuned job that no longer completes on a size. The job model sees only completed runs, so it
// would take the old runtime there and the new one on a larger size for a job that more nodes slow down.
func (f *Forecaster) raiseStoppedAnchors() {
	j := f.job
	for _, a := range f.anchors {
		now, stop := f.nearest(j.Current()), j.StoppedAfter(a.on)
		linear := now.seconds * j.Cores(now.on) / j.Cores(a.on)
		if cluster.Smaller(now.on, a.on) && f.predatesTimeout(a) && !f.predatesTimeout(now) {
			a.seconds = max(a.seconds, linear)
		}
		if stop <= a.seconds {
			continue
		}
		a.seconds = stop
		if cluster.Smaller(a.on, now.on) {
			// The runtime lies between the stop and what linear scaling implies.
			a.seconds = max(stop, math.Sqrt(stop*linear))
		}
	}
}

// predatesTimeout reports whether the job has outgrown its baseline's time since an anchor's latest run.
func (f *Forecaster) predatesTimeout(a *anchor) bool {
	j := f.job
	return j.StoppedAfter(j.History.Baseline) > 0 && a.runs[len(a.runs)-1].Start.Before(j.Losses()[0].Start)
}
