package runtable

import (
	"math"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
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

// unusedColumn holds the values of one column, as one series of rows per setup.
type unusedColumn struct {
	name string
	kind heading.Kind
	// describesEnd is true if the first value says how or when its run ended, or after how much CPU time. Such a column has no series.
	describesEnd bool
	timing       equalwork.Timing
	series       [][]equalwork.Row
	// jobs has the job of each series, and index the series of each setup.
	jobs  []string
	index map[setup]int
}

func (c *unusedColumn) add(of setup, job string, row equalwork.Row) {
	i, seen := c.index[of]
	if !seen {
		i = len(c.series)
		c.index[of] = i
		c.series, c.jobs = append(c.series, nil), append(c.jobs, job)
	}
	c.series[i] = append(c.series[i], row)
}

// unusedColumns collects the values that the runs of a table or folder do not store.
type unusedColumns struct {
	columns     []*unusedColumn
	byName      map[string]*unusedColumn
	runs, cells int
	// kinds is a cache, since a JSON table is planned again for every new key.
	kinds map[string]heading.Kind
}

func newUnusedColumns() *unusedColumns {
	return &unusedColumns{byName: map[string]*unusedColumn{}, kinds: map[string]heading.Kind{}}
}

func (u *unusedColumns) kindOf(name string) heading.Kind {
	kind, cached := u.kinds[name]
	if !cached {
		kind = heading.KindOf(name)
		if _, isCount := heading.SizeOf(name); isCount && kind == heading.Unknown {
			kind = heading.Resource // it grows with the nodes, but is no work
		}
		u.kinds[name] = kind
	}
	return kind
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
	if isUnwanted := !t.opts.CheckEqualWork && t.opts.OnContradiction == nil; isUnwanted || p.dump != nil {
		return nil
	}
	_, isParquet := in.file.(*parquetRows)
	header := in.header()
	var columns []checkedColumn
	for _, name := range p.ignored {
		c := checkedColumn{name: strings.TrimSpace(header[p.raw[name]]), at: p.raw[name]}
		c.kind = t.unused.kindOf(c.name)
		dismissed := t.isDismissed(name)
		undecoded := isParquet && c.at >= len(in.names) && c.kind == heading.Unknown
		// Beside a rate, more steps may be a larger problem or only the progress within a time limit.
		if p.rate != nil && c.kind == heading.Work && heading.CountsProgress(c.name) {
			c.kind = heading.Unknown
		}
		if !dismissed && !undecoded && c.kind != heading.Incidental {
			columns = append(columns, c)
		}
	}
	return columns
}

func (p *plan) timing() equalwork.Timing {
	if p.rate != nil {
		return equalwork.FromRate
	}
	return equalwork.Measured
}

// see records the unused values of a valid row.
func (u *unusedColumns) see(p *plan, record []string, r model.Run) {
	full := u.runs >= maxCheckedRuns || u.cells >= maxCheckedCells
	if len(p.checked) == 0 || full || r.Outcome != model.OK {
		return
	}
	u.runs++
	of := setup{setupOf(r), r.Workload.InputBytes}
	for _, c := range p.checked {
		text := plainName(value(record, c.at))
		if units.IsNull(text) || len(text) > maxCheckedText {
			continue
		}
		column := u.byName[c.name]
		if column == nil {
			describesEnd := p.isStateOrTime(text) || isCPUTime(c.name, p.amount(text))
			column = &unusedColumn{describesEnd: describesEnd, name: c.name, kind: c.kind, timing: p.timing(), index: map[setup]int{}}
			u.byName[c.name] = column
			u.columns = append(u.columns, column)
		}
		if column.describesEnd {
			continue
		}
		column.add(of, r.Workload.Job, equalwork.Row{
			Nodes: r.Configuration.ScaleOut, Seconds: r.RuntimeSeconds, Start: r.Start, Text: strings.Clone(text), Number: p.amount(text),
		})
		u.cells++
	}
}

// isCPUTime recognises the columns of time and hyperfine. A whole number may instead be the size of a simulated system.
func isCPUTime(column string, value float64) bool {
	return slices.Contains([]string{"user", "sys", "system"}, lower(column)) && value > math.Floor(value)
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
var grid = lazyregexp.New(`^\d+( *[xX×] *\d+){1,3}$`)

// amount returns the positive number, size or product of extents in a cell, or 0.
func (p *plan) amount(text string) float64 {
	if isWord(text) {
		return 0
	}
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

// findUnusedColumn returns the position of the first such column that the user has not ignored, or absent.
func (t *Table) findUnusedColumn(p *plan, isWanted func(name string) bool) int {
	return slices.IndexFunc(p.names, func(name string) bool {
		return isWanted(name) && slices.Contains(p.ignored, name) && !t.isDismissed(name)
	})
}
