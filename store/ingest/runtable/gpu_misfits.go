package runtable

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// misfit is a way in which the size of a dump's run differs from its allocation, since a job has only one unit.
type misfit int

const (
	gainsGPUs misfit = iota
	losesGPUs
	gainsCPUs
	misfits
)

// noteMisfit warns of the first run with each [misfit] on a node with GPUs.
func (t *Table) noteMisfit(p *plan, record []string, r model.Run) {
	if !p.gpus.isOfDump() || !p.gpus.namesSomeGPU {
		return
	}
	size, job, a := r.Configuration, model.Clip(r.Workload.Job), parseTRES(value(record, p.gpus.at))
	if a.cpus == 0 || p.gpus.nodeSize(r.Workload.Infrastructure, catalog.NodeOf(size.MachineType)).GPUs == 0 {
		return
	}
	note := func(kind misfit, format string, args ...any) {
		if !t.hasMisfit[kind] {
			t.hasMisfit[kind] = true
			t.note(format, args...)
		}
	}
	switch part, isPart := catalog.ParsePart(size.MachineType); {
	case !isPart && a.count == 0:
		note(gainsGPUs, "a run of %q had no GPU, but is stored on %s, with all GPUs of its nodes; to count its cores, add --size NCPUS=cores --replace", job, size)
	case isPart && part.GPUs == 0 && a.count > 0:
		note(losesGPUs, "a run of %q had GPUs, but is stored on %s, which has none; peers would take its time for that of CPUs alone, so keep it private with karasu share retract --job NAME", job, size)
	case part.GPUs > 0 && size.ScaleOut*part.CPUs >= 2*a.cpus:
		note(gainsCPUs, "a run of %q had %d CPUs, but is stored on %s, since a job has one number of CPUs for each GPU; advice asks for that many too", job, a.cpus, size)
	}
}
