package runtable

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// Reading says which columns of a benchmark table hold the size, the time and the series. An empty field
// leaves its question to the names of the columns, or with [Options.Guess] to their values.
type Reading struct {
	// Size is a column, or a product such as nodes*gpus_per_node.
	Size string `json:"size,omitempty"`
	// SizeUnit is nodes, workers, gpus, cores, ranks or threads. The default is that of the column's name.
	SizeUnit string `json:"size_unit,omitempty"`
	// Time is a column of durations or rates.
	Time string `json:"time,omitempty"`
	// TimeUnit applies to bare numbers, and may be a rate such as images/s. The default is that of the column's name, or else seconds.
	TimeUnit string `json:"time_unit,omitempty"`
	// Series are the columns whose values each name a job of their own, or only [NoSeries].
	Series []string `json:"series,omitempty"`
}

// NoSeries states in [Reading.Series] that all rows of a job are one series.
const NoSeries = "none"

func (r Reading) isEmpty() bool { return r.Size == "" && r.Time == "" && len(r.Series) == 0 }

// standIns has the machine type for each unit of a size, if the real one is unknown.
var standIns = map[heading.Unit]string{
	heading.Nodes: "node", heading.Workers: "worker", heading.GPUs: "gpu", heading.Cores: "core", heading.Threads: "core", heading.Ranks: "rank", "": "unit",
}

const sizeUnits = "nodes, workers, gpus, cores, ranks or threads"

// sizeColumns returns the lower-case names of the size's factors.
func (r Reading) sizeColumns(names []string) []string {
	if r.Size == "" {
		return nil
	}
	if slices.Contains(names, lower(r.Size)) {
		return []string{lower(r.Size)}
	}
	factors := strings.Split(r.Size, "*")
	for i := range factors {
		factors[i] = lower(factors[i])
	}
	return factors
}

// seriesColumns returns the lower-case names of the series.
func (r Reading) seriesColumns() (columns []string) {
	for _, name := range r.Series {
		if lower(name) != NoSeries {
			columns = append(columns, lower(name))
		}
	}
	return columns
}

// unit returns "" if neither the user nor the column's name says what the size counts.
func (r Reading) unit() heading.Unit {
	lastFactor := r.Size[strings.LastIndex(r.Size, "*")+1:]
	if count, known := heading.SizeOf(cmp.Or(r.SizeUnit, lastFactor)); known {
		return count.Unit
	}
	return ""
}

func (r Reading) countsGPUs() bool { return r.unit() == heading.GPUs }

func (r Reading) countsGPUsOrNodes() bool { return r.countsGPUs() || r.unit() == heading.Nodes }

func (r Reading) statesRate() bool {
	rate, _ := heading.RateOf("(" + r.TimeUnit + ")")
	return rate.GivesSeconds()
}

// withRateInName returns a header in which the name of the time has its stated rate, since rates are read from names.
func (r Reading) withRateInName(header []string) []string {
	if !r.statesRate() {
		return header
	}
	renamed := slices.Clone(header)
	for i, name := range header {
		if lower(name) == lower(r.Time) {
			renamed[i] = name + " (" + r.TimeUnit + ")"
		}
	}
	return renamed
}

// check rejects a reading that does not fit a header.
func (r Reading) check(names []string) error {
	columns := slices.Concat(r.sizeColumns(names), r.seriesColumns())
	if r.Time != "" {
		columns = append(columns, lower(r.Time))
	}
	for i, name := range columns {
		if name == "" || !slices.Contains(names, name) {
			return fmt.Errorf("%w: there is no column %q; the header is %s", ErrOptions, model.Clip(name), headerText(names))
		}
		if slices.Contains(columns[:i], name) {
			return fmt.Errorf("%w: --size, --time and --series name the column %q twice", ErrOptions, model.Clip(name))
		}
	}
	if r.SizeUnit != "" && r.unit() == "" {
		return fmt.Errorf("%w: the unit of --size must be %s: %q", ErrOptions, sizeUnits, model.Clip(r.SizeUnit))
	}
	if _, known := units.DurationUnit(r.TimeUnit); r.TimeUnit != "" && !known && !r.statesRate() {
		return fmt.Errorf("%w: the unit of --time must be ns, us, ms, s, min, h, d or a rate such as images/s: %q", ErrOptions, model.Clip(r.TimeUnit))
	}
	return nil
}

// assign adds the size and the time to the user's map. It returns the documented columns that they supersede.
func (r Reading) assign(given map[string]string, names []string) (superseded []string, err error) {
	if err := r.check(names); err != nil {
		return nil, err
	}
	size := ""
	if factors := r.sizeColumns(names); len(factors) > 0 {
		size = factors[len(factors)-1]
	}
	for _, role := range []struct{ flag, theirs, ours string }{{"--size", size, "nodes"}, {"--time", lower(r.Time), "runtime_s"}} {
		if role.theirs == "" {
			continue
		}
		if slices.Contains(slices.Collect(maps.Values(given)), role.ours) {
			return nil, fmt.Errorf("%w: give either %s or a --map to %s", ErrOptions, role.flag, role.ours)
		}
		given[role.theirs], superseded = role.ours, append(superseded, role.ours)
	}
	return superseded, nil
}

// applyReading completes a plan whose size and time [Reading.assign] has placed.
func (p *plan) applyReading(r Reading, names []string) {
	if r.Time != "" {
		p.units["runtime_s"] = cmp.Or(r.TimeUnit, timeUnitOf(r.Time))
		delete(p.guessed, "runtime_s")
	}
	factors := r.sizeColumns(names)
	for _, name := range factors {
		p.sizeFactors = append(p.sizeFactors, p.raw[name])
	}
	p.ignored = slices.DeleteFunc(p.ignored, func(name string) bool { return slices.Contains(factors, name) })
	p.useSeries(r.seriesColumns())
}

// timeUnitOf returns the unit in the name of a column of times, or "".
func timeUnitOf(name string) string {
	if heading.EndsInQuantisation(name) {
		name = name[:strings.LastIndex(name, "_")]
	}
	for _, spelling := range []string{lower(name), heading.Spaced(name)} {
		unit := unitInName(spelling, "runtime_s")
		if _, known := units.DurationUnit(unit); known {
			return unit
		}
	}
	for word := range strings.FieldsSeq(heading.Spaced(name)) { // as in time_ms_mean
		if _, known := units.DurationUnit(word); known && len(word) > 1 && word != "min" {
			return word
		}
	}
	return ""
}

// planSize is [plan.planNodes] for the size of a [Reading].
func (p *plan) planSize(header []string, opts Options) error {
	unit := opts.Reading.unit()
	switch {
	case p.isOnStandIns():
		return nil
	case unit == "":
		return fmt.Errorf("%w: the name %q does not say what the size counts; add --size %s, where UNIT is %s",
			ErrHeader, model.Clip(opts.Reading.Size), shellQuoted(opts.Reading.Size+"=UNIT"), sizeUnits)
	case unit == heading.Nodes && opts.PerNode > 0:
		return errPerNodeOfNodes
	case unit == heading.Nodes, unit == heading.Workers && opts.PerNode == 0:
		return nil
	case unit == heading.Threads:
		unit = heading.Cores
	}
	c := &countColumn{name: model.Clip(opts.Reading.Size), unit: unit, perNode: opts.PerNode, perNodeAt: absent, threadsAt: absent, nodeSize: opts.NodeSize}
	for at, name := range header {
		count, isCount := heading.SizeOf(name)
		c.besideNodes = c.besideNodes || isCount && count == heading.Count{Unit: heading.Nodes}
		switch {
		case slices.Contains(p.sizeFactors, at), opts.excluded[lower(name)]:
		case heading.PerNodeOf(name) == unit:
			c.perNodeAt, p.fallbacks = at, append(p.fallbacks, at)
		case unit == heading.Ranks && heading.CountOf(name) == heading.Threads:
			c.useThreads(header, at)
			p.fallbacks = append(p.fallbacks, at)
		}
	}
	if c.besideNodes {
		c.perNodeAt = absent // it grows with the size, so it does not say what fills a node
	}
	p.counted = c
	return nil
}

// sizeProduct returns the size of a row as text, or the first of its factors that is no count.
func (p *plan) sizeProduct(record []string) string {
	product := 1.0
	for _, at := range p.sizeFactors {
		n, err := p.count(value(record, at))
		if err != nil {
			return value(record, at)
		}
		product *= float64(n)
	}
	return strconv.FormatFloat(product, 'f', 0, 64)
}

// seriesFlag returns the flag that states some series.
func seriesFlag(columns []string) string {
	escaped := make([]string, len(columns))
	for i, name := range columns {
		escaped[i] = strings.ReplaceAll(name, ",", `\,`)
	}
	return "--series " + shellQuoted(strings.Join(escaped, ","))
}
