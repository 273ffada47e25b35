package runtable

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// Pseudo-units of columns that are recognised by an alias.
const (
	// unitRequired rejects bare numbers: a "duration" is in milliseconds in Spark, YARN and
	// Databricks, and in seconds in Airflow.
	unitRequired = "required"
	// unitNamed needs a unit in the column's name: a bare "time" may be the time of day.
	unitNamed    = "named"
	unitBoolean  = "boolean"
	unitExitCode = "exit code"
	unitFailure  = "true is failed"
	// unitDate marks a start that is used only if all sampled values are unambiguous.
	unitDate = "date"
	// unitEnd marks an end time, from which the start is subtracted.
	unitEnd = "minus start"
)

// alias is another name for a documented column, in the form of [delimited.Key].
type alias struct{ key, column, unit string }

// aliases are in order of preference: YARN's "state" is FINISHED even if "finalStatus" is FAILED.
var aliases = sync.OnceValue(func() []alias {
	var out []alias
	for _, c := range Columns() {
		if documented(c.Name) {
			out = append(out, alias{key: delimited.Key(c.Name), column: c.Name})
		}
	}
	for _, a := range []struct{ keys, column, unit string }{
		{"jobname appname applicationname", "job", ""},
		{"instancetype nodetype nodetypeid workertype vmtype vmsize", "machine_type", ""},
		{"nodecount numnodes numberofnodes nnodes scaleout workers numworkers workercount instancecount nodesxcpu nodesxcpus nodesxcores nodesxtasks nodesxppn", "nodes", ""},
		{"runtime", "runtime_s", ""},
		{"duration runduration elapsed elapsedtime walltime executiontime", "runtime_s", unitRequired},
		{elapsedRawKey, "runtime_s", ""},
		{"inputsize datasize input bytesread", "input_bytes", ""},
		{"starttime startedat started startedtime starttimestamp startts startdatetime startdate starttimeutc startutc", "start", ""},
		{"endtime endedat ended end enddate enddatetime endtimestamp finishtime finishedtime finishedat completedat", "runtime_s", unitEnd},
		{"wallclock wallclocktime totaltime totalruntime exectime realtime timetosolution", "runtime_s", unitRequired},
		{"time", "runtime_s", unitNamed},
		{"rundate date executiondate datetime timestamp", "start", unitDate},
		{"finalstatus finalstate resultstate stateresultstate result status jobstatus runstatus state jobstate runstate trialstatus trialstate", "outcome", ""},
		{"success succeeded successful issuccess", "outcome", unitBoolean},
		{"failed isfailed", "outcome", unitFailure},
		{"exitcode exitstatus returncode", "outcome", unitExitCode},
	} {
		for key := range strings.FieldsSeq(a.keys) {
			out = append(out, alias{key, a.column, a.unit})
		}
	}
	return out
})

// match accepts the alias alone or followed by a unit, as in "Runtime (min)" or "input_gb".
func (a alias) match(key string) (unit string, ok bool) {
	unit, ok = strings.CutPrefix(key, a.key)
	if !ok || unit == "" {
		return a.unit, ok && a.unit != unitNamed
	}
	if a.unit == unitEnd { // "end_time_ms" is a time, not a duration
		return unitEnd, unit == "utc" || unit == "ms"
	}
	if a.column == "runtime_s" && (unit == "hhmmss" || unit == "hmmss") {
		return unitRequired, true
	}
	unit = strings.TrimPrefix(unit, "in")
	return unit, checkUnit(a.column, unit) == nil
}

// unitInName returns the unit that a mapped column's name states in brackets or as its last word.
func unitInName(name, column string) string {
	for _, a := range aliases() {
		if unit, ok := a.match(delimited.Key(name)); ok && a.column == column && a.unit != unit {
			return unit
		}
	}
	for _, m := range bracketed.FindAllStringSubmatch(name, -1) {
		if checkUnit(column, m[1]) == nil {
			return m[1]
		}
	}
	if unit := heading.TimeUnitPerStep(name); unit != "" && checkUnit(column, unit) == nil {
		return unit
	}
	words := strings.FieldsFunc(name, func(r rune) bool { return strings.ContainsRune(" _-.()[]/", r) })
	if len(words) == 0 {
		return ""
	}
	last := words[len(words)-1]
	onlyALetter := len(words) == 1 && len(last) == 1 // a column "d" is not in days
	if onlyALetter || checkUnit(column, last) != nil {
		return ""
	}
	return last
}

// bracketed matches a word in round or square brackets.
var bracketed = lazyregexp.New(`[(\[] *([^\s()\[\]]+) *[)\]]`)

// applyUnitInName applies and reports the unit in the name of a column that the user mapped.
func (p *plan) applyUnitInName(name, column string) {
	if unit := unitInName(name, column); !defaultUnit(unit) {
		p.units[column], p.guessed[column] = unit, name
	}
}

// defaultUnit reports whether a unit is absent, seconds or bytes.
func defaultUnit(unit string) bool {
	duration, _ := units.DurationUnit(unit)
	size, _ := units.SizeUnit(unit)
	return unit == "" || duration == time.Second || size == 1
}

// recognise assigns unused columns to the documented columns that nothing else provides.
func (p *plan) recognise(excluded columnSet) {
	keys := make(map[string]string, len(p.ignored))
	for _, name := range p.ignored {
		keys[name] = delimited.Key(name)
	}
	for _, a := range aliases() {
		p.ignored = slices.DeleteFunc(p.ignored, func(name string) bool {
			unit, ok := a.match(keys[name])
			if !ok || excluded[name] || unit == unitEnd && !p.provides("start") {
				return false
			}
			if unit == unitEnd && p.endAt == absent {
				p.endAt = p.raw[name]
			}
			switch {
			case !p.provides(a.column):
				p.at[a.column], p.units[a.column], p.guessed[a.column] = p.raw[name], unit, name
				return true
			case p.guessed[a.column] != "":
				p.fallbacks = append(p.fallbacks, p.raw[name])
			}
			return false
		})
	}
}

// provides reports whether a column has a source. A constant outcome is only a fallback.
func (p *plan) provides(column string) bool {
	_, inFile := p.at[column]
	if column == "outcome" {
		return inFile || len(p.rules) > 0
	}
	_, constant := p.constants[column]
	return inFile || constant
}

// constantJob returns the name or template that all rows have as their job, or "" if a column has the jobs.
func (p *plan) constantJob() string {
	if _, inFile := p.at["job"]; inFile {
		return ""
	}
	return p.constants["job"]
}

// notes describes every interpretation that the user did not ask for.
func (p *plan) notes(spelling map[string]string) []string {
	var read []string
	for _, column := range slices.Sorted(maps.Keys(p.guessed)) {
		name := p.guessed[column]
		text := fmt.Sprintf("%q as %s", model.Clip(cmp.Or(spelling[name], name)), column)
		if unit := p.units[column]; !defaultUnit(unit) && unit != unitRequired && unit != unitDate {
			text += " (" + unit + ")"
		}
		read = append(read, text)
	}
	var notes []string
	if len(read) > 0 {
		notes = append(notes, "reading "+strings.Join(read, ", "))
	}
	if p.rate != nil {
		job := model.Clip(cmp.Or(p.constantJob(), "NAME"))
		if len(p.series) > 0 {
			job += "-SERIES"
		}
		notes = append(notes, p.rate.note(job))
	}
	if p.counted != nil && !p.counted.mappedToNodes {
		notes = append(notes, p.counted.note())
	}
	return notes
}

// orStudyColumn extends a test for column names to counts and rates.
func orStudyColumn(known func(string) bool) func(string) bool {
	return func(cell string) bool {
		_, isRate := heading.RateOf(cell)
		return known(cell) || isRate || heading.CountOf(cell) != ""
	}
}

// orSizeOrTime extends a test for column names to all that a guess considers.
func orSizeOrTime(known func(string) bool) func(string) bool {
	return func(cell string) bool {
		if !strings.ContainsFunc(cell, unicode.IsLetter) {
			return false
		}
		_, isSize := heading.SizeOf(cell)
		return isSize || known(cell) || heading.TimerOf(cell) != heading.NoTime
	}
}

// headerNames returns the strictest test for column names that identifies a header, since lines above a header
// often describe the hardware. headersBy returns the rows that a test takes for headers, one for each sheet.
func (t *Table) headerNames(headersBy func(known func(string) bool) [][]string) func(string) bool {
	usual := t.knownColumn()
	ofStudies := orStudyColumn(usual)
	hasNames := func(known func(string) bool) bool {
		return slices.ContainsFunc(headersBy(known), func(row []string) bool { return delimited.Score(row, known) >= minHeaderNames })
	}
	if hasNames(usual) {
		return usual
	}
	if !t.opts.Guess || hasNames(ofStudies) {
		return ofStudies
	}
	// Values such as "gpu" and "total" pass the widest test too, but their rows have numbers.
	if widest := orSizeOrTime(ofStudies); slices.ContainsFunc(headersBy(widest), hasNoNumber) {
		return widest
	}
	return ofStudies
}

func hasNoNumber(row []string) bool {
	return !slices.ContainsFunc(row, func(cell string) bool {
		_, isNumber := finite(cell)
		return isNumber
	})
}

// knownColumn reports whether a cell could be the name of a column that is used.
func (t *Table) knownColumn() func(string) bool {
	named := map[string]bool{}
	for name := range t.opts.Map {
		named[lower(name)] = true
	}
	for _, name := range []string{t.opts.Reading.Size, t.opts.Reading.Time} {
		named[lower(name)] = name != ""
	}
	for _, m := range append(slices.Clone(t.presets), t.opts.Mapping) {
		if m != nil {
			for _, name := range m.needs() {
				named[name] = true
			}
		}
	}
	return func(cell string) bool {
		key := delimited.Key(cell)
		return named[lower(cell)] || slices.ContainsFunc(aliases(), func(a alias) bool {
			_, ok := a.match(key)
			return ok
		})
	}
}
