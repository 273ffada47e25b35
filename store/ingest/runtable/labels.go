package runtable

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/internal/guess"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// completeLabels gives a value to the job, the machine type and the labels that nothing provides.
// models is the table's column of GPU models, or nil.
func (t *Table) completeLabels(named *plan, records [][]string, models *guess.Column) error {
	defaults := map[string]string{}
	maps.Copy(defaults, t.opts.Defaults)
	t.opts.Defaults = defaults

	for _, label := range []string{"infrastructure", "framework", "algorithm"} {
		isInvalid := func(record []string) bool { return !isLabel(named.get(record, label)) }
		_, inFile := named.at[label]
		hasOtherValues := inFile && !named.isStated(label) && slices.ContainsFunc(records, isInvalid)
		if !named.provides(label) || hasOtherValues {
			t.replaceColumn(named, label, model.Unlabelled)
		}
	}
	if models == nil || !t.completeGPUs(named, records, lower(models.Name)) {
		t.completeMachines(named, records)
	}
	t.account.Unconfirmed = t.account.Unconfirmed || len(t.account.Missing) > 0

	hasJob := named.provides("job")
	if name, inFile := named.nameOf("job"); inFile && !named.isStated("job") && named.dump == nil && t.namesEachSize(named, records) {
		t.excluded[name], t.account.Unusable = true, append(t.account.Unusable, name)
		hasJob, t.account.Unconfirmed = named.constants["job"] != "", true
	}
	if hasJob {
		return nil
	}
	if t.account.Job = jobOfFile(t.path); t.account.Job == "" {
		return fmt.Errorf("%w: the table has no column job, and no file name to take it from; add --job NAME", ErrHeader)
	}
	defaults["job"] = t.account.Job
	t.account.Unconfirmed = t.account.Unconfirmed || named.dump != nil // its rows may be of many jobs
	return nil
}

var digits = lazyregexp.New(`\d+`)

// namesEachSize reports whether the jobs of a table are one study whose runs were numbered, as md_1 and md_2.
func (t *Table) namesEachSize(named *plan, records [][]string) bool {
	sizeOf, sizes, stems := map[string]string{}, map[string]bool{}, map[string]bool{}
	factors := t.opts.Reading.sizeColumns(named.names)
	for _, record := range records {
		job, size := named.get(record, "job"), ""
		for _, name := range factors {
			size += value(record, named.raw[name]) + " "
		}
		if other, seen := sizeOf[job]; seen && other != size {
			return false
		}
		sizeOf[job], sizes[size], stems[digits.ReplaceAllString(job, "")] = size, true, true
	}
	return len(stems) == 1 && len(sizes) > 1
}

func isLabel(cell string) bool {
	return model.Topic{Infrastructure: model.Unlabelled, Framework: model.Unlabelled, Algorithm: lower(cell)}.Validate() == nil
}

// replaceColumn gives all rows the user's value for a documented column, or else a substitute.
func (t *Table) replaceColumn(named *plan, column, substitute string) {
	if name, inFile := named.nameOf(column); inFile {
		t.excluded[name], t.account.Unusable = true, append(t.account.Unusable, name)
	}
	if t.opts.Defaults[column] == "" {
		t.opts.Defaults[column], t.account.Missing = substitute, append(t.account.Missing, column)
	}
}

// nameOf returns the file's lower-case name for a documented column.
func (p *plan) nameOf(column string) (name string, inFile bool) {
	at, inFile := p.at[column]
	if !inFile {
		return "", false
	}
	return p.names[at], true
}

// findMachineColumn takes the machine types from the only unused column whose values are all in the catalog.
func (t *Table) findMachineColumn(named *plan, records [][]string) {
	if named.provides("machine_type") {
		return
	}
	var candidates []string
	for _, name := range named.ignored {
		cell := func(record []string) string { return value(record, named.raw[name]) }
		isOfDriver := strings.Contains(name, "driver") || strings.Contains(name, "master")
		isUnit := catalog.IsUnit(cell(records[0]))
		if !isOfDriver && !isUnit && !t.isDismissed(name) && t.cloudOf(records, cell) != "" {
			candidates = append(candidates, name)
		}
	}
	if len(candidates) != 1 {
		return
	}
	name := candidates[0]
	mapped := map[string]string{name: "machine_type"}
	maps.Copy(mapped, t.opts.Map)
	t.opts.Map, named.at["machine_type"] = mapped, named.raw[name]
	t.note("reading %q as the machine type", model.Clip(name))
}

// completeMachines finds the cloud of the table's machine types. Without one, the runs get a stand-in.
func (t *Table) completeMachines(named *plan, records [][]string) {
	if named.provides("machine_type") {
		if !slices.Contains(t.account.Missing, "infrastructure") {
			return
		}
		machineType := func(record []string) string { return named.get(record, "machine_type") }
		if cloud := t.cloudOf(records, machineType); cloud != "" {
			t.opts.Defaults["infrastructure"] = cloud
			return
		}
		if named.isStated("machine_type") {
			return // the rows report it as unknown
		}
	}
	unit := heading.Nodes
	switch {
	case named.dump != nil:
	case t.opts.Reading.Size != "":
		unit = t.opts.Reading.unit()
	case t.opts.cellsCountGPUs:
		unit = heading.GPUs
	}
	if name, inFile := named.nameOf("machine_type"); inFile { // it is usable once the user names its infrastructure
		t.excluded[name] = true
	} else {
		t.account.Missing = append(t.account.Missing, "machine_type")
	}
	if name, inFile := named.nameOf("infrastructure"); inFile {
		t.excluded[name] = true
	}
	t.opts.Defaults["infrastructure"], t.opts.Defaults["machine_type"] = model.Unlabelled, standIns[unit]
}

// cloudOf returns the first name under which the machine types of all rows are known, or "".
func (t *Table) cloudOf(records [][]string, machineType func(record []string) string) string {
	if t.opts.NodeSize == nil {
		return ""
	}
	clouds := append([]string{model.Unlabelled}, t.opts.Clouds...) // executor shapes need no cloud
	if t.account.IsDump {                                          // a partition may have the name of a stand-in, such as gpu
		clouds = append(clouds[1:], model.Unlabelled)
	}
	for _, cloud := range clouds {
		isUnknown := func(record []string) bool {
			size := t.opts.NodeSize(cloud, machineType(record))
			isStandInForGPU := cloud == model.Unlabelled && size.GPUs > 0 // a name such as p4 may be anything
			return size == NodeSize{} || isStandInForGPU
		}
		if !slices.ContainsFunc(records, isUnknown) {
			return cloud
		}
	}
	return ""
}

func (p *plan) isOnStandIns() bool {
	infrastructure := p.constants["infrastructure"]
	hasModels := p.gpus != nil && p.gpus.isMachineType
	return catalog.IsStandIn(infrastructure, p.constants["machine_type"]) || hasModels && infrastructure == model.Unlabelled
}

var (
	extension = lazyregexp.New(`(\.[a-z]+)?(\.(gz|bz2|zst))?$`)
	// notInJobName matches what would need quotes in a command, or be taken for a template.
	notInJobName = lazyregexp.New(`[^\pL\pM\pN._+-]+`)
)

// jobOfFile returns "" for a stream, whose name says nothing about its job.
func jobOfFile(path string) string {
	if path == "" || path == "/dev/stdin" || strings.HasPrefix(path, "/dev/fd/") {
		return ""
	}
	name := extension.ReplaceAllString(lower(filepath.Base(path)), "")
	return model.NormalizeName(strings.Trim(notInJobName.ReplaceAllString(name, "_"), "_-"))
}
