package runtable

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
)

// A column of outcomes is recognised by its values too, whatever its name. Ignoring one would
// store failed runs as successes.

// outcomeName matches the names of the unused Parquet columns that are searched for outcomes.
// Other formats decode every column anyway.
var outcomeName = regexp.MustCompile(`status|state|result|outcome`)

// wantOutcomeCandidates must be called before the sample is read.
func wantOutcomeCandidates(p *plan, in *partitioned) {
	if _, isParquet := in.file.(*parquetRows); !isParquet {
		return
	}
	for _, name := range p.ignored {
		if outcomeName.MatchString(name) {
			in.want(p.raw[name])
		}
	}
}

// adoptOutcomes maps an unused column of outcomes if the table has no other, and reports whether
// it did. It is an error if several columns compete, or if one contradicts the inferred column.
func (t *Table) adoptOutcomes(p *plan, s *sample) (bool, error) {
	inferred := p.guessed["outcome"]
	if p.provides("outcome") && inferred == "" {
		return false, nil // the user has chosen
	}
	var found []string
	for _, name := range p.ignored {
		if !slices.Contains(t.excluded, name) && s.holdsOutcomes(p.raw[name]) && s.mayHideFailures(p, p.raw[name]) {
			found = append(found, name)
		}
	}
	if len(found) == 0 {
		return false, nil
	}
	if inferred != "" {
		found = slices.Insert(found, 0, inferred)
	}
	if len(found) > 1 {
		first, second := model.Clip(found[0]), model.Clip(found[1])
		return false, fmt.Errorf("%w: the columns %q and %q both hold outcomes; choose one, as in --map %q", ErrHeader, first, second, second+"=outcome")
	}
	mapped := map[string]string{found[0]: "outcome"}
	maps.Copy(mapped, t.opts.Map)
	t.opts.Map = mapped
	t.note("reading %q as outcome, because of its values; if that is wrong, add --ignore %[1]q", model.Clip(found[0]))
	return true, nil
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
	complete := errors.Is(s.rows[len(s.rows)-1].err, io.EOF)
	if !complete && !p.provides("outcome") {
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
