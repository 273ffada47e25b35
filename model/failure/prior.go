package failure

import "math"

// prior has the hypotheses about each constraint and about the background. The weights of each list sum to 1.
type prior struct {
	hypotheses  [constraints][]hypothesis
	backgrounds []background
}

// threshold is the prior of a rule's threshold: a logistic distribution of its binary logarithm, between two exponents.
type threshold struct {
	median, scale float64
	from, to      int
}

var (
	neededMemory        = threshold{median: 5, scale: 2, from: -1, to: 18}
	smallWorkingSet     = threshold{median: 2.5, scale: 1, from: -1, to: 7}
	neededMemoryPerNode = threshold{median: 3, scale: 1, from: -1, to: 12}
	neededMemoryPerRank = threshold{median: 0.5, scale: 1, from: -2, to: 8}
	neededMemoryPerTask = threshold{median: 1.5, scale: 0.7, from: -2, to: 8}
	neededGPUMemory     = threshold{median: 4, scale: 1, from: 0, to: 11}
	neededRanks         = threshold{median: 3, scale: 2, from: 0, to: 14}
	usableRanks         = threshold{median: 5, scale: 1.5, from: 0, to: 18}
	usableRanksPerNode  = threshold{median: 5, scale: 1, from: 0, to: 9}
	usableNodes         = threshold{median: 1, scale: 2, from: 0, to: 10}
)

// neededForInput is the total memory below which a data job fails. That is typically half of its input, if that is known.
func neededForInput(bytes float64) threshold {
	if !(bytes > 0) {
		return threshold{median: 6, scale: 1.2, from: -1, to: 18}
	}
	const log2GiB = 30
	median := math.Log2(bytes/2) - log2GiB
	return threshold{median: min(max(median, 4), 12), scale: 1.1, from: -1, to: 18}
}

// The backgrounds are a reliable job, a flaky one, and one that is broken. A program with ranks may also reject many
// numbers that have no common form, or all but a few.
var (
	backgroundsWithoutRanks = []background{
		{chance: 0.005, weight: 0.895}, {chance: 0.1, weight: 0.05}, {chance: 0.4, weight: 0.005}, {chance: 0.999, weight: 0.05},
	}
	backgroundsWithRanks = []background{
		{chance: 0.03, rejection: 0.015, weight: 0.72}, {chance: 0.15, rejection: 0.015, weight: 0.18}, {chance: 0.999, weight: 0.05},
		{chance: 0.02, rejection: 0.3, weight: 0.04}, {chance: 0.02, rejection: 0.9, weight: 0.01},
	}
)

const (
	// formShare is the prior probability that a program with ranks demands a [numberForm].
	formShare = 0.15
	// rankPerNodeShare is the part of that in which the form concerns the nodes, as with one rank on each.
	rankPerNodeShare = 0.2
	// maxMemoryShare leaves some probability to the other minima, and to none.
	maxMemoryShare = 0.9
	// A job on GPUs mostly lacks their memory, and not the host's. Its model must fit into all GPUs together if it is
	// sharded, and otherwise into each. These are the shares of those two limits.
	totalGPUMemoryShare, memoryPerGPUShare = 0.5, 0.3
)

// priorOf includes limits of GPU memory if onGPUs is true.
func priorOf(job Job, onGPUs bool) prior {
	var p prior
	for c := range p.hypotheses {
		p.hypotheses[c] = []hypothesis{{weight: 1}}
	}
	memoryShare := min(job.MemoryShare, maxMemoryShare)
	if onGPUs {
		p.addThreshold(minimum, totalGPUMemory, neededGPUMemory, totalGPUMemoryShare*memoryShare)
		p.addThreshold(minimum, memoryPerGPU, neededGPUMemory, memoryPerGPUShare*memoryShare)
		memoryShare *= 1 - totalGPUMemoryShare - memoryPerGPUShare
	}
	if job.HasRanks {
		p.addForRanks(memoryShare)
	} else {
		p.addForDataFramework(memoryShare, job.InputBytes)
	}
	return p
}

func (p *prior) addForDataFramework(memoryShare, inputBytes float64) {
	p.addThreshold(minimum, totalMemory, neededForInput(inputBytes), 0.55*memoryShare)
	p.addThreshold(minimum, memoryPerNode, neededMemoryPerNode, 0.05*memoryShare)
	p.addThreshold(minimum, memoryPerRank, neededMemoryPerTask, 0.4*memoryShare)
	p.addThreshold(maximum, ranks, usableRanks, 0.01) // a database, for example, may limit its connections
	p.backgrounds = backgroundsWithoutRanks
}

func (p *prior) addForRanks(memoryShare float64) {
	p.addThreshold(minimum, totalMemory, neededMemory, 0.8*memoryShare)
	p.addThreshold(minimum, memoryPerNode, neededMemoryPerNode, 0.1*memoryShare)
	p.addThreshold(minimum, memoryPerRank, neededMemoryPerRank, 0.1*memoryShare)
	// Such a program cannot spill to disk, so even a small problem needs a few GiB.
	p.addThreshold(minimum, totalMemory, smallWorkingSet, 0.4*(1-memoryShare))
	p.addThreshold(minimum, ranks, neededRanks, 0.04)
	p.addThreshold(maximum, ranks, usableRanks, 0.35)
	p.addThreshold(maximum, ranksPerNode, usableRanksPerNode, 0.08)
	p.addThreshold(maximum, nodes, usableNodes, 0.03)
	for i := range numberForms {
		f := &numberForms[i]
		p.add(hypothesis{rule: &rule{form, ranks, f}, weight: formShare * f.share * (1 - rankPerNodeShare)})
		p.add(hypothesis{rule: &rule{form, nodes, f}, weight: formShare * f.share * rankPerNodeShare})
	}
	p.backgrounds = backgroundsWithRanks
}

// add takes the weight of a hypothesis from the first one, which is that there is no such constraint.
func (p *prior) add(h hypothesis) {
	if !(h.weight > 0) {
		return
	}
	list := p.hypotheses[h.rule.constraint]
	list[0].weight -= h.weight
	h.origin = len(list)
	p.hypotheses[h.rule.constraint] = append(list, h)
}

// addThreshold adds a rule with a probability, as one hypothesis for each doubling of its threshold.
func (p *prior) addThreshold(c constraint, m measure, t threshold, share float64) {
	r := &rule{constraint: c, measure: m}
	cumulative := func(exponent int) float64 { return 1 / (1 + math.Exp((t.median-float64(exponent))/t.scale)) }
	total := cumulative(t.to) - cumulative(t.from)
	for exponent := t.from; exponent < t.to; exponent++ {
		mass := cumulative(exponent+1) - cumulative(exponent)
		low := math.Ldexp(1, exponent)
		p.add(hypothesis{rule: r, low: low, high: 2 * low, weight: share * mass / total})
	}
}
