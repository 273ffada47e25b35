// Package equalwork finds the unused columns of a run table which show that rows with the same
// labels are not one job doing equal work.
//
// Values alone cannot decide that: cells and cores both grow with the nodes. A finding is
// therefore [Finding.Certain] only if the column's name supports it or the pattern repeats.
package equalwork

import (
	"maps"
	"slices"
	"time"

	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// Reason is the way in which a column contradicts equal work.
type Reason int

// The reasons of a [Finding].
const (
	// RateChanges means that a rate changes with the nodes although the runtime does not fall.
	RateChanges Reason = iota + 1
	// WorkGrows means that the problem grows with the nodes and the runtime does not fall.
	WorkGrows
	// SecondFactor means that the column explains different runtimes on one size.
	SecondFactor
)

// Row is a completed run and its value in one column.
type Row struct {
	Nodes   int
	Seconds float64
	// Start is zero if unknown.
	Start time.Time
	Text  string
	// Number is the value if it is a positive number, and otherwise 0.
	Number float64
}

// Finding is a contradiction, with two rows that show it.
type Finding struct {
	Reason Reason
	A, B   Row
	// Certain is false if the table may well be right.
	Certain bool
}

// Check examines one column in rows that share their workload, arguments, input size and
// machine type.
func Check(kind heading.Kind, rows []Row) (Finding, bool) {
	if kind == heading.Incidental {
		return Finding{}, false
	}
	sizes := groupBy(rows, func(r Row) int { return r.Nodes })
	growth, grows := findGrowth(kind, sizes)
	if growth.Certain || kind == heading.Throughput {
		return growth, grows
	}
	if factor, found := findFactor(kind, sizes); found {
		return factor, true
	}
	return growth, grows
}

// groupBy returns the rows of each key, in the order of the keys.
func groupBy[K int | string](rows []Row, key func(Row) K) [][]Row {
	byKey := map[K][]Row{}
	for _, r := range rows {
		byKey[key(r)] = append(byKey[key(r)], r)
	}
	groups := make([][]Row, 0, len(byKey))
	for _, k := range slices.Sorted(maps.Keys(byKey)) {
		groups = append(groups, byKey[k])
	}
	return groups
}

func seconds(r Row) float64 { return r.Seconds }

func number(r Row) float64 { return r.Number }

// bounds returns the minimum and maximum of a value in at least one row.
func bounds(rows []Row, value func(Row) float64) (low, high float64) {
	low, high = value(rows[0]), value(rows[0])
	for _, r := range rows {
		low, high = min(low, value(r)), max(high, value(r))
	}
	return low, high
}

func allNumbers(sizes [][]Row) bool {
	return !slices.ContainsFunc(slices.Concat(sizes...), func(r Row) bool { return r.Number == 0 })
}
