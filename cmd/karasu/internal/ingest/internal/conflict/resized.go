package conflict

import (
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// A corrected machine type or size leaves a row its job, start and runtime. Different runs can have those in common
// too, as when one schedule starts a job on two clusters, so rows are paired only where that is the rule.

// simultaneous holds the rows and the stored runs of one job that started at the same time of day.
type simultaneous struct {
	// rowStarts and byStart have the keys of [finder.startOf].
	rowStarts map[uint64]bool
	// byStart and ordered have only the starts of stored runs that the table lacks.
	byStart map[uint64]*candidates
	ordered []*candidates
}

func (f *finder) startOf(r model.Run) uint64 {
	type jobAndStart struct {
		job   string
		start int64
	}
	return maphash.Comparable(f.seed, jobAndStart{r.Workload.Job, r.Start.UnixMilli()})
}

func (f *finder) indexStart(row model.Run) {
	if hasTimeOfDay(row.Start, f.zone) {
		f.simultaneous.rowStarts[f.startOf(row)] = true
	}
}

// addStoredAtStart takes a run that the table lacks. It skips one with an origin, since that identifies it.
func (f *finder) addStoredAtStart(run model.Run) {
	s, start := &f.simultaneous, f.startOf(run)
	if !s.rowStarts[start] || run.Origin != "" {
		return
	}
	if s.byStart[start] == nil {
		s.byStart[start] = new(candidates)
		s.ordered = append(s.ordered, s.byStart[start])
	}
	s.byStart[start].stored = append(s.byStart[start].stored, run)
}

func (f *finder) addRowAtStart(row model.Run) {
	if together := f.simultaneous.byStart[f.startOf(row)]; together != nil {
		together.rows = append(together.rows, row)
	}
}

// resized returns a conflict for each row that is stored with another size. Failures prove nothing by themselves, since
// all sizes may reach one time limit. A few completed runs may be chance, so their rows are stored until the user decides.
func (f *finder) resized() (pairs []Conflict) {
	completed := map[float64]bool{}
	for _, m := range f.moves() {
		if isTheRule := 2*len(m.pairs) > m.possible; !isTheRule {
			continue
		}
		pairs = append(pairs, m.pairs...)
		for _, pair := range m.pairs {
			if row := pair.Rows[0]; row.Outcome == model.OK && pair.Stored[0].Outcome == model.OK {
				completed[row.RuntimeSeconds] = true
			}
		}
	}
	if len(completed) == 0 {
		return nil
	}
	var exclusive []Conflict
	for _, pair := range pairs {
		if len(completed) < minMovedResults {
			pair.Evidence = SameStart
		}
		if !f.isPaired(pair.Stored[0]) && !f.isPaired(pair.Rows[0]) {
			exclusive = append(exclusive, f.markPaired([]Conflict{pair})...)
		}
	}
	return exclusive
}

// move is the evidence that a job's stored runs on one machine type are its rows on another, or on the same.
type move struct {
	// possible counts the runs that started together with a row, and pairs has those with its runtime.
	possible int
	pairs    []Conflict
}

// moves returns those with the most pairs first.
func (f *finder) moves() (all []*move) {
	byTypes := map[[3]string]*move{}
	for _, together := range f.simultaneous.ordered {
		stored, rows := byMachineType(f.unpaired(together.stored)), byMachineType(f.unpaired(together.rows))
		for _, from := range slices.Sorted(maps.Keys(stored)) {
			for _, to := range slices.Sorted(maps.Keys(rows)) {
				types := [3]string{stored[from][0].Workload.Job, from, to}
				if byTypes[types] == nil {
					byTypes[types] = new(move)
					all = append(all, byTypes[types])
				}
				m := byTypes[types]
				m.possible += min(len(stored[from]), len(rows[to]))
				m.pairs = append(m.pairs, candidates{stored[from], rows[to]}.pair(differsOnlyInSize)...)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *move) int { return len(b.pairs) - len(a.pairs) })
	return all
}

func byMachineType(runs []model.Run) map[string][]model.Run {
	out := map[string][]model.Run{}
	for _, r := range runs {
		name := strings.ToLower(r.Configuration.MachineType)
		out[name] = append(out[name], r)
	}
	return out
}

// differsOnlyInSize compares two runs of one job and start.
func differsOnlyInSize(stored, row model.Run) bool {
	return stored.RuntimeSeconds == row.RuntimeSeconds && mayDoSameWork(stored.Workload, row.Workload) &&
		!strings.EqualFold(stored.Configuration.String(), row.Configuration.String())
}
