package runtable

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// A table of nodes may also count each run's GPUs, in the cells of their model or in a column of their own. Those
// are the run's allocation, so that a run on some of a node's GPUs is not taken for one on all of them.

// gpusOnNodes are the GPUs that a row had on all of its nodes.
type gpusOnNodes struct {
	count, nodes int
	node         NodeSize
}

// gpuCountColumn is a column of GPUs beside the nodes.
type gpuCountColumn struct {
	at       int
	nodeSize func(infrastructure, machineType string) NodeSize
	totals   gpuTotals
}

// gpusOnNodes is false unless both the row and its machine type have a known number of GPUs. Its error wraps [ErrAmbiguous].
func (p *plan) gpusOnNodes(record []string) (_ gpusOnNodes, isKnown bool, _ error) {
	if c := p.gpus; c != nil && c.mayCountParts && p.counted == nil {
		if count := p.countedGPUs(record).count; count > 0 {
			return p.gpusInCount(record, count, c.totals, c.nodeSize)
		}
	}
	if c := p.gpuCounts; c != nil {
		count, _ := p.count(value(record, c.at)) // a row without a count stays on its nodes
		return p.gpusInCount(record, count, c.totals, c.nodeSize)
	}
	return gpusOnNodes{}, false, nil
}

// gpusOfRow also covers a table whose size counts GPUs. r has the row's workload and its whole node.
func (p *plan) gpusOfRow(record []string, r model.Run) (g gpusOnNodes, isKnown bool, _ error) {
	if p.counted == nil {
		return p.gpusOnNodes(record)
	}
	g, isKnown = p.gpusWithDivisor(record, r)
	return g, isKnown, nil
}

func (p *plan) gpusInCount(record []string, count int, totals gpuTotals, nodeSize func(string, string) NodeSize) (g gpusOnNodes, isKnown bool, err error) {
	machineType := p.get(record, "machine_type")
	g.node = nodeSize(p.infrastructureOf(record), machineType)
	g.nodes, _ = p.count(plainName(p.get(record, "nodes"))) // the row reports an invalid one
	if isWholeGPUNode := g.node.GPUs > 0 && !catalog.IsPart(machineType); !isWholeGPUNode || g.nodes == 0 {
		return g, false, nil
	}
	g.count, err = totals.of(gpuCount{count, g.nodes, int(g.node.GPUs)})
	return g, g.count > 0 && g.count <= model.MaxScaleOut, err
}

// gpusWithDivisor is [plan.gpusOnNodes] for a row that counts GPUs, with their stated number on each node.
func (p *plan) gpusWithDivisor(record []string, r model.Run) (g gpusOnNodes, isKnown bool) {
	c := p.counted
	if c.unit != heading.GPUs || c.countsHardware() || !c.countsPartsOf(r) {
		return g, false
	}
	g.node = c.sizeOf(r)
	g.count, _ = p.count(plainName(p.get(record, "nodes"))) // the row reports an invalid one
	perNode, err := p.divisor(record, g.node)
	if err == nil && !c.besideNodes && g.count%int(perNode) == 0 {
		g.nodes = g.count / int(perNode)
	}
	return g, err == nil && g.count > 0 && g.node.GPUs > 0
}

func (g gpusOnNodes) fillsNodes() bool { return g.count == g.nodes*int(g.node.GPUs) }

// onRun gives a run on the whole node these GPUs, each with an equal share of the CPUs. It omits nodes that cannot hold them.
func (g gpusOnNodes) onRun(r model.Run) model.Run {
	part := g.node.part(r.Configuration.MachineType, g.node.GPUs)
	r.Configuration = model.Configuration{MachineType: part.MachineType(), ScaleOut: g.count}
	r.Allocation = model.Allocation{Nodes: g.nodes, GPUs: g.count, ListsGPUs: true}
	if g.count > g.nodes*int(g.node.GPUs) {
		r.Allocation = allocation.Counting(g.count, part, 0)
	}
	return r
}

// countsGPUs reports whether a column's name is that of a number of GPUs, in total or on each node.
func countsGPUs(name string) bool {
	return heading.CountOf(name) == heading.GPUs || heading.PerNodeOf(name) == heading.GPUs
}

// useGPUCounts adopts an unused column of GPUs beside the nodes. Like the counts in a model's cells, its own may be those
// of each node or of all. If it leaves out some run's GPUs, it also stays among the columns that are checked for equal work.
func (t *Table) useGPUCounts(p *plan, s *sample, in *partitioned) {
	if p.counted != nil {
		t.useGPUsBesideCores(p, s, in)
		return
	}
	at := t.findUnusedColumn(p, countsGPUs)
	sizeCountsNodes := p.dump == nil && t.opts.Reading.countsNodes()
	hasNewColumn := at != absent && p.gpuCounts == nil
	lacksNodeSizes := t.opts.NodeSize == nil
	if !hasNewColumn || !sizeCountsNodes || lacksNodeSizes || p.isOnStandIns() {
		return
	}
	var counts []gpuCount
	name, readsAllRows := p.names[at], true
	for _, record := range s.runRecords(p) {
		machineType := p.get(record, "machine_type")
		nodeGPUs := int(t.opts.NodeSize(p.infrastructureOf(record), machineType).GPUs)
		count, _ := p.count(value(record, at))
		nodes, _ := p.count(plainName(p.get(record, "nodes")))
		isCounted := count > 0 && nodeGPUs > 0 && !catalog.IsPart(machineType)
		if isCounted {
			counts = append(counts, gpuCount{count, nodes, nodeGPUs})
		}
		hasNoGPUs := count == 0 && nodeGPUs == 0
		readsAllRows = readsAllRows && (isCounted || hasNoGPUs)
	}
	if len(counts) == 0 {
		return
	}
	p.gpuCounts = &gpuCountColumn{at, t.opts.NodeSize, newGPUTotals(name, t.gpuCountsIn(name), counts)}
	if readsAllRows {
		p.ignored = slices.DeleteFunc(slices.Clone(p.ignored), func(other string) bool { return other == name })
	}
	t.adopt(p, in)
}

// gpuCountsIn returns what the name of a column, or else the user, says of its counts.
func (t *Table) gpuCountsIn(column string) GPUCounts {
	if heading.PerNodeOf(column) == heading.GPUs {
		return OnEachNode
	}
	return t.opts.GPUCounts
}

// noteGPUParts says how a valid row on some of a node's GPUs is counted.
func (t *Table) noteGPUParts(p *plan, record []string) {
	if g, isKnown, _ := p.gpusOnNodes(record); isKnown && !g.fillsNodes() {
		t.notes = appendNew(t.notes, []string{"a job that ran on some of a node's GPUs is sized in GPUs, and not in nodes"})
	}
}

// holdUncountedGPUs holds a job whose rows have several numbers of GPUs on one size, as when the catalog lacks the GPUs of a node.
func (t *Table) holdUncountedGPUs(p *plan, record []string, r model.Run) {
	if p.gpus == nil || p.gpus.isMachineType || t.opts.OnContradiction == nil {
		return
	}
	count := p.countedGPUs(record).count
	if count == 0 {
		return
	}
	if t.gpuCounts == nil {
		t.gpuCounts = map[jobOnMachine]int{}
	}
	size := jobOnMachine{r.Workload.Job, r.Configuration.String()}
	if t.gpuCounts[size] = cmp.Or(t.gpuCounts[size], count); t.gpuCounts[size] != count {
		t.opts.OnContradiction(r.Workload.Job, model.DoubtOf(model.DoubtVaryingGPUs, p.names[p.gpus.at]))
		t.notes = appendNew(t.notes, []string{"runs of one size had different numbers of GPUs, so their job is held; to keep them apart, " +
			"give the catalog's machine types their GPUs, as karasu catalog slurm does, and import again with --replace"})
	}
}

// countsNodes reports whether the user has left the size to the table, or has said that it counts nodes.
func (r Reading) countsNodes() bool { return r.Size == "" || r.unit() == heading.Nodes }
