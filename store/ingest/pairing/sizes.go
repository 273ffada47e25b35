package pairing

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
)

// A corrected machine type or size leaves a row its job, start and runtime. Different runs can have those in common
// too, as when one schedule starts a job on two clusters, so a run gives way only where chance is no explanation.

// minMatchedShare is the share of simultaneous runs that must have equal runtimes. It allows for a few edited rows.
const minMatchedShare = 0.9

// resizing is the evidence that the stored runs on one type of node are the table's rows on another, or on the same.
// It covers all jobs, since some among many would match by chance.
type resizing struct {
	from, to string
	isTimed  bool
	matches  []match
	// unmatched counts the runs that began together with a row, and have neither its size nor its runtime.
	unmatched int
}

// match is a row and a run with one start and runtime.
type match struct {
	*pairing
	row, run int
	// isEvidence is false for a failure, since all sizes may reach one time limit. So it is for a task of a job array,
	// since some task of another array has nearly any runtime.
	isEvidence bool
	wasNew     bool
}

// pairOtherSizes applies rule 4.
func pairOtherSizes(jobs []*pairing) {
	var all []*resizing
	for _, p := range jobs {
		for _, together := range groupsOf(p, startOf) {
			all = p.addSimultaneous(all, together)
		}
	}
	slices.SortStableFunc(all, func(a, b *resizing) int { return len(b.matches) - len(a.matches) })
	for _, r := range all {
		if float64(len(r.matches)) < minMatchedShare*float64(len(r.matches)+r.unmatched) {
			continue
		}
		isCertain := r.rulesOutChance()
		for _, m := range r.matches {
			start := m.Rows[m.row].Start
			// A single edit shows in a table that is otherwise stored. A job's own nodes hardly begin and end together.
			isNewInStoredTable, isOnSameNodes := m.wasNew && m.isStoredTable(), r.isTimed && r.from == r.to
			isEdit := m.isEvidence && !start.IsZero() && (isNewInStoredTable || isOnSameNodes)
			isOfReplacedRun := m.Replaces && r.isTimed && m.Stored[m.run].Doubts.Has(model.DoubtReplaced)
			switch {
			case !m.isFree[m.run], !m.wasNew && !m.mayBeDuplicate(m.row, m.run):
			case isCertain && !r.isTimed:
				m.addReading(m.row, m.run)
			case isCertain, isEdit, isOfReplacedRun:
				m.add(m.row, m.run, Resized)
			case r.isTimed && m.isEvidence && m.wasNew:
				m.add(m.row, m.run, OtherSize)
			}
		}
	}
}

// addSimultaneous adds the rows and the runs of one start to the evidence for each two types of node.
func (p *pairing) addSimultaneous(all []*resizing, together *group) []*resizing {
	isTimed := p.hasTimeOfDay(p.Rows[together.rows[0]].Start)
	rowTypes := byNode(together.rows, p.Rows)
	for _, runs := range byNode(together.runs, p.Stored) {
		for _, rows := range rowTypes {
			from, to := nodeOf(&p.Stored[runs[0]]), nodeOf(&p.Rows[rows[0]])
			at := slices.IndexFunc(all, func(r *resizing) bool { return r.from == from && r.to == to && r.isTimed == isTimed })
			if at < 0 {
				at, all = len(all), append(all, &resizing{from: from, to: to, isTimed: isTimed})
			}
			all[at].add(p, rows, runs, len(rowTypes))
		}
	}
	return all
}

// add takes rows and runs of one start. nodeTypes counts those of all rows with that start, which may be stored as one.
func (r *resizing) add(p *pairing, rows, runs []int, nodeTypes int) {
	// The tasks of an array share their size. Without a time of day so do repeats, and coarse runtimes give chance away.
	kinOf := runtimeOf
	if r.isTimed {
		kinOf = func(run *model.Run) string {
			return allocation.ShapeOf(run).Allocation.String() + run.Configuration.String()
		}
	}
	rowKin, runKin, byRuntime := map[string]int{}, map[string]int{}, map[string][]int{}
	for _, run := range runs {
		runKin[kinOf(&p.Stored[run])]++
		byRuntime[runtimeOf(&p.Stored[run])] = append(byRuntime[runtimeOf(&p.Stored[run])], run)
	}
	for _, row := range rows {
		rowKin[kinOf(&p.Rows[row])]++
	}
	isMatched := map[int]bool{}
	otherRows := where(rows, func(row int) bool {
		candidates := byRuntime[runtimeOf(&p.Rows[row])]
		at := slices.IndexFunc(candidates, func(run int) bool { return !isMatched[run] && p.differOnlyInSize(row, run) })
		if at < 0 || !r.isTimed && !p.isNew(row) {
			return true
		}
		run := candidates[at]
		isAlone := rowKin[kinOf(&p.Rows[row])] == 1 && runKin[kinOf(&p.Stored[run])] <= nodeTypes
		isMatched[run], r.matches = true, append(r.matches, match{p, row, run, isAlone && p.Rows[row].Outcome == model.OK, p.isNew(row)})
		return false
	})
	newRows := where(otherRows, p.isNew)
	otherRuns := where(runs, func(run int) bool {
		return !isMatched[run] && p.counts(run) && !slices.ContainsFunc(newRows, func(row int) bool { return r.isTimed && p.haveSameSize(row, run) })
	})
	r.unmatched += min(len(otherRows), len(otherRuns))
}

func (p *pairing) differOnlyInSize(row, run int) bool {
	r, stored := &p.Rows[row], &p.Stored[run]
	dropsLabels := stored.Workload.Topic().IsLabelled() && !r.Workload.Topic().IsLabelled()
	return !p.haveSameSize(row, run) && mayDoSameWork(stored, r) && !dropsLabels
}

// rulesOutChance is true once one job has several equal runtimes, or two on different sizes. A job of a fixed length
// takes equally long anywhere.
func (r *resizing) rulesOutChance() bool {
	byJob := map[*pairing][]*model.Run{}
	for _, m := range r.matches {
		row, earlier := &m.Rows[m.row], byJob[m.pairing]
		if !m.isEvidence || slices.ContainsFunc(earlier, func(other *model.Run) bool { return runtimeOf(other) == runtimeOf(row) }) {
			continue
		}
		if byJob[m.pairing] = append(earlier, row); len(earlier)+1 >= minMovedResults || len(earlier) > 0 && earlier[0].Configuration != row.Configuration {
			return true
		}
	}
	return false
}

func nodeOf(r *model.Run) string { return catalog.NodeOf(r.Configuration.MachineType) }

// byNode divides some positions by their runs' types of node.
func byNode(positions []int, runs []model.Run) (groups [][]int) {
	groupOf := map[string]int{}
	for _, at := range positions {
		node := nodeOf(&runs[at])
		if _, isKnown := groupOf[node]; !isKnown {
			groupOf[node], groups = len(groups), append(groups, nil)
		}
		groups[groupOf[node]] = append(groups[groupOf[node]], at)
	}
	return groups
}
