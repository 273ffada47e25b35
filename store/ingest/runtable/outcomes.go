package runtable

import (
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/units"
)

// A column that only its values suggest as the outcome is reported and not used, since it may as
// well describe an earlier attempt or a spot request.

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

// reviewOutcomes decides what the unused columns that look like outcomes mean.
func (t *Table) reviewOutcomes(p *plan, s *sample) {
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
			p.states = append(p.states, c)
		case ofStates && !isIgnored:
			t.note("the column %q looks like outcomes, but is not used; if it says how the runs ended, add --map %s, otherwise --ignore %s",
				model.Clip(name), shellQuoted(name+"=outcome"), shellQuoted(name))
			p.states = append(p.states, c)
		}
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
