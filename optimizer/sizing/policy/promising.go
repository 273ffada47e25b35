package policy

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/failure"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

const (
	// Nothing is known of the scale of a compute-bound job that has only failed, so its trials may differ in price by orders
	// of magnitude. A trial's promise is its probability of success, divided by this power of its vCPUs.
	failureCostPower = 0.2
	// nearlyAsPromising is the share of the best promise that a trial needs.
	nearlyAsPromising = 0.85
	// minRemedy is the probability below which more memory is not considered a remedy.
	minRemedy = 0.001
	// maxFailingGrowth limits the nodes of a trial that is unlikely to work, as a multiple of the fewest that have failed.
	maxFailingGrowth = 16
)

// Promising returns the open sizes that a search should choose from, given the model of the job's failures.
// Until a run has completed, it seeks any size that works. After that, it omits those that the program will reject.
func (p *Planner) Promising(open []model.Configuration, failures *failure.Model) []model.Configuration {
	if len(open) == 0 || !failures.HasFailed() && !failures.PeersFailed() {
		return open
	}
	hasCompleted := p.job.Runs() > 0
	if !hasCompleted && failures.HasFailed() {
		return p.rescues(open)
	}
	accepted := calc.Filter(open, func(c model.Configuration) bool { return failures.Risk(p.sizeOf(c)).Rejected < params.FutileRisk })
	if len(accepted) == 0 && !hasCompleted { // peers alone must not keep a job from its first run
		return open
	}
	if p.job.IsStudy() {
		return p.forStudy(accepted, failures)
	}
	return accepted
}

func (p *Planner) sizeOf(c model.Configuration) failure.Size {
	return failure.Size{Configuration: c, Resources: p.job.Machine(c).Resources}
}

// rescues returns the best sizes for a job that has failed, and has never completed.
func (p *Planner) rescues(open []model.Configuration) []model.Configuration {
	if failure.HasRanks(p.forecasts.Framework()) {
		return p.mostPromising(open, failureCostPower)
	}
	if relieving := p.withMemoryToSpare(open); len(relieving) > 0 {
		return relieving
	}
	if len(p.sizesWith(model.Failed)) <= params.ConclusiveFailures { // the size with the most memory shows whether that was chance
		return []model.Configuration{calc.MinBy(open, func(c model.Configuration) float64 { return -p.job.MemoryGiB(c) })}
	}
	return p.mostPromising(open, 0)
}

func (p *Planner) mostPromising(open []model.Configuration, costPower float64) []model.Configuration {
	return nearlyBest(open, func(c model.Configuration) float64 {
		success := 1 - p.forecasts.FailureRisk(c).Total
		return success / math.Pow(p.job.Cores(c), costPower)
	})
}

func nearlyBest(sizes []model.Configuration, promise func(model.Configuration) float64) []model.Configuration {
	needed := nearlyAsPromising * slices.Max(append(calc.Map(sizes, promise), 0))
	return calc.Filter(sizes, func(c model.Configuration) bool { return promise(c) >= needed })
}

// withMemoryToSpare returns the sizes that may remedy the job's failures even with about half of their memory.
// A data job needs that margin, because it spills and is slow long before it fails.
func (p *Planner) withMemoryToSpare(open []model.Configuration) []model.Configuration {
	return calc.Filter(open, func(c model.Configuration) bool {
		reduced := p.sizeOf(c)
		reduced.Resources.MemoryGiB *= params.NominalMemory / params.RetryGrowth
		return p.forecasts.Failures().Remedies(reduced) >= minRemedy
	})
}

// TooFarAfterFailure returns the open sizes that would make another failure of a compute-bound job too expensive. They have
// several times the nodes and the vCPUs of its largest completed run, or else of its largest attempt. The next size up is always allowed.
func (p *Planner) TooFarAfterFailure(open []model.Configuration) []model.Configuration {
	j := p.job
	if !j.HasFailed() || p.forecasts.Framework().Style != model.ComputeBound {
		return nil
	}
	reached := j.TriedSizes
	if j.Runs() == 0 {
		reached = j.AttemptedSizes()
	}
	reachedNodes := slices.Max(calc.Map(reached, nodesOf))
	maxNodes := scaling.MaxFactor * reachedNodes
	if larger := calc.Filter(open, func(c model.Configuration) bool { return c.ScaleOut > reachedNodes }); len(larger) > 0 {
		maxNodes = max(maxNodes, slices.Min(calc.Map(larger, nodesOf)))
	}
	maxCores := scaling.MaxFactor * slices.Max(calc.Map(reached, j.Cores))
	return calc.Filter(open, func(c model.Configuration) bool { return c.ScaleOut > maxNodes && j.Cores(c) > maxCores })
}

// LargestBeforeGivingUp returns the open size with the most memory, if a job that has only failed should still try it.
// The prior makes a large need unlikely, but does not know that the user expects one of the sizes to work.
func (p *Planner) LargestBeforeGivingUp(open []model.Configuration) (_ model.Configuration, found bool) {
	j, failed := p.job, p.sizesWith(model.Failed)
	if len(failed) == 0 {
		return model.Configuration{}, false
	}
	growth := func(c model.Configuration) float64 {
		return slices.Min(calc.Map(failed, func(from model.Configuration) float64 { return j.MemoryGrowth(from, c) }))
	}
	maxNodes := maxFailingGrowth * slices.Min(calc.Map(failed, nodesOf))
	larger := calc.Filter(open, func(c model.Configuration) bool { return c.ScaleOut <= maxNodes && growth(c) > 1 })
	return calc.MinBy(larger, func(c model.Configuration) float64 { return -growth(c) }), len(larger) > 0
}

func nodesOf(c model.Configuration) int { return c.ScaleOut }
