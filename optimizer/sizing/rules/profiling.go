package rules

import (
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Setback says that a job with only profiling runs did not complete on a configuration that is about
// as large as c, or larger. It returns "" if there is no such run.
func (k *Checker) Setback(c model.Configuration) string {
	setbacks := k.setbacks(c)
	if len(setbacks) == 0 {
		return ""
	}
	nearest := calc.MinBy(setbacks, func(r *history.Run) float64 { return k.job.MemoryGiB(r.Configuration) })
	if nearest.Outcome == model.Timeout {
		return fmt.Sprintf("the job was stopped on %s, which is no smaller", nearest.Configuration)
	}
	return fmt.Sprintf("the job failed on %s, which has about as much memory or more", nearest.Configuration)
}

// Futility says why the job's failures rule a size out even for a search, or returns "".
// One failure may be chance, so a search may test it. After several, it takes less risk of being too small or too large.
func (k *Checker) Futility(c model.Configuration) string {
	j := k.job
	if j.InProduction() || j.Tried(c) > 0 || !j.HasFailed() {
		return ""
	}
	risk := k.forecasts.OwnFailureRisk(c)
	failures := calc.Count(j.Counted, func(r *history.Run) bool { return r.Outcome == model.Failed })
	isTooLarge := risk.TooLarge >= params.ProbableLimit && !j.IsStudyOfOneSize()
	isBeyondLimit := failures >= params.ConclusiveFailures && (risk.TooSmall >= params.ProbableLimit || isTooLarge)
	if !isBeyondLimit && risk.OfSize() < params.FutileRisk {
		return ""
	}
	return fmt.Sprintf("the job's failures on other sizes make it %.0f%% likely to fail", math.Floor(100*risk.Total))
}

// oversizedInProduction is [Checker.oversized] for a job whose every run matters.
func (k *Checker) oversizedInProduction(c model.Configuration) string {
	if !k.job.InProduction() {
		return ""
	}
	return k.oversized(c)
}

// oversized rules out a size that is as large as several on which the job failed, although it has
// completed only on smaller ones. It guards advice and production, whatever the cause was.
func (k *Checker) oversized(c model.Configuration) string {
	if k.job.Tried(c) > 0 {
		return ""
	}
	above := k.failuresAbove()
	if len(above) < params.ConclusiveFailures {
		return ""
	}
	smallest := calc.MinBy(above, k.job.Cores)
	if k.job.Cores(c) < k.job.Cores(smallest) {
		return ""
	}
	return fmt.Sprintf("the job failed on %s and on larger sizes, and has completed only on smaller ones", smallest)
}

// failuresAbove returns the size of each profiling run that failed with more vCPUs than the job has ever
// completed on, and not for a lack of memory. It needs a job with a completed run.
func (k *Checker) failuresAbove() (sizes []model.Configuration) {
	j := k.job
	worked, inProduction := slices.Max(calc.Map(j.TriedSizes, j.Cores)), j.InProduction()
	for _, r := range j.Counted {
		isProfiling := !inProduction || r.Trial && !r.Forgiven
		failedAbove := r.Outcome == model.Failed && j.Cores(r.Configuration) > worked
		if isProfiling && failedAbove && k.hadAnotherCause(r) {
			sizes = append(sizes, r.Configuration)
		}
	}
	return sizes
}

// setbacks returns the unfinished profiling runs that predict the same end on a configuration.
func (k *Checker) setbacks(c model.Configuration) []*history.Run {
	j := k.job
	if j.Runs() == 0 || j.InProduction() || j.Proven(c) {
		return nil
	}
	return calc.Filter(j.Counted, func(r *history.Run) bool {
		if r.Outcome == model.OK || !k.speaksAgainstSize(r) || k.hadAnotherCause(r) {
			return false
		}
		if r.Outcome == model.Failed {
			return j.MemoryGrowth(r.Configuration, c) < params.CliffMargin
		}
		allowsMoreTime := j.Deadline > r.RuntimeSeconds
		return !allowsMoreTime && k.noLarger(c, r)
	})
}

// hadAnotherCause reports whether the job has completed the input of an unfinished run on a
// configuration that is no larger.
func (k *Checker) hadAnotherCause(unfinished *history.Run) bool {
	return slices.ContainsFunc(k.job.Counted, func(r *history.Run) bool {
		return r.Completed() && r.Covers(unfinished.Input()) && k.noLarger(r.Configuration, unfinished)
	})
}

// noLarger compares a configuration with that of an unfinished run: by memory after a failure,
// and after a timeout also by its size and its kind of GPU, since another kind may be faster.
func (k *Checker) noLarger(c model.Configuration, unfinished *history.Run) bool {
	j, other := k.job, unfinished.Configuration
	mayBeFaster := j.Cores(c) > j.Cores(other) || j.KindOfGPU(c) != j.KindOfGPU(other)
	if unfinished.Outcome == model.Timeout && mayBeFaster {
		return false
	}
	return j.MemoryGrowth(other, c) <= 1
}

// unavailable does not bind the search itself, whose history omits its result.
func (k *Checker) unavailable(c model.Configuration) string {
	if k.job.CannotStart(c) {
		return "the job's search could not start a trial on it, or on a smaller size"
	}
	if refused, found := k.job.RefusedInProduction(c); found {
		return facts.DescribeRefusal(refused)
	}
	return ""
}
