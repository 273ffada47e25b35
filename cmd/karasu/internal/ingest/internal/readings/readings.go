// Package readings finds the runs that another reading made of a table, such as an earlier guess at it.
//
// A reading can change a row's job, labels, size and even runtime. One equal runtime may be chance, so rows are paired
// only with a source of runs that matches the table as a whole. That takes all of its rows, whereas the daemon gets
// them in batches.
package readings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/pairing"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// Pair is a row and the runs that other readings made of it. There is at least one.
type Pair struct {
	Row    model.Run
	Stored []model.Run
}

// Find returns the stored runs that earlier readings made of a table's rows, each with its row.
// A source is one guessed table, or else one job. A row has several runs only if the table now has fewer.
// If takesEdits is true, a guessed run also gives way to a row of the edited file that only has its size.
func Find(rows, stored []model.Run, table runtable.Account, takesEdits bool) (pairs []Pair) {
	sources := map[string][]model.Run{}
	for _, run := range stored {
		source := cmp.Or(run.Doubts.Find(model.DoubtGuessedReading).Key(), "job "+run.Workload.Job)
		if question := pairing.QuestionOf(&run); question.Exists() && question.Checksum == table.Checksum {
			source = table.Doubt.Key()
		}
		sources[source] = append(sources[source], run)
	}
	identical, sameSize, sameTime := indexBy(rows, pairing.ContentID), indexBy(rows, sizeAndResult), indexBy(rows, result)
	for _, source := range slices.Sorted(maps.Keys(sources)) {
		m := matching{rows: rows, unpaired: sources[source], taken: map[int]bool{}}
		possible := min(len(rows), len(m.unpaired))
		m.pairBy(identical)
		isIdentical := len(m.pairs) == possible
		m.pairBy(sameSize)
		m.pairBy(sameTime)
		isUnchangedFile := source == table.Doubt.Key()
		isSameFile := isUnchangedFile || takesEdits && slices.ContainsFunc(sources[source][0].Doubts, table.IsGuessAtFile)
		mostlyMatches := 2*len(m.pairs) > possible && (len(m.pairs) > 1 || isIdentical)
		if !isUnchangedFile && !mostlyMatches {
			pairs = append(pairs, slices.DeleteFunc(m.pairs, func(pair Pair) bool { return !onlyCountsGPUs(pair) })...)
			continue
		}
		if isSameFile { // a runtime was edited, or comes from another column
			m.pairBySize()
		}
		if isUnchangedFile {
			m.pairRest()
		}
		pairs = append(pairs, m.pairs...)
	}
	return pairs
}

// onlyCountsGPUs reports whether a row is a stored run that has gone from a stand-in such as node to one for its GPUs.
// A table does that to a job once its GPUs vary, however little it overlaps with the earlier one.
func onlyCountsGPUs(pair Pair) bool {
	stored, row := pair.Stored[0], pair.Row
	before, after := stored.Configuration.MachineType, row.Configuration.MachineType
	countsGPUs := catalog.IsStandIn(row.Workload.Infrastructure, after) && (after == "gpu" || !catalog.IsUnit(after))
	hadSameModel := stored.GPUModel != "" && catalog.StandInForGPU(stored.GPUModel) == after
	mayHaveSameModel := stored.GPUModel == "" || stored.GPUModel == row.GPUModel
	isIdentified := hadSameModel || mayHaveSameModel && !stored.Start.IsZero()
	movesToGPUs := catalog.IsUnit(before) && before != after && countsGPUs
	return movesToGPUs && isIdentified && stored.Workload.Job == row.Workload.Job
}

// IsSameRun reports whether a row would be stored under a run's ID.
func IsSameRun(stored, row model.Run) bool {
	return pairing.ContentID(stored) == pairing.ContentID(row)
}

func result(r model.Run) string { return fmt.Sprintf("%.6g %d", r.RuntimeSeconds, r.Start.UnixMilli()) }

func sizeAndResult(r model.Run) string {
	return fmt.Sprint(r.Configuration.ScaleOut, r.RuntimeSeconds, r.Start.UnixMilli())
}

func sizeAndStart(r model.Run) string {
	return fmt.Sprint(r.Configuration.ScaleOut, r.Start.UnixMilli())
}

// rowIndex has the positions of the rows with each key.
type rowIndex struct {
	keyOf func(model.Run) string
	rows  map[string][]int
}

func indexBy(rows []model.Run, keyOf func(model.Run) string) rowIndex {
	index := rowIndex{keyOf, map[string][]int{}}
	for i := range rows {
		key := keyOf(rows[i])
		index.rows[key] = append(index.rows[key], i)
	}
	return index
}

// matching pairs the runs of one source with rows.
type matching struct {
	rows, unpaired []model.Run
	taken          map[int]bool
	pairs          []Pair
}

func (m *matching) pairBy(index rowIndex) {
	tried := map[string]int{}
	m.unpaired = slices.DeleteFunc(m.unpaired, func(run model.Run) bool {
		key := index.keyOf(run)
		for _, i := range index.rows[key][tried[key]:] {
			tried[key]++
			if !m.taken[i] {
				m.taken[i] = true
				m.pairs = append(m.pairs, Pair{m.rows[i], []model.Run{run}})
				return true
			}
		}
		return false
	})
}

// pairBySize allows for another unit, which the pairs so far show: a guess may count ranks where the rows count nodes.
func (m *matching) pairBySize() {
	stored, read := 1, 1
	if len(m.pairs) > 0 {
		stored, read = m.pairs[0].Stored[0].Configuration.ScaleOut, m.pairs[0].Row.Configuration.ScaleOut
	}
	index := indexBy(m.rows, func(row model.Run) string {
		row.Configuration.ScaleOut = row.Configuration.ScaleOut * stored / read
		return sizeAndStart(row)
	})
	index.keyOf = sizeAndStart
	m.pairBy(index)
}

// pairRest leaves no run without a row, since the store deletes a run only in exchange for another.
func (m *matching) pairRest() {
	m.pairBy(indexBy(m.rows, func(model.Run) string { return "" }))
	for i, run := range m.unpaired {
		pair := &m.pairs[i%len(m.pairs)]
		pair.Stored = append(pair.Stored, run)
	}
}
