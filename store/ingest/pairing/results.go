package pairing

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/allocation"
)

// minSweepRows is the fewest new rows that can show a change of their job.
const minSweepRows = 3

// setup is what a run and its correction have in common, apart from their size or their runtime.
type setup struct {
	start              int64
	dataset, arguments string
	// The labels and the input may be corrected too, if the start has a time of day.
	topic model.Topic
	input float64
}

func (p *pairing) setupOf(r *model.Run) setup {
	s := setup{start: startOf(r), dataset: r.Workload.Dataset, arguments: r.Workload.Arguments.Key()}
	if !p.hasTimeOfDay(r.Start) {
		s.topic, s.input = r.Workload.Topic(), r.Workload.InputBytes
	}
	return s
}

// pairOtherResults applies the rules 5 and 6.
func (p *pairing) pairOtherResults() {
	for _, g := range groupsOf(p, p.setupOf) {
		start := p.Rows[g.rows[0]].Start
		switch {
		case p.hasTimeOfDay(start):
			p.eachSize(g, p.pairAtOneTime)
		case p.IsPartial:
		case start.IsZero():
			p.pairUndated(g)
		default:
			p.eachSize(g, p.pairOnOneDay)
		}
	}
}

// eachSize calls a function with those rows and free runs of a group that have one size.
func (p *pairing) eachSize(g *group, pair func(rows, runs []int)) {
	for rest := g.rows; len(rest) > 0; {
		first := rest[0]
		runs := where(g.runs, func(run int) bool { return p.isFree[run] && p.haveSameSize(first, run) })
		hasItsSize := func(row int) bool { return allocation.ShapeOf(&p.Rows[row]) == allocation.ShapeOf(&p.Rows[first]) }
		pair(where(rest, hasItsSize), runs)
		rest = where(rest, func(row int) bool { return !hasItsSize(row) })
	}
}

// pairAtOneTime takes rows for corrections unless they are fewer than the runs, some of which are then from another table.
func (p *pairing) pairAtOneTime(rows, runs []int) {
	newRows, counted := where(rows, p.isNew), where(runs, p.counts)
	if len(newRows) == 0 {
		runs = where(runs, func(run int) bool { return p.mayBeDuplicate(rows[0], run) })
		newRows, counted = rows, where(runs, p.counts)
	}
	for i, run := range counted {
		if len(counted) <= len(newRows) {
			p.add(newRows[i], run, Retired)
		} else {
			p.add(newRows[0], run, Repeated)
		}
	}
	for _, run := range where(runs, func(run int) bool { return p.isFree[run] }) {
		distance := func(row int) float64 { return math.Abs(p.Rows[row].RuntimeSeconds - p.Stored[run].RuntimeSeconds) }
		p.add(slices.MinFunc(newRows, func(a, b int) int { return cmp.Compare(distance(a), distance(b)) }), run, Retired)
	}
}

// pairOnOneDay allows for repeats on that day, so only the single edit of a stored table is a correction.
func (p *pairing) pairOnOneDay(rows, runs []int) {
	newRows, counted := where(rows, p.isNew), where(runs, p.counts)
	if len(newRows) == 0 {
		return
	}
	how := Repeated
	isEdit := p.isStoredTable() || p.Replaces && p.storedRows > 0
	if isOneForOne := len(newRows) == 1 && len(counted) == 1; isEdit && isOneForOne {
		how = Retired
	}
	for _, run := range counted {
		p.add(newRows[0], run, how)
	}
}

// pairUndated asks about a run that a new row has displaced from its table, since only the user can tell a correction
// from a file that each benchmark overwrites.
func (p *pairing) pairUndated(g *group) {
	newRows := where(g.rows, p.isNew)
	if len(newRows) == 0 {
		return
	}
	// A stored table may have been renamed, and its runs may be from before they remembered it.
	isThisTable := map[uint32]bool{p.NameChecksum: true, p.PathChecksum: true}
	delete(isThisTable, 0)
	for _, run := range p.Own {
		if run != allocation.NoMatch && p.isStoredTable() {
			isThisTable[p.Stored[run].TableChecksum] = true
		}
	}
	// A sweep may show that the job has changed, and its other sizes must then stop counting too.
	isLeftToReview := p.IsReviewed && len(newRows) >= minSweepRows
	for _, run := range where(g.runs, p.counts) {
		stored := &p.Stored[run]
		hasLeftTable := isThisTable[stored.TableChecksum] && (p.IsOfEarlierVersion == nil || !p.IsOfEarlierVersion(stored))
		sameSize := slices.IndexFunc(newRows, func(row int) bool { return p.haveSameSize(row, run) })
		at := sameSize
		if at < 0 && hasLeftTable {
			at = slices.IndexFunc(newRows, func(row int) bool {
				return p.mayHaveCorrectedSize(&p.Rows[row], stored)
			})
		}
		switch {
		case at < 0:
		case !hasLeftTable, p.Replaces && isLeftToReview && sameSize >= 0:
			p.add(newRows[at], run, Repeated)
		case !p.Replaces:
			p.add(newRows[at], run, Edited)
		case sameSize >= 0:
			p.add(newRows[at], run, Retired)
		default:
			p.add(newRows[at], run, Resized)
		}
	}
}

// mayHaveCorrectedSize reports whether a row has a run's runtime, and either its type of node or its count. Half as many
// nodes of twice the size may well take as long.
func (p *pairing) mayHaveCorrectedSize(row, run *model.Run) bool {
	differsInOne := nodeOf(row) == nodeOf(run) || row.Configuration.ScaleOut == run.Configuration.ScaleOut
	return row.RuntimeSeconds == run.RuntimeSeconds && run.Outcome == model.OK && (differsInOne || p.isStoredTable())
}
