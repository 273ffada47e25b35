package runtable

import (
	"cmp"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// A table whose cells show a run on some of a node's GPUs is sized in GPUs, as under karasu run: 2xgpu-8cpu-1gpu. So are
// that job's runs on whole nodes, which keeps them on one curve.

// cellGPUs are the GPUs that a row had on all of its nodes.
type cellGPUs struct {
	count, nodes int
	node         NodeSize
}

// cellGPUsOf is false unless both the row and its machine type have a known number of GPUs.
func (p *plan) cellGPUsOf(record []string) (g cellGPUs, isKnown bool) {
	if p.gpus == nil || !p.gpus.mayCountParts {
		return g, false
	}
	machineType := p.get(record, "machine_type")
	g.count, g.node = p.countedGPUs(record).count, p.gpus.nodeSize(p.infrastructureOf(record), machineType)
	if p.counted == nil {
		g.nodes, _ = p.count(plainName(p.get(record, "nodes"))) // the row reports an invalid one
	}
	reading, _ := p.readingOf(record) // a job that begins after the sampled rows has none
	if isTotal := reading.areTotals || g.count > int(g.node.GPUs); !isTotal {
		g.count *= g.nodes
	}
	return g, g.count > 0 && g.nodes > 0 && g.node.GPUs > 0 && !catalog.IsPart(machineType)
}

func (g cellGPUs) fillsNodes() bool { return g.count == g.nodes*int(g.node.GPUs) }

// chooseGPUParts finds the jobs that are sized in GPUs: those that are stored in that way, and those with a run on a part of a node.
func (t *Table) chooseGPUParts(p *plan, s *sample) {
	if p.gpus == nil || !p.gpus.mayCountParts {
		return
	}
	storedOn := map[string]string{}
	for _, record := range s.runRecords(p) {
		g, isKnown := p.cellGPUsOf(record)
		job := p.jobOf(record)
		if _, isChosen := p.gpus.parts[job]; !isKnown || isChosen {
			continue
		}
		if _, isAsked := storedOn[job]; !isAsked && t.opts.StoredOn != nil && len(storedOn) < maxPartJobs {
			storedOn[job] = t.opts.StoredOn(p.storedJob(job))
		}
		stored, _ := catalog.ParsePart(storedOn[job]) // a whole node gives the zero value
		if stored.GPUs == 0 && g.fillsNodes() {
			continue
		}
		p.gpus.parts[job] = stored
		t.notes = appendNew(t.notes, []string{"a job that ran on some of a node's GPUs is sized in GPUs, and not in nodes"})
		if leavesUnit := stored.GPUs == 0 && storedOn[job] != "" && !catalog.IsStandIn(model.Unlabelled, storedOn[job]); leavesUnit {
			t.note("the job %q is stored in another unit, and now counts GPUs; if it has runs from other tables, import all of them as one, with --replace", model.Clip(job))
		}
	}
}

func (p *plan) jobOf(record []string) string {
	return model.NormalizeName(plainName(p.get(record, "job")))
}

// sizeInGPUs returns the size of a row in parts of a node, or false if it counts something else.
func (p *plan) sizeInGPUs(record []string) (model.Configuration, bool) {
	g, isKnown := p.cellGPUsOf(record)
	if !isKnown {
		return model.Configuration{}, false
	}
	part, isInParts := p.gpus.parts[p.jobOf(record)]
	if !isInParts && g.fillsNodes() {
		return model.Configuration{}, false
	}
	node := p.get(record, "machine_type")
	// A stored part shows how many CPUs a GPU gets, which a table does not.
	if continuesPart := part.GPUs > 0 && strings.EqualFold(part.Node, node) && g.count%part.GPUs == 0; !continuesPart {
		part = catalog.Part{CPUs: max(int(g.node.Cores/g.node.GPUs), 1), GPUs: 1}
	}
	part.Node = node
	return model.Configuration{MachineType: part.MachineType(), ScaleOut: g.count / part.GPUs}, true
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
