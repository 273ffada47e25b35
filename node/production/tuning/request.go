package tuning

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/production/usage"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func (l *ledger) ranOnSlurm() bool {
	return slices.ContainsFunc(l.status.GetHistory(), func(e *karasuv1.TunedRun) bool { return e.GetUsage() != nil })
}

// withLargestRequests returns a run's usage, which may be nil, with the largest requests of all runs and trials so far.
// The advice can then rise to those after the job has changed its size or version, and after its old runs have been dropped.
func (l *ledger) withLargestRequests(reported *karasuv1.ResourceUsage) *karasuv1.ResourceUsage {
	if reported == nil {
		return nil
	}
	all := append(slices.Clone(l.terms.GetUsages()), reported)
	for _, e := range l.status.GetHistory() {
		if e.GetUsage() != nil {
			all = append(all, e.GetUsage())
		}
	}
	stored := proto.CloneOf(reported)
	stored.LargestScriptMib, stored.LargestScriptSeconds = usage.LargestRequests(all)
	return stored
}

// requestAdvice is based on all runs of the job's present version, because the name of a size changes with the script's CPUs
// and partition, with what Slurm grants and with the unit of a search, whereas its inputs stay the same. The trials of its search on
// its result and on its own size count too. It is nil if Slurm has measured none of them.
func (l *ledger) requestAdvice() *karasuv1.RequestAdvice {
	measured := slices.DeleteFunc(slices.Clone(l.status.GetHistory()), func(e *karasuv1.TunedRun) bool {
		return e.GetUsage() == nil || l.isOfEarlierWork(e)
	})
	trials := l.terms.GetUsages()
	if len(measured) == 0 {
		return usage.Advise(trials)
	}
	latest, own := measured[len(measured)-1].GetConfiguration(), l.ownSize()
	nodesOf := l.nodeCounter()
	var runs, onLatestNodes []*karasuv1.ResourceUsage
	for _, e := range measured {
		if nodesOf(e.GetConfiguration()) >= nodesOf(latest) {
			onLatestNodes = append(onLatestNodes, e.GetUsage())
		}
	}
	for _, e := range measured {
		size, share := e.GetConfiguration(), 1.0
		if nodes := nodesOf(size); nodes > 0 && nodes < nodesOf(latest) {
			share = float64(nodes) / float64(nodesOf(latest))
		}
		switch {
		case size == nil, proto.Equal(size, latest), proto.Equal(size, own): // the job may return to its own size
			runs = append(runs, e.GetUsage())
		case e.GetOnBaseline() && !e.GetFailedProbation():
			runs = append(runs, usage.OnMoreNodes(e.GetUsage(), share, onLatestNodes))
		default: // Karasu has chosen this size and left it, so its time and its failures are not those of the script
			runs = append(runs, usage.PeakOnly(e.GetUsage(), share))
		}
	}
	if l.hasNewTrial() {
		return usage.Advise(slices.Concat(runs, trials))
	}
	return usage.Advise(slices.Concat(trials, runs))
}

// nodeCounter returns a function that gives the fewest nodes which hold a size of the job, or 0 for nil.
func (l *ledger) nodeCounter() func(*karasuv1.Configuration) int {
	w, _ := l.workload()
	unitsPerNode := map[string]int{}
	return func(size *karasuv1.Configuration) int {
		name := size.GetMachineType()
		if _, isKnown := unitsPerNode[name]; !isKnown {
			machine, _ := l.advisor.Catalog.Lookup(w.Infrastructure, name) // an unknown type counts as whole nodes
			unitsPerNode[name] = max(machine.PerNode, 1)
		}
		perNode := unitsPerNode[name]
		return (int(size.GetScaleOut()) + perNode - 1) / perNode
	}
}
