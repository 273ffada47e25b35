package ensemble

import (
	"math"
	"slices"
)

// MemoryCliff is what related jobs met when their memory per input byte fell.
type MemoryCliff struct {
	// Slowdown is in log runtime, beyond that of linear scaling. Risk is the probability of failure.
	Slowdown, Risk float64
	// SlowdownCredits and RiskCredits are empty where the figure is 0.
	SlowdownCredits, RiskCredits []Credit
}

// Cliff returns what related jobs met on a step like that from one cluster to another. There is
// none if the job has completed with as little memory.
func (f *Forecaster) Cliff(from, to Cluster) (out MemoryCliff) {
	before, after := f.site(from).memory, f.site(to).memory
	if slices.ContainsFunc(f.own.sites, func(s site) bool { return s.memory <= after }) {
		return out
	}
	var slowdowns, risks []opinion
	for _, r := range f.relatives() {
		if _, low, found := memoryStep(r.points, before, after); found {
			risks = append(risks, opinion{relative: r, known: 1})
			if low.failed {
				risks[len(risks)-1].value = sharedFailure
			}
		}
		// On one machine type, its speed cancels.
		onType := r.onType[nearestInMemory(r.points, after).machineType]
		if high, low, found := memoryStep(onType, before, after); found && !low.failed {
			beyondLinear := low.logRuntime - high.logRuntime - (high.cores - low.cores)
			slowdowns = append(slowdowns, opinion{r, min(beyondLinear, maxCliff), 1})
		}
	}
	out.Slowdown, out.SlowdownCredits = vote(slowdowns, minCliff)
	out.Risk, out.RiskCredits = vote(risks, 0)
	return out
}

// vote returns the opinions' centre, shrunk towards 0 while they are few. Up to a threshold it is 0.
func vote(opinions []opinion, threshold float64) (float64, []Credit) {
	if len(opinions) == 0 {
		return 0, nil
	}
	p := newPanel(opinions)
	if trust := p.trust(1); trust*p.centre > threshold {
		return trust * p.centre, p.credits(trust)
	}
	return 0, nil
}

// memoryStep returns the points nearest to two amounts of log memory, if they are a comparable step down.
func memoryStep(points []relativePoint, before, after float64) (high, low relativePoint, found bool) {
	high, low = nearestInMemory(points, before), nearestInMemory(points, after)
	startsNearby := math.Abs(high.memory-before) <= math.Ln2
	return high, low, startsNearby && !high.failed && low.memory < high.memory
}

func nearestInMemory(points []relativePoint, memory float64) relativePoint {
	nearest := 0
	for i := range points {
		if math.Abs(points[i].memory-memory) < math.Abs(points[nearest].memory-memory) {
			nearest = i
		}
	}
	return points[nearest]
}

// Managed counts the organisations with a job that completed with as little memory as a cluster
// has, both per input byte and per vCPU.
func (f *Forecaster) Managed(c Cluster) int {
	to := f.site(c)
	asLittle := func(p relativePoint) bool {
		return p.memory <= to.memory+memoryTolerance && p.memory-p.cores <= to.memory-to.cores+memoryTolerance
	}
	return f.organisations(func(r *relative) bool { return r.scaled && r.completed(asLittle) })
}

// Tested reports whether a related job completed with as little memory per input byte as a cluster
// has, and with more. Its scaling then shows whether it was short of memory there.
func (f *Forecaster) Tested(c Cluster) bool {
	limit := f.site(c).memory + memoryTolerance
	asLittle := func(p relativePoint) bool { return p.memory <= limit }
	more := func(p relativePoint) bool { return p.memory > limit }
	return f.organisations(func(r *relative) bool { return r.scaled && r.completed(asLittle) && r.completed(more) }) > 0
}
