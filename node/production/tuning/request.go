package tuning

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/production/usage"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/wire"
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

// requestAdvice is based on all runs of the job's present version that Slurm has measured, whatever their source. It may be nil.
func (l *ledger) requestAdvice() *karasuv1.RequestAdvice {
	reported, rows := l.reportedUsages(), l.rowsOfDumps()
	isTask := func(r model.Run) bool { return r.Allocation.IsOfArray() || r.Allocation.IsOfSweep() }
	// Only the last run has the present request, so the order of the others does not matter.
	followsReports := func(model.Run) bool { return false }
	if entries := l.status.GetHistory(); !l.searchIsLater() {
		followsReports = func(r model.Run) bool { return r.Start.After(jobs.Start(entries[len(entries)-1])) }
	}
	var later []*karasuv1.ResourceUsage
	earlier := l.unfinishedBeside(rows)
	for i := range rows {
		if u := l.usageOfRow(&rows[i]); followsReports(rows[i]) {
			later = append(later, u)
		} else {
			earlier = append(earlier, u)
		}
	}
	all := slices.Concat(earlier, reported, later)
	// Whoever measures one task under karasu run has been told to choose the largest.
	if len(reported) == 0 && slices.ContainsFunc(rows, isTask) {
		return usage.AdviseTasks(all)
	}
	return usage.Advise(all)
}

// rowsOfDumps returns the runs of the job's present version that only a dump has shown, oldest first.
func (l *ledger) rowsOfDumps() []model.Run {
	isFromDump := func(r model.Run) bool { return r.Allocation.FromDump }
	if !slices.ContainsFunc(l.runs, isFromDump) {
		return nil
	}
	isReported := map[string]bool{}
	for _, e := range l.status.GetHistory() {
		if id := e.GetUsage().GetJobId(); id != "" {
			isReported[id] = true
		}
	}
	rows := slices.DeleteFunc(slices.Concat(l.comparableRuns(), l.job().SweepTasks()), func(r model.Run) bool {
		return !isFromDump(r) || r.Trial || isReported[r.Allocation.JobID]
	})
	slices.SortStableFunc(rows, func(a, b model.Run) int { return a.Start.Compare(b.Start) })
	return rows
}

// unfinishedBeside returns the usages of the rows that dumps have shown without a result, unless a later dump has that.
func (l *ledger) unfinishedBeside(rows []model.Run) (usages []*karasuv1.ResourceUsage) {
	if len(rows) == 0 {
		return nil
	}
	hasEnded := map[string]bool{}
	for i := range rows {
		hasEnded[rows[i].Allocation.JobID] = true
	}
	for _, a := range l.db.JobRecord(l.status.GetJob()).GetInterrupted() {
		isOfThisVersion := float64(1000*a.GetStartUnixSeconds()) >= l.state.GetWorkSinceUnixMillis()
		if isOutdated := a.GetIsLast() && hasEnded[a.GetJobId()]; isOfThisVersion && !isOutdated {
			usages = append(usages, usage.OfAttempt(a))
		}
	}
	return usages
}

func (l *ledger) usageOfRow(r *model.Run) *karasuv1.ResourceUsage {
	node := allocation.NodeOf(allocation.ShapeOf(r), l.advisor.Catalog)
	mayHaveGPUs := r.Allocation.GPUs > 0 || !r.Allocation.ListsGPUs && node.GPUs > 0
	return usage.OfDump(r, node.Resources, mayHaveGPUs)
}

// sizeOfRequest returns the size of the job's latest completed run, or nil.
func (l *ledger) sizeOfRequest() *karasuv1.Configuration {
	for _, r := range slices.Backward(l.comparableRuns()) {
		if r.Outcome == model.OK {
			return wire.FromConfiguration(r.Configuration)
		}
	}
	return nil
}

// reportedUsages returns those of the runs under karasu run, oldest first. It takes all of the job's present version, because the
// name of a size changes with the script's CPUs and partition, with what Slurm grants and with the unit of a search, whereas
// its inputs stay the same. The trials of its search on its result and on its own size count too.
func (l *ledger) reportedUsages() []*karasuv1.ResourceUsage {
	measured := slices.DeleteFunc(slices.Clone(l.status.GetHistory()), func(e *karasuv1.TunedRun) bool {
		return e.GetUsage() == nil || l.isOfEarlierWork(e)
	})
	trials := l.terms.GetUsages()
	if len(measured) == 0 {
		return trials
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
		return slices.Concat(runs, trials)
	}
	return slices.Concat(trials, runs)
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
