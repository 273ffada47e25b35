package runtable

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// A dump of sacct states what each run had. Its rows are read one by one, without a guess at their size or their series,
// and the daemon derives the sizes. A row's own size only names its node.

// sacctFields are the columns that sacct --helpformat lists, without those of usage and of frequencies, which sacctPrefixes covers.
var (
	sacctFields = strings.Fields(`account admincomment alloccpus allocgres allocnodes alloctres associd blockid cluster comment constraints
		container cputime cputimeraw dbindex derivedexitcode elapsed elapsedraw eligible end exitcode extra failednode flags gid group jobid jobidraw
		jobname layout licenses mcslabel ncpus nnodes nodelist ntasks partition planned plannedcpu plannedcpuraw priority qos qosraw qosreq reason
		reservation reservationid reserved restarts resvcpu resvcpuraw sluid start state stderr stdin stdout submit submitline suspended
		systemcomment systemcpu timelimit timelimitraw totalcpu uid user usercpu wckey wckeyid workdir`)
	sacctPrefixes = []string{"ave", "consumedenergy", "maxdisk", "maxpages", "maxrss", "maxvm", "mincpu", "req", "tresusage"}
)

func isSacctField(name string) bool {
	key := delimited.Key(name)
	return slices.Contains(sacctFields, key) || slices.ContainsFunc(sacctPrefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// dumpColumns has the positions of a dump's columns, each of which may be absent.
type dumpColumns struct {
	jobID, nodes, cpus, tres, stepsExit int
	// unit is the one that --size states.
	unit string

	nodeSize func(infrastructure, machineType string) NodeSize
	withGPUs func(infrastructure, partition, gpuType string) string
}

// planDump recognises a dump. A table does not count as one if somebody has added columns of their own, or names another
// size than its nodes or CPUs.
func (p *plan) planDump(opts Options) {
	find := func(keys ...string) int {
		for _, key := range keys {
			if at := slices.IndexFunc(p.names, func(name string) bool { return delimited.Key(name) == key }); at != absent && !opts.excluded[p.names[at]] {
				return at
			}
		}
		return absent
	}
	d := &dumpColumns{
		jobID: find("jobid", "jobidraw"), nodes: find("nnodes", "allocnodes"), cpus: find("ncpus", "alloccpus"), tres: find("alloctres"),
		stepsExit: find(stepsExitKey), nodeSize: opts.NodeSize, withGPUs: opts.WithGPUs,
	}
	hasBothCounts, hasOneCount := d.nodes != absent && d.cpus != absent, d.nodes != absent || d.cpus != absent
	hasOwnColumns := slices.ContainsFunc(p.ignored, func(name string) bool { return !isSacctField(name) && !opts.excluded[name] })
	isFromSacct := d.tres != absent || !hasOwnColumns && (hasBothCounts || hasOneCount && d.jobID != absent)
	timeAt, hasTime := p.at["runtime_s"]
	hasSacctTime, statesOwnSize := hasTime && isSacctField(p.names[timeAt]), opts.PerNode > 0 || len(p.sizeFactors) > 1
	if !isFromSacct || !hasSacctTime || statesOwnSize {
		return
	}
	sizeAt, hasSize := p.at["nodes"]
	sizeIsNodes, sizeIsCPUs, isStated := hasSize && sizeAt == d.nodes, hasSize && sizeAt == d.cpus, opts.Reading.Size != ""
	switch unit := opts.Reading.unit(); {
	case !p.provides("nodes"):
		p.at["nodes"] = max(d.nodes, d.cpus, d.tres)
	case sizeIsNodes && !isStated:
	case sizeIsNodes && (unit == heading.Nodes || unit == ""):
		d.unit = model.NodeUnit
	case sizeIsCPUs && isStated && (unit == heading.Cores || unit == heading.Threads):
		d.unit = model.CoreUnit
	default:
		return
	}
	p.dump = d
	p.ignored = slices.DeleteFunc(p.ignored, func(name string) bool { return slices.Contains(d.positions(), p.raw[name]) })
}

func (d *dumpColumns) positions() []int {
	return slices.DeleteFunc([]int{d.jobID, d.nodes, d.cpus, d.tres}, func(at int) bool { return at == absent })
}

// allocate gives the run of a row, which already has its workload and its partition, its allocation.
func (p *plan) allocate(record []string, r *model.Run) error {
	d := p.dump
	a := parseTRES(value(record, d.tres))
	a.FromDump, a.JobID, a.Unit = true, value(record, d.jobID), d.unit
	if d.nodes != absent && a.Nodes == 0 {
		var err error
		if a.Nodes, err = p.count(plainName(value(record, d.nodes))); err != nil {
			return err
		}
	}
	if cell := plainName(value(record, d.cpus)); a.CPUs == 0 && cell != "" {
		cpus, err := positive(cell, p.names[d.cpus], p.locale)
		if err != nil && a.Nodes == 0 {
			return err
		}
		a.CPUs = int(min(cpus, maxCount))
	}
	if a.Nodes == 0 && a.CPUs == 0 {
		return errors.New("is missing")
	}
	if a.Nodes > 0 {
		a.MemoryMiB = min(grantedMiB(value(record, d.tres))/a.Nodes, model.MaxNodeMiB)
	}
	if isSignalled(value(record, d.stepsExit)) {
		a.Steps = model.StepSignalled
	}

	size := &r.Configuration
	if d.nodeSize != nil && catalog.IsPart(size.MachineType) && d.nodeSize(r.Workload.Infrastructure, catalog.NodeOf(size.MachineType)) != (NodeSize{}) {
		a.Unit = allocation.UnitOf(size.MachineType)
	}
	if a.GPUType != "" && d.withGPUs != nil {
		size.MachineType = d.withGPUs(r.Workload.Infrastructure, size.MachineType, a.GPUType)
	}
	size.ScaleOut, r.Allocation = max(a.Nodes, 1), a
	return nil
}

// maxGPUTypes bounds the types of GPU whose models a table remembers.
const maxGPUTypes = 1000

// maxCount bounds the CPUs and the GPUs of a run.
const maxCount = model.MaxScaleOut * model.MaxAccelerators

// parseTRES reads a cell such as cpu=8,gres/gpu:a100=2,gres/gpu=2,node=1. A site may account for the types, their total or both.
func parseTRES(cell string) (a model.Allocation) {
	var types []string
	typed := 0
	for resource := range strings.SplitSeq(cell, ",") {
		name, amount, _ := strings.Cut(strings.TrimSpace(resource), "=")
		gpuType, isTyped := strings.CutPrefix(name, "gres/gpu:")
		if !isTyped && name != "gres/gpu" && name != "cpu" && name != "node" {
			continue
		}
		switch n, err := strconv.Atoi(amount); {
		case err != nil || n < 1 || n > maxCount:
		case isTyped:
			types, typed = append(types, gpuType), typed+n
		case name == "gres/gpu":
			a.GPUs = n
		case name == "cpu":
			a.CPUs = n
		default:
			a.Nodes = n
		}
	}
	a.GPUs, a.GPUType = cmp.Or(a.GPUs, typed), strings.Join(types, "+")
	a.ListsGPUs = a.IsKnown()
	return a
}

// grantedMiB returns the memory of all nodes in a cell such as cpu=8,mem=62.50G,node=1, or 0.
func grantedMiB(tres string) int {
	for resource := range strings.SplitSeq(tres, ",") {
		if amount, isMemory := strings.CutPrefix(strings.TrimSpace(resource), "mem="); isMemory {
			bytes, _ := parseMemory(amount, "M") // another cell says nothing
			return int(bytes / (1 << 20))
		}
	}
	return 0
}

const reasonNoResources = "a job that ended before it got its resources"

// gotNoResources reports whether a valid row has neither an allocation nor a runtime, so that it says nothing about a size.
func (p *plan) gotNoResources(record []string, r model.Run) bool {
	return p.dump != nil && p.dump.tres != absent && value(record, p.dump.tres) == "" && r.RuntimeSeconds == 0
}

// completeFromDump adds to the run of a valid row what its steps and its GPUs show.
func (t *Table) completeFromDump(p *plan, record []string, place int, r *model.Run) {
	a := &r.Allocation
	r.Use = r.Use.Or(t.useInDump(p, record, place, *a))
	a.Steps, a.Tasks = max(a.Steps, t.steps.endings[place]), t.steps.uses[place].tasks
	if r.Outcome != model.OK && stepFailure.MatchString(value(record, p.dump.stepsExit)) {
		a.Steps = model.StepFailed
	}
	if a.GPUs == 0 {
		return
	}
	if a.GPUType != "" {
		if _, isKnown := t.modelsOfType[a.GPUType]; !isKnown && len(t.modelsOfType) < maxGPUTypes {
			t.modelsOfType[a.GPUType] = model.Clip(allocation.GPUModels(a.GPUType))
		}
		r.GPUModel = t.modelsOfType[a.GPUType]
	}
	if t.hasMissingGPUs || p.dump.nodeSize == nil || r.Workload.Infrastructure == model.Unlabelled {
		return
	}
	node := catalog.NodeOf(r.Configuration.MachineType)
	if size := p.dump.nodeSize(r.Workload.Infrastructure, node); size.Cores > 0 && size.GPUs == 0 {
		t.hasMissingGPUs = true
		t.note("runs on %s had GPUs, but the catalog gives it none, so their sizes ignore them; "+
			"run karasu catalog slurm or add the column gpus, and import the dump again", model.Clip(node))
	}
}

const (
	stateRunning                    = "RUNNING"
	stillRunning units.Interruption = "still running"
)

// reportInterruption passes on a row of a dump that is not a run. It may show that its job had a further attempt, and
// what it has used is a lower bound for the job's request.
func (t *Table) reportInterruption(p *plan, record []string, place int, how units.Interruption) {
	if p.dump == nil || t.opts.OnInterruption == nil || how == "" {
		return
	}
	i := allocation.Interruption{Job: p.jobOf(record), JobID: value(record, p.dump.jobID), IsLast: how == units.Cancelled || how == stillRunning}
	if use := t.steps.uses[place]; use.tasks > 0 {
		i.PeakBytes = use.peakBytes
	}
	ran := false
	if i.IsLast {
		i.Attempt = p.timesOf(record)
		ran = i.Seconds > 0 && !strings.Contains(i.JobID, ".")
	} else {
		i.Attempt, ran = p.attemptOf(record)
	}
	if ran && i.Job != "" && i.JobID != "" {
		t.opts.OnInterruption(i)
	}
}

// timesOf returns the start and the runtime of a row. Either is 0 if it cannot be read.
func (p *plan) timesOf(record []string) (a allocation.Attempt) {
	start, err := p.start(plainName(p.get(record, "start")))
	if err == nil && start.Unix() > 0 {
		a.Start = start.Unix()
	}
	if seconds, err := p.runtime(record, start, model.Failed); err == nil && seconds <= model.MaxRuntime.Seconds() {
		a.Seconds = seconds
	}
	return a
}
