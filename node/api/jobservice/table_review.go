package jobservice

import (
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/store/private"
)

// tableEffect is what a table changes among its job's runs. The zero value lets all of them count.
type tableEffect struct {
	// version may be nil. notice describes it to the user.
	version *jobs.NewVersion
	notice  string
	// replaced are the runs that stop counting without a version.
	replaced []model.Run
	// shared are the runs of earlier versions that the current one has measured again with the same result.
	shared []model.Run
	// revived has the own doubts of the rows that were replaced and count again, by their IDs.
	revived map[string]model.Doubts
}

// review compares a table's latest measurements with the job's other runs.
func (t table) review(j stored, now time.Time) tableEffect {
	counted := j.RunsOf(t.workload) // they are chronological, and undated runs come first
	restored := t.restoredRows(j.Job, counted)
	equal := t.equalRows(j.Job, counted)
	rows, others := t.divide(counted, restored, equal)
	if j.tuned != nil { // production shows how the job changes over time
		others, _ = partition(others, func(r *model.Run) bool { return r.Start.IsZero() || j.HasBorrowedLabels(r) })
	}
	if len(rows) == 0 || len(others) == 0 {
		return tableEffect{shared: t.restatedRows(equal, counted)}
	}
	var evidence string
	if t.replaces || !continuesHistory(rows, others) {
		evidence = versions.Contradiction(rows, others)
	}
	borrowed, _ := partition(others, j.HasBorrowedLabels)
	// A stored table that only gets its labels now keeps the study that has continued it.
	hasOwnCurve := t.addsAny(rows) && versions.IsCurve(rows) && !j.HasBorrowedLabels(&rows[0])
	var effect tableEffect
	switch place := t.place(rows, others); {
	case hasOwnCurve && len(borrowed) == len(others):
		effect = t.supersede(j, rows, others, "its earlier runs had no labels, and may be from other machines", now)
	case evidence != "" && place == isLater:
		effect = t.supersede(j, rows, others, evidence, now)
	case evidence != "" && place == isEarlier && j.tuned == nil:
		effect.version = &jobs.NewVersion{Workload: t.workload, Start: others[0].Start, Reason: "in a table from before, " + evidence}
		effect.notice = fmt.Sprintf("the table disagrees with the job's runs (%s) and is not dated after them, so it is kept as an earlier version", evidence)
	case j.HasEarlierVersion(restored):
		effect = t.supersede(j, rows, others, "an earlier table was imported again", now)
	default:
		replacesFigures := t.replaces && place == isLater && versions.CanReplace(rows)
		effect.replaced, _ = partition(others, func(r *model.Run) bool {
			isOldFigure := r.Origin == "" && !t.has(r) && isMeasuredIn(rows, r)
			leftTable := t.replaces && r.TableChecksum != 0 && slices.ContainsFunc(rows, func(row model.Run) bool { return t.adds(&row) && row.TableChecksum == r.TableChecksum })
			return (replacesFigures || leftTable) && isOldFigure || hasOwnCurve && j.HasBorrowedLabels(r)
		})
	}
	effect.revived = map[string]model.Doubts{}
	for i := range restored {
		if r := &restored[i]; r.Doubts.Has(model.DoubtReplaced) {
			effect.revived[r.ID()] = t.rows[private.RunMark(r)].doubts
		}
	}
	return effect
}

// continuesHistory reports whether dated rows are from a dump, or follow runs that repeat a size on several days. One slow
// night is then no change of the job, and the drift filter finds a lasting one. That filter has too little to compare after
// a single sweep, so the second sweep of a benchmark is reviewed even if it has dates.
func continuesHistory(rows, earlier []model.Run) bool {
	if slices.ContainsFunc(rows, func(r model.Run) bool { return r.Start.IsZero() }) {
		return false
	}
	const day = 24 * time.Hour
	dayOf := map[model.Configuration]time.Time{}
	for _, r := range earlier {
		if r.Start.IsZero() || r.Trial {
			continue
		}
		if first, isSeen := dayOf[r.Configuration]; isSeen && !first.Equal(r.Start.Truncate(day)) {
			return true
		}
		dayOf[r.Configuration] = r.Start.Truncate(day)
	}
	return rows[0].Allocation.FromDump
}

// restoredRows returns the undated rows that had stopped counting, if the table replaces the figures that took their place.
func (t table) restoredRows(j jobs.Job, counted []model.Run) []model.Run {
	if !t.replaces {
		return nil
	}
	listed, unlisted := partition(counted, t.has)
	figures, _ := partition(unlisted, func(r *model.Run) bool { return r.Start.IsZero() })
	part, _ := j.Divide(t.workload)
	restored, _ := partition(part.Runs, func(r *model.Run) bool {
		return r.Start.IsZero() && t.has(r) && !isMeasuredIn(listed, r) && isMeasuredIn(figures, r)
	})
	return restored
}

// equalRows returns the older undated runs that the sweep at the end of the file has measured again with the same result.
func (t table) equalRows(j jobs.Job, counted []model.Run) []model.Run {
	added, known := partition(counted, t.adds)
	part, _ := j.Divide(t.workload)
	addedRuns, knownRuns, allRuns := byMark(added), byMark(known), byMark(part.Runs)
	// A line is old if it is the first to state a run that already counted.
	isOld := func(line int) bool {
		mark := t.lines[line]
		return knownRuns[mark] != nil && slices.Index(t.lines, mark) == line
	}
	firstNew := slices.IndexFunc(t.lines, func(mark uint64) bool { return addedRuns[mark] != nil })
	if firstNew < 0 {
		return nil
	}
	var sweep []model.Run
	for line, mark := range slices.Backward(t.lines) {
		r := allRuns[mark]
		if r == nil || isOld(line) || line < firstNew && isMeasuredIn(sweep, r) {
			break
		}
		sweep = append(sweep, *r)
	}
	if endsWithNewRows := len(t.lines)-len(sweep) <= firstNew; !endsWithNewRows {
		return nil
	}
	swept := byMark(sweep)
	equal, _ := partition(part.Runs, func(r *model.Run) bool {
		return r.Start.IsZero() && swept[private.RunMark(r)] != nil && t.hasOlderFigure(r)
	})
	return equal
}

// restatedRows returns those equal rows whose sizes the current version lacks. The file must have a further line for
// each, or have been overwritten, because a line that is merely still there belongs to its earlier version.
func (t table) restatedRows(equal, counted []model.Run) []model.Run {
	isOneSweep := len(t.rows) == len(equal)+len(counted)
	wasOverwritten := t.replaces && isOneSweep
	restated, _ := partition(equal, func(r *model.Run) bool {
		mark := private.RunMark(r)
		hasFurtherLine := slices.Contains(t.lines[slices.Index(t.lines, mark)+1:], mark)
		isRestated := hasFurtherLine || wasOverwritten
		return isRestated && !isMeasuredIn(counted, r)
	})
	return restated
}

// hasOlderFigure reports whether a row's run counted in some version before this import.
func (t table) hasOlderFigure(r *model.Run) bool {
	return !t.adds(r) && !r.Doubts.Has(model.DoubtReplaced)
}

func byMark(runs []model.Run) map[uint64]*model.Run {
	marked := make(map[uint64]*model.Run, len(runs))
	for i := range runs {
		marked[private.RunMark(&runs[i])] = &runs[i]
	}
	return marked
}

// divide separates the table's latest measurements from the other runs. If rows were appended for sizes that the file
// already had, only those are the latest.
func (t table) divide(counted, restored, equal []model.Run) (rows, others []model.Run) {
	added, known := partition(counted, t.adds)
	wasAppended := slices.ContainsFunc(known, func(r model.Run) bool { return t.has(&r) && isMeasuredIn(added, &r) })
	if sweep := slices.Concat(equal, added); wasAppended && versions.IsCurve(sweep) {
		return sweep, known
	}
	rows, others = partition(counted, t.has)
	rows = slices.Concat(restored, rows)
	for i := range restored {
		rows[i].Doubts = t.rows[private.RunMark(&rows[i])].doubts
	}
	missing, _ := partition(equal, func(r *model.Run) bool { return !isMeasuredIn(rows, r) })
	return slices.Concat(missing, rows), others
}

// place is when a table's rows were measured, relative to other runs.
type place int

const (
	overlaps place = iota
	isEarlier
	isLater
)

// place takes rows without dates to be later than other such runs, and with --replace new ones to be later than all.
func (t table) place(rows, others []model.Run) place {
	lastRow := rows[len(rows)-1].Start
	isStatedAsNew := t.replaces && lastRow.IsZero() && t.addsAny(rows)
	switch {
	case isStatedAsNew, !rows[0].Start.Before(others[len(others)-1].Start):
		return isLater
	case others[0].Start.After(lastRow):
		return isEarlier
	}
	return overlaps
}

// supersede lets some rows count instead of other runs. They begin a version, unless that would restart the job's tuning.
func (t table) supersede(j stored, rows, others []model.Run, reason string, now time.Time) tableEffect {
	included := map[string]bool{}
	version := &jobs.NewVersion{Workload: t.workload, Start: now, Reason: reason, Shares: t.hasOlderFigure}
	version.Includes = func(r *model.Run) bool { return included[r.ID()] }
	for _, r := range slices.Backward(rows) {
		included[r.ID()] = true
		if !r.Start.IsZero() {
			version.Start = r.Start
		}
	}
	if j.tuned != nil && !j.HasEarlierVersion(rows) {
		_, replaced := partition(others, version.Includes)
		return tableEffect{replaced: replaced}
	}
	return tableEffect{version: version, notice: report.VersionBegins(len(j.Versions(t.workload))+1, reason)}
}

func isMeasuredIn(runs []model.Run, r *model.Run) bool {
	return slices.ContainsFunc(runs, func(other model.Run) bool { return versions.IsSameSetup(&other, r) })
}

func partition(runs []model.Run, test func(*model.Run) bool) (passed, failed []model.Run) {
	for i := range runs {
		if test(&runs[i]) {
			passed = append(passed, runs[i])
		} else {
			failed = append(failed, runs[i])
		}
	}
	return passed, failed
}
