package runtable

import (
	"errors"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/units"
)

// A column that only its values suggest as the outcome is reported and not used, since it may as
// well describe an earlier attempt or a spot request. Releases have differed in this, so a table
// also reports each row that an earlier import may have stored with another outcome.

// Basis is the reason why a column that is not called "outcome" may hold outcomes.
type Basis int

// The bases of a [Doubt].
const (
	// Suggested columns have values that look like outcomes. Only release 0.5.0 used them.
	Suggested Basis = iota + 1
	// Inferred columns have a name that some releases did not recognise. They are used.
	Inferred
	// Chosen columns are named in [Options.Map] or [Options.Ignore], or leave no choice, as JobRunState does.
	Chosen
)

// Doubt describes a row whose run depends on whether a column is read as the outcome.
type Doubt struct {
	Column string
	Basis  Basis
	// Run is the row as this table reads it. Its outcome is 0 if the table skips it.
	Run model.Run
	// Other is the outcome in the opposite reading, or 0 if that skips or rejects the row.
	Other model.Outcome
}

// reading is a plan that treats one column in the opposite way.
type reading struct {
	column string
	basis  Basis
	plan   *plan
}

// recentOutcomeKeys are the aliases of the outcome that release 0.5.0 added.
var recentOutcomeKeys = []string{"trialstatus", "trialstate"}

// outcomeName matches the names of the unused Parquet columns that are searched for outcomes.
// Other formats decode every column anyway.
var outcomeName = lazyregexp.New(`status|state|result|outcome`)

// wantOutcomeCandidates must be called before the sample is read.
func wantOutcomeCandidates(p *plan, in *partitioned) {
	if _, isParquet := in.file.(*parquetRows); !isParquet {
		return
	}
	for _, name := range p.ignored {
		if outcomeName.MatchString(name) || delimited.Key(name) == stepsExitKey {
			in.want(p.raw[name])
		}
	}
}

// reviewOutcomes decides what the unused columns that look like outcomes mean, and finds the other readings
// of the table.
func (t *Table) reviewOutcomes(p *plan, s *sample) {
	t.doubtUsedColumn(p)
	userHasChosen := p.provides("outcome") && p.guessed["outcome"] == ""
	withoutStates := *p
	for _, name := range withoutStates.ignored {
		c := stateColumn{name: name, at: p.raw[name], ofSteps: delimited.Key(name) == stepsExitKey}
		ofStates := !userHasChosen && s.holdsOutcomes(c.at) && s.mayHideFailures(&withoutStates, c.at)
		isIgnored := t.excluded[name]
		c.overrules = !isIgnored && (c.ofSteps || ofStates && namesOwnState(name, s.column(c.at)))
		switch {
		case c.overrules:
			t.note("rows that the column %q calls unsuccessful are not stored as successes; if it describes something else, add --ignore %s", model.Clip(name), shellQuoted(name))
			t.ignored = slices.DeleteFunc(slices.Clone(t.ignored), func(other string) bool { return other == name })
			p.states, t.readings = append(p.states, c), append(t.readings, reading{name, Chosen, &withoutStates})
		case ofStates && isIgnored:
			t.addReadingAsOutcome(p, c, Chosen)
		case ofStates:
			t.note("the column %q looks like outcomes, but is not used; if it says how the runs ended, add --map %s, otherwise --ignore %s",
				model.Clip(name), shellQuoted(name+"=outcome"), shellQuoted(name))
			t.addReadingAsOutcome(p, c, Suggested)
			p.states = append(p.states, c)
		}
	}
}

func (t *Table) addReadingAsOutcome(p *plan, c stateColumn, basis Basis) {
	if !p.provides("outcome") {
		t.readings = append(t.readings, reading{c.name, basis, p.withOutcomesAt(c.at)})
	}
}

// doubtUsedColumn adds the reading without the outcome column, if an import may have ignored it.
func (t *Table) doubtUsedColumn(p *plan) {
	if name := p.guessed["outcome"]; slices.Contains(recentOutcomeKeys, delimited.Key(name)) {
		t.readings = append(t.readings, reading{name, Inferred, p.withoutOutcomes()})
	}
	for name := range p.raw {
		if name != "outcome" && t.mapsToOutcome(name) {
			t.readings = append(t.readings, reading{name, Chosen, p.withoutOutcomes()})
		}
	}
}

func (t *Table) mapsToOutcome(name string) bool {
	for theirs, ours := range t.opts.Map {
		if lower(theirs) == name && lower(ours) == "outcome" {
			return true
		}
	}
	return false
}

func (p *plan) withoutOutcomes() *plan {
	other := *p
	other.at, other.units = maps.Clone(p.at), maps.Clone(p.units)
	delete(other.at, "outcome")
	delete(other.units, "outcome")
	return &other
}

func (p *plan) withOutcomesAt(column int) *plan {
	other := p.withoutOutcomes()
	other.at["outcome"] = column
	return other
}

// reportDoubts passes on each reading in which a valid row is another run, or none.
func (t *Table) reportDoubts(record []string, run model.Run) {
	if t.opts.OnDoubt == nil {
		return
	}
	for _, r := range t.readings {
		other, err := r.plan.outcome(record)
		if err != nil {
			other = 0
		}
		if other != run.Outcome {
			t.opts.OnDoubt(Doubt{Column: r.column, Basis: r.basis, Run: run, Other: other})
		}
	}
}

// reportSkipped passes on each reading in which a skipped row is a run.
func (t *Table) reportSkipped(record []string) {
	if t.opts.OnDoubt == nil {
		return
	}
	for _, r := range t.readings {
		run, err := r.plan.run(record)
		if err != nil {
			continue
		}
		doubt := Doubt{Column: r.column, Basis: r.basis, Run: run, Other: run.Outcome}
		doubt.Run.Outcome = 0
		t.opts.OnDoubt(doubt)
	}
}

// holdsOutcomes reports whether most values of a column are a scheduler's states.
func (s *sample) holdsOutcomes(column int) bool {
	values := s.column(column)
	states := 0
	for i, v := range values {
		if isState(v) {
			states++
		}
		if others := i + 1 - states; 2*others >= len(values) {
			return false
		}
	}
	return states > 0
}

func isState(v string) bool {
	_, err := units.ParseOutcome(v)
	return err == nil || errors.Is(err, units.ErrUnfinished) || errors.Is(err, units.ErrAmbiguous)
}

// mayHideFailures reports whether ignoring a column may store an unsuccessful run as a success.
func (s *sample) mayHideFailures(p *plan, column int) bool {
	if !s.isComplete() && !p.provides("outcome") {
		return true // the failures may come after the sample
	}
	return slices.ContainsFunc(s.rows, func(r sampledRow) bool {
		if r.err != nil {
			return false
		}
		v := value(r.record, column)
		stated, err := units.ParseOutcome(v)
		unsuccessful := err == nil && stated != model.OK
		if !p.provides("outcome") {
			return unsuccessful || errors.Is(err, units.ErrUnfinished)
		}
		used, err := p.outcome(r.record)
		return unsuccessful && err == nil && used == model.OK
	})
}
