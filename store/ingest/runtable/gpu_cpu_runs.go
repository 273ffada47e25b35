package runtable

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// A job that is sized in GPUs may also have runs without any, such as a baseline or a forgotten --gres.

// hadNoneOfItsGPUs reports whether a row of a dump got only CPUs of a node that has GPUs.
func (p *plan) hadNoneOfItsGPUs(record []string) bool {
	if !p.gpus.isOfDump() {
		return false
	}
	a, node := parseTRES(value(record, p.gpus.at)), p.get(record, "machine_type")
	hadOnlyCPUs := a.cpus > 0 && a.count == 0
	return hadOnlyCPUs && !catalog.IsPart(node) && p.gpus.nodeSize(p.infrastructureOf(record), node).GPUs > 0
}

// sizeOfRunWithoutGPUs returns the cores of such a row, since a whole node would claim all of its GPUs. It is false for
// a job that is not sized in GPUs, whose site may not account for them at all.
func (p *plan) sizeOfRunWithoutGPUs(record []string) (model.Configuration, bool) {
	isInGPUs := p.gpus.isOfDump() && p.gpus.parts[p.jobOf(record)] != nil
	if !isInGPUs || !p.hadNoneOfItsGPUs(record) {
		return model.Configuration{}, false
	}
	core := catalog.Part{Node: p.get(record, "machine_type"), CPUs: 1}
	return model.Configuration{MachineType: core.MachineType(), ScaleOut: parseTRES(value(record, p.gpus.at)).cpus}, true
}

// holdUnaccountedGPUs holds a job that is stored in GPUs if its dump names none at all. Its runs may still have had some.
func (t *Table) holdUnaccountedGPUs(p *plan, record []string, r model.Run) {
	if _, isInCores := p.sizeOfRunWithoutGPUs(record); !isInCores || p.gpus.namesSomeGPU || t.opts.OnContradiction == nil {
		return
	}
	t.opts.OnContradiction(r.Workload.Job, model.DoubtOf(model.DoubtLostGPUs, p.names[p.gpus.at]))
	t.notes = appendNew(t.notes, []string{"no row names a GPU, so the runs of a job that is stored in GPUs count cores and are held; " +
		"if they had GPUs, the site does not account for them, and you should delete these runs"})
}
