package rules

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// nearsFailure lets a trial go at most halfway from the sizes that work to one that failed, from above or below.
// The job's limit may be anywhere between them.
func (k *Checker) nearsFailure(c model.Configuration) string {
	for _, r := range k.rejections {
		if r.Outcome == model.OK || r.Configuration.MachineType != c.MachineType {
			continue
		}
		if k.nearsFromAbove(c, r) || k.nearsFromBelow(c, r) {
			return "it is over halfway to a size that did not work: " + Describe(r)
		}
	}
	return ""
}

func (k *Checker) nearsFromAbove(c model.Configuration, failed *history.Run) bool {
	failedGiB := k.job.MemoryGiB(failed.Configuration)
	return failedGiB < k.workedGiB && k.job.MemoryGiB(c) < (failedGiB+k.workedGiB)/2
}

// nearsFromBelow covers a job that fails on too many nodes, for example because its database limits the connections.
// Halfway is the geometric mean, since the first step up can be large. The next possible size is always near enough.
func (k *Checker) nearsFromBelow(c model.Configuration, failed *history.Run) bool {
	j, largest := k.job, k.largestTried()
	mayBeTooLarge := failed.LostUnexplained() && cluster.Smaller(largest, failed.Configuration) && len(j.Losses()) == 0
	halfway := math.Sqrt(float64(largest.ScaleOut) * float64(failed.Configuration.ScaleOut))
	if !mayBeTooLarge || float64(c.ScaleOut) <= halfway {
		return false
	}
	for nodes := largest.ScaleOut + 1; nodes < c.ScaleOut; nodes++ {
		if nearer := cluster.Resized(c, nodes); j.Listed.Admits(nearer) && j.WhyImpossible(nearer) == "" {
			return true
		}
	}
	return false
}

// skipsRetest keeps a trial from going beyond a size that is due for its second test. A failure out there would
// leave that size in doubt. A size that is next to one that works is not worth a trial of its own.
func (k *Checker) skipsRetest(c model.Configuration) string {
	for _, r := range k.retests {
		lost := r.Configuration
		isSmaller := func(other model.Configuration) bool { return cluster.Smaller(other, lost) }
		isLarger := func(other model.Configuration) bool { return cluster.Smaller(lost, other) }
		isAdjacent := func(other model.Configuration) bool {
			fewer, more := min(other.ScaleOut, lost.ScaleOut), max(other.ScaleOut, lost.ScaleOut)
			return float64(more) <= params.AdjacentSize*float64(fewer)
		}
		worked := calc.Filter(k.job.TriedSizes, func(tried model.Configuration) bool { return tried.MachineType == lost.MachineType })
		isBeyond := isSmaller(c) && calc.All(worked, isLarger) || isLarger(c) && calc.All(worked, isSmaller)
		if isBeyond && len(worked) > 0 && !slices.ContainsFunc(worked, isAdjacent) {
			return Describe(r) + ", which is tested again first"
		}
	}
	return ""
}
