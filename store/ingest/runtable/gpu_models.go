package runtable

import (
	"cmp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// The runs of a job on different models of GPU must not pass for repeats. Each model gets a machine type of its own
// where that is possible. Otherwise the runs keep their models in [model.Run.GPUModel], so that the daemon doubts the
// job even if the models arrive in separate tables.

// chooseComparedJobs finds the jobs of a dump on stand-ins that have several models, or are already stored by model.
// Their sizes count GPUs, so there are none if the user has stated the size. A job with one model keeps its
// stand-in for a unit, which can later take any machine type.
func (t *Table) chooseComparedJobs(p *plan, s *sample, stated Reading) {
	hasGuessedSize := stated.Size == "" && t.opts.Reading.Size != ""
	statesSize := p.isStated("nodes") && !hasGuessedSize
	if p.gpus == nil || !p.gpus.isTRES || !p.isOnStandIns() || statesSize {
		return
	}
	compared, firstModel := map[string]bool{}, map[string]string{}
	for _, record := range s.runRecords(p) {
		standIn, job := p.gpus.gpusIn(record).standIn(), p.jobOf(record)
		first, isSeen := firstModel[job]
		switch {
		case catalog.IsUnit(standIn):
		case !isSeen:
			firstModel[job] = standIn
			if t.opts.StoredOn != nil && len(firstModel) <= maxPartJobs && isStandInForGPU(t.opts.StoredOn(p.storedJob(job))) {
				compared[p.jobWithoutSeries(record)] = true
			}
		case standIn != first:
			compared[p.jobWithoutSeries(record)] = true
		}
	}
	if len(compared) > 0 && (t.opts.RejectsGPUModels == nil || !t.opts.RejectsGPUModels()) {
		p.gpus.comparedJobs = compared
		t.note("a job that ran on several models of GPU is sized in GPUs of each model, such as 2xa100")
	}
}

func isStandInForGPU(name string) bool {
	return catalog.IsStandIn(model.Unlabelled, name) && !catalog.IsUnit(name)
}

// jobWithoutSeries stays the same when the table's series are guessed.
func (p *plan) jobWithoutSeries(record []string) string {
	return model.NormalizeName(plainName(p.resolve(record, "job", maxExpansion)))
}

// isOfComparedJob reports whether a row has GPUs, and its job is one of [gpuColumn.comparedJobs].
func (p *plan) isOfComparedJob(record []string) bool {
	c := p.gpus
	return c != nil && len(c.comparedJobs) > 0 && c.comparedJobs[p.jobWithoutSeries(record)] && c.gpusIn(record).count > 0
}

// models returns the name of the model, or those of several as in [model.Run.GPUModel].
func (g runGPUs) models() string {
	var names []string
	for spelling := range strings.SplitSeq(g.name, "+") {
		if name := gpu.Parse(spelling); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), "+")
}

// standIn returns that of the model, or else the one for any GPU.
func (g runGPUs) standIn() string {
	if name := g.models(); name != "" && !strings.Contains(name, "+") {
		return catalog.StandInForGPU(name)
	}
	return standIns[heading.GPUs]
}

// modelBesideMachineType returns the [model.Run.GPUModel] of a row.
func (t *Table) modelBesideMachineType(p *plan, record []string) string {
	if p.gpus == nil || p.gpus.isMachineType {
		return model.Clip(t.studiedGPU)
	}
	gpus := p.gpus.gpusIn(record)
	isOnItsStandIn := p.isOfComparedJob(record) && !catalog.IsUnit(gpus.standIn())
	if isOnItsStandIn || lacksGPU.MatchString(gpus.name) {
		return ""
	}
	return model.Clip(gpus.models())
}

// holdMixedGPUs says how to keep the models of a job apart, if its rows have several on one machine type. It also
// states the doubt, which a daemon up to 0.14.0 does not find by itself.
func (t *Table) holdMixedGPUs(p *plan, record []string, r *model.Run) {
	if p.gpus == nil || p.gpus.isMachineType {
		return
	}
	gpus := p.gpus.gpusIn(record)
	if gpus.name == "" {
		return
	}
	t.useColumnOfGPUs(p)
	if t.opts.OnContradiction == nil {
		return
	}
	name, doubt := gpus.models(), doubtOf(p.names[p.gpus.at], model.MixedGPUsClaim)
	// No machine type can describe such a run. Only that run is doubted, so that its deletion ends the hold.
	if strings.Contains(name, "+") {
		r.Doubt = cmp.Or(r.Doubt, doubt)
		t.notes = appendNew(t.notes, []string{"a run had several models of GPU at once, so its job is held"})
		return
	}
	if t.gpuModels == nil {
		t.gpuModels = map[jobOnMachine]string{}
	}
	key := jobOnMachine{r.Workload.Job, r.Configuration.MachineType}
	if t.gpuModels[key] = cmp.Or(t.gpuModels[key], name); t.gpuModels[key] == name {
		return
	}
	t.opts.OnContradiction(key.job, doubt)
	if !t.hasMixedGPUs {
		t.hasMixedGPUs = true
		partition, flags := t.partitionAndFlags(p, record, key.machineType)
		t.note("the job %q had several models of GPU on %s, so its runs are held; to keep them apart, run karasu catalog slurm, "+
			"or give the catalog a machine type such as %s for each, and import again with %s",
			model.Clip(key.job), model.Clip(partition), model.Clip(catalog.GPUNodeName(catalog.NodeOf(partition), gpus.name)), flags)
	}
}

// partitionAndFlags returns the partition of a row, and the flags with which an import looks it up in the catalog.
// A table on stand-ins lacks the infrastructure, the machine type or both.
func (t *Table) partitionAndFlags(p *plan, record []string, machineType string) (partition, flags string) {
	if !p.isOnStandIns() {
		return machineType, "--replace"
	}
	partition, flags = machineType, "--replace"
	at, hasPartition := p.raw["partition"]
	switch {
	case !slices.Contains(t.account.Missing, "machine_type"):
	case hasPartition:
		partition, flags = value(record, at), flags+" --map Partition=machine_type"
	default:
		partition, flags = "gpu", flags+" --machine-type gpu"
	}
	return partition, flags + " --infrastructure NAME, where NAME is the cloud of those types in the catalog"
}

type jobOnMachine struct{ job, machineType string }
