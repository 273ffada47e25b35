package rules

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// cliff keeps a margin from a memory cliff that tuning has met. The cliff moves with each run's
// input, so the next larger size would soon meet it too, even if it has worked so far.
func (k *Checker) cliff(c model.Configuration) string {
	j := k.job
	for _, r := range k.rejections {
		if !r.Chosen || !cluster.Smaller(r.Configuration, c) || !j.Shrinks(c) {
			continue
		}
		growth := max(1, calc.Ratio(j.Input(), r.Input()))
		tooNear := j.MemoryGiB(c) < params.CliffMargin*growth*j.MemoryGiB(r.Configuration)
		if tooNear && k.metCliff(r) {
			return "it is too near to a size that may have had too little memory: " + Describe(r)
		}
	}
	return ""
}

// movedCliff keeps a job from giving up memory that a much larger input may need, judged by a failure with a smaller one.
func (k *Checker) movedCliff(c model.Configuration) string {
	j := k.job
	if j.MemoryGiB(c) >= j.MemoryGiB(j.Own()) {
		return ""
	}
	for _, r := range k.rejections {
		if r.Chosen { // cliff covers the sizes that tuning chose
			continue
		}
		growth := calc.Ratio(j.Input(), r.Input())
		hasNoMorePerByte := j.MemoryGiB(c) <= growth*j.MemoryGiB(r.Configuration)
		isMuchLarger := growth > params.MaxInputGrowth
		if isMuchLarger && hasNoMorePerByte && j.MayHaveLackedMemory(r) {
			return fmt.Sprintf("it has no more memory for this input than %s had when it failed", r.Configuration)
		}
	}
	return ""
}

// metCliff reports whether a bad run points to a lack of memory rather than to a bad day. It ran out,
// took far longer than its input explains, was the first on its size and failed, or repeated a recent one.
func (k *Checker) metCliff(r *history.Run) bool {
	runs := k.job.On(r.Configuration)
	explained := r.Expected.Seconds * r.Expected.Growth(r.Input())
	farSlower := r.Input() > 0 && explained > 0 && r.RuntimeSeconds > params.CliffSlowdown*explained
	failedAtOnce := r.Outcome == model.Failed && runs[0] == r
	repeated := calc.Count(calc.Last(runs, params.UsualRuns), k.speaksAgainstSize) > 1
	return r.RanOutOfMemory() || farSlower || failedAtOnce || repeated
}
