package allocation

import (
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

const (
	// LargestShift is how far another time zone can move a start.
	LargestShift = 24 * time.Hour
	// zoneStep divides the offset of every time zone.
	zoneStep = 15 * time.Minute
	// minShiftedRuntimes is the number of different runtimes from which one offset between starts is no chance.
	minShiftedRuntimes = 3
	// NoMatch is the position of a row's stored run if it has none.
	NoMatch = -1
)

// Match returns the position of each row's stored run, or [NoMatch]. All are of one job, and no stored run gets two rows.
// If either is from a dump, their sizes and labels do not matter. Otherwise they may differ only in their unit.
func Match(rows, stored []model.Run, machines *catalog.Catalog) []int {
	m := matching{rows: rows, stored: stored, found: slices.Repeat([]int{NoMatch}, len(rows)), isTaken: make([]bool, len(stored))}
	isOfDump := func(r model.Run) bool { return r.Allocation.FromDump }
	if slices.ContainsFunc(rows, func(r model.Run) bool { return !isOfDump(r) }) {
		m.index(keyWithoutSize).pair(func(row, run *model.Run) bool {
			return !isOfDump(*row) && !isOfDump(*run) && row.Origin == "" && SameSize(ShapeOf(row), ShapeOf(run), machines)
		})
	}
	if !slices.ContainsFunc(rows, isOfDump) && !slices.ContainsFunc(stored, isOfDump) {
		return m.found
	}
	byJobID := m.index(func(r *model.Run) key { return key{text: r.Allocation.JobID} })
	byRuntime := m.index(func(r *model.Run) key { return key{number: int64(math.Round(r.RuntimeSeconds))} })
	byStart := m.index(func(r *model.Run) key { return key{number: r.Start.UnixMilli()} })

	// The attempts of a requeued job share their JobID, so the start or the runtime must agree too.
	byJobID.pair(func(row, run *model.Run) bool { return bothHaveJobIDs(row, run) && hasSameStart(row, run) })
	byJobID.pair(func(row, run *model.Run) bool {
		return bothHaveJobIDs(row, run) && hasSameRuntime(row, run) && mayBeShifted(row, run)
	})

	// Without a JobID, the tasks of an array may be alike in all else. The first such row then takes the stored run.
	byStart.pair(func(row, run *model.Run) bool {
		return lacksJobID(row, run) && hasSameStart(row, run) && hasSameRuntime(row, run) && mayHaveSameSize(row, run)
	})
	byRuntime.pair(func(row, run *model.Run) bool {
		lacksStart := row.Start.IsZero() || run.Start.IsZero()
		return lacksJobID(row, run) && lacksStart && mayHaveSameSize(row, run) && row.Allocation.FromDump
	})
	byStart.pair(func(row, run *model.Run) bool { // the size was read from another column
		bothAreAllocated := row.Allocation.IsKnown() && run.Allocation.IsKnown()
		return lacksJobID(row, run) && !bothAreAllocated && hasSameStart(row, run) && hasSameRuntime(row, run)
	})
	m.pairShifted(byRuntime)
	byStart.pair(func(row, run *model.Run) bool { // the runtime was corrected
		return lacksJobID(row, run) && row.Allocation.FromDump && !row.Allocation.IsOfArray() && hasSameStart(row, run) && mayHaveSameSize(row, run)
	})
	return m.found
}

type matching struct {
	rows, stored []model.Run
	found        []int
	isTaken      []bool
}

type key struct {
	text   string
	number int64
}

// keyWithoutSize has all else that tells two rows of a table apart.
func keyWithoutSize(r *model.Run) key {
	unsized := *r
	unsized.Configuration, unsized.Allocation = model.Configuration{}, model.Allocation{}
	return key{text: unsized.ID()}
}

// index has the positions of the stored runs with each key.
type index struct {
	*matching
	keyOf     func(*model.Run) key
	positions map[key][]int
}

func (m *matching) index(keyOf func(*model.Run) key) index {
	x := index{m, keyOf, map[key][]int{}}
	for i := range m.stored {
		k := keyOf(&m.stored[i])
		x.positions[k] = append(x.positions[k], i)
	}
	return x
}

// candidates calls a function with the free runs that have the key of an unpaired row, until the row is paired.
func (x index) candidates(each func(row, run int)) {
	for row := range x.rows {
		for _, run := range x.positions[x.keyOf(&x.rows[row])] {
			if x.found[row] != NoMatch {
				break
			}
			if !x.isTaken[run] {
				each(row, run)
			}
		}
	}
}

// pair gives each unpaired row the first free run that passes a test.
func (x index) pair(isSame func(row, run *model.Run) bool) {
	x.candidates(func(row, run int) {
		if isSame(&x.rows[row], &x.stored[run]) {
			x.found[row], x.isTaken[run] = run, true
		}
	})
}

// pairShifted finds runs without a JobID that were stored in another time zone. An hourly job may repeat its runtime,
// so one offset must hold for several runtimes.
func (m *matching) pairShifted(byRuntime index) {
	offsetOf := func(row, run *model.Run) (time.Duration, bool) {
		offset := row.Start.Sub(run.Start)
		isOfZone := offset%zoneStep == 0 && offset.Abs() < LargestShift-time.Hour // the next day's run may be 23 hours later
		return offset, isOfZone && lacksJobID(row, run) && row.Allocation.FromDump && mayHaveSameSize(row, run)
	}
	runtimes := map[time.Duration]map[float64]bool{}
	byRuntime.candidates(func(row, run int) {
		if offset, isShifted := offsetOf(&m.rows[row], &m.stored[run]); isShifted {
			if runtimes[offset] == nil {
				runtimes[offset] = map[float64]bool{}
			}
			runtimes[offset][m.rows[row].RuntimeSeconds] = true
		}
	})
	byRuntime.pair(func(row, run *model.Run) bool {
		offset, isShifted := offsetOf(row, run)
		// Summer time gives the rest of the year an offset that differs by an hour.
		return isShifted && max(len(runtimes[offset-time.Hour]), len(runtimes[offset]), len(runtimes[offset+time.Hour])) >= minShiftedRuntimes
	})
}

func bothHaveJobIDs(a, b *model.Run) bool {
	return a.Allocation.JobID != "" && b.Allocation.JobID != ""
}

// lacksJobID reports whether two runs must be compared without JobIDs. A run with an origin is identified by that.
func lacksJobID(a, b *model.Run) bool {
	isOfDump := a.Allocation.FromDump || b.Allocation.FromDump
	return isOfDump && !bothHaveJobIDs(a, b) && a.Origin == "" && b.Origin == ""
}

func hasSameStart(a, b *model.Run) bool { return !a.Start.IsZero() && a.Start.Equal(b.Start) }

// hasSameRuntime compares whole seconds, which is all that a dump has.
func hasSameRuntime(a, b *model.Run) bool {
	return math.Round(a.RuntimeSeconds) == math.Round(b.RuntimeSeconds)
}

// mayBeShifted reports whether another time zone or format explains two starts. Two attempts that reach one time limit
// are further apart than their runtime, and hardly ever by the offset of a zone.
func mayBeShifted(a, b *model.Run) bool {
	if a.Start.IsZero() || b.Start.IsZero() {
		return true
	}
	offset := a.Start.Sub(b.Start).Abs()
	lacksSeconds := a.Start.Second() == 0 || b.Start.Second() == 0
	isOfZone := offset%zoneStep == 0 || lacksSeconds && (offset+time.Minute)%zoneStep < 2*time.Minute
	return offset <= LargestShift && (isOfZone || offset < a.Runtime())
}

// mayHaveSameSize compares two allocations, or else one with a size in any unit.
func mayHaveSameSize(a, b *model.Run) bool {
	if !a.Allocation.IsKnown() {
		a, b = b, a
	}
	had := a.Allocation
	if b.Allocation.IsKnown() {
		return !contradicts(had, b.Allocation)
	}
	mayBeItsNodes := had.Nodes == 0 && max(had.CPUs, had.GPUs)%b.Configuration.ScaleOut == 0
	return mayBeItsNodes || slices.Contains([]int{had.Nodes, had.CPUs, had.GPUs}, b.Configuration.ScaleOut)
}

// contradicts reports whether two allocations differ in something that both state.
func contradicts(a, b model.Allocation) bool {
	return differ(a.Nodes, b.Nodes) || differ(a.CPUs, b.CPUs) || hasOtherGPUs(a, b)
}

// hasOtherGPUs takes two spellings of one model, such as tesla_v100 and v100, for the same.
func hasOtherGPUs(a, b model.Allocation) bool {
	hasOtherModel := differ(a.GPUType, b.GPUType) && GPUModels(a.GPUType) != GPUModels(b.GPUType)
	return hasOtherModel || a.ListsGPUs && b.ListsGPUs && a.GPUs != b.GPUs
}

// differ reports whether two values are both known, and not equal.
func differ[T comparable](a, b T) bool {
	var unknown T
	return a != b && a != unknown && b != unknown
}
