package runtable

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/internal/guess"
)

// A run counts for the GPU that it had. A column of models either is the machine type, or selects the nodes with
// that model within the row's partition. So does the column AllocTRES of sacct.

// gpuColumn is the column that names each run's GPU.
type gpuColumn struct {
	at int
	// isMachineType is true if nothing else names the run's machine. isTRES is true for AllocTRES.
	isMachineType, isTRES bool
	nodeSize              func(infrastructure, machineType string) NodeSize
	withGPUs              func(infrastructure, partition, gpuType string) string
}

// planGPUs follows [Options.gpuColumn], or else looks for AllocTRES.
func (p *plan) planGPUs(opts Options) {
	at := slices.IndexFunc(p.names, func(name string) bool {
		isTRES := delimited.Key(name) == "alloctres" && !slices.Contains(opts.Ignore, name)
		return opts.gpuColumn == "" && isTRES || opts.gpuColumn != "" && name == opts.gpuColumn
	})
	if at == absent || opts.NodeSize == nil || opts.WithGPUs == nil {
		return
	}
	p.gpus = &gpuColumn{at: at, isMachineType: p.reads(at, "machine_type"), isTRES: opts.gpuColumn == "", nodeSize: opts.NodeSize, withGPUs: opts.WithGPUs}
	if !p.gpus.isTRES {
		p.ignored = slices.DeleteFunc(p.ignored, func(name string) bool { return name == opts.gpuColumn })
	}
}

var typedGPUs = lazyregexp.New(`(?:^|,)gres/gpu:([^=,]+)=[1-9]`)

// typeIn returns a row's GPU as the table spells it, or "". A job with several types has them all, joined by "+".
func (c *gpuColumn) typeIn(record []string) string {
	if !c.isTRES {
		return plainName(value(record, c.at))
	}
	var types []string
	for _, m := range typedGPUs.FindAllStringSubmatch(value(record, c.at), -1) {
		types = append(types, m[1])
	}
	return strings.Join(types, "+")
}

// machineType returns that of a row which states one without regard to its GPU.
func (c *gpuColumn) machineType(infrastructure, stated string, record []string) string {
	gpuType := c.typeIn(record)
	switch {
	case gpuType == "":
		return stated
	case !c.isMachineType:
		return c.withGPUs(infrastructure, stated, gpuType)
	case infrastructure == model.Unlabelled:
		return catalog.StandInForGPU(gpuType)
	case c.nodeSize(infrastructure, gpuType) != NodeSize{}:
		return gpuType
	}
	return gpu.Parse(gpuType)
}

var (
	// namesGPU matches the names of columns in which a bare number, as in 3090, is a model. In "gpus", it is a count.
	namesGPU = lazyregexp.New(`^(gpu|card|graphicscard)(model|type|name)?$`)
	// mayNameGPU matches those that can also hold other things.
	mayNameGPU = lazyregexp.New(`gpu|card|device|accelerator|hardware|model`)
	// geForceNumber also matches the cards that have no specification, such as the 2070.
	geForceNumber = lazyregexp.New(`^[1-9]0[5-9]0$`)
	// namesSlice matches the profile of a MIG slice, as in a100_3g.20gb.
	namesSlice = lazyregexp.New(`[1-7]g\.\d+gb`)
	// lacksGPU matches the cell of a run without one.
	lacksGPU = lazyregexp.New(`(?i)^(|-|n/?a|none|no|false)$|cpu`)
)

// holdsGPUModels reports whether the name and the cells of a column show that it has models of GPU.
func holdsGPUModels(c guess.Column) bool {
	key := delimited.Key(c.Name)
	if !mayNameGPU.MatchString(key) || len(c.Cells) == 0 {
		return false
	}
	cells := c.Cells
	if mayBeRowOfUnits := len(cells) > 1 && lacksGPU.MatchString(cells[0]) && !strings.Contains(cells[0], "cpu"); mayBeRowOfUnits {
		cells = cells[1:]
	}
	isSurelyOfGPUs, known, hasNumbers := namesGPU.MatchString(key), 0, false
	for _, cell := range cells {
		_, isKnown := gpu.Lookup(gpu.Parse(cell))
		isKnown = isKnown || isSurelyOfGPUs && (geForceNumber.MatchString(cell) || namesSlice.MatchString(cell))
		isNumber := cell != "" && strings.Trim(cell, "0123456789.") == ""
		if mayBeCount := isNumber && (!isKnown || !isSurelyOfGPUs); mayBeCount {
			return false
		}
		if hasNumbers = hasNumbers || isNumber; isKnown {
			known++
		}
	}
	// Runs without a GPU make the column one of series, unless its numbers would then pass for counts.
	if slices.ContainsFunc(cells, lacksGPU.MatchString) && !hasNumbers {
		return false
	}
	// Other names are those of rare cards.
	return known == len(cells) || isSurelyOfGPUs && known > 0
}

// findGPUModels returns the lower-case name of the only column of models, or "". It skips those that the user has given another role.
func (t *Table) findGPUModels(p *plan, header []string, records [][]string) string {
	if t.opts.NodeSize == nil || t.opts.WithGPUs == nil {
		return ""
	}
	var found []string
	for at, name := range header {
		isFree := slices.Contains(p.ignored, lower(name)) || p.reads(at, "machine_type")
		if isFree && !t.isDismissed(name) && holdsGPUModels(columnOf(header, records, at)) {
			found = append(found, lower(name))
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}

// keepsSeriesOfModels reports whether each model of the table is a series, as in releases up to 0.13.0, and notes why.
// A daemon of those releases stores no other reading. And if the home has such jobs, scripts may name them.
func (t *Table) keepsSeriesOfModels(named *plan, header []string, records [][]string, column string) bool {
	const maxLookups = 32
	at := named.raw[column]
	if t.opts.StoredOn == nil || named.provides("machine_type") {
		return false
	}
	if t.opts.RejectsGPUModels != nil && t.opts.RejectsGPUModels() {
		t.note("the daemon is too old to compare models of GPU, so each model is a job of its own")
		return true
	}
	former := *named
	former.series, former.ignored = nil, nil
	former.useSeries([]string{header[at]})
	asked := map[string]bool{}
	for _, record := range records {
		job := former.withSeries(cmp.Or(named.get(record, "job"), jobOfFile(t.path)), record)
		if asked[job] || len(asked) == maxLookups {
			continue
		}
		if asked[job] = true; catalog.IsUnit(t.opts.StoredOn(job)) {
			t.note("the job %q exists, so each model of GPU remains a job of its own; to compare the models in one job, add --map %s",
				model.Clip(job), shellQuoted(column+"=machine_type"))
			return true
		}
	}
	return false
}

// useGPUModels adopts the column of models in a table that has machine types, if it changes any of them.
func (t *Table) useGPUModels(p *plan, s *sample, header []string) (isAdopted bool) {
	if t.opts.gpuColumn != "" || p.isOnStandIns() {
		return false
	}
	records, opts := s.runRecords(p), t.planOptions()
	if opts.gpuColumn = t.findGPUModels(p, header, records); opts.gpuColumn == "" {
		return false
	}
	with := *p
	with.ignored = nil
	with.planGPUs(opts)
	changesType := func(record []string) bool {
		return !strings.EqualFold(with.get(record, "machine_type"), p.get(record, "machine_type"))
	}
	if !slices.ContainsFunc(records, changesType) {
		return false
	}
	t.opts.gpuColumn = opts.gpuColumn
	return true
}

// besideGPUModels returns the columns that may be the size in a table with a column of models. A number that only
// describes each model, such as its memory or its cores, is none. Nor is the model itself, even if it is 3090.
func besideGPUModels(columns []guess.Column, models guess.Column, isTime func(guess.Column) bool) []guess.Column {
	names := guess.Column{Name: models.Name}
	for _, cell := range models.Cells {
		names.Cells = append(names.Cells, "gpu "+gpu.Parse(cell))
	}
	byModel := completedRows{jobs: names.Cells}
	kept := slices.DeleteFunc(slices.Clone(columns), func(c guess.Column) bool {
		isCount := Reading{Size: c.Name}.countsGPUsOrNodes()
		describesModel := len(byModel.jobsInWhichVaries(c)) == 0 && !isCount && !isTime(c)
		return describesModel || c.Name == models.Name
	})
	return append(kept, names)
}

// completeGPUs makes a column of models the machine type of a table that has no other, and whose sizes count GPUs.
// Unless the catalog has those names, the runs get stand-ins. It reports whether it has settled the machine types.
func (t *Table) completeGPUs(named *plan, records [][]string, column string) bool {
	at := named.raw[column]
	isMachineType := named.reads(at, "machine_type")
	if named.provides("machine_type") && !isMachineType {
		return false
	}
	if !isMachineType && !t.comparesGPUs(records, at) {
		return false
	}
	lacksInfrastructure := slices.Contains(t.account.Missing, "infrastructure")
	t.opts.gpuColumn = column
	if isMachineType && !lacksInfrastructure {
		return true
	}
	if !isMachineType {
		mapped := map[string]string{column: "machine_type"}
		maps.Copy(mapped, t.opts.Map)
		t.opts.Map, t.account.GPUModel, t.account.Unconfirmed = mapped, column, true
	}
	cloud := t.cloudOf(records, func(record []string) string { return value(record, at) })
	if cloud == "" {
		cloud = t.cloudOf(records, func(record []string) string { return gpu.Parse(value(record, at)) })
	}
	switch {
	case cloud != "" && lacksInfrastructure:
		t.opts.Defaults["infrastructure"] = cloud
	case cloud == "":
		if name, inFile := named.nameOf("infrastructure"); inFile {
			t.excluded = append(t.excluded, name)
		}
		t.opts.Defaults["infrastructure"] = model.Unlabelled
	}
	return true
}

// comparesGPUs reports whether the model belongs in the machine type of a table without one. A study of the number
// of GPUs on one model keeps the stand-in gpu, which can later take any machine type, unless its job has other models.
func (t *Table) comparesGPUs(records [][]string, at int) bool {
	if t.opts.Reading.Size == "" {
		return t.opts.Defaults["nodes"] != ""
	}
	hasOtherModel := func(record []string) bool { return gpu.Parse(value(record, at)) != gpu.Parse(value(records[0], at)) }
	stored := t.storedOnOfTable()
	continuesModels := catalog.IsStandIn(model.Unlabelled, stored) && !catalog.IsUnit(stored)
	return t.opts.Reading.countsGPUs() && (slices.ContainsFunc(records, hasOtherModel) || continuesModels)
}

// holdMixedGPUs holds a job whose rows have several models on one machine type, because the catalog has no type for each.
func (t *Table) holdMixedGPUs(p *plan, record []string, r model.Run) {
	if p.gpus == nil || p.gpus.isMachineType {
		return
	}
	gpuType := p.gpus.typeIn(record)
	if gpuType == "" {
		return
	}
	t.ignored = slices.DeleteFunc(slices.Clone(t.ignored), func(name string) bool { return name == p.names[p.gpus.at] })
	if t.gpuModels == nil {
		t.gpuModels = map[jobOnMachine]string{}
	}
	key, name := jobOnMachine{r.Workload.Job, r.Configuration.MachineType}, gpu.Parse(gpuType)
	first, isSeen := t.gpuModels[key]
	if !isSeen {
		t.gpuModels[key], first = name, name
	}
	if first == name && !strings.Contains(gpuType, "+") || t.opts.OnContradiction == nil {
		return
	}
	t.opts.OnContradiction(r.Workload.Job, doubtOf(p.names[p.gpus.at], "has several models of GPU for one machine type"))
	if !t.hasMixedGPUs {
		t.hasMixedGPUs = true
		t.note("the job %q had several models of GPU on %s, so its runs are held; to keep them apart, run karasu catalog slurm, "+
			"or give the catalog a machine type such as %s for each, and import again with --replace",
			model.Clip(key.job), key.machineType, model.Clip(catalog.GPUNodeName(key.machineType, strings.Split(gpuType, "+")[0])))
	}
}

type jobOnMachine struct{ job, machineType string }
