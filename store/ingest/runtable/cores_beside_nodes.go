package runtable

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// A table of nodes may also count each run's cores. They belong to its allocation, as in a dump, so that a run on
// some of a node's cores is not taken for one on all of them.

// coresColumn is such a column.
type coresColumn struct {
	at       int
	nodeSize func(infrastructure, machineType string) NodeSize
}

// useCoresBesideNodes adopts an unused column of cores. Beside workers, those may be the cores of one executor. If it
// leaves out some run's cores, it also stays among the columns that are checked for equal work.
func (t *Table) useCoresBesideNodes(p *plan, s *sample, in *partitioned) {
	at := t.findUnusedColumn(p, func(name string) bool { return heading.CountOf(name) == heading.Cores })
	sizeName, _ := p.nameOf("nodes")
	size, _ := heading.SizeOf(sizeName)
	countsNodes := size == heading.Count{Unit: heading.Nodes} && p.counted == nil && p.dump == nil && t.opts.Reading.countsNodes()
	if at == absent || !countsNodes || p.cores != nil || t.opts.NodeSize == nil {
		return
	}
	p.cores = &coresColumn{at, t.opts.NodeSize}
	isUnread := func(record []string) bool {
		r := model.Run{Workload: model.Workload{Infrastructure: p.infrastructureOf(record)}}
		r.Configuration.MachineType = plainName(p.get(record, "machine_type"))
		r.Configuration.ScaleOut, _ = p.count(plainName(p.get(record, "nodes"))) // the row reports an invalid one
		return !p.withCores(record, r).Allocation.IsKnown()
	}
	if !slices.ContainsFunc(s.runRecords(p), isUnread) {
		p.ignored = slices.DeleteFunc(slices.Clone(p.ignored), func(other string) bool { return other == p.names[at] })
	}
	t.adopt(p, in)
}

// checkCoresBesideNodes refuses a table whose job would be counted in vCPUs, although its runs on several nodes have exactly
// their physical cores. Advice would then put those runs' cores on half as many nodes.
func (t *Table) checkCoresBesideNodes(p *plan, s *sample) error {
	if p.cores == nil || t.opts.Reading.Size != "" || p.isStated("nodes") || strings.Contains(lower(p.names[p.cores.at]), "vcpu") {
		return nil
	}
	type layouts struct {
		half                         int
		spansNodes, varies, hasVCPUs bool
	}
	byJob := map[string]layouts{}
	for _, record := range s.runRecords(p) {
		r, err := p.run(record)
		node := p.cores.nodeSize(r.Workload.Infrastructure, plainName(p.get(record, "machine_type")))
		if err != nil || !node.Threads {
			continue
		}
		a, l := r.Allocation, byJob[r.Workload.Job]
		l.half = int(node.Cores) / allocation.ThreadsPerCore
		l.spansNodes = l.spansNodes || a.Nodes > 1 && a.CPUs == a.Nodes*l.half
		l.varies = l.varies || a.CPUs < a.Nodes*l.half
		l.hasVCPUs = l.hasVCPUs || a.CPUs > a.Nodes*l.half || !a.IsKnown() // a row without its cores keeps the job on nodes
		byJob[r.Workload.Job] = l
	}
	for _, job := range slices.Sorted(maps.Keys(byJob)) {
		if l, name := byJob[job], p.names[p.cores.at]; l.spansNodes && l.varies && !l.hasVCPUs {
			return fmt.Errorf("%w: in the job %q, %q fills half of each node; add --size %s --per-node %d if it counts physical cores, or --size %[4]s --per-node %[6]d if it counts vCPUs",
				ErrAmbiguous, model.Clip(job), model.Clip(name), shellQuoted(name), l.half, allocation.ThreadsPerCore*l.half)
		}
	}
	return nil
}

// withCores gives a run on whole nodes the cores of its row, if they can only be its total. A count that fits on one
// of several nodes may be that of each. On a node with GPUs, cores alone would describe a run without any.
func (p *plan) withCores(record []string, r model.Run) model.Run {
	if p.cores == nil {
		return r
	}
	name, nodes := r.Configuration.MachineType, r.Configuration.ScaleOut
	node := p.cores.nodeSize(r.Workload.Infrastructure, name)
	cores, _ := p.count(value(record, p.cores.at)) // another value says nothing
	isTotal := cores > 0 && (nodes == 1 || cores > int(node.Cores)) && cores <= nodes*int(node.Cores)
	if !isTotal || node.GPUs > 0 || !isWholeNode(r) {
		return r
	}
	r.Allocation = model.Allocation{Nodes: nodes, CPUs: cores}
	if cores < nodes*int(node.Cores) {
		r.Configuration = model.Configuration{MachineType: catalog.Part{Node: name, CPUs: 1}.MachineType(), ScaleOut: cores}
	}
	return r
}
