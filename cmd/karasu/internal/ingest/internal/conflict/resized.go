package conflict

import (
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// A corrected machine type or size leaves a row its job, start and runtime. Different runs can have those in common
// too, as when one schedule starts a job on two clusters, so a stored run gives way only where chance is no explanation.

// minMatchedShare is the share of simultaneous runs that must have equal runtimes. It allows for a few edited rows.
const minMatchedShare = 0.9

// simultaneous holds the rows and the stored runs of one job that have the same start, or none.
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
	s.byStart[start].stored = f.withRun(s.byStart[start].stored, run)
}

func (f *finder) addRowAtStart(row model.Run) {
	if together := f.simultaneous.byStart[f.startOf(row)]; together != nil {
		together.rows = f.withRun(together.rows, row)
	}
}

// withRun bounds the runs without a time of day, since those of a whole table may have one start.
func (f *finder) withRun(runs []model.Run, r model.Run) []model.Run {
	if len(runs) >= maxCompared && !hasTimeOfDay(r.Start, f.zone) {
		return runs
	}
	return append(runs, r)
}

// withResized adds to the conflicts of single rows those in which a row is stored with another size, or may be.
func (f *finder) withResized(conflicts []Conflict) []Conflict {
	isTaken, placeOfRow := map[uint64]bool{}, map[uint64]int{}
	for i, found := range conflicts {
		placeOfRow[f.contentOf(found.Rows[0])] = i
	}
	for _, m := range f.moves() {
		if float64(len(m.pairs)) < minMatchedShare*float64(m.possible) {
			continue
		}
		for _, pair := range m.pairs {
			row := pair.Rows[0]
			ofStored, ofRow, isTimed := f.contentOf(pair.Stored[0]), f.contentOf(row), hasTimeOfDay(row.Start, f.zone)
			isCertain, isPossible := isTimed && m.timed.ruleOutChance, isTimed && m.hasCompleted || m.untimed.ruleOutChance
			place, hasConflict := placeOfRow[ofRow]
			switch {
			case isTaken[ofStored]:
				continue
			case isCertain && hasConflict && conflicts[place].Replaceable(): // earlier imports have stored the row more than once
				conflicts[place].Stored = append(conflicts[place].Stored, pair.Stored[0])
			case isCertain: // the failures and the job arrays follow
				pair.Evidence = Resized
				placeOfRow[ofRow], conflicts = len(conflicts), append(conflicts, pair)
			case isPossible && !hasConflict:
				pair.Evidence = SameResult
				placeOfRow[ofRow], conflicts = len(conflicts), append(conflicts, pair)
			default:
				continue
			}
			if isTaken[ofStored] = true; isCertain {
				f.markPaired([]Conflict{pair})
			}
		}
	}
	return conflicts
}

// equalRuntimes are those that rows have in common with stored runs. The zero value is empty.
type equalRuntimes struct {
	byJob map[string][]model.Run
	// ruleOutChance is true once one job has several, or two on different sizes. A job of a fixed length takes equally long anywhere.
	ruleOutChance bool
}

func (e *equalRuntimes) add(row model.Run) {
	job := row.Workload.Job
	if e.ruleOutChance || slices.ContainsFunc(e.byJob[job], func(r model.Run) bool { return r.RuntimeSeconds == row.RuntimeSeconds }) {
		return
	}
	if e.byJob == nil {
		e.byJob = map[string][]model.Run{}
	}
	e.byJob[job] = append(e.byJob[job], row)
	e.ruleOutChance = len(e.byJob[job]) >= minMovedResults || e.byJob[job][0].Configuration != row.Configuration
}

// move is the evidence that the stored runs on one type of node are the table's rows on another, or on the same.
// It covers all jobs, since some among many would match by chance.
type move struct {
	// possible counts the runs that started together with a row, and pairs has those with its runtime.
	possible int
	pairs    []Conflict
	// timed and untimed have the runtimes that are evidence, by whether their rows have a time of day.
	timed, untimed equalRuntimes
	hasCompleted   bool
}

// moves returns those with the most pairs first.
func (f *finder) moves() (all []*move) {
	nodeOf := func(r model.Run) string { return catalog.NodeOf(strings.ToLower(r.Configuration.MachineType)) }
	byNodes := map[[2]string]*move{}
	for _, together := range f.simultaneous.ordered {
		stored, rows := groupBy(f.unpaired(together.stored), nodeOf), groupBy(together.rows, nodeOf)
		for _, from := range slices.Sorted(maps.Keys(stored)) {
			for _, to := range slices.Sorted(maps.Keys(rows)) {
				m := byNodes[[2]string{from, to}]
				if m == nil {
					m = new(move)
					byNodes[[2]string{from, to}], all = m, append(all, m)
				}
				m.add(stored[from], rows[to], len(rows), hasTimeOfDay(rows[to][0].Start, f.zone))
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *move) int { return len(b.pairs) - len(a.pairs) })
	return all
}

// add takes runs of one job and start. nodeTypes counts those of all rows with that start, which may be stored as one.
// A failure is no evidence, since all sizes may reach one time limit. Nor is a task of a job array, since some task of
// another array has nearly any runtime.
func (m *move) add(stored, rows []model.Run, nodeTypes int, isTimed bool) {
	evidence := &m.untimed
	if isTimed {
		evidence = &m.timed
	}
	runtimeOf := func(r model.Run) float64 { return r.RuntimeSeconds }
	sizeOf := func(r model.Run) string { return strings.ToLower(r.Configuration.String()) }
	differsOnlyInSize := func(run, row model.Run) bool {
		dropsLabels := run.Workload.Topic().IsLabelled() && !row.Workload.Topic().IsLabelled()
		return sizeOf(run) != sizeOf(row) && mayDoSameWork(run.Workload, row.Workload) && !dropsLabels
	}
	storedByRuntime, rowsByRuntime := groupBy(stored, runtimeOf), groupBy(rows, runtimeOf)
	storedBySize, rowsBySize := groupBy(stored, sizeOf), groupBy(rows, sizeOf)
	m.possible += min(len(stored), len(rows))
	for _, seconds := range slices.Sorted(maps.Keys(storedByRuntime)) {
		for _, pair := range (candidates{storedByRuntime[seconds], rowsByRuntime[seconds]}).pair(differsOnlyInSize) {
			row := pair.Rows[0]
			isCompleted := row.Outcome == model.OK
			m.pairs, m.hasCompleted = append(m.pairs, pair), m.hasCompleted || isCompleted
			if isAlone := len(rowsBySize[sizeOf(row)]) == 1 && len(storedBySize[sizeOf(pair.Stored[0])]) <= nodeTypes; isAlone && isCompleted {
				evidence.add(row)
			}
		}
	}
}

func groupBy[K comparable](runs []model.Run, keyOf func(model.Run) K) map[K][]model.Run {
	groups := map[K][]model.Run{}
	for _, r := range runs {
		key := keyOf(r)
		groups[key] = append(groups[key], r)
	}
	return groups
}
