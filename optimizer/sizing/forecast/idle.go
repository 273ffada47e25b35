package forecast

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// IdleFloor returns the runtime that an untried size cannot beat, because the job leaves most cores of a smaller one idle. It is 0 if
// no such size is known, or if a run on more cores than that has been clearly faster all the same.
func (f *Forecaster) IdleFloor(c model.Configuration) (seconds float64) {
	j := f.job
	if len(f.idle) == 0 || len(j.On(c)) > 0 || j.Machine(c).Accelerated {
		return 0
	}
	for _, a := range f.idle {
		isOutranked := slices.ContainsFunc(f.anchors, func(larger *anchor) bool {
			return j.VCPUs(larger.on) > j.VCPUs(a.on) && params.ClearlySlower*larger.seconds < a.seconds
		})
		if j.VCPUs(c) <= j.VCPUs(a.on) || isOutranked {
			continue
		}
		floor := a.seconds
		if c.MachineType != a.on.MachineType { // its cores may be faster
			floor *= math.Exp(f.ensemble.TypeEffect(f.cluster(a.on), f.cluster(c)).Mean)
		}
		if seconds == 0 || floor < seconds {
			seconds = floor
		}
	}
	return seconds
}

// leavesCoresIdle reports whether even the busiest run on a tried size has used only a small share of one node's cores.
// The latest run must show that, since older ones may have been measured in another way.
func (f *Forecaster) leavesCoresIdle(a *anchor) bool {
	node := f.job.Machine(a.on).Resources
	isBusy := func(r *history.Run) bool { // only its allocation shows the CPUs of a machine type that has no name
		return r.BusyCores() >= model.IdleShare*max(f.job.VCPUs(a.on), float64(r.Allocation.CPUs))
	}
	return a.runs[len(a.runs)-1].BusyCoresOfOneNode(node) > 0 && !slices.ContainsFunc(a.runs, isBusy)
}

// withIdleFloor raises a forecast to [Forecaster.IdleFloor].
func (f *Forecaster) withIdleFloor(c model.Configuration, out Forecast) Forecast {
	if factor := f.IdleFloor(c) / out.Seconds; factor > 1 {
		out.Estimate, out.Typical = calc.Times(out.Estimate, factor), calc.Times(out.Typical, factor)
	}
	return out
}
