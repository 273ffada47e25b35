package pairing

import (
	"cmp"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/allocation"
)

const (
	// minMovedResults is the number of different runtimes that show a table to be stored with other starts or sizes.
	minMovedResults = 3
	// maxOffsets bounds the stretches with different offsets, into which earlier imports and summer time divide a table.
	maxOffsets = 6
	// zoneStep divides the offset of every time zone.
	zoneStep = 15 * time.Minute
	// undated is the offset between two starts of which one is unknown.
	undated time.Duration = -1
)

type result struct {
	start   int64
	runtime string
}

func resultOf(r *model.Run) result { return result{startOf(r), runtimeOf(r)} }

// pairSameResults applies rule 2. Without a time of day, different runs have their result in common more often, so
// their labels and inputs must not differ either.
func (p *pairing) pairSameResults() {
	for _, g := range groupsOf(p, resultOf) {
		agree := agreeWhereStated
		if p.hasTimeOfDay(p.Rows[g.rows[0]].Start) {
			agree = mayDoSameWork
		}
		for _, row := range g.rows {
			at := slices.IndexFunc(g.runs, func(run int) bool {
				return p.isFree[run] && p.haveSameSize(row, run) && agree(&p.Stored[run], &p.Rows[row])
			})
			switch {
			case at < 0:
			case p.Own[row] == allocation.NoMatch, p.mayBeDuplicate(row, g.runs[at]):
				p.addReading(row, g.runs[at])
			case p.isNew(row): // it undoes a correction
				p.add(row, g.runs[at], Retired)
			case agreeWhereStated(&p.Stored[g.runs[at]], &p.Rows[row]): // it was stored twice, or the user has kept both
				p.add(row, g.runs[at], Repeated)
			}
		}
	}
}

// move is a row and a run that differ only in their starts.
type move struct {
	row, run int
	offset   time.Duration
}

// pairMovedStarts applies rule 3. One equal runtime may be chance, so the moves must be many and regular. They must
// also cover the table or the stored runs, or else be the overlap of a rolling export, whose last rows are new.
func (p *pairing) pairMovedStarts() {
	moves, order := p.likeliestMoves()
	if len(moves) == 0 {
		return
	}
	var all []move
	for _, row := range order {
		if m, isMoved := moves[row]; isMoved {
			all = append(all, m)
		}
	}
	if coversAll := p.storedRows+len(all) >= min(len(p.Rows), len(p.Stored)); !coversAll || !p.moveTogether(all) {
		all = p.overlap(moves, order)
	}
	for _, m := range all {
		p.addReading(m.row, m.run)
	}
}

// likeliestMoves gives each new row the run whose offset the most rows share. It also returns the rows in order of time.
func (p *pairing) likeliestMoves() (moves map[int]move, order []int) {
	const maxCompared = 1000
	var possible []move
	frequency := map[time.Duration]int{}
	for _, g := range groupsOf(p, runtimeOf) {
		for _, row := range where(g.rows, func(row int) bool { return p.Own[row] == allocation.NoMatch }) {
			for _, run := range g.runs[max(len(g.runs)-maxCompared, 0):] {
				offset, mayBeMoved := offsetOf(&p.Rows[row], &p.Stored[run])
				if mayBeMoved && p.haveSameSize(row, run) && agreeWhereStated(&p.Stored[run], &p.Rows[row]) {
					possible, frequency[offset] = append(possible, move{row, run, offset}), frequency[offset]+1
				}
			}
		}
	}
	slices.SortStableFunc(possible, func(a, b move) int { return frequency[b.offset] - frequency[a.offset] })
	moves, isTaken := map[int]move{}, map[int]bool{}
	for _, m := range possible {
		if _, hasMove := moves[m.row]; !hasMove && !isTaken[m.run] {
			moves[m.row], isTaken[m.run] = m, true
		}
	}
	for row := range p.Rows {
		order = append(order, row)
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(startOf(&p.Rows[a]), startOf(&p.Rows[b])) })
	return moves, order
}

func offsetOf(row, run *model.Run) (offset time.Duration, mayBeMoved bool) {
	if row.Start.IsZero() || run.Start.IsZero() {
		return undated, true
	}
	offset = row.Start.Sub(run.Start)
	return offset, offset.Abs() < 23*time.Hour && offset%zoneStep == 0 // the next day's run may be 23 hours later
}

// moveTogether reports whether some moves, in order of time, are too many and too regular to be chance.
func (p *pairing) moveTogether(moves []move) bool {
	runtimes, stretches := map[string]bool{}, 0
	for i, m := range moves {
		if runtimes[runtimeOf(&p.Rows[m.row])] = true; i == 0 || m.offset != moves[i-1].offset {
			stretches++
		}
	}
	return len(runtimes) >= minMovedResults && stretches <= min(len(moves)/minMovedResults, maxOffsets)
}

// overlap follows the dated rows up to the first new one. A row that precedes a stored one was imported with that.
func (p *pairing) overlap(moves map[int]move, order []int) (confirmed []move) {
	var open []move
	for _, row := range where(order, func(row int) bool { return !p.Rows[row].Start.IsZero() }) {
		m, isMoved := moves[row]
		if p.isPaired[row] || p.Own[row] != allocation.NoMatch {
			confirmed, open = append(confirmed, open...), nil
			continue
		}
		if !isMoved {
			break
		}
		open = append(open, m)
	}
	if p.moveTogether(open) && p.endHistory(open) {
		return append(confirmed, open...)
	}
	return confirmed
}

// endHistory reports whether some moves end with the job's latest run. Runs without starts have no order, so at least
// half of those or of the rows must have moved instead.
func (p *pairing) endHistory(moves []move) bool {
	last := p.Stored[moves[len(moves)-1].run].Start
	if last.IsZero() {
		return 2*len(moves) >= min(len(p.Rows), len(p.Stored))
	}
	return !slices.ContainsFunc(p.Stored, func(r model.Run) bool { return r.Start.After(last) })
}
