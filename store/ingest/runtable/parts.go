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
	g, isKnown, err := p.gpusOfRow(record, *r)
	if err != nil {
		return err
	}
	if isKnown {
		if *r = g.onRun(*r); c != nil && !g.fillsNodes() {
			c.hasParts = true
		}
		return nil
	}
	count, countErr := p.count(plainName(p.get(record, "nodes")))
	if c == nil || countErr != nil || !c.countsPartsOf(*r) {
		if r.Configuration.ScaleOut, err = p.nodes(record, *r); err == nil {
			*r = p.withCores(record, *r)
		}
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
	return p.addGPUs(record, node, &r.Allocation)
}

// countsPartsOf reports whether a run's machine type is a node of known size, of which the column counts parts.
func (c *countColumn) countsPartsOf(r model.Run) bool {
	return isWholeNode(r) && !c.mappedToNodes && c.sizeOf(r).Cores >= 1
}

func isWholeNode(r model.Run) bool {
	name := r.Configuration.MachineType
	_, isExecutor := model.ParseExecutorShape(name)
	return !isExecutor && !catalog.IsPart(name) && !catalog.IsStandIn(r.Workload.Infrastructure, name)
}

// countsHardware reports whether the column has a run's CPUs or GPUs, and nothing says how they lay on its nodes.
func (c *countColumn) countsHardware() bool {
	statesLayout := c.perNode > 0 || c.perNodeAt != absent || c.besideNodes
	return (c.unit == heading.Cores || c.unit == heading.GPUs) && !statesLayout
}

// checkPhysicalCores refuses a table in which a job's counts may be physical cores as well as vCPUs, because all of them
// are multiples of half a node and some are no whole nodes.
func (p *plan) checkPhysicalCores(s *sample) error {
	c := p.counted
	if c == nil || c.mappedToNodes || c.besideNodes {
		return nil
	}
	halfNodes, isSettled := map[string]float64{}, map[string]bool{}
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
			halfNodes[r.Workload.Job] = half
		}
	}
	for _, job := range slices.Sorted(maps.Keys(halfNodes)) {
		if half := halfNodes[job]; !isSettled[job] {
			return fmt.Errorf("%w: in the job %q, %q fills half nodes; add --per-node %g if it counts physical cores, or --per-node %g if it counts vCPUs",
				ErrAmbiguous, model.Clip(job), c.name, half, allocation.ThreadsPerCore*half)
		}
	}
	return nil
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

// part returns one of perNode equal shares of a node. It has at least one CPU.
func (n NodeSize) part(machineType string, perNode float64) catalog.Part {
	return catalog.Part{Node: machineType, CPUs: max(int(n.Cores/perNode), 1), GPUs: int(n.GPUs / perNode)}
}
