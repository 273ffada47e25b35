package runtable

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
)

// Names for [Options.Preset], beside those of [Presets].
const (
	// PresetScout is the public scout table.
	PresetScout = "scout"
	// PresetNone recognises no known table.
	PresetNone = "none"
)

// argumentPrefix begins the names of columns with arguments of the job.
const argumentPrefix = "arg."

// Column documents a column.
type Column struct {
	Name string
	// Required columns must be in the file, mapped, or given as a default.
	Required bool
	Doc      string
}

// IsBookkeeping reports whether a column only carries what an export knows of a run.
func (c Column) IsBookkeeping() bool {
	prefix, _, _ := strings.Cut(c.Name, "_")
	return slices.Contains([]string{"run", "search", "auto", "execution"}, prefix) || strings.HasPrefix(c.Name, "job_")
}

// Columns returns the documented columns.
func Columns() []Column {
	//nolint:prealloc // a list to be read
	cols := []Column{
		{"infrastructure", true, "where it ran, a slug such as aws-ec2"},
		{"framework", true, "a slug such as spark"},
		{"algorithm", true, "a slug such as pagerank"},
		{"job", true, "your own name for the job; stays private"},
		{"dataset", false, "your own name for the input; stays private"},
		{"input_bytes", false, "size of the input in bytes or such as 10 GB; empty, 0 or -1 is unknown"},
		{"machine_type", true, "the provider's name such as m4.xlarge"},
		{"nodes", true, "number of nodes; 2x36 is 2 nodes of 36 processes"},
		{"runtime_s", true, "wall time in seconds or such as 13m20s; may be empty where a run failed"},
		{"outcome", false, "ok, failed or timeout, or a scheduler's state such as SUCCEEDED, KILLED, TIMED_OUT; without the column, ok"},
		{"start", false, "start time, such as 2026-03-01T12:00:00Z; without a zone, UTC"},
		{"execution_origin", false, "application ID as written by karasu export; rows with equal IDs are one run"},
	}
	for _, resource := range []string{"cpu", "memory", "disk", "network"} {
		for _, p := range []string{"p10", "p50", "p90"} {
			cols = append(cols, Column{resource + "_" + p, false, "utilisation of " + resource + ", a fraction from 0 to 1 or such as 85%"})
		}
	}
	cols = append(cols,
		Column{"held_share", false, "with dynamic allocation, mean nodes divided by peak nodes"},
		Column{"auto_named", false, "true if the job's labels were inferred, so that it needs approval before publishing"},
		Column{"search_trial", false, "true if the run was a trial of a search, and so not the job's size in production"},
		Column{"search_study", false, "the goal and sizes of the trial's scaling study, which a site's user thus moves to the site"},
		Column{"job_later_versions", false, "versions of the job that began after the run, as karasu export writes them"},
		Column{"job_retracted", false, "true if the job must not be published"},
		Column{"run_timing", false, "restarted, ambiguous or clock-gap if the runtime may not cover the whole run; stated or unstated for a trial of search run"},
		Column{timeLimitColumn, false, "the time limit that the run had in Slurm, in seconds"},
		Column{cpuColumn, false, "the CPU time of all of the run's processes, in seconds"},
		Column{peakColumn, false, "the most memory that they held on one node, in bytes"},
		Column{severalNodesColumn, false, "true if those figures are of a run on more than one node"},
		Column{partialColumn, false, "true if the CPU time is only a lower bound"},
		Column{"run_lacked_memory", false, "true if a failed run is known to have run out of memory"},
		Column{"run_gpu_model", false, "the run's model of GPU, which shows whether a job mixes several on one machine type"},
		Column{"run_allocation", false, "the nodes, CPUs and GPUs from which the run's size is derived, as karasu export writes them"},
		Column{"run_doubt", false, "why the run may not be comparable with the job's others, so that it needs approval before publishing"})
	return append(cols, Column{argumentPrefix + "<name>", false, "a job argument or input property, such as arg.iterations; empty is unknown"})
}

// plan says where the values of a row are.
type plan struct {
	// names is the header in lower case.
	names []string
	// at has the position of each documented column that the file has, and of each
	// column of the file by its own name.
	at, raw map[string]int
	// units are of documented columns.
	units map[string]string
	// arguments have the position of each argument's column.
	arguments map[string]int
	constants map[string]string
	rules     []RowRule
	// file is the file's name for constants; empty is unknown.
	file string
	// preset is the mapping's name.
	preset  string
	ignored []string
	// guessed has the file's name for documented columns whose meaning or unit was inferred;
	// fallbacks are the positions of less preferred candidates.
	guessed   map[string]string
	fallbacks []int
	// endAt is the position of the runs' end times, whether or not the runtimes are derived from them.
	endAt  int
	locale units.Locale
	// formatted is set if the table's numbers may have thousands separators or decimal commas.
	formatted bool
	// latest is the latest plausible start.
	latest time.Time
	// rate and counted are set if the runtimes or the nodes are computed from another quantity.
	rate    *rateColumn
	counted *countColumn
	checked []checkedColumn
	// timeUnits is nil unless a column may state the unit of each runtime.
	timeUnits *unitColumn
	// states are the other columns that say how runs ended, or may do so.
	states []stateColumn
	// mapped are the documented columns that flags or a mapping have assigned.
	mapped []string
	// sizeFactors and series are the columns of a [Reading].
	sizeFactors []int
	series      []seriesColumn

	glue glueColumns
	// dump is nil unless the table is one of sacct.
	dump *dumpColumns
	// gpus is nil unless a column names each run's GPU.
	gpus *gpuColumn
	// gpuCounts is nil unless a column counts the GPUs beside the nodes.
	gpuCounts *gpuCountColumn
	// cores is nil unless a column counts the cores beside the nodes.
	cores *coresColumn
	// llamaBench is that of the [Options].
	llamaBench llamaBench
}

// continueFrom keeps what the first rows decided for an earlier plan of the same table.
func (p *plan) continueFrom(earlier *plan) {
	p.states, p.gpuCounts, p.cores = earlier.states, earlier.gpuCounts, earlier.cores
	if p.gpus != nil && earlier.gpus != nil {
		p.gpus.omitsOne, p.gpus.totals = earlier.gpus.omitsOne, earlier.gpus.totals
	}
	if p.counted != nil && earlier.counted != nil {
		p.counted.hasParts, p.counted.gpus = earlier.counted.hasParts, earlier.counted.gpus
	}
}

// newPlan matches a header with the documented columns.
func newPlan(header []string, opts Options, presets []*Mapping) (*plan, error) {
	p, m, err := matchColumns(header, opts, presets)
	if err != nil {
		return nil, err
	}
	if err := p.checkConstantLabels(); err != nil {
		return nil, err
	}
	p.planGPUs(opts)
	if err := p.planNodes(header, opts); err != nil {
		return nil, err
	}
	p.useGlueColumns(p.names, opts.excluded)
	if err := p.inferRate(header, opts.excluded); err != nil {
		return nil, err
	}
	if err := p.planRate(opts.Reading.withRateInName(header), m, opts); err != nil {
		return nil, err
	}
	p.planUnitColumn(header, opts.excluded)
	return p, p.complete(header, p.names)
}

// matchColumns begins a plan with the columns that are named or mapped. Required ones may be missing.
func matchColumns(header []string, opts Options, presets []*Mapping) (*plan, *Mapping, error) {
	names, err := columnNames(header)
	if err != nil {
		return nil, nil, err
	}
	given, defaults, err := lowerKeys(opts.Map, opts.Defaults)
	if err != nil {
		return nil, nil, err
	}
	for _, theirs := range slices.Sorted(maps.Keys(given)) {
		switch ours := given[theirs]; {
		case !documented(ours):
			return nil, nil, fmt.Errorf("%w: there is no column %q to map %q to; the columns are %s", ErrOptions, ours, theirs, columnList())
		case !slices.Contains(names, theirs):
			return nil, nil, fmt.Errorf("%w: there is no column %q to map to %s; the header is %s", ErrOptions, theirs, ours, headerText(names))
		}
	}
	for name := range defaults {
		if !documented(name) {
			return nil, nil, fmt.Errorf("%w: there is no column %q to give a value for; the columns are %s", ErrOptions, name, columnList())
		}
	}
	superseded, err := opts.Reading.assign(given, names)
	if err != nil {
		return nil, nil, err
	}
	m, err := choose(names, opts, presets)
	if err != nil {
		return nil, nil, err
	}
	p := &plan{
		at: make(map[string]int), raw: make(map[string]int), units: make(map[string]string), arguments: make(map[string]int),
		names: names, constants: maps.Clone(m.Constants), rules: m.Rows, preset: m.Name, llamaBench: opts.llamaBench,
		guessed: make(map[string]string), endAt: absent, locale: opts.Locale, latest: time.Now().AddDate(1, 0, 0),
	}
	if p.constants == nil {
		p.constants = make(map[string]string)
	}
	maps.Copy(p.constants, defaults)
	if strings.Contains(opts.Name, ".") {
		p.file = stem(opts.Name)
	}
	isExcluded := func(name string) bool { return opts.excluded[name] || slices.Contains(superseded, name) }
	if err := p.place(names, given, m, isExcluded); err != nil {
		return nil, nil, err
	}
	p.mapped = slices.AppendSeq(slices.Collect(maps.Values(given)), maps.Keys(m.Columns))
	p.recognise(opts.excluded)
	p.applyReading(opts.Reading, names)
	p.planDump(opts)
	return p, m, nil
}

// checkConstantLabels rejects an invalid label that all rows would get, because no row is at fault.
func (p *plan) checkConstantLabels() error {
	label := func(name string) string {
		_, inFile := p.at[name]
		if value := p.constants[name]; value != "" && !inFile && len(references(value)) == 0 {
			return value
		}
		return "valid"
	}
	w := model.Workload{Infrastructure: label("infrastructure"), Framework: label("framework"), Algorithm: label("algorithm")}
	if err := w.Normalize().Topic().Validate(); err != nil {
		return fmt.Errorf("%w: %w; in the value for all rows, write '-' for other characters", ErrOptions, err)
	}
	return nil
}

// choose returns the mapping of a table: the one given, the preset named or
// recognised, or one that says nothing.
func choose(names []string, opts Options, presets []*Mapping) (*Mapping, error) {
	m := opts.Mapping
	switch {
	case m != nil && opts.Preset != "":
		return nil, fmt.Errorf("%w: give a mapping or a preset", ErrOptions)
	case m != nil:
	case opts.Preset == PresetNone:
		return &Mapping{Name: PresetNone}, nil
	default:
		i := slices.IndexFunc(presets, func(p *Mapping) bool {
			return p.Name == opts.Preset || opts.Preset == "" && p.recognises(names)
		})
		if i < 0 && opts.Preset == "" {
			return &Mapping{Name: PresetNone}, nil
		}
		if i < 0 {
			known := []string{PresetNone}
			for _, p := range presets {
				known = append(known, p.Name)
			}
			return nil, fmt.Errorf("%w: there is no preset %q; the presets are %s", ErrOptions, model.Clip(opts.Preset), strings.Join(known, ", "))
		}
		m = presets[i]
	}
	for _, n := range m.needs() {
		if !slices.Contains(names, n) {
			return nil, fmt.Errorf("%w: mapping %s needs the column %s; the header is %s", ErrHeader, m.Name, model.Clip(n), headerText(names))
		}
	}
	return m, nil
}

// place finds the position of every column. What the user gave goes before what the
// mapping says, which goes before a column's own name.
func (p *plan) place(names []string, given map[string]string, m *Mapping, isExcluded func(name string) bool) error {
	taken := slices.Collect(maps.Values(given))
	asked := make(map[string]bool)
	for _, r := range m.Rows {
		for _, c := range r.conditions {
			asked[c.column] = true
		}
	}
	for _, constant := range p.constants {
		for _, name := range references(constant) {
			asked[name] = true
		}
	}
	for i, name := range names {
		p.raw[name] = i
		var uses []string
		for _, ours := range slices.Sorted(maps.Keys(m.Columns)) {
			if from := m.Columns[ours]; from.Column == name && !slices.Contains(taken, ours) {
				uses = append(uses, ours)
				p.units[ours] = from.Unit
				if from.Unit == "" {
					p.applyUnitInName(name, ours)
				}
			}
		}
		argument := false
		for ours, theirs := range m.Arguments {
			if theirs == name {
				p.arguments[ours], argument = i, true
			}
		}
		if ours, mapped := given[name]; mapped {
			uses = []string{ours}
			p.applyUnitInName(name, ours)
		}
		if len(uses) == 0 && documented(name) && !isExcluded(name) {
			uses = []string{name}
		}
		isRead := isReadOfSacct(name) && isSacctHeader(names)
		if len(uses) == 0 && !argument && !isRead && !asked[name] && name != "" && !slices.Contains(m.Ignored, name) {
			p.ignored = append(p.ignored, name)
		}
		for _, ours := range uses {
			if err := p.use(ours, i, names); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *plan) use(ours string, i int, names []string) error {
	at, key := p.at, ours
	if name, is := strings.CutPrefix(ours, argumentPrefix); is {
		if _, err := model.ParseArgument(name, "0"); err != nil {
			return fmt.Errorf("%w: column %q: %w", ErrHeader, model.Clip(names[i]), err)
		}
		at, key = p.arguments, name
	}
	if j, twice := at[key]; twice && j != i {
		return fmt.Errorf("%w: %q and %q are both %s; map one of them only", ErrHeader, model.Clip(names[j]), model.Clip(names[i]), ours)
	}
	at[key] = i
	return nil
}

// complete checks that nothing required is missing.
func (p *plan) complete(header, names []string) error {
	var missing []string
	for _, c := range Columns() {
		_, inFile := p.at[c.Name]
		constant, is := p.constants[c.Name]
		if slices.Contains(references(constant), "file") && p.file == "" {
			is = false
		}
		if c.Required && !inFile && !is {
			missing = append(missing, c.Name)
		}
	}
	if slices.Contains(missing, "nodes") {
		if err := wideTableError(header); err != nil {
			return err
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("%w: %s missing; the header is %s: rename a column or map one (such as %s)%s",
			ErrHeader, strings.Join(missing, ", "), headerText(names), exampleMap(missing), exampleFlags(missing))
	}
	return nil
}

// exampleMap shows a value of --map. It names none of the table's columns, whose values are not known yet.
func exampleMap(missing []string) string {
	if slices.Contains(missing, "nodes") || !slices.Contains(missing, "runtime_s") {
		return "node_count=nodes"
	}
	return "secs=runtime_s"
}

// exampleFlags offers the flags that can replace missing columns; it is empty if none can.
func exampleFlags(missing []string) string {
	examples := map[string]string{"infrastructure": "aws-emr", "framework": "spark", "algorithm": "sql", "job": "NAME", "machine_type": "m5.xlarge", "nodes": "4"}
	var flags []string
	for _, column := range missing {
		if v, ok := examples[column]; ok {
			flags = append(flags, "--"+strings.ReplaceAll(column, "_", "-")+" "+v)
		}
	}
	if len(flags) == 0 {
		return ""
	}
	return ", or give one value for all rows (such as " + strings.Join(flags, " ") + ")"
}

// columnNames returns a header in lower case. Names must differ.
func columnNames(header []string) ([]string, error) {
	names := make([]string, len(header))
	seen := make(map[string]int)
	for i, h := range header {
		names[i] = strings.ToLower(strings.TrimSpace(h))
		if j, twice := seen[names[i]]; twice && names[i] != "" {
			return nil, fmt.Errorf("%w: columns %d and %d are both %q: remove or rename one", ErrHeader, j+1, i+1, model.Clip(names[i]))
		}
		seen[names[i]] = i
	}
	return names, nil
}

func lowerKeys(mapping, defaults map[string]string) (map[string]string, map[string]string, error) {
	m, d := make(map[string]string), make(map[string]string)
	from := make(map[string]string)
	for theirs, ours := range mapping {
		t, o := strings.ToLower(strings.TrimSpace(theirs)), strings.ToLower(strings.TrimSpace(ours))
		if other, twice := from[o]; twice && other != t {
			return nil, nil, fmt.Errorf("%w: columns %q and %q are both mapped to %s", ErrOptions, min(other, t), max(other, t), o)
		}
		m[t], from[o] = o, t
	}
	for name, value := range defaults {
		d[strings.ToLower(strings.TrimSpace(name))] = value
	}
	return m, d, nil
}

func columnList() string {
	columns := Columns()
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.Name
	}
	return headerText(names)
}

// shellQuoted returns the value of a suggested flag as one word, which a shell passes on unchanged.
func shellQuoted(s string) string {
	s = strings.ToValidUTF8(s[:min(len(s), model.MaxName)], "")
	if !strings.ContainsAny(s, "$`\\\"!") {
		return `"` + s + `"`
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
