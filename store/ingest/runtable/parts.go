package runtable

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// A row that counts cores, ranks or GPUs states them as its allocation, and its size has that count. The daemon
// decides whether its job is counted in nodes instead.

// readSize gives the run of a row, which already has its workload and its machine type, its size and its allocation.
func (p *plan) readSize(record []string, r *model.Run) (err error) {
	if err := p.checkCountOfGPUs(record); err != nil {
		return err
	}
	c := p.counted
	if g, isKnown := p.gpusOfRow(record, *r); isKnown {
		if *r = g.onRun(*r); c != nil && !g.fillsNodes() {
			c.hasParts = true
		}
		return nil
	}
	count, countErr := p.count(plainName(p.get(record, "nodes")))
	if c == nil || countErr != nil || !c.countsPartsOf(*r) {
		r.Configuration.ScaleOut, err = p.nodes(record, *r)
		return err
	}
	node := c.sizeOf(*r)
	perNode, err := p.divisor(record, node)
	if err != nil {
		return err
	}
	if spansNodes := perNode < 1; spansNodes {
		r.Configuration.ScaleOut, err = p.nodes(record, *r)
		return err
	}
	part := node.part(r.Configuration.MachineType, perNode)
	nodes := 0
	if filled := float64(count) / perNode; filled == math.Trunc(filled) && !c.besideNodes {
		nodes = int(filled)
	}
	c.hasParts = c.hasParts || nodes == 0
	r.Configuration = model.Configuration{MachineType: part.MachineType(), ScaleOut: count}
	r.Allocation = allocation.Counting(count, part, nodes)
	if c.countsHardware() { // the nodes that they fill depend on the machine type, which the user may correct
		r.Allocation.Nodes, r.Allocation.Part = 0, ""
	}
	r.Allocation.MayBeCores = c.halfNodes[r.Workload.Job] > 0
	return p.addGPUs(record, node, &r.Allocation)
}

// countsPartsOf reports whether a run's machine type is a node of known size, of which the column counts parts.
func (c *countColumn) countsPartsOf(r model.Run) bool {
	name := r.Configuration.MachineType
	_, isExecutor := model.ParseExecutorShape(name)
	isNode := !isExecutor && !catalog.IsPart(name) && !catalog.IsStandIn(r.Workload.Infrastructure, name)
	return isNode && !c.mappedToNodes && c.sizeOf(r).Cores >= 1
}

// countsHardware reports whether the column has a run's CPUs or GPUs, and nothing says how they lay on its nodes.
func (c *countColumn) countsHardware() bool {
	statesLayout := c.perNode > 0 || c.perNodeAt != absent || c.besideNodes
	return (c.unit == heading.Cores || c.unit == heading.GPUs) && !statesLayout
}

// findAmbiguousCounts finds the jobs whose counts may be either physical cores or vCPUs, because all of them
// are multiples of half a node and some are no whole nodes.
func (p *plan) findAmbiguousCounts(s *sample) {
	c := p.counted
	if c == nil || c.mappedToNodes || c.besideNodes {
		return
	}
	c.halfNodes = map[string]float64{}
	isSettled := map[string]bool{}
	for _, row := range s.rows {
		r := model.Run{Workload: model.Workload{Infrastructure: p.infrastructureOf(row.record), Job: p.jobOf(row.record)}}
		r.Configuration.MachineType = plainName(p.get(row.record, "machine_type"))
		node := c.sizeOf(r)
		total, totalErr := positive(plainName(p.get(row.record, "nodes")), c.name, p.locale)
		perNode, err := p.divisor(row.record, node)
		if errors.Join(row.err, totalErr, err) != nil {
			continue
		}
		gpus, _ := p.gpusBesideCores(row.record, node)
		switch half := perNode / allocation.ThreadsPerCore; {
		case gpus > 0 || !c.mayCountPhysicalCores(node) || math.Mod(total, half) != 0:
			isSettled[r.Workload.Job] = true
		case math.Mod(total, perNode) != 0:
			c.halfNodes[r.Workload.Job] = half
		}
	}
	maps.DeleteFunc(c.halfNodes, func(job string, _ float64) bool { return isSettled[job] })
}

// storedJob returns the job under which the runs of a row's job are stored.
func (p *plan) storedJob(job string) string {
	if p.perUnit() {
		return p.rate.jobPerUnit(job)
	}
	return job
}

func (p *plan) jobOf(record []string) string {
	return model.NormalizeName(plainName(p.get(record, "job")))
}

// mayCountPhysicalCores is false if the user, the table or the machine type settles what fills a node.
func (c *countColumn) mayCountPhysicalCores(node NodeSize) bool {
	isStated := c.perNode > 0 || c.perNodeAt != absent || strings.Contains(lower(c.name), "vcpu")
	return node.Threads && c.unit != heading.GPUs && !isStated
}

// doubtedCount returns a doubt if a run's count may be either physical cores or vCPUs.
func (p *plan) doubtedCount(r model.Run) model.Doubt {
	if p.counted == nil || p.counted.halfNodes[r.Workload.Job] == 0 {
		return model.Doubt{}
	}
	return model.DoubtOf(model.DoubtPhysicalCores, p.counted.name)
}

// HasAmbiguousCount reports whether a run is in doubt for want of [Options.PerNode].
func HasAmbiguousCount(r model.Run) bool { return r.Doubts.Has(model.DoubtPhysicalCores) }

// notes describes the conversion, and asks about the first job that may count physical cores.
func (c *countColumn) notes() []string {
	if len(c.halfNodes) == 0 {
		return []string{c.note()}
	}
	job := slices.Min(slices.Collect(maps.Keys(c.halfNodes)))
	half := c.halfNodes[job]
	return []string{c.note(), fmt.Sprintf("in job %q, %q fills half nodes of vCPUs, so it may count physical cores on whole nodes; "+
		"if it does, import the table again with --replace --per-node %g, and keep --per-node for later tables; if not, give --per-node %g instead",
		model.Clip(job), c.name, half, allocation.ThreadsPerCore*half)}
}

// part returns one of perNode equal shares of a node. It has at least one CPU.
func (n NodeSize) part(machineType string, perNode float64) catalog.Part {
	return catalog.Part{Node: machineType, CPUs: max(int(n.Cores/perNode), 1), GPUs: int(n.GPUs / perNode)}
}
