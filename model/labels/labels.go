// Package labels decides which spellings of a framework and an algorithm name one program.
//
// The decision depends only on the label, the built-in vocabulary and the user's configuration, so nothing
// that a peer publishes can merge two programs. It applies to reading: runs are stored and published under
// the label that the user gave them.
package labels

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// MaxEntries limits the user's aliases, and also the separate labels.
const MaxEntries = 256

// Label is a framework and an algorithm as somebody spelled them.
type Label struct{ Framework, Algorithm string }

// Of returns a topic's label.
func Of(t model.Topic) Label { return Label{t.Framework, t.Algorithm} }

// String returns "framework/algorithm".
func (l Label) String() string { return l.Framework + "/" + l.Algorithm }

// Compare orders labels by framework, and then by algorithm.
func (l Label) Compare(other Label) int {
	return cmp.Or(cmp.Compare(l.Framework, other.Framework), cmp.Compare(l.Algorithm, other.Algorithm))
}

func parse(text string) (Label, error) {
	framework, algorithm, found := strings.Cut(strings.ToLower(strings.TrimSpace(text)), "/")
	if !found || strings.Contains(algorithm, "/") {
		return Label{}, fmt.Errorf("%q must be a framework and an algorithm, such as \"mpi/gromacs\"", model.Clip(text))
	}
	topic := model.Topic{Infrastructure: "any", Framework: framework, Algorithm: algorithm}
	if err := topic.Validate(); err != nil {
		return Label{}, fmt.Errorf("%q: %w", model.Clip(text), err)
	}
	return Of(topic), nil
}

// Program is equal for all labels of one program. It is a key for grouping and comparing; show people
// one of the labels instead.
type Program struct{ Framework, Algorithm string }

// Compare orders programs by framework, and then by algorithm.
func (p Program) Compare(other Program) int { return Label(p).Compare(Label(other)) }

// Style returns that of the program's framework. A scheduler's jobs are taken to be compute-bound.
func (p Program) Style() model.Style { return model.StyleOf(p.Framework) }

// Topic returns a topic without an infrastructure, for functions that depend on the usual spelling of the framework.
func (p Program) Topic() model.Topic {
	if model.FrameworkNamed(p.Framework).Scheduler {
		p.Framework = mpi
	}
	return Label(p).On("")
}

// Rule maps labels to programs. It is immutable, and the zero value has only the built-in spellings.
type Rule struct {
	// aliases maps normalised labels to normalised labels that are not keys themselves.
	aliases  map[Label]Label
	separate map[Label]bool
}

// StyleOf returns the style of a topic's program.
func (r Rule) StyleOf(t model.Topic) model.Style { return r.Program(Of(t)).Style() }

// FrameworkOf returns the framework of a topic's program.
func (r Rule) FrameworkOf(t model.Topic) model.Framework {
	return model.FrameworkOf(r.Program(Of(t)).Framework)
}

// New adds the user's settings to the built-in spellings. Each key of aliases, in all its spellings, counts
// as the program of its value. Each label in separate, in exactly that spelling, is a program of its own,
// even if an alias covers it. An error starts with the name of the setting.
func New(aliases map[string]string, separate []string) (Rule, error) {
	r := Rule{aliases: map[Label]Label{}, separate: map[Label]bool{}}
	if len(aliases) > MaxEntries {
		return Rule{}, fmt.Errorf("aliases: %d entries, at most %d", len(aliases), MaxEntries)
	}
	for _, from := range slices.Sorted(maps.Keys(aliases)) {
		if err := r.addAlias(from, aliases[from]); err != nil {
			return Rule{}, fmt.Errorf("aliases: %w", err)
		}
	}
	if len(separate) > MaxEntries {
		return Rule{}, fmt.Errorf("separate: %d entries, at most %d", len(separate), MaxEntries)
	}
	for _, text := range separate {
		l, err := parse(text)
		if err != nil {
			return Rule{}, fmt.Errorf("separate: %w", err)
		}
		r.separate[l] = true
	}
	return r, nil
}

func (r Rule) addAlias(fromText, toText string) error {
	from, fromErr := parse(fromText)
	to, toErr := parse(toText)
	if err := cmp.Or(fromErr, toErr); err != nil {
		return err
	}
	from, to = normalise(from), normalise(to)
	hasClass := model.IsFallbackAlgorithm(from.Algorithm) || model.IsFallbackAlgorithm(to.Algorithm)
	earlier, isRepeated := r.aliases[from]
	_, targetIsAlias := r.aliases[to]
	aliasIsTarget := slices.Contains(slices.Collect(maps.Values(r.aliases)), from)
	switch {
	case from == to:
		return nil
	case hasClass && from.Algorithm != to.Algorithm:
		return fmt.Errorf("%q = %q: a class such as sql or batch covers many programs, so it cannot stand for another algorithm", fromText, toText)
	case isRepeated && earlier != to:
		return fmt.Errorf("%q = %q: another spelling of %[1]q is an alias of a different program; remove one of them", fromText, toText)
	case targetIsAlias || aliasIsTarget:
		return fmt.Errorf("%q = %q forms a chain with another alias; give both the same label on the right", fromText, toText)
	}
	r.aliases[from] = to
	return nil
}

// Program returns the program that a label names. A class such as "sql" is never one program with a label
// that is no class.
func (r Rule) Program(l Label) Program {
	normal := normalise(l)
	if r.separate[l] {
		return Program{normal.Framework, l.String()} // no algorithm contains a slash
	}
	if target, isAlias := r.aliases[normal]; isAlias {
		return Program(target)
	}
	return Program(normal)
}

// Same reports whether two labels name one program.
func (r Rule) Same(a, b Label) bool { return a == b || r.Program(a) == r.Program(b) }

// Selects reports whether a label matches a query in any spelling. An empty field of the query matches
// everything, so the query for an algorithm alone selects one program of each framework.
func (r Rule) Selects(query, l Label) bool {
	completed := Label{cmp.Or(query.Framework, l.Framework), cmp.Or(query.Algorithm, l.Algorithm)}
	if r.Same(completed, l) {
		return true
	}
	// An alias may have changed the field that the query leaves open.
	p := r.Program(l)
	for from, to := range r.aliases {
		namesAlias := query.Framework == "" && query.Algorithm != "" && normalise(Label{from.Framework, query.Algorithm}) == from
		if namesAlias && Program(to) == p {
			return true
		}
	}
	return r.Program(Label{cmp.Or(query.Framework, p.Framework), cmp.Or(query.Algorithm, p.Algorithm)}) == p
}
