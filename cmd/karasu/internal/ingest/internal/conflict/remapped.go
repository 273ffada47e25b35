package conflict

import (
	"hash/maphash"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
)

// This file pairs rows with the stored runs that have their job, size, start and runtime, and differ only in other values.

const (
	// minMovedResults is the number of different results that show a table to be stored with other starts or sizes.
	minMovedResults = 3
	// maxCompared bounds the stored runs of one result among which a moved start is looked for.
	maxCompared = 1000
	// zoneStep divides the offset of every time zone.
	zoneStep = 15 * time.Minute
)

// candidates holds rows that have some values in common, and the stored runs with those values that the table lacks.
type candidates struct{ stored, rows []model.Run }

type twins struct {
	// inTable and byResult have the keys of [finder.resultOf].
	inTable  map[uint64]bool
	byResult map[uint64]*candidates
	ordered  []*candidates
	// paired has the contents of both runs of each pair.
	paired map[uint64]bool
	// storedRuns and rows are counted by job.
	storedRuns, rows map[string]int
	// known counts the stored runs that equal a row in some reading of its outcome.
	known int
	// latestStored and starts are by job.
	latestStored map[string]time.Time
	starts       map[string][]rowStart
}

func newTwins() twins {
	return twins{
		inTable: map[uint64]bool{}, byResult: map[uint64]*candidates{}, paired: map[uint64]bool{}, storedRuns: map[string]int{}, rows: map[string]int{},
		latestStored: map[string]time.Time{}, starts: map[string][]rowStart{},
	}
}

func (f *finder) resultOf(r model.Run) uint64 {
	seconds := strconv.FormatFloat(r.RuntimeSeconds, 'g', 6, 64) // as in a run's ID
	return maphash.Comparable(f.seed, [3]string{r.Workload.Job, strings.ToLower(r.Configuration.String()), seconds})
}

func (f *finder) addStoredTwin(run model.Run) {
	result := f.resultOf(run)
	if !f.twins.inTable[result] || run.Origin != "" {
		return
	}
	same := f.twins.byResult[result]
	if same == nil {
		same = new(candidates)
		f.twins.byResult[result], f.twins.ordered = same, append(f.twins.ordered, same)
	}
	same.stored = append(same.stored, run)
}

func (f *finder) addRowTwin(row model.Run) {
	if same := f.twins.byResult[f.resultOf(row)]; same != nil {
		same.rows = append(same.rows, row)
	}
}

func (f *finder) isPaired(r model.Run) bool {
	return len(f.twins.paired) > 0 && f.twins.paired[f.contentOf(r)]
}

func (f *finder) unpaired(runs []model.Run) []model.Run { return slices.DeleteFunc(runs, f.isPaired) }

// remapped returns a conflict for each row that is stored in another mapping.
func (f *finder) remapped() []Conflict {
	atSameStart := f.markPaired(f.pairsAtSameStart())
	return append(atSameStart, f.markPaired(f.pairsAtMovedStarts(len(atSameStart)))...)
}

func (f *finder) markPaired(pairs []Conflict) []Conflict {
	for _, pair := range pairs {
		f.twins.paired[f.contentOf(pair.Stored[0])], f.twins.paired[f.contentOf(pair.Rows[0])] = true, true
	}
	return pairs
}

// pair matches each row with at most one stored run, and each stored run with at most one row.
func (s candidates) pair(matches func(stored, row model.Run) bool) (pairs []Conflict) {
	free := slices.Clone(s.stored[max(len(s.stored)-maxCompared, 0):])
	for _, row := range s.rows {
		at := slices.IndexFunc(free, func(stored model.Run) bool { return matches(stored, row) })
		if at >= 0 {
			pairs = append(pairs, Conflict{Evidence: Remapped, Stored: []model.Run{free[at]}, Rows: []model.Run{row}})
			free = slices.Delete(free, at, at+1)
		}
	}
	return pairs
}

func (f *finder) pairsAtSameStart() (pairs []Conflict) {
	for _, same := range f.twins.ordered {
		byStart := map[int64]candidates{}
		for _, run := range same.stored {
			byStart[run.Start.UnixMilli()] = candidates{stored: append(byStart[run.Start.UnixMilli()].stored, run)}
		}
		for _, row := range same.rows {
			at := byStart[row.Start.UnixMilli()]
			byStart[row.Start.UnixMilli()] = candidates{at.stored, append(at.rows, row)}
		}
		for _, start := range slices.Sorted(maps.Keys(byStart)) {
			pairs = append(pairs, byStart[start].pair(f.isSameRow)...)
		}
	}
	return pairs
}

// isSameRow compares two runs with one result and start. Without a time of day, different runs have
// those in common more often, so their labels and inputs must not differ either.
func (f *finder) isSameRow(stored, row model.Run) bool {
	if hasTimeOfDay(row.Start, f.zone) {
		return mayDoSameWork(stored.Workload, row.Workload)
	}
	return agreeWhereStated(stored, row)
}

func agreeWhereStated(a, b model.Run) bool {
	v, w := a.Workload, b.Workload
	return v.Topic() == w.Topic() && equalOrMissing(v.InputBytes, w.InputBytes) && mayDoSameWork(v, w)
}

func mayDoSameWork(a, b model.Workload) bool {
	differs := func(x model.Argument) bool {
		y, given := b.Arguments.Get(x.Name)
		return given && x != y
	}
	return equalOrMissing(a.Dataset, b.Dataset) && !slices.ContainsFunc(a.Arguments, differs)
}

func equalOrMissing[T comparable](a, b T) bool {
	var missing T
	return a == b || a == missing || b == missing
}

// pairsAtMovedStarts finds a table that was stored in another time zone, or with its starts unmapped. One
// equal runtime may be chance, so for each job, either all rows or all stored runs must have a partner,
// or the pairs must be those of [finder.inOverlap].
func (f *finder) pairsAtMovedStarts(atSameStart int) (pairs []Conflict) {
	for _, same := range f.twins.ordered {
		isStored := func(row model.Run) bool { return f.isStored[f.contentOf(row)] }
		open := candidates{f.unpaired(same.stored), slices.DeleteFunc(f.unpaired(same.rows), isStored)}
		found := open.pair(func(stored, row model.Run) bool {
			return mayBeMoved(stored.Start, row.Start) && agreeWhereStated(stored, row)
		})
		pairs = append(pairs, found...)
	}
	possible := 0
	for job, rows := range f.twins.rows {
		possible += min(rows, f.twins.storedRuns[job])
	}
	if f.twins.known+atSameStart+len(pairs) < possible || !f.movedTogether(pairs) {
		return f.inOverlap(pairs)
	}
	return pairs
}

// movedTogether reports whether pairs are too many and too regular to be chance.
func (f *finder) movedTogether(pairs []Conflict) bool {
	results := map[uint64]bool{}
	for _, pair := range pairs {
		results[f.resultOf(pair.Rows[0])] = true
	}
	return len(results) >= minMovedResults && haveFewOffsets(pairs)
}

func mayBeMoved(stored, row time.Time) bool {
	if stored.IsZero() || row.IsZero() {
		return true
	}
	offset := row.Sub(stored).Abs()
	return offset < 23*time.Hour && offset%zoneStep == 0 // the next day's run may be 23 hours later
}

// haveFewOffsets reports whether starts have moved in groups, as earlier imports and summer time divide them.
func haveFewOffsets(pairs []Conflict) bool {
	offsets := map[time.Duration]bool{}
	for _, pair := range pairs {
		if stored, row := pair.Stored[0].Start, pair.Rows[0].Start; !stored.IsZero() && !row.IsZero() {
			offsets[row.Sub(stored)] = true
		}
	}
	const maxOffsets = 6
	return len(offsets) <= min(len(pairs)/minMovedResults, maxOffsets)
}
