package runtable

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/store/ingest/internal/guess"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// A table whose names provide every required column is read by its names. For any other, this file completes
// the options as a user could have given them, so that the rows then take the usual path.

// guessedRows bounds the rows from which a reading is guessed, together with sampleBytes.
const guessedRows = 50_000

// assumedRate is the unit of a throughput that has none. It does not affect the curve.
const assumedRate = "units/s"

// Account says how a table was read. Only IsDump, File, Doubt and Checksum are set for one that was read by the names of its columns.
type Account struct {
	// Reading is what the user stated, completed by what was guessed.
	Reading
	// Unconfirmed is true if a part of the reading was guessed, or a label is missing. Each run then has Doubt.
	Unconfirmed bool `json:"unconfirmed"`
	// Missing lists the documented columns that publishing needs, and that nothing provides.
	Missing []string `json:"missing,omitempty"`
	// Unusable lists the columns that have the name of a label or of the job, but other values.
	Unusable []string `json:"unusable,omitempty"`
	// AssumesSeconds is true if nothing states the unit of the times.
	AssumesSeconds bool `json:"assumes_seconds,omitempty"`
	// Disagrees is true if repeats clearly differ, and no column explains it.
	Disagrees bool `json:"disagrees,omitempty"`
	// GPUModel is the column of models that was taken for the machine type.
	GPUModel string `json:"gpu_model,omitempty"`
	// AssumesOneGPU is true if the table has models of GPU, but neither a size nor other machine types.
	AssumesOneGPU bool `json:"assumes_one_gpu,omitempty"`
	// AssumesOneNode is true if it compares machine types, and has no size.
	AssumesOneNode bool `json:"assumes_one_node,omitempty"`
	// SizeInGPUModel is true if the cells of the models count their GPUs, as in "2x RTX 4090".
	SizeInGPUModel bool `json:"size_in_gpu_model,omitempty"`
	// IsDump is true if the rows are those of sacct, whose sizes the daemon derives.
	IsDump bool `json:"is_dump,omitempty"`
	// Tool is the program whose output was recognised, such as llama-bench. It decides the reading, which needs no flags.
	Tool string `json:"tool,omitempty"`
	// Job is the name that the file gave to its rows, or "" if they had one.
	Job string `json:"job,omitempty"`
	// File is the table's name without its folder, and Doubt the one that the runs of a guess at it have.
	File  string      `json:"-"`
	Doubt model.Doubt `json:"-"`
	// StatesDoubts is true if the table has the doubts of its runs, as an export does.
	StatesDoubts bool `json:"-"`
	// Checksum identifies the job's name and the first rows.
	Checksum uint32 `json:"-"`
}

// ByNames reports whether the table needed neither a [Reading] nor a guess.
func (a Account) ByNames() bool { return a.isEmpty() && !a.Unconfirmed && a.Job == "" }

// Account returns how the table was read, once it has been.
func (t *Table) Account() Account {
	account := t.account
	account.Reading = t.opts.Reading
	return account
}

// mayGuess is false for the files of a folder, since each has only a part of the values.
func (t *Table) mayGuess() bool { return t.opts.Guess && t.partition == nil && !t.onlyAttempts }

// identify gives the table the doubt by which a later import recognises a guess at it. The job's name is part
// of it, because one file may hold several jobs, such as one in each column of times.
func (t *Table) identify(p *plan, s *sample) {
	checksum := checksumOf(0, []string{p.constants["job"]})
	for _, row := range s.rows[:min(len(s.rows), sampleRows)] {
		checksum = checksumOf(checksum, row.record)
	}
	t.account.File, t.account.Checksum = filepath.Base(t.name()), checksum
	t.account.Doubt = model.DoubtOf(model.DoubtGuessedReading, t.account.File)
	t.account.Doubt.Checksum = checksum
}

// completeOptions reads the first rows, and fills in the time, the size and the labels that the options lack.
func (t *Table) completeOptions(in *partitioned) (*sample, error) {
	if _, isParquet := in.file.(*parquetRows); isParquet {
		for at := range in.header() {
			in.want(at)
		}
	}
	s := readSample(in.next, guessedRows)
	if err := s.failure(); err != nil {
		return nil, err
	}
	header := in.header()
	t.useLlamaBench(header, s)
	named, _, err := matchColumns(header, t.planOptions(), t.presets)
	if err != nil {
		return nil, err
	}
	named.useGlueColumns(named.names, t.excluded)
	records := s.runRecords(named)
	if len(records) == 0 {
		return nil, s.whyNoRows(header)
	}
	t.account.IsDump = named.dump != nil
	t.findMachineColumn(named, records)
	if t.account.IsDump {
		return s, t.completeLabels(named, records, nil)
	}
	var models *guess.Column
	if name := cmp.Or(t.opts.gpuColumn, t.findGPUModels(named, header, records)); name != "" {
		models = new(columnOf(header, records, named.raw[name]))
	}
	columns := t.openColumns(named, header, records)
	if !named.isStated("runtime_s") || !named.isStated("nodes") {
		if err := checkCandidates(columns); err != nil {
			return nil, err
		}
	}
	if err := t.guessTime(named, header, columns, records); err != nil {
		return nil, withHintForFormat(err, in.file)
	}
	if !named.isStated("nodes") {
		if err := t.guessSize(named, header, columns, records, models); err != nil {
			return nil, withHintForFormat(withHintForGPUs(err, columns), in.file)
		}
	}
	if _, hasSizes := named.at["nodes"]; models != nil && !hasSizes && t.opts.Reading.Size == "" && slices.ContainsFunc(models.Cells, hasCount) {
		t.opts.cellsCountGPUs, t.account.SizeInGPUModel = true, true
	}
	if t.account.Unconfirmed && !s.isComplete() {
		t.note("the reading is based on the first %d rows", len(s.rows))
	}
	return s, t.completeLabels(named, records, models)
}

// runRecords returns the sampled rows, without totals and other rows that do not describe a run.
func (s *sample) runRecords(p *plan) (records [][]string) {
	others := findOtherRows(p, s)
	for _, row := range s.rows {
		if row.err == nil && others.whyNoRun(row.record) == "" {
			records = append(records, row.record)
		}
	}
	return records
}

func (s *sample) whyNoRows(header []string) error {
	if bad, isBad := errors.AsType[*rowError](s.rows[0].err); isBad {
		return fmt.Errorf("%w: no row fits it; the header is %s, and line %d %s", ErrHeader, headerText(header), bad.place, bad.text)
	}
	return fmt.Errorf("%w: no row follows it; the header is %s", ErrHeader, lower(headerText(header)))
}

func columnOf(header []string, records [][]string, at int) guess.Column {
	c := guess.Column{Name: strings.TrimSpace(header[at]), Cells: make([]string, len(records))}
	for i, record := range records {
		c.Cells[i] = folded(value(record, at))
	}
	return c
}

// openColumns returns the columns that may be the size or the time, and the starts, which tell a time of day.
func (t *Table) openColumns(p *plan, header []string, records [][]string) (columns []guess.Column) {
	for at, name := range header {
		isOpen := slices.Contains(p.ignored, lower(name)) || p.reads(at, "nodes", "runtime_s", "start")
		if isOpen && !t.isDismissed(name) {
			columns = append(columns, columnOf(header, records, at))
		}
	}
	return columns
}

// checkCandidates refuses a table in which a column that may be the size or the time has a number that is not UTF-8,
// such as "80 µs" in a legacy code page. The guess would take it for text, and choose another column.
func checkCandidates(columns []guess.Column) error {
	for _, c := range columns {
		for _, cell := range c.Cells {
			beginsWithDigit := strings.IndexFunc(cell, unicode.IsDigit) == 0
			if err := delimited.CheckCell(cell); beginsWithDigit && err != nil {
				return fmt.Errorf("%w: a value of column %q %w", ErrHeader, model.Clip(c.Name), err)
			}
		}
	}
	return nil
}

// reads reports whether a position provides one of some documented columns.
func (p *plan) reads(position int, columns ...string) bool {
	return slices.ContainsFunc(columns, func(column string) bool {
		at, inFile := p.at[column]
		return inFile && at == position
	})
}

// columnSet has names of columns in lower case. A table may have thousands, each of which is looked up in it.
type columnSet map[string]bool

// dismiss ignores a column, as the user or the table's format asks.
func (t *Table) dismiss(name string) { t.dismissed[lower(name)], t.excluded[lower(name)] = true, true }

func (t *Table) isDismissed(name string) bool { return t.dismissed[lower(name)] }

// isStated reports whether the user, and not a column's name, has provided a documented column.
func (p *plan) isStated(column string) bool {
	_, inFile := p.at[column]
	return slices.Contains(p.mapped, column) || !inFile && p.provides(column)
}

// hasOpenTime reports whether values may choose the time. Schedulers' exports have their own rules for end times and units.
func (p *plan) hasOpenTime() bool { return !p.isStated("runtime_s") && p.endAt == absent }

const timeUnits = "ms, s, min, h or a rate such as images/s"

func (t *Table) guessTime(named *plan, header []string, columns []guess.Column, records [][]string) error {
	if at, inFile := named.at["runtime_s"]; inFile {
		if err := checkRateInCells(columnOf(header, records, at)); err != nil {
			return err
		}
	}
	if !named.hasOpenTime() {
		return nil
	}
	name, err := guess.Time(columns)
	if undecided, is := errors.AsType[*guess.UndecidedError](err); is {
		if len(undecided.Candidates) == 0 {
			if named.provides("runtime_s") {
				return nil // each row says what is wrong with its value
			}
			for _, c := range columns {
				if err := checkRateInCells(c); err != nil {
					return err
				}
			}
			if err := named.inferRate(header, t.excluded); err != nil {
				return err
			}
		}
		// A column such as tp or count more likely counts GPUs, so one that may hold speeds comes first.
		mayBeTime := func(c guess.Column) bool {
			return slices.Contains(undecided.Candidates, c.Name) && !heading.CountsParallelism(c.Name) && !c.MayCountMachines()
		}
		if !slices.ContainsFunc(columns, mayBeTime) {
			for _, c := range columns {
				if err := askTimeOrRate(c.Name); err != nil && c.Times() != nil {
					return err
				}
			}
		}
		return askFor("time", undecided.Candidates, header, timeUnits)
	}
	r := &t.opts.Reading
	r.Time, t.account.Unconfirmed = name, true
	if rate, isRate := heading.RateOf(name); isRate {
		if !rate.GivesSeconds() {
			r.TimeUnit = assumedRate
		}
		return nil
	}
	if !guess.IsMinimum(name, columns) {
		r.TimeUnit = timeUnitOf(name)
	}
	rowsStateUnit := named.findUnitColumn(header, named.raw[lower(name)], t.excluded).appliesTo(records)
	if r.TimeUnit == "" && !rowsStateUnit {
		r.TimeUnit, t.account.AssumesSeconds = "s", true
	}
	return nil
}

// reviewTimeUnit corrects the account if a row of units or the cells themselves state the unit.
func (t *Table) reviewTimeUnit(p *plan, s *sample) {
	if !t.account.AssumesSeconds {
		return
	}
	isBare := func(cell string) bool {
		_, err := p.locale.Number(cell)
		return err == nil
	}
	t.opts.Reading.TimeUnit = p.units["runtime_s"]
	t.account.AssumesSeconds = p.units["runtime_s"] == "s" && slices.ContainsFunc(s.column(p.at["runtime_s"]), isBare)
}

// withoutTime returns the columns that may be the size, and the times if those are among the given ones.
func (t *Table) withoutTime(named *plan, columns []guess.Column) (others []guess.Column, times []float64) {
	isTime := func(c guess.Column) bool {
		if t.opts.Reading.Time != "" {
			return lower(c.Name) == lower(t.opts.Reading.Time)
		}
		return named.reads(named.raw[lower(c.Name)], "runtime_s")
	}
	if at := slices.IndexFunc(columns, isTime); at >= 0 {
		times = columns[at].Times()
	}
	return slices.DeleteFunc(slices.Clone(columns), isTime), times
}

// guessSize takes the table's column of GPU models, or nil.
func (t *Table) guessSize(named *plan, header []string, columns []guess.Column, records [][]string, models *guess.Column) error {
	columns, times := t.withoutTime(named, columns)
	if models != nil && wideTableError(header) == nil {
		columns = slices.DeleteFunc(columns, func(c guess.Column) bool { return c.Name == models.Name })
		if isDecided, err := t.guessGPUCount(named, columns, *models, times); isDecided || err != nil {
			return err
		}
		columns = besideGPUModels(columns, *models)
	}
	size, err := guess.SizeOf(columns, times)
	if undecided, is := errors.AsType[*guess.UndecidedError](err); is {
		if named.provides("nodes") && len(undecided.Candidates) == 0 {
			return nil // each row says what is wrong with its value
		}
		if len(undecided.Candidates) == 0 && wideTableError(header) == nil && t.comparesMachines(named, records) {
			return t.assumeOneNode(columns)
		}
		err := askFor("size", undecided.Candidates, header, sizeUnits)
		mayHaveOneSize := len(undecided.Candidates) == 0 && named.provides("start") // as a history may
		if mayHaveOneSize && !isSacctHeader(header) {
			err = fmt.Errorf("%w%s", err, exampleFlags([]string{"machine_type", "nodes"}))
		}
		return err
	}
	if err := wideTableError(header); err != nil && !named.provides("nodes") {
		return err
	}
	t.opts.Reading, t.account.Unconfirmed = t.opts.Reading.withSize(size), true
	return nil
}

// comparesMachines reports whether a table without a size has several known machine types. A history more likely lacks a column.
func (t *Table) comparesMachines(named *plan, records [][]string) bool {
	machineType := func(record []string) string { return named.get(record, "machine_type") }
	hasOtherType := func(record []string) bool { return machineType(record) != machineType(records[0]) }
	isKnown := named.provides("infrastructure") || t.cloudOf(records, machineType) != ""
	return isKnown && !named.provides("start") && !isSacctHeader(named.names) && slices.ContainsFunc(records, hasOtherType)
}

// assumeOneNode asks instead if one of some columns may be the size.
func (t *Table) assumeOneNode(columns []guess.Column) error {
	if _, err := countColumnOf(nil, columns, "nodes", "one machine"); err != nil {
		return err
	}
	t.defaultToOneNode()
	t.account.Unconfirmed, t.account.AssumesOneNode = true, true
	return nil
}

// defaultToOneNode leaves the caller's map unchanged.
func (t *Table) defaultToOneNode() {
	defaults := map[string]string{}
	maps.Copy(defaults, t.opts.Defaults)
	defaults["nodes"], t.opts.Defaults = "1", defaults
}

func (r Reading) withSize(size guess.Size) Reading {
	r.Size, r.SizeUnit = strings.Join(size.Columns, "*"), lower(string(size.Unit))
	return r
}

// askFor names the columns whose values fit the size or the time, and the flag that chooses one.
func askFor(role string, candidates, header []string, units string) error {
	if err := wideTableError(header); err != nil {
		return err
	}
	switch {
	case len(candidates) == 0 && isSacctHeader(header): // no flag could name a column, so the caller asks for another export
		return fmt.Errorf("%w: no column has the name and the values of a %s; the header is %s", ErrHeader, role, headerText(header))
	case len(header) == 1 && hasNoNumber(strings.Fields(header[0])):
		return fmt.Errorf("%w: there is only one column; the header is %s; separate the columns with commas, semicolons, tabs or pipes", ErrHeader, lower(headerText(header)))
	case len(candidates) == 0 && !hasNoNumber(header), len(header) == 1:
		return fmt.Errorf("%w: the first row has numbers (%s); add a line with the names of the columns, such as nodes,runtime_s", ErrHeader, headerText(header))
	case len(candidates) == 0:
		return fmt.Errorf("%w: no column has the name and the values of a %s; the header is %s; name the column with --%[2]s COLUMN=UNIT, where UNIT is %[4]s",
			ErrHeader, role, headerText(header), units)
	}
	return fmt.Errorf("%w: %s", ErrHeader, whichColumn(role, candidates, units))
}

func whichColumn(role string, candidates []string, units string) string {
	return fmt.Sprintf("it is unclear which column is the %s; the values fit in %s; choose with a flag such as --%[1]s %[3]s, and append =UNIT (%s) if the name lacks it",
		role, quotedNames(candidates), shellQuoted(candidates[0]), units)
}
