package runtable

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// A table of cores may also count each run's GPUs. They belong to its allocation, as in a dump, since the job would
// otherwise be sent to machines without any.

// gpusBesideCores is a column of GPUs in a table whose size counts cores.
type gpusBesideCores struct {
	at     int
	totals gpuTotals
}

func (p *plan) readsGPUsBesideCores() bool { return p.counted != nil && p.counted.gpus != nil }

// useGPUsBesideCores adopts an unused column of GPUs. If it leaves out some run's GPUs, as when the catalog lacks those of
// its node, it also stays among the columns that are checked for equal work.
func (t *Table) useGPUsBesideCores(p *plan, s *sample, in *partitioned) {
	c := p.counted
	at := t.findUnusedColumn(p, countsGPUs)
	sizeCountsCores, hasNewColumn := c.unit == heading.Cores && !c.mappedToNodes, at != absent && c.gpus == nil
	if !sizeCountsCores || !hasNewColumn {
		return
	}
	c.gpus = &gpusBesideCores{at, newGPUTotals(p.names[at], t.gpuCountsIn(p.names[at]), nil)}
	isUnread := func(record []string) bool {
		r := model.Run{Workload: model.Workload{Infrastructure: p.infrastructureOf(record)}}
		r.Configuration.MachineType = plainName(p.get(record, "machine_type"))
		_, isKnown := p.gpusBesideCores(record, c.sizeOf(r))
		return value(record, at) != "0" && (!isKnown || !c.countsPartsOf(r))
	}
	if !slices.ContainsFunc(s.runRecords(p), isUnread) {
		p.ignored = slices.DeleteFunc(slices.Clone(p.ignored), func(other string) bool { return other == p.names[at] })
	}
	t.adopt(p, in)
}

// gpusBesideCores returns the count in a row's cell. It is unknown on a node for which the catalog has no GPUs.
func (p *plan) gpusBesideCores(record []string, node NodeSize) (count int, isKnown bool) {
	if !p.readsGPUsBesideCores() || node.GPUs == 0 {
		return 0, false
	}
	cell := value(record, p.counted.gpus.at)
	count, err := p.count(cell)
	return count, err == nil || cell == "0"
}

// addGPUs completes the allocation of a row's cores.
func (p *plan) addGPUs(record []string, node NodeSize, a *model.Allocation) error {
	gpus, isKnown := p.gpusBesideCores(record, node)
	if !isKnown || a.ListsGPUs {
		return nil
	}
	nodes := max(a.Nodes, int(math.Ceil(float64(a.CPUs)/node.Cores)))
	gpus, err := p.counted.gpus.totals.of(gpuCount{gpus, nodes, int(node.GPUs)})
	a.GPUs, a.ListsGPUs, a.Part = gpus, true, ""
	return err
}
