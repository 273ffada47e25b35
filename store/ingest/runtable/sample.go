package runtable

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/units"
)

// The first rows of a table decide its decimal mark and date order.
const (
	sampleRows  = 5000
	sampleBytes = 8 << 20
)

// sample holds rows that were read ahead, and returns them before the remaining ones.
type sample struct {
	source func() ([]string, int, error)
	rows   []sampledRow
}

type sampledRow struct {
	record []string
	place  int
	err    error
}

func (r sampledRow) bytes() (size int) {
	for _, cell := range r.record {
		size += len(cell) + 16 // with the string header
	}
	return size
}

func readSample(source func() ([]string, int, error), limit int) *sample {
	s := &sample{source: source}
	for size := 0; len(s.rows) < limit && size < sampleBytes; {
		record, place, err := source()
		s.rows = append(s.rows, sampledRow{slices.Clone(record), place, err})
		var bad *rowError
		if err != nil && !errors.As(err, &bad) {
			break
		}
		size += s.rows[len(s.rows)-1].bytes()
	}
	return s
}

func (s *sample) next() ([]string, int, error) {
	if len(s.rows) == 0 {
		s.rows = nil
		return s.source()
	}
	r := s.rows[0]
	s.rows = s.rows[1:]
	return r.record, r.place, r.err
}

// isComplete reports whether the sample has all rows of its file.
func (s *sample) isComplete() bool {
	return len(s.rows) > 0 && errors.Is(s.rows[len(s.rows)-1].err, io.EOF)
}

// failure returns the error that ended the sample before its file, or nil.
func (s *sample) failure() error {
	err := s.rows[len(s.rows)-1].err
	if _, isOfRow := errors.AsType[*rowError](err); isOfRow || s.isComplete() {
		return nil
	}
	return err
}

// column returns the values at a position that are not null.
func (s *sample) column(i int) []string {
	var out []string
	for _, r := range s.rows {
		if v := value(r.record, i); !units.IsNull(v) {
			out = append(out, v)
		}
	}
	return out
}

// dropFalseAliases excludes optional columns whose name matches an alias but whose values are
// something else, such as an "input" that holds paths. It reports whether it found any.
func (t *Table) dropFalseAliases(p *plan, s *sample) bool {
	before := len(t.excluded)
	for column, fits := range map[string]func(string) bool{
		"outcome": func(v string) bool {
			_, err := parseOutcome(v, p.units["outcome"])
			return err == nil || errors.Is(err, units.ErrUnfinished) || errors.Is(err, units.ErrAmbiguous)
		},
		"input_bytes": func(v string) bool {
			_, err := units.ParseBytes(v)
			return err == nil
		},
	} {
		name, guessed := p.guessed[column]
		if strings.Contains(name, "status") && p.units[column] == "" {
			continue // unknown codes in a status column must not count as ok
		}
		if guessed && !slices.ContainsFunc(s.column(p.at[column]), fits) && len(s.column(p.at[column])) > 0 {
			t.excluded[name] = true
		}
	}
	if p.units["start"] == unitDate && !p.allStarts(s.column(p.at["start"])) {
		t.excluded[p.guessed["start"]] = true
	}
	if p.units["outcome"] == unitFailure && slices.ContainsFunc(s.column(p.at["outcome"]), isCount) {
		t.excluded[p.guessed["outcome"]] = true // such as failed tasks
	}
	if p.units["runtime_s"] == unitRequired && p.endAt != absent && areBareNumbers(s.column(p.at["runtime_s"])) {
		t.excluded[p.guessed["runtime_s"]] = true // the end time needs no unit
		t.unitlessDurations = p.guessed["runtime_s"]
	}
	return len(t.excluded) > before
}

func areBareNumbers(values []string) bool {
	return len(values) > 0 && !slices.ContainsFunc(values, func(v string) bool {
		_, isNumber := finite(v)
		return !isNumber
	})
}

func isCount(s string) bool {
	n, ok := finite(s)
	return ok && n > 1
}

// allStarts reports whether all values are start times, in the date order that they imply.
func (p *plan) allStarts(values []string) bool {
	trial := *p
	for _, v := range values {
		trial.locale.DateOrder = cmp.Or(trial.locale.DateOrder, units.DateOrderOf(v))
	}
	return !slices.ContainsFunc(values, func(v string) bool {
		_, err := trial.start(v)
		return err != nil
	})
}

// takeUnitsRow applies and removes a row of units directly below the header.
func (t *Table) takeUnitsRow(p *plan, s *sample, header []string) error {
	first := s.rows[0]
	if strings.ContainsAny(strings.Join(first.record, ""), "0123456789") {
		return nil
	}
	found, err := p.repeatsRate(first, header)
	if err != nil {
		return err
	}
	for column, i := range p.at {
		// This refuses the whole table, because without a unit such as µs all other rows would be misread.
		if err := delimited.CheckCell(value(first.record, i)); err != nil {
			return fmt.Errorf("%w: a unit in line %d %w", ErrHeader, first.place, err)
		}
		if unit := strings.Trim(value(first.record, i), "()[]"); unit != "" && checkUnit(column, unit) == nil {
			p.units[column], found = unit, true
		}
	}
	if found {
		s.rows = s.rows[1:]
		t.note("using the units in line %d", first.place)
	}
	return nil
}

// inferLocale fills in what the options leave open. Without evidence, ambiguous values
// stay errors.
func (t *Table) inferLocale(p *plan, s *sample, in rows) {
	if i, has := p.at["start"]; has && t.opts.Locale.DateOrder == 0 {
		for _, v := range s.column(i) {
			if order := units.DateOrderOf(v); order != 0 {
				t.opts.Locale.DateOrder = order
				break
			}
		}
	}
	text, isText := in.(*csvRows)
	switch {
	case !isText && t.opts.Locale.Decimal == units.DecimalComma:
		t.opts.Locale.Decimal = units.DecimalDefault // typed numbers are rendered with a point
	case isText && t.opts.Locale.Decimal == units.DecimalDefault:
		t.opts.Locale.Decimal = t.inferDecimal(p, s, text.in.Separator)
	}
	p.locale = t.opts.Locale
	p.formatted = p.formatted || p.locale.Decimal == units.DecimalComma || p.locale.Decimal == units.DecimalUnknown
}

func (t *Table) inferDecimal(p *plan, s *sample, separator rune) units.Decimal {
	seen := map[units.Decimal]bool{}
	doubtful, besideIntegers := "", false
	for _, column := range slices.Sorted(maps.Keys(p.at)) {
		if column != "runtime_s" && column != "input_bytes" && column != "nodes" && !isUtilisation(column) {
			continue
		}
		examples := map[units.Decimal]string{}
		for _, v := range s.column(p.at[column]) {
			d := units.DecimalOf(v)
			seen[d], examples[d] = true, v
			p.formatted = p.formatted || d != units.DecimalDefault && strings.Contains(v, ",")
		}
		if v := examples[units.DecimalUnknown]; strings.Contains(v, ".") {
			doubtful, besideIntegers = v, besideIntegers || examples[units.DecimalDefault] != ""
		}
	}
	switch {
	case seen[units.DecimalPoint] && seen[units.DecimalComma]:
		return units.DecimalUnknown
	case seen[units.DecimalPoint]:
		return units.DecimalPoint
	case seen[units.DecimalComma]:
		return units.DecimalComma
	case separator == ';' && (besideIntegers || doubtful == ""):
		// Spreadsheets separate with semicolons in countries where 1.812 means 1812.
		return units.DecimalUnknown
	case separator != ',' && doubtful != "":
		t.note("reading %q with a decimal point; if it means %s, use --decimal comma", doubtful, strings.Replace(doubtful, ".", "", 1))
	}
	return units.DecimalDefault
}

// applyPandasDays applies the unit of a pandas timedelta column in a workbook.
func (t *Table) applyPandasDays(p *plan, in rows) {
	book, isBook := in.(*xlsxRows)
	i, has := p.at["runtime_s"]
	lacksUnit := p.units["runtime_s"] == "" || p.units["runtime_s"] == unitRequired || t.account.AssumesSeconds
	isTimedelta := isBook && has && book.shownAsZero[i]
	if isTimedelta && lacksUnit {
		p.units["runtime_s"] = "d"
		t.note("reading %q as days, which is how pandas writes durations to Excel", model.Clip(book.names[i]))
	}
}

func (t *Table) note(format string, args ...any) {
	t.notes = append(t.notes, fmt.Sprintf(format, args...))
}
