package runtable

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// Reread is a row that another reading of its table stores with another runtime or size, and so under another ID.
type Reread struct{ Run, Former model.Run }

// reportReread passes on the former reading of a valid row, with each outcome that it may have had.
func (t *Table) reportReread(p *plan, record []string, r model.Run) {
	if t.opts.OnReread == nil {
		return
	}
	for _, former := range p.formerGPUReadings(record, r) {
		t.opts.OnReread(Reread{r, former})
	}
	former, wasValid := p.formerReading(record, r)
	hasSameSize := former.Configuration == r.Configuration && former.Allocation == r.Allocation
	isUnchanged := hasSameSize && former.RuntimeSeconds == r.RuntimeSeconds
	if !wasValid || isUnchanged {
		return
	}
	t.opts.OnReread(Reread{r, former})
	for _, reading := range t.readings {
		if outcome, err := reading.plan.outcome(record); err == nil && outcome != r.Outcome {
			former.Outcome = outcome
			t.opts.OnReread(Reread{r, former})
		}
	}
}

// formerGPUReadings returns a row on some of a node's GPUs as one on whole nodes, or as one that had all of its share of
// them. If the user now ignores the column of GPUs, it returns the row with that column instead.
func (p *plan) formerGPUReadings(record []string, r model.Run) (formers []model.Run) {
	if p.gpuCounts != nil && p.gpuCounts.isIgnored && !r.Allocation.IsKnown() {
		if g, isKnown := p.gpusInColumn(record); isKnown {
			return []model.Run{g.onRun(r)}
		}
	}
	if r.Allocation.GPUs == 0 {
		return nil
	}
	node := p.get(record, "machine_type")
	r.Configuration.MachineType, r.Allocation = node, model.Allocation{}
	g, isKnown := p.gpusOfRow(record, r)
	if !isKnown || g.fillsNodes() {
		return nil
	}
	on := func(machineType string, scaleOut int) {
		r.Configuration = model.Configuration{MachineType: machineType, ScaleOut: scaleOut}
		formers = append(formers, r)
	}
	for _, name := range slices.Compact([]string{node, plainName(p.resolve(record, "machine_type", maxExpansion))}) {
		on(name, g.nodes)
	}
	if p.counted != nil {
		perNode, _ := p.divisor(record, g.node) // the row is valid
		on(g.node.part(node, perNode).MachineType(), g.count)
	}
	return formers
}

// formerReading ignores a column of units or of GPUs, subtracts the start from the end, lacks --per-node, and takes all threads for those of one rank.
func (p *plan) formerReading(record []string, r model.Run) (_ model.Run, valid bool) {
	if p.gpus != nil && !p.gpus.isMachineType {
		r.Configuration.MachineType = catalog.OnNode(r.Configuration.MachineType, catalog.NodeOf(plainName(p.resolve(record, "machine_type", maxExpansion))))
	}
	if p.timeUnits != nil {
		seconds, err := p.seconds(plainName(p.get(record, "runtime_s")), p.units["runtime_s"])
		if err != nil {
			return r, false
		}
		r.RuntimeSeconds = seconds
	}
	if p.hasEndBesideElapsedRaw() {
		seconds, err := p.secondsUntil(value(record, p.endAt), r.Start)
		if err != nil {
			return r, false
		}
		r.RuntimeSeconds = seconds
	}
	c, node := p.counted, catalog.NodeOf(r.Configuration.MachineType)
	switch count := r.Configuration.ScaleOut; {
	case c == nil || !r.Allocation.IsKnown():
	case c.threadsAreTotal && c.dividesByThreads():
		r.Configuration, r.Allocation = model.Configuration{MachineType: node, ScaleOut: r.Allocation.Nodes * count}, model.Allocation{}
	case c.perNode > 0 && c.unit != heading.GPUs && c.nodeSize(r.Workload.Infrastructure, node).Threads:
		r.Configuration.MachineType = catalog.Part{Node: node, CPUs: 1}.MachineType()
		r.Allocation = model.Allocation{CPUs: count, MayBeCores: true}
	}
	return r, r.Configuration.ScaleOut > 0
}
