package predict

import (
	"slices"

	"github.com/karasu-project/karasu/model"
)

// Grouped has some runs by their contexts. It gives the [Histories] of any part of them without sorting them again.
// It is read-only.
type Grouped struct {
	// groups are in the order of their contexts.
	groups []*group
	// incomplete has the indices of the runs that did not complete, and onUnknown those on each unknown machine type.
	incomplete []int
	onUnknown  map[string][]int
}

// group is the history of one context, with the index of each run.
type group struct {
	History
	indices []int
}

// Group sorts valid runs, which must all be of one framework and algorithm, by context.
func Group(runs []model.Run, lookup Lookup) *Grouped {
	type key struct {
		infrastructure, machine, arguments string
		inputBytes                         float64
	}
	all, byKey := &Grouped{onUnknown: map[string][]int{}}, map[key]*group{}
	for i := range runs {
		r := &runs[i]
		if r.Workload.IsPerUnit() { // it is not a run, so it is not counted as skipped either
			continue
		}
		if r.Outcome != model.OK {
			all.incomplete = append(all.incomplete, i)
			continue
		}
		w, machine := r.Workload, r.Configuration.MachineType
		resources, known := lookup(w.Infrastructure, machine)
		if !known {
			name := w.Infrastructure + "/" + machine
			all.onUnknown[name] = append(all.onUnknown[name], i)
			continue
		}
		k := key{w.Infrastructure, machine, w.Arguments.Key(), w.InputBytes}
		g := byKey[k]
		if g == nil {
			g = &group{History: History{Context: ContextOf(w, machine, resources)}}
			byKey[k], all.groups = g, append(all.groups, g)
		}
		g.Runs, g.indices = append(g.Runs, Observation{r.Configuration.ScaleOut, r.RuntimeSeconds}), append(g.indices, i)
	}
	slices.SortFunc(all.groups, func(a, b *group) int { return a.Context.compare(&b.Context) })
	return all
}

// Histories returns those of the runs whose indices are included, [Thin]ned to a number of contexts.
func (all *Grouped) Histories(includes func(run int) bool, contexts int) ([]History, Skipped) {
	kept := make([]*group, 0, len(all.groups))
	uses, texts := map[string]int{}, map[string]bool{}
	for _, g := range all.groups {
		if !slices.ContainsFunc(g.indices, includes) {
			continue
		}
		kept = append(kept, g)
		g.Context.addTexts(texts)
		for _, a := range g.Context.Arguments {
			uses[a.Name]++
		}
	}
	thinned := Thin(kept, contexts)
	out := make([]History, len(thinned))
	for i, g := range thinned {
		// An argument that is text in some context is text in all, so that its kind does not depend on which is left out.
		h := History{Context: g.Context.Spelled(texts)}
		for k := range h.Context.Arguments {
			a := &h.Context.Arguments[k]
			a.Optional = uses[a.Name] < len(kept)
		}
		for k, run := range g.indices {
			if includes(run) {
				h.Runs = append(h.Runs, g.Runs[k])
			}
		}
		out[i] = h
	}
	return out, all.skipped(includes)
}

func (all *Grouped) skipped(includes func(run int) bool) Skipped {
	count := func(runs []int) (n int) {
		for _, run := range runs {
			if includes(run) {
				n++
			}
		}
		return n
	}
	out := Skipped{Incomplete: count(all.incomplete)}
	for name, runs := range all.onUnknown {
		if n := count(runs); n > 0 {
			if out.Machines == nil {
				out.Machines = map[string]int{}
			}
			out.Machines[name] = n
		}
	}
	return out
}
