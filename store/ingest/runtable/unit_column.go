package runtable

import (
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// unitColumn states the unit of each row's time, as time_unit does.
type unitColumn struct {
	name, timeName string
	at             int
	// isBare is true for a name such as "unit", which may also be a department or the unit of another column.
	isBare bool
}

// findUnitColumn returns the unused column that best fits a column of times, or nil. A unit in the name of the times takes precedence.
func (p *plan) findUnitColumn(header []string, timeAt int, dismissed columnSet) *unitColumn {
	timeName := strings.TrimSpace(header[timeAt])
	if timeUnitOf(timeName) != "" {
		return nil
	}
	for _, subject := range []string{heading.Spaced(timeName) + " ", "time ", ""} {
		for _, name := range p.ignored {
			at := p.raw[name]
			namesUnit := strings.TrimSuffix(heading.Spaced(header[at]), "s") == subject+"unit"
			if namesUnit && !dismissed[name] {
				return &unitColumn{name: name, timeName: timeName, at: at, isBare: subject == ""}
			}
		}
	}
	return nil
}

// planUnitColumn looks for a column of units if nothing else states the unit of the times.
func (p *plan) planUnitColumn(header []string, dismissed columnSet) {
	at, inFile := p.at["runtime_s"]
	lacksUnit := p.units["runtime_s"] == "" || p.units["runtime_s"] == unitRequired
	if !inFile || !lacksUnit || p.rate != nil {
		return
	}
	p.timeUnits = p.findUnitColumn(header, at, dismissed)
	if p.timeUnits != nil {
		p.fallbacks = append(p.fallbacks, p.timeUnits.at)
	}
}

// unitOf returns the unit of time that a row states, or "". The column may be nil.
func (c *unitColumn) unitOf(record []string) (string, error) {
	if c == nil {
		return "", nil
	}
	cell := plainName(value(record, c.at))
	if err := delimited.CheckCell(cell); err != nil { // it may be µs
		return "", fmt.Errorf("has a unit that %w", err)
	}
	if (Reading{TimeUnit: cell}).statesRate() {
		return "", fmt.Errorf("is a rate according to column %q; if all rows have that unit, add --time %s", model.Clip(c.name), shellQuoted(model.Clip(c.timeName+"="+cell)))
	}
	unit, _, _ := strings.Cut(lower(cell), "/") // as in ms/op
	if _, known := units.DurationUnit(unit); known {
		return unit, nil
	}
	if c.isBare {
		return "", nil
	}
	return "", fmt.Errorf("has no known unit in column %q: %q; write ns, us, ms, s, min, h or d, or add --ignore %s", model.Clip(c.name), model.Clip(cell), shellQuoted(c.name))
}

// appliesTo reports whether the column, which may be nil, says something about the time of any record.
func (c *unitColumn) appliesTo(records [][]string) bool {
	return slices.ContainsFunc(records, func(record []string) bool {
		unit, err := c.unitOf(record)
		return unit != "" || err != nil
	})
}

// noteUnitColumn reports a column of units that the first rows use. Every row must then have one.
func (t *Table) noteUnitColumn(p *plan, s *sample) {
	c := p.timeUnits
	if c == nil || !c.appliesTo(s.runRecords(p)) {
		return
	}
	c.isBare = false
	p.ignored = slices.DeleteFunc(slices.Clone(p.ignored), func(name string) bool { return name == c.name })
	t.ignored = p.ignored
	t.note("using the units in column %q", model.Clip(c.name))
}
