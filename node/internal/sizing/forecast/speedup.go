package forecast

import (
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// floorOfSpeedUp returns the minimum forecast for a size above a compute-bound job's largest; 0 is none. Its communication
// grows with its nodes, so it scales no better beyond that size than up to it.
func (f *Forecaster) floorOfSpeedUp(largest *anchor, c model.Configuration) float64 {
	j := f.job
	isExtrapolated := largest.on.MachineType == c.MachineType && f.isAboveTried(c)
	if f.known.Framework.Style != model.ComputeBound || !isExtrapolated || largest.stale() {
		return 0
	}
	stepFrom := func(a *anchor) float64 { return j.Cores(largest.on) / j.Cores(a.on) }
	below := seq.Filter(f.anchors, func(a *anchor) bool {
		return cluster.Smaller(a.on, largest.on) && stepFrom(a) >= params.ConclusiveGrowth && !a.stale()
	})
	if len(below) == 0 {
		return 0
	}
	previous := seq.MinBy(below, stepFrom)
	logSpeedUp := math.Log(previous.seconds / largest.seconds)
	exponent := max(0, logSpeedUp/math.Log(stepFrom(previous)))
	return largest.seconds / math.Pow(j.Cores(c)/j.Cores(largest.on), exponent)
}
