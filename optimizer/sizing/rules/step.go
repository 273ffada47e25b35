package rules

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// step limits how far one change goes from what has worked.
func (k *Checker) step(c model.Configuration) string {
	switch {
	case k.job.Proven(c):
		return ""
	case !k.job.InProduction() && k.job.Deadline > 0 && k.forecasts.Framework().Style == model.ComputeBound:
		return cmp.Or(k.risksMemory(c), k.passesUpturn(c))
	case !k.job.InProduction():
		return k.risksMemory(c)
	}
	return cmp.Or(k.shrinksTooFar(c), k.growsTooFar(c), k.outrunsMeasurements(c), k.passesUpturn(c), k.growsOnHearsay(c), k.nearsFailure(c), k.skipsRetest(c))
}

// leap makes even a search approach the sizes on which related jobs failed in limited steps. A peer
// that reports false failures can therefore slow a search, but cannot hide a size from it.
func (k *Checker) leap(c model.Configuration) string {
	if k.job.Proven(c) || k.shrinksTooFar(c) == "" || k.forecasts.Of(c).Cliff != forecast.Failures {
		return ""
	}
	return forecast.Failures.Warning()
}

// risksMemory is the only limit on a step of a job with profiling runs. It may shrink as far as
// related jobs have tested, and otherwise like a job in production.
func (k *Checker) risksMemory(c model.Configuration) string {
	switch {
	case k.forecasts.Of(c).Cliff == forecast.Failures:
		return forecast.Failures.Warning()
	case k.forecasts.CliffTested(c):
		return ""
	}
	return k.shrinksTooFar(c)
}

// workedMemory returns the minimum total memory, in GiB, that has sufficed for the peak input. A
// run with other input counts in proportion.
func workedMemory(j *facts.Job) float64 {
	worked := j.MemoryGiB(j.Own())
	for _, r := range calc.Filter(j.Window, j.StillValid) {
		growth := calc.Ratio(j.PeakInput, r.Input())
		if calc.LogDistance(growth, 1) <= math.Log(params.MaxInputGrowth) {
			growth = 1
		}
		worked = min(worked, j.MemoryGiB(r.Configuration)*growth)
	}
	return worked
}

// shrinksTooFar guards against memory cliffs. A trial at most halves the memory per input byte that
// has worked, or quarters it if stages show no caching or spill. Several organisations' runs do the
// same, or lift the limit if their inputs are known. They do not count if the job has logs of its own to
// judge by, or if tuning acts on it unattended. On the same terms, a compute-bound job has no limit.
func (k *Checker) shrinksTooFar(c model.Configuration) string {
	precedent := forecast.NoPrecedent
	if !k.job.Tuned() && !k.job.Logged() {
		cachesNothing := k.forecasts.Framework().Style == model.ComputeBound
		if cachesNothing && k.forecasts.Of(c).Cliff == forecast.NoCliff {
			return ""
		}
		precedent = k.forecasts.PrecedentFor(c)
	}
	if precedent == forecast.PerInputByte {
		return ""
	}
	factor, part := float64(params.MaxMemoryStep), "half"
	if needsLittle := k.forecasts.HasStages() && !k.use.Bound(); needsLittle || precedent == forecast.AtUnknownInput {
		factor, part = scaling.MaxFactor, "a quarter"
	}
	if c.MachineType != k.job.Own().MachineType {
		factor *= params.NominalMemory
	}
	if factor*k.job.MemoryGiB(c) >= k.workedGiB*(1-calc.Epsilon) {
		return ""
	}
	reason := "it has less than " + part + " of the memory that has worked"
	if !k.job.History.Since.IsZero() {
		reason += " since the baseline changed"
	}
	return reason
}

// growsTooFar limits growth, unless the user asks about a given input or a target that the job misses.
// Tuning acts unattended, so it goes further only up to a size that the job's search has measured, or that the user listed.
func (k *Checker) growsTooFar(c model.Configuration) string {
	j := k.job
	if j.Cores(c) <= scaling.MaxFactor*j.Cores(j.Own()) || k.searchReached(c) || k.ListedForLateJob(c) {
		return ""
	}
	if k.HasOutgrownBaseline() && j.Cores(c) <= scaling.MaxFactor*j.Cores(j.Current()) {
		return ""
	}
	requested := j.InputBytes > 0 || j.Deadline > 0 && k.Inadequate(j.Own())
	if requested && !j.Tuned() {
		return ""
	}
	return fmt.Sprintf("it is over %d times the job's own size", scaling.MaxFactor)
}

// outrunsMeasurements limits how far a tuned, compute-bound job goes beyond its largest size: to twice what
// linear scaling needs for the target, unless no nearer size is listed. Such a job can be far slower on too many nodes.
func (k *Checker) outrunsMeasurements(c model.Configuration) string {
	j := k.job
	if !j.Tuned() || j.Deadline == 0 || k.forecasts.Framework().Style != model.ComputeBound {
		return ""
	}
	if isSureAdvice := j.Stance != facts.Experimental && k.InTime(c) >= j.Confidence; isSureAdvice {
		return ""
	}
	largest := k.largestTried()
	lateness := max(1, k.forecasts.Of(largest).Seconds/j.ApplicationSeconds())
	listed := j.History.Goal.Searched.Listed
	isNearer := func(other model.Configuration) bool {
		return j.Cores(largest) < j.Cores(other) && cluster.Smaller(other, c)
	}
	isNextListed := listed.ListsNodes() && !slices.ContainsFunc(listed.On(c.MachineType), isNearer)
	if isNextListed || j.Cores(c) <= params.MaxUnprovenGrowth*lateness*j.Cores(largest) {
		return ""
	}
	return fmt.Sprintf("the job may stop scaling above %s, so a smaller step comes first", largest)
}

// ListedForLateJob reports whether the user listed a larger size for the job's search, and the job's own size is usually late.
func (k *Checker) ListedForLateJob(c model.Configuration) bool {
	j, listed := k.job, k.job.History.Goal.Searched.Listed
	if isListed := listed.ListsNodes() && listed.Admits(c); !isListed || !j.InProduction() {
		return false
	}
	knowsType := j.TriedType(c) || listed.NamesType(c.MachineType)
	return knowsType && j.Grows(c) && k.forecasts.Of(j.Own()).Seconds > j.ApplicationSeconds()
}

// searchReached reports whether a trial has completed on c or on a larger size.
func (k *Checker) searchReached(c model.Configuration) bool {
	return slices.ContainsFunc(k.job.History.Runs, func(r *history.Run) bool {
		if !r.Trial || !r.Completed() {
			return false
		}
		return c == r.Configuration || cluster.Smaller(c, r.Configuration)
	})
}

// growsOnHearsay keeps one related job with a memory cliff from multiplying this one's size. More
// than doubling a job to save money needs its own stages, or several organisations.
func (k *Checker) growsOnHearsay(c model.Configuration) string {
	j := k.job
	largest := k.largestTried()
	doubled := cluster.Resized(largest, params.MaxUnprovenGrowth*largest.ScaleOut)
	if j.Cores(c) <= j.Cores(doubled) || k.forecasts.HasStages() {
		return ""
	}
	savesMoney := k.forecasts.Cost(c) < max(k.forecasts.Cost(j.Own()), k.forecasts.Cost(doubled))
	if !savesMoney || k.forecasts.Witnesses(c) >= params.SeveralOrganisations {
		return ""
	}
	if neededForDeadline := k.Inadequate(j.Own()) && k.Inadequate(doubled); neededForDeadline {
		return ""
	}
	return fmt.Sprintf("it more than doubles the job, which needs a smaller trial first or the runs of %d organisations", params.SeveralOrganisations)
}

func (k *Checker) largestTried() model.Configuration {
	return calc.MinBy(k.job.TriedSizes, func(c model.Configuration) float64 { return -k.job.Cores(c) })
}
