package advisor

import (
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/optimizer/search"
)

// kinds are those of the machines that a search may choose from. What was measured on
// machines with accelerators says nothing of machines without, and the other way round:
// runs and supports of a kind that no candidate is of do not reach a method. Where
// candidates are of both, the method keeps them apart.
type kinds struct{ with, without bool }

func kindsOf(candidates []search.Candidate) kinds {
	var k kinds
	for i := range candidates {
		k.with = k.with || candidates[i].Resources.Accelerated
		k.without = k.without || !candidates[i].Resources.Accelerated
	}
	return k
}

// has reports whether what is measured on a machine counts.
func (k kinds) has(r model.Resources) bool {
	return k.with && r.MayBeOfKind(true) || k.without && r.MayBeOfKind(false)
}

// supports leaves out what was measured on machines of another kind.
func (k kinds) supports(all []search.Support) []search.Support {
	other := func(p model.Point) bool { return !k.has(p.Resources) }
	var out []search.Support
	for _, s := range all {
		if slices.ContainsFunc(s.Summary.Points, other) {
			s = s.Without(other)
		}
		if len(s.Summary.Points) > 0 {
			out = append(out, s)
		}
	}
	return out
}

// otherKind says that runs of a search do not count, as no candidate is of their kind; "" where
// all count.
func (a *Advisor) otherKind(t *evidence, p *search.Problem) string {
	of, apart := kindsOf(p.Candidates), 0
	for i := range t.runs {
		if m, err := a.Catalog.Lookup(t.workload.Infrastructure, t.runs[i].Configuration.MachineType); err == nil && !of.has(m.Resources) {
			apart++
		}
	}
	if apart == 0 {
		return ""
	}
	return fmt.Sprintf("ignoring %s on machines %s: all candidates are machines %s; to search among the others, remove the search with `karasu search delete --job %s`, which keeps its runs, and start it again with --machine-types",
		english.Plural(apart, "run", ""), prediction.WithOrWithout(of.without), prediction.WithOrWithout(of.with), terminal.ShellWord(t.workload.Job))
}
