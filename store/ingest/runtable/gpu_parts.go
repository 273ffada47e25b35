package runtable

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// A job that ran on some of a node's GPUs is sized in GPUs, as under karasu run: 2xgpu-8cpu-1gpu. So are its
// runs on whole nodes, which keeps them on one curve.

// allocation is what a run had on all of its nodes. A number is 0 if it is unknown.
type allocation struct {
	runGPUs
	cpus, nodes int
}

// parseTRES reads a cell such as cpu=8,gres/gpu:a100=2,gres/gpu=2,node=1. A site may account for the types, their total or both.
func parseTRES(cell string) (a allocation) {
	var types []string
	typed := 0
	for resource := range strings.SplitSeq(cell, ",") {
		name, amount, _ := strings.Cut(resource, "=")
		n, err := strconv.Atoi(amount)
		if err != nil || n < 1 || n > model.MaxScaleOut*model.MaxAccelerators {
			continue
		}
		switch gpuType, isTyped := strings.CutPrefix(name, "gres/gpu:"); {
		case isTyped:
			types, typed = append(types, gpuType), typed+n
		case name == "gres/gpu":
			a.count = n
		case name == "cpu":
			a.cpus = n
		case name == "node":
			a.nodes = n
		}
	}
	a.count, a.name = cmp.Or(a.count, typed), strings.Join(types, "+")
	return a
}

// allocationOf returns what a row had of its machine type, and one node of that. It is false unless both have a known number of GPUs.
func (p *plan) allocationOf(record []string) (a allocation, node NodeSize, isKnown bool) {
	c := p.gpus
	if c == nil || !c.mayCountParts {
		return a, node, false
	}
	if c.isTRES {
		a = parseTRES(value(record, c.at))
	} else {
		a.runGPUs = p.countedGPUs(record)
	}
	if a.count == 0 {
		return a, node, false
	}
	machineType := p.get(record, "machine_type")
	node = c.nodeSize(p.infrastructureOf(record), machineType)
	if a.nodes == 0 && p.counted == nil {
		a.nodes, _ = p.count(plainName(p.get(record, "nodes"))) // the row reports an invalid one
	}
	reading, _ := p.readingOf(record) // a job that begins after the sampled rows has none
	isTotal := c.isTRES || reading.areTotals || a.count > int(node.GPUs)
	if !isTotal {
		a.count *= a.nodes
	}
	if c.isTRES && node.GPUs > 0 { // the catalog has the usual node of a partition, and some may be larger
		a.count = min(a.count, a.nodes*int(node.GPUs))
	}
	return a, node, a.nodes > 0 && node.GPUs > 0 && !catalog.IsPart(machineType)
}

func (a allocation) fills(node NodeSize) bool { return a.count == a.nodes*int(node.GPUs) }

func (a allocation) cpusPerGPU(node NodeSize) int {
	if a.cpus == 0 {
		return node.coresPerGPU()
	}
	return max(a.cpus/a.count, 1)
}

func (n NodeSize) coresPerGPU() int { return max(int(n.Cores/n.GPUs), 1) }

// partsByNode has the unit of a job on each type of node, whose names are in lower case. The types differ in their CPUs for a GPU.
type partsByNode map[string]catalog.Part

// add takes a run. If the runs differ, advice gives each the most CPUs that any had, as far as all GPUs of a node can get that.
func (parts partsByNode) add(name string, node NodeSize, a allocation) {
	cpus := a.cpusPerGPU(node)
	if earlier := parts[name].CPUs; earlier != 0 && earlier != cpus {
		cpus = min(max(earlier, cpus), node.coresPerGPU())
	}
	parts[name] = catalog.Part{CPUs: cpus, GPUs: 1}
}

// follow adopts the units of stored runs, whose machine types are listed from the newest.
func (parts partsByNode) follow(machineTypes []string) {
	for _, name := range slices.Backward(machineTypes) {
		if part, _ := catalog.ParsePart(name); part.GPUs > 0 {
			parts[lower(part.Node)] = part
		}
	}
}

// chooseGPUParts finds the jobs that are sized in GPUs, and the CPUs that go with each GPU.
func (t *Table) chooseGPUParts(p *plan, s *sample) {
	if p.gpus == nil || !p.gpus.mayCountParts {
		return
	}
	parts, isPartial := map[string]partsByNode{}, map[string]bool{}
	for _, record := range s.runRecords(p) {
		a, node, isKnown := p.allocationOf(record)
		if !isKnown && !p.hadNoneOfItsGPUs(record) {
			continue
		}
		job := p.jobOf(record)
		if parts[job] == nil {
			parts[job] = partsByNode{}
		}
		if !isKnown {
			continue
		}
		p.gpus.namesSomeGPU = true
		parts[job].add(lower(p.get(record, "machine_type")), node, a)
		isPartial[job] = isPartial[job] || !a.fills(node)
	}
	var uses map[string]*gpuUse
	if p.gpus.besideCores {
		uses = p.gpuUses(s.runRecords(p), p.gpus.at)
	}
	lookups := 0
	for _, record := range s.runRecords(p) {
		job := p.jobOf(record)
		byNode, isOpen := parts[job]
		if !isOpen {
			continue
		}
		delete(parts, job)
		var storedOn string
		if lookups++; t.opts.StoredOn != nil && lookups <= maxPartJobs {
			storedOn = t.storedOnOneOf(byNode, p.storedJob(job))
		}
		stored, _ := catalog.ParsePart(storedOn) // a whole node gives the zero value
		switch use := uses[p.jobWithoutSeries(record)]; {
		case use != nil && use.keepsCores(stored):
		case stored.GPUs > 0:
			if t.opts.StoredTypes != nil {
				byNode.follow(t.opts.StoredTypes(p.storedJob(job)))
			}
			byNode.follow([]string{storedOn})
			p.gpus.parts[job] = byNode
		case isPartial[job], p.gpus.besideCores && len(byNode) > 0:
			p.gpus.parts[job] = byNode
			if leavesUnit := storedOn != "" && !t.isStoredOnStandIn(p.storedJob(job)); leavesUnit {
				t.leavingUnit = appendNew(t.leavingUnit, []string{job})
			}
		}
	}
}

// storedOnOneOf is [Options.StoredOn], but prefers a run on one of some nodes to a later one in another partition.
func (t *Table) storedOnOneOf(nodes partsByNode, job string) string {
	isOnOneOfThem := func(machineType string) bool {
		_, isListed := nodes[lower(catalog.NodeOf(machineType))]
		return isListed
	}
	latest := t.opts.StoredOn(job)
	part, _ := catalog.ParsePart(latest) // a whole node gives the zero value
	showsUnit := part.GPUs > 0 || isOnOneOfThem(latest)
	if latest == "" || showsUnit || t.opts.StoredTypes == nil {
		return latest
	}
	earlier := t.opts.StoredTypes(job)
	if at := slices.IndexFunc(earlier, isOnOneOfThem); at != absent {
		return earlier[at]
	}
	return latest
}

// noteGPUParts takes the final plan, since a study of CPUs gets another.
func (t *Table) noteGPUParts(p *plan) {
	if p.gpus == nil || len(p.gpus.parts) == 0 {
		return
	}
	t.note("a job that ran on some of a node's GPUs is sized in GPUs, and not in nodes")
	for _, job := range t.leavingUnit {
		t.noteNewUnit(job)
	}
}

func (p *plan) jobOf(record []string) string {
	return model.NormalizeName(plainName(p.get(record, "job")))
}

// sizeInGPUs returns the size of a row in parts of a node, or false if it counts something else.
func (p *plan) sizeInGPUs(record []string) (model.Configuration, bool) {
	a, node, isKnown := p.allocationOf(record)
	if !isKnown {
		return model.Configuration{}, false
	}
	byNode, isInParts := p.gpus.parts[p.jobOf(record)]
	if !isInParts && (a.fills(node) || p.gpus.besideCores) {
		return model.Configuration{}, false
	}
	part, hasPart := byNode[lower(p.get(record, "machine_type"))]
	if fits := hasPart && a.count%part.GPUs == 0 && part.PerNode(int(node.Cores), int(node.GPUs)) > 0; !fits {
		part = catalog.Part{CPUs: min(a.cpusPerGPU(node), max(int(node.Cores), 1)), GPUs: 1}
	}
	part.Node = p.get(record, "machine_type")
	return model.Configuration{MachineType: part.MachineType(), ScaleOut: a.count / part.GPUs}, true
}

// sizeInParts returns the size of any row that counts parts of a node because of its job's GPUs.
func (p *plan) sizeInParts(record []string) (model.Configuration, bool) {
	if size, isInGPUs := p.sizeInGPUs(record); isInGPUs {
		return size, true
	}
	return p.sizeOfRunWithoutGPUs(record)
}

// sizesWithoutGPUs returns the sizes under which a row may be stored by an import that did not count its GPUs: its nodes
// or its cores, with or without the type of GPU.
func (p *plan) sizesWithoutGPUs(record []string) (sizes []model.Configuration) {
	a, _, _ := p.allocationOf(record)
	for _, node := range slices.Compact([]string{p.get(record, "machine_type"), plainName(p.resolve(record, "machine_type", maxExpansion))}) {
		sizes = append(sizes, model.Configuration{MachineType: node, ScaleOut: a.nodes})
		if a.cpus > 0 {
			sizes = append(sizes, model.Configuration{MachineType: catalog.Part{Node: node, CPUs: 1}.MachineType(), ScaleOut: a.cpus})
		}
	}
	return sizes
}

func isTRESColumn(name string) bool { return delimited.Key(name) == "alloctres" }

// leavesSizeToTRES reports whether the size of a dump needs no guess, because all its runs had GPUs. If they
// differ in their GPUs per node, a dump without machine types counts GPUs. A study of CPUs needs the guess.
func (t *Table) leavesSizeToTRES(named *plan, records [][]string) bool {
	at := slices.IndexFunc(named.names, isTRESColumn)
	hasTRES := at != absent && !t.isDismissed(named.names[at])
	hasCatalog := t.opts.NodeSize != nil && t.opts.WithGPUs != nil
	if !hasTRES || !hasCatalog || !named.provides("nodes") {
		return false
	}
	lacksGPUs := func(record []string) bool { // a job that never started has an empty cell
		return value(record, at) != "" && parseTRES(value(record, at)).count == 0
	}
	if slices.ContainsFunc(records, lacksGPUs) {
		return false
	}
	perNode := map[float64]bool{}
	for _, use := range named.gpuUses(records, at) {
		if use.variesOnlyCPUs() {
			return false
		}
		maps.Copy(perNode, use.perNode)
	}
	t.opts.cellsCountGPUs = len(perNode) > 1
	return t.opts.cellsCountGPUs
}

// accountForTRES records that AllocTRES has given the size of a row, if so.
func (t *Table) accountForTRES(p *plan, record []string) {
	if !p.gpus.isOfDump() || t.account.SizeInTRES {
		return
	}
	if _, isInParts := p.sizeInGPUs(record); isInParts || p.gpus.countsRuns || p.standInOf(record) != "" {
		t.account.SizeInTRES = true
		t.useColumnOfGPUs(p)
	}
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

// holdUncountedCPUs holds a job that is sized in GPUs if one size had twice as many CPUs in another run, since
// their effect would pass for noise.
func (t *Table) holdUncountedCPUs(p *plan, record []string, r model.Run) {
	if !p.gpus.isOfDump() || t.opts.OnContradiction == nil {
		return
	}
	if _, isInGPUs := p.sizeInGPUs(record); !isInGPUs || r.Outcome != model.OK {
		return
	}
	if t.cpuCounts == nil {
		t.cpuCounts = map[jobOnMachine]int{}
	}
	cpus, size := parseTRES(value(record, p.gpus.at)).cpus, jobOnMachine{r.Workload.Job, r.Configuration.String()}
	first := cmp.Or(t.cpuCounts[size], cpus)
	if t.cpuCounts[size] = first; cpus > 0 && max(first, cpus) >= 2*min(first, cpus) {
		t.opts.OnContradiction(r.Workload.Job, model.DoubtOf(model.DoubtVaryingCPUs, p.names[p.gpus.at]))
		t.notes = appendNew(t.notes, []string{"runs on the same GPUs had different numbers of CPUs, so their job is held; " +
			"if it varies only those, import again with --size NCPUS=cores --replace"})
	}
}

// noteMissingGPUs warns that the catalog hides the GPUs of a dump. [Table.holdUncountedGPUs] sees only one table at a time.
func (t *Table) noteMissingGPUs(p *plan, record []string, r model.Run) {
	if !p.gpus.isOfDump() || p.isOnStandIns() || t.hasMissingGPUs {
		return
	}
	node := catalog.NodeOf(r.Configuration.MachineType)
	if size := p.gpus.nodeSize(r.Workload.Infrastructure, node); size.Cores > 0 && size.GPUs == 0 && p.gpus.gpusIn(record).count > 0 {
		t.hasMissingGPUs = true
		t.note("runs on %s had GPUs, but the catalog gives it none, so their sizes ignore them; "+
			"run karasu catalog slurm or add the column gpus, and import again with --replace", model.Clip(node))
	}
}

const reasonNoResources = "a job that ended before it got its GPUs"

// gotNoResources reports whether a row of a job that counts GPUs has neither an allocation nor a runtime, and so no size.
func (p *plan) gotNoResources(record []string, r model.Run) bool {
	c := p.gpus
	if !c.isOfDump() {
		return false
	}
	if hasStarted := r.RuntimeSeconds > 0 || value(record, c.at) != ""; hasStarted {
		return false
	}
	_, isInParts := c.parts[p.jobOf(record)]
	return isInParts || c.gpuJobs[p.jobWithoutSeries(record)] != 0
}

// countsNodes reports whether the user has left the size to the table, or has said that it counts nodes.
func (r Reading) countsNodes() bool { return r.Size == "" || r.unit() == heading.Nodes }
