package forecast

import (
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// floorOfSpeedUp returns the minimum forecast for a size above a compute-bound job's largest; 0 is none. Its communication
// grows with its nodes, so it scales no better beyond that size than up to it.
func (f *Forecaster) floorOfSpeedUp(largest *anchor, c model.Configuration) float64 {
	isExtrapolated := largest.on.MachineType == c.MachineType && f.isAboveTried(c)
	if f.known.Framework.Style != model.ComputeBound || !isExtrapolated || largest.stale() {
		return 0
	}
	previous := f.stepBelow(largest)
	if previous == nil {
		return 0
	}
	return f.continueSpeedUp(previous, largest, c)
}

// stepBelow returns the nearest smaller size that is far enough from an anchor to show how the job scales, or nil.
func (f *Forecaster) stepBelow(large *anchor) *anchor {
	stepFrom := func(a *anchor) float64 { return f.job.Cores(large.on) / f.job.Cores(a.on) }
	below := calc.Filter(f.anchors, func(a *anchor) bool {
		return cluster.Smaller(a.on, large.on) && stepFrom(a) >= params.ConclusiveGrowth && !a.stale()
	})
	if len(below) == 0 {
		return nil
	}
	return calc.MinBy(below, stepFrom)
}

// continueSpeedUp returns the runtime on a size above two measured ones, if the job scales as it does between them.
func (f *Forecaster) continueSpeedUp(small, large *anchor, c model.Configuration) float64 {
	j := f.job
	logSpeedUp := math.Log(small.seconds / large.seconds)
	exponent := max(0, logSpeedUp/math.Log(j.Cores(large.on)/j.Cores(small.on)))
	return large.seconds / math.Pow(j.Cores(c)/j.Cores(large.on), exponent)
}

// respectMeasured corrects a replay from the nearest anchor that promises more than the measured sizes allow. A replay
// keeps the times of tasks, so it misses a bottleneck that they share, such as a database.
func (f *Forecaster) respectMeasured(nearest *anchor, c model.Configuration, replayed scaling.Estimate) scaling.Estimate {
	floor := f.floorOfReplay(nearest, c)
	if floor <= replayed.Seconds {
		return replayed
	}
	out := calc.Times(replayed, floor/replayed.Seconds)
	// The measurements may have been unlucky, so the interval reaches halfway to the replay.
	out.Low = min(out.Low, math.Sqrt(floor*replayed.Seconds))
	return out
}

// floorOfReplay returns the minimum runtime that the measured sizes of an anchor's machine type allow; 0 is none.
func (f *Forecaster) floorOfReplay(nearest *anchor, c model.Configuration) float64 {
	below, above := f.anchorsAround(c, func(a *anchor) bool { return a.on.MachineType == nearest.on.MachineType && !a.stale() })
	if below == nil {
		return 0
	}
	if above != nil {
		return min(below.seconds, above.seconds)
	}
	previous := f.stepBelow(below)
	if previous == nil || !f.refutesReplay(previous, below) {
		return 0
	}
	return f.continueSpeedUp(previous, below, c)
}

// refutesReplay reports whether a step between two measured sizes gained clearly less than a replay expects. A step
// that gains little for a reason that the replay knows, such as an equal number of waves, says nothing of the next.
func (f *Forecaster) refutesReplay(small, large *anchor) bool {
	r := f.stages.near(small.on)
	expected := small.seconds * f.stages.replay(r, large.on).Seconds / f.stages.replay(r, small.on).Seconds
	return math.Log(large.seconds/expected) > calc.Z90*math.Hypot(small.sd, large.sd)
}

// anchorsAround returns the largest eligible anchor with at most the vCPUs of a configuration, and the smallest
// with more. Either may be nil.
func (f *Forecaster) anchorsAround(c model.Configuration, isEligible func(*anchor) bool) (below, above *anchor) {
	for _, a := range f.anchors { // smallest first
		switch {
		case !isEligible(a):
		case f.job.Cores(a.on) <= f.job.Cores(c):
			below = a
		case above == nil:
			above = a
		}
	}
	return below, above
}
