package rules

import (
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// passesUpturn keeps a job from growing beyond its largest size if that has been slower than a smaller one.
// Forecasts assume that more nodes never hurt, which is false for a job that mostly communicates.
func (k *Checker) passesUpturn(c model.Configuration) string {
	j := k.job
	tried := calc.Filter(j.TriedSizes, func(size model.Configuration) bool { return size.MachineType == c.MachineType })
	if len(tried) == 0 {
		return ""
	}
	largest := calc.MinBy(tried, func(size model.Configuration) float64 { return -j.Cores(size) })
	if !cluster.Smaller(largest, c) {
		return ""
	}
	onLargest := k.withPresentInput(largest)
	needed, isComputeBound := params.MinRepeats, k.forecasts.Framework().Style == model.ComputeBound
	if isComputeBound { // such jobs often have an upturn
		needed = 1
	}
	if len(onLargest) < needed {
		return ""
	}
	first, bestSeconds := onLargest[0], slices.Min(calc.Map(onLargest, (*history.Run).AdjustedSeconds))
	// An earlier run may only have had less to do.
	isContemporary := func(r *history.Run) bool { return r.Start.After(first.Start) || r.Trial && first.Trial }
	for _, smaller := range tried {
		runs := calc.Filter(k.withPresentInput(smaller), isContemporary)
		if len(runs) > 0 && bestSeconds > params.ClearlySlower*calc.Median(runs, (*history.Run).AdjustedSeconds) {
			return fmt.Sprintf("the job is already slower on %s than on %s", largest, smaller)
		}
		if isComputeBound && k.gainsNothingFromDoubling(smaller, largest, bestSeconds) {
			return fmt.Sprintf("the job is no faster on %s than on %s", largest, smaller)
		}
	}
	return ""
}

// gainsNothingFromDoubling reports whether a job that was late on a size has been no faster on twice as many vCPUs.
func (k *Checker) gainsNothingFromDoubling(from, to model.Configuration, seconds float64) bool {
	runs := k.withPresentInput(from)
	if len(runs) == 0 || k.job.Cores(to) < params.MaxUnprovenGrowth*k.job.Cores(from) {
		return false
	}
	latest := runs[len(runs)-1]
	if !k.job.InProduction() { // a single trial must gain more than its noise
		return latest.Adjusted > k.job.ApplicationSeconds() && seconds*math.Exp(params.UsualNoise) >= latest.Adjusted
	}
	return latest.Late && seconds >= latest.Adjusted
}

// withPresentInput returns the completed runs on a configuration that had about the input to plan for,
// since tuning was last resumed.
func (k *Checker) withPresentInput(c model.Configuration) []*history.Run {
	j := k.job
	return calc.Filter(history.Completed(j.On(c)), func(r *history.Run) bool { return !r.Forgiven && j.Similar(r) && r.Covers(j.Input()) })
}
