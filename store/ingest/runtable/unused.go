package runtable

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/internal/equalwork"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// The check for equal work uses the first completed runs of a table, within these bounds.
const (
	maxCheckedRuns  = 20_000
	maxCheckedCells = 200_000
	// maxCheckedText is in bytes; a longer cell is no value of a factor.
	maxCheckedText = 200
)

// setup is what rows have in common if the table claims that they do equal work.
type setup struct {
	layoutSetup
	inputBytes float64
}

// series is one unused column in the rows of one setup.
type series struct {
	column, job string
	kind        heading.Kind
	// hasDataset is set if the table has a column of datasets.
	hasDataset bool
	rows       []equalwork.Row
}

type seriesKey struct {
	setup
	column string
}

// unusedColumns collects the values that the runs of a table or folder do not store.
type unusedColumns struct {
	series      []*series
	index       map[seriesKey]*series
	runs, cells int
}

// checkedColumn is an unused column that may contradict equal work.
type checkedColumn struct {
	name string
	at   int
	kind heading.Kind
}

// checkedColumns lists the unused columns that the user has not ignored. Parquet decodes only the
// columns that are wanted, so there the name must suggest a contradiction.
func (t *Table) checkedColumns(p *plan, in *partitioned) []checkedColumn {
	if !t.opts.CheckEqualWork {
		return nil
	}
	_, isParquet := in.file.(*parquetRows)
	header := in.header()
	var columns []checkedColumn
	for _, name := range p.ignored {
		c := checkedColumn{name: strings.TrimSpace(header[p.raw[name]]), at: p.raw[name]}
		c.kind = heading.KindOf(c.name)
		dismissed := slices.ContainsFunc(t.opts.Ignore, func(ignored string) bool { return lower(ignored) == name })
		undecoded := isParquet && c.at >= len(in.names) && c.kind == heading.Unknown
		if !dismissed && !undecoded && c.kind != heading.Incidental {
			columns = append(columns, c)
		}
	}
	return columns
}

// see records the unused values of a valid row.
func (u *unusedColumns) see(p *plan, record []string, r model.Run) {
	full := u.runs >= maxCheckedRuns || u.cells >= maxCheckedCells
	if len(p.checked) == 0 || full || r.Outcome != model.OK {
		return
	}
	u.runs++
	of := setup{setupOf(r), r.Workload.InputBytes}
	_, hasDataset := p.at["dataset"]
	for _, c := range p.checked {
		text := plainName(value(record, c.at))
		if units.IsNull(text) || len(text) > maxCheckedText || p.isStateOrTime(text) {
			continue
		}
		key := seriesKey{of, c.name}
		s := u.index[key]
		if s == nil {
			s = &series{column: c.name, job: r.Workload.Job, kind: c.kind, hasDataset: hasDataset}
			u.index[key] = s
			u.series = append(u.series, s)
		}
		s.rows = append(s.rows, equalwork.Row{
			Nodes: r.Configuration.ScaleOut, Seconds: r.RuntimeSeconds, Start: r.Start, Text: strings.Clone(text), Number: p.amount(text),
		})
		u.cells++
	}
}

// isStateOrTime reports whether a cell says how or when a run ended, whatever its column is called.
func (p *plan) isStateOrTime(text string) bool {
	_, notBoolean := parseBool(text)
	if notBoolean == nil || p.amount(text) > 0 {
		return false
	}
	_, notTime := p.locale.Time(text)
	return isState(text) || notTime == nil
}

// grid matches the extents of a problem, such as 128x128x64.
var grid = regexp.MustCompile(`^\d+( *[xX×] *\d+){1,3}$`)

// amount returns the positive number, size or product of extents in a cell, or 0.
func (p *plan) amount(text string) float64 {
	if v, err := p.locale.Number(text); err == nil {
		return max(v, 0)
	}
	if v, err := p.locale.Bytes(text); err == nil {
		return max(v, 0)
	}
	if !grid.MatchString(text) {
		return 0
	}
	product := 1.0
	for _, extent := range strings.FieldsFunc(text, func(r rune) bool { return r < '0' || r > '9' }) {
		v, _ := finite(extent) // only digits
		product *= v
	}
	return product
}

// checkEqualWork returns an error that names every column which certainly contradicts equal work,
// and adds a note for each one that may.
func (t *Table) checkEqualWork() error {
	var certain, stopped, doubted []string
	for _, s := range t.unused.series {
		if slices.Contains(stopped, s.column) {
			continue
		}
		finding, found := equalwork.Check(s.kind, s.rows)
		switch {
		case finding.Certain:
			stopped, certain = append(stopped, s.column), append(certain, s.describe(finding))
		case found && !slices.Contains(doubted, s.column):
			doubted = append(doubted, s.column)
			t.note("the rows may not do equal work: %s", s.describe(finding))
		}
	}
	if len(certain) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s", ErrUnequalWork, strings.Join(certain, ". Also, "))
}

// describe states a finding, its evidence, and how to use or ignore the column.
func (s *series) describe(f equalwork.Finding) string {
	var claim, use string
	switch f.Reason {
	case equalwork.RateChanges:
		claim, use = "is a rate that changes with the nodes while the runtime does not fall, as under a time limit or in weak scaling",
			"if the problem is the same in all rows, then "+rateAdvice(s.column)
	case equalwork.WorkGrows:
		claim, use = "shows work that grows with the nodes while the runtime does not fall, as in weak scaling", s.separation()
	case equalwork.SecondFactor:
		claim, use = "explains different runtimes on one size", s.separation()
	}
	if f.Reason == equalwork.WorkGrows && s.kind == heading.WorkPerNode {
		use = "to keep the problems apart, name each in a column dataset"
	}
	name := model.Clip(s.column)
	return fmt.Sprintf("in job %q, the column %q %s (%s; %s); %s; if it does not matter, add --ignore %[2]q",
		model.Clip(s.job), name, claim, evidence(f.A), evidence(f.B), use)
}

// separation says how to keep the values of a column apart.
func (s *series) separation() string {
	name := model.Clip(s.column)
	switch {
	case s.kind == heading.Program:
		return fmt.Sprintf("to keep its values apart, add --map %q, and give different programs their own algorithm", name+"=job")
	case s.hasDataset:
		return "to keep its values apart, add them to the column dataset"
	}
	return fmt.Sprintf("to keep its values apart, add --map %q", name+"=dataset")
}

func evidence(r equalwork.Row) string {
	took := time.Duration(r.Seconds * float64(time.Second))
	nodes := fmt.Sprint(r.Nodes, " nodes")
	if r.Nodes == 1 {
		nodes = "1 node"
	}
	return fmt.Sprintf("%s on %s took %s", model.Clip(r.Text), nodes, took.Round(time.Millisecond))
}
