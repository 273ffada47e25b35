package runtable

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/units"
)

// A runtime must cover its whole run. This file finds the rows in which it may not.

// elapsedRawKey is the column of sacct with the seconds for which a job ran, without the time that it was suspended.
const elapsedRawKey = "elapsedraw"

// restartsName is the column of sacct that counts how often a job was requeued.
const restartsName = "restarts"

// restarts recognises the last attempts of the jobs that a scheduler started more than once.
type restarts struct {
	// idAt and countAt are the positions of the jobs' IDs and of sacct's Restarts.
	idAt, countAt int
	// interrupted has the IDs of the attempts that ran and did not end. recurring has those with
	// several results, which name a recurring job and not one run.
	interrupted, recurring map[string]bool
}

// findRestarts reads the first rows ahead, since a table may be sorted in any way.
func (t *Table) findRestarts(p *plan, s *sample) restarts {
	r := restarts{idAt: absent, countAt: absent, interrupted: map[string]bool{}, recurring: map[string]bool{}}
	idAt := p.jobIDAt()
	for name, at := range p.raw {
		switch {
		case slices.Contains(t.excluded, name):
		case at == idAt:
			r.idAt = at
		case name == restartsName:
			r.countAt = at
		}
	}
	if r.idAt == absent {
		return r
	}
	if r.countAt != absent {
		t.ignored = slices.DeleteFunc(slices.Clone(t.ignored), func(name string) bool { return name == restartsName })
	}
	hasResult := map[string]bool{}
	for _, row := range s.rows {
		id := value(row.record, r.idAt)
		if _, err := p.outcome(row.record); err != nil {
			r.seeSkipped(p, row.record, err)
			continue
		}
		r.recurring[id], hasResult[id] = hasResult[id], true
	}
	return r
}

// seeSkipped takes a row without a result.
func (r restarts) seeSkipped(p *plan, record []string, err error) {
	skip, isSkipped := errors.AsType[*skipError](err)
	if r.idAt == absent || !isSkipped || skip.interruption == "" || skip.interruption == units.Cancelled {
		return
	}
	cell := p.get(record, "runtime_s")
	seconds, err := p.seconds(cell)
	neverRan := err == nil && seconds == 0 && !units.IsNull(cell)
	if id := value(record, r.idAt); id != "" && !neverRan {
		r.interrupted[id] = true
	}
}

func (r restarts) isLastAttempt(record []string) bool {
	if r.idAt == absent {
		return false
	}
	if r.countAt != absent {
		if count, isNumber := finite(value(record, r.countAt)); isNumber && count > 0 {
			return true
		}
	}
	id := value(record, r.idAt)
	return r.interrupted[id] && !r.recurring[id]
}

// partialRuns counts the rows with one [model.Timing].
type partialRuns struct{ count, firstPlace int }

// markTiming sets the timing of a valid row, unless the row states one.
func (t *Table) markTiming(p *plan, record []string, place int, r *model.Run) {
	if p.hasEndBesideElapsedRaw() && r.RuntimeSeconds > 0 && !p.statesDuration(record) {
		t.lackedElapsedRaw++
	}
	switch {
	case r.Timing != model.TimingMeasured:
		return
	case t.restarts.isLastAttempt(record):
		r.Timing = model.TimingRestarted
	case p.subtractsAmbiguousTimes(record):
		r.Timing = model.TimingAmbiguous
	default:
		return
	}
	seen := t.partial[r.Timing]
	t.partial[r.Timing] = partialRuns{seen.count + 1, cmp.Or(seen.firstPlace, place)}
}

func (t *Table) notePartialRuns() {
	if t.lackedElapsedRaw > 0 {
		t.note("ElapsedRaw is not a plain number of seconds in %s, whose runtime is the end minus the start", english.Plural(t.lackedElapsedRaw, "row", ""))
	}
	if runs := t.partial[model.TimingRestarted]; runs.count > 0 {
		t.note("%s restarted (first in line %d); the time of a last attempt is stored, but is no measurement",
			english.Plural(runs.count, "run was", "runs were"), runs.firstPlace)
	}
	if runs := t.partial[model.TimingAmbiguous]; runs.count > 0 {
		t.note("%s began or ended in an hour that the clocks repeated or skipped (first in line %d); such a runtime is stored, but is no measurement; "+
			"to use it, add a column of durations, such as sacct's ElapsedRaw", english.Plural(runs.count, "run", ""), runs.firstPlace)
	}
}

// statesDuration reports whether a row of a table with both ElapsedRaw and end times has the former.
// A job that never started has no difference to replace its 0.
func (p *plan) statesDuration(record []string) bool {
	cell := p.get(record, "runtime_s")
	seconds, err := p.seconds(cell)
	isPlain := err == nil && !units.IsNull(cell) && units.DecimalOf(cell) != units.DecimalUnknown
	return isPlain && (seconds > 0 || units.IsNull(p.get(record, "start")))
}

// endOf returns the end time from which a row's runtime is derived, or false if it has a duration.
func (p *plan) endOf(record []string) (end string, derived bool) {
	switch {
	case p.units["runtime_s"] == unitEnd:
		end = p.get(record, "runtime_s")
	case p.hasEndBesideElapsedRaw() && !p.statesDuration(record):
		end = value(record, p.endAt)
	}
	return plainName(end), !units.IsNull(end)
}

func (p *plan) hasEndBesideElapsedRaw() bool {
	return p.endAt != absent && delimited.Key(p.guessed["runtime_s"]) == elapsedRawKey
}

func (p *plan) subtractsAmbiguousTimes(record []string) bool {
	if p.locale.Zone == nil || p.locale.Zone == time.UTC {
		return false
	}
	end, derived := p.endOf(record)
	return derived && (p.isAmbiguous(end) || p.isAmbiguous(plainName(p.get(record, "start"))))
}

// isAmbiguous reports whether a time states no zone, and the table's zone has shown it twice or never.
func (p *plan) isAmbiguous(s string) bool {
	at, err := p.locale.Time(s)
	offsetAt := func(t time.Time) time.Duration {
		_, seconds := t.In(p.locale.Zone).Zone()
		return time.Duration(seconds) * time.Second
	}
	const largestChange = 3 * time.Hour
	before, after := offsetAt(at.Add(-largestChange)), offsetAt(at.Add(largestChange))
	if err != nil || before == after {
		return false
	}
	// Only a time without a zone moves with the locale's. No zone in use is one second ahead of UTC.
	probe := p.locale
	probe.Zone = time.FixedZone("", 1)
	probed, err := probe.Time(s)
	if err != nil || probed.Equal(at) {
		return false
	}
	wallClock := probed.Add(time.Second)
	existsWith := func(offset time.Duration) bool { return offsetAt(wallClock.Add(-offset)) == offset }
	return existsWith(before) == existsWith(after)
}
