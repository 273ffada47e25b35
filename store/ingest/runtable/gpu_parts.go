package runtable

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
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
	// readings has the keys of [plan.jobWithoutSeries].
	readings map[string]cellReading
}

// gpusOnNodes is false unless both the row and its machine type have a known number of GPUs.
func (p *plan) gpusOnNodes(record []string) (g gpusOnNodes, isKnown bool) {
	var reading cellReading // a job that begins after the sampled rows has none
	nodeOf := func(nodeSize func(string, string) NodeSize) NodeSize {
		if machineType := p.get(record, "machine_type"); !catalog.IsPart(machineType) {
			return nodeSize(p.infrastructureOf(record), machineType)
		}
		return NodeSize{}
	}
	if p.gpus != nil && p.gpus.mayCountParts {
		g.count, g.node = p.countedGPUs(record).count, nodeOf(p.gpus.nodeSize)
		reading, _ = p.readingOf(record)
	}
	if c := p.gpuCounts; c != nil && g.count == 0 && !reading.isUnclear {
		g.count, _ = p.count(value(record, c.at)) // any other cell leaves the row on its nodes
		g.node, reading = nodeOf(c.nodeSize), c.readings[p.jobWithoutSeries(record)]
	}
	if g.count == 0 || g.node.GPUs == 0 || reading.isUnclear || p.counted != nil {
		return g, false
	}
	g.nodes, _ = p.count(plainName(p.get(record, "nodes"))) // the row reports an invalid one
	if isTotal := reading.areTotals || g.count > int(g.node.GPUs); !isTotal {
		g.count *= g.nodes
	}
	return g, g.nodes > 0 && g.count <= model.MaxScaleOut
}

func (g gpusOnNodes) fillsNodes() bool { return g.count == g.nodes*int(g.node.GPUs) }

// size counts single GPUs, each with an equal share of the node's CPUs.
func (g gpusOnNodes) size(node string) model.Configuration {
	part := catalog.Part{Node: node, CPUs: max(int(g.node.Cores/g.node.GPUs), 1), GPUs: 1}
	return model.Configuration{MachineType: part.MachineType(), ScaleOut: g.count}
}

// allocation omits nodes that cannot hold the GPUs.
func (g gpusOnNodes) allocation() model.Allocation {
	a := model.Allocation{GPUs: g.count, ListsGPUs: true}
	if g.count <= g.nodes*int(g.node.GPUs) {
		a.Nodes = g.nodes
	}
	return a
}

// useGPUCounts adopts an unused column of GPUs beside the nodes. Like the counts in a model's cells, its own may be those
// of each node or of all. If that is unclear for some row, the column also stays among those that are checked for equal work.
func (t *Table) useGPUCounts(p *plan, s *sample, in *partitioned) {
	at := slices.IndexFunc(p.ignored, func(name string) bool { return heading.CountOf(name) == heading.GPUs && !t.isDismissed(name) })
	sizeCountsNodes := p.counted == nil && p.dump == nil && t.opts.Reading.countsNodes()
	if at == absent || p.gpuCounts != nil || !sizeCountsNodes || t.opts.NodeSize == nil || p.isOnStandIns() {
		return
	}
	name, byJob, readsAllRows := p.ignored[at], map[string][]cellRow{}, true
	for _, record := range s.runRecords(p) {
		machineType := p.get(record, "machine_type")
		nodeGPUs := int(t.opts.NodeSize(p.infrastructureOf(record), machineType).GPUs)
		count, _ := p.count(value(record, p.raw[name]))
		nodes, _ := p.count(plainName(p.get(record, "nodes")))
		isCounted := count > 0 && nodeGPUs > 0 && !catalog.IsPart(machineType)
		if job := p.jobWithoutSeries(record); isCounted {
			byJob[job] = append(byJob[job], cellRow{lower(machineType), count, nodes, nodeGPUs})
		}
		readsAllRows = readsAllRows && (isCounted || count == 0 && nodeGPUs == 0)
	}
	if len(byJob) == 0 {
		return
	}
	p.gpuCounts = &gpuCountColumn{at: p.raw[name], nodeSize: t.opts.NodeSize, readings: map[string]cellReading{}}
	isUnclear := false
	for job, rows := range byJob {
		p.gpuCounts.readings[job] = readCells(rows)
		isUnclear = isUnclear || p.gpuCounts.readings[job].isUnclear
	}
	if isUnclear {
		t.note("%q may count the GPUs of each node or of all nodes, so the sizes count whole nodes; if it has each run's total, delete the job's runs and import them with --size %s",
			model.Clip(name), shellQuoted(name+"=gpus"))
	} else if readsAllRows {
		p.ignored = slices.Delete(slices.Clone(p.ignored), at, at+1)
	}
	t.adopt(p, in)
}

// noteGPUParts says how a valid row on some of a node's GPUs is counted.
func (t *Table) noteGPUParts(p *plan, record []string) {
	if g, isKnown := p.gpusOnNodes(record); isKnown && !g.fillsNodes() {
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
