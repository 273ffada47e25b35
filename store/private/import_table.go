package private

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/ingest/pairing"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// tableEffect is what the rows of a table do to the stored runs that they disagree with.
type tableEffect struct {
	corrections []Correction
	// deleted and retired are runs that give way to their rows, and revived are rows' own runs that then count again.
	deleted          []Replacement
	retired, revived []string
	// departed are the runs that the user has kept although they have left their table.
	departed []string
	// gone has the deleted runs by their IDs.
	gone map[string]model.Run
	// demoted counts the stored measurements whose rows are none.
	demoted int
}

func (e *tableEffect) refuses() bool {
	return slices.ContainsFunc(e.corrections, func(c Correction) bool { return c.Resolution == pairing.Edited })
}

func (e *tableEffect) changesRuns() bool { return len(e.deleted)+len(e.retired)+len(e.revived) > 0 }

// pairRows returns the rows to store, and what else they change. A row whose run has been renamed or relabelled with
// its job becomes that run, so that only [pairing.Table.Replaces] undoes such a change. The caller must hold the sizer.
func (d *DB) pairRows(ctx context.Context, rows []model.Run, table *pairing.Table) (_ []model.Run, e *tableEffect, _ error) {
	moved, err := d.movedRuns(ctx, rows)
	if err != nil {
		return nil, nil, err
	}
	e, positions := &tableEffect{gone: map[string]model.Run{}}, map[string][]int{}
	for i := range rows {
		if run, isMoved := moved[i]; isMoved && (table == nil || !table.Replaces) {
			rows[i] = run
		}
		if table == nil {
			continue
		}
		if rows[i].Start.IsZero() && rows[i].Origin == "" {
			rows[i].TableChecksum = cmp.Or(rows[i].TableChecksum, table.NameChecksum)
		}
		positions[rows[i].Workload.Job] = append(positions[rows[i].Workload.Job], i)
	}
	if table == nil {
		return rows, e, nil
	}
	names := slices.Sorted(maps.Keys(positions))
	jobs := make([]pairing.Job, len(names))
	for k, name := range names {
		for _, i := range positions[name] {
			jobs[k].Rows = append(jobs[k].Rows, rows[i])
		}
		if err := d.findCandidates(ctx, name, &jobs[k], table); err != nil {
			return nil, nil, err
		}
	}
	if table.KeepsBoth {
		e.keepAll(jobs, table)
	}
	isOmitted := map[int]bool{}
	for _, pair := range pairing.Find(*table, jobs, d.sizing.catalog()) {
		j, i := jobs[pair.Job], positions[names[pair.Job]][pair.Row]
		c := Correction{Stored: j.Stored[pair.Run], Row: j.Rows[pair.Row], Resolution: pair.Resolution}
		if c.Resolution, err = d.sparingLogs(c); err != nil {
			return nil, nil, err
		}
		if c.Resolution == pairing.Replaced || c.Resolution.Retires() {
			delete(moved, i)
			rows[i] = e.giveWay(c, j, j.Own[pair.Row])
		}
		isOmitted[i], e.corrections = isOmitted[i] || c.Resolution.OmitsRow(), append(e.corrections, c)
	}
	var kept []model.Run
	for i, row := range rows {
		if run, isMoved := moved[i]; isMoved {
			row = run
		}
		if !isOmitted[i] {
			kept = append(kept, row)
		}
	}
	e.demoted = d.countDemoted(jobs)
	return kept, e, d.sizeCorrections(ctx, e.corrections)
}

// findCandidates completes a job that has its rows. A part of a long table usually has no new row, or nothing to correct, and then needs only its own runs.
func (d *DB) findCandidates(ctx context.Context, name string, j *pairing.Job, table *pairing.Table) (err error) {
	var withID []model.Run
	err = d.kv.View(func(t *kv.Txn) error {
		for _, row := range j.Rows {
			if row.Origin == "" && !table.IsPartial {
				continue
			}
			id, _ := hex.DecodeString(row.ID()) // an ID has only hex digits
			run, err := storedRun(t, id)
			if err != nil {
				return err
			}
			if run != nil {
				withID = append(withID, *run)
			}
		}
		return nil
	})
	if j.Stored = withID; err == nil && len(withID) < len(j.Rows) && !table.ContinuesNewJob {
		j.Stored, err = d.runsAround(ctx, name, j.Rows, nil)
		j.Stored = append(slices.DeleteFunc(j.Stored, hasOrigin), slices.DeleteFunc(withID, func(r model.Run) bool { return !hasOrigin(r) })...)
	}
	j.IsOfEarlierVersion = func(r *model.Run) bool { return statesEarlierVersion(*r) || precedesVersion(r, d.jobs.get(name)) }
	j.Own = allocation.Match(j.Rows, j.Stored, d.sizing.catalog())
	byOrigin := map[string]int{}
	for at := range j.Stored {
		byOrigin[j.Stored[at].Origin] = at
	}
	for i, row := range j.Rows {
		if at, isStored := byOrigin[row.Origin]; hasOrigin(row) && isStored {
			j.Own[i] = at
		}
	}
	return err
}

func hasOrigin(r model.Run) bool { return r.Origin != "" }

// sparingLogs returns the resolution of a pair, unless its run has a stored log, which a row could not bring back.
func (d *DB) sparingLogs(c Correction) (pairing.Resolution, error) {
	if c.Stored.Origin == "" {
		return c.Resolution, nil
	}
	id, _ := hex.DecodeString(c.Stored.ID()) // an ID has only hex digits
	hasLog := false
	err := d.kv.View(func(t *kv.Txn) (err error) {
		hasLog, err = t.Has(executionKey(id))
		return err
	})
	if hasLog {
		return pairing.Logged, err
	}
	return c.Resolution, err
}

// giveWay notes that a run gives way to its row, and returns the row to store. own is the position of the row's own run.
func (e *tableEffect) giveWay(c Correction, j pairing.Job, own int) model.Run {
	id := c.Stored.ID()
	if own != allocation.NoMatch && !c.Row.Doubts.Has(model.DoubtReplaced) {
		e.revived = append(e.revived, j.Stored[own].ID())
	}
	if c.Resolution.Retires() {
		e.retired = append(e.retired, id)
		return c.Row
	}
	e.deleted, e.gone[id] = append(e.deleted, Replacement{IDs: []string{id}, Runs: []model.Run{c.Row}}), c.Stored
	c.Row.Trial = c.Row.Trial || c.Stored.Trial
	return c.Row
}

// keepAll lets the rows count again that others were taken to correct. Later imports do not ask again about the runs
// that the table has lost.
func (e *tableEffect) keepAll(jobs []pairing.Job, table *pairing.Table) {
	for _, j := range jobs {
		isListed := map[int]bool{}
		for row, own := range j.Own {
			if isListed[own] = true; own != allocation.NoMatch && j.Stored[own].Doubts.Has(model.DoubtReplaced) && !j.Rows[row].Doubts.Has(model.DoubtReplaced) {
				e.revived = append(e.revived, j.Stored[own].ID())
			}
		}
		for at := range j.Stored {
			wasInTable := table.NameChecksum != 0 && j.Stored[at].TableChecksum == table.NameChecksum
			hasDeparted := wasInTable && !isListed[at] && !table.IsPartial
			if fitsTransaction := len(e.departed) < amendedPerBatch; hasDeparted && fitsTransaction {
				e.departed = append(e.departed, j.Stored[at].ID())
			}
		}
	}
}

// countDemoted leaves out the jobs whose sizes are derived, for which [DB.planJob] counts.
func (d *DB) countDemoted(jobs []pairing.Job) (n int) {
	for _, j := range jobs {
		for row, own := range j.Own {
			isMeasurement := own != allocation.NoMatch && !j.Stored[own].Timing.Partial()
			if isMeasurement && j.Rows[row].Timing.Partial() && !d.needsSizing(&j.Rows[row]) {
				n++
			}
		}
	}
	return n
}

// sizeCorrections gives the rows the sizes that they would have beside their jobs' stored runs, for display.
func (d *DB) sizeCorrections(ctx context.Context, corrections []Correction) error {
	unsized := map[string][]*model.Run{}
	for i := range corrections {
		if row := &corrections[i].Row; d.needsSizing(row) {
			unsized[row.Workload.Job] = append(unsized[row.Workload.Job], row)
		}
	}
	return d.giveSizesByJob(ctx, unsized)
}

// removeRuns must precede the storing of the rows, since one may have the ID of its run.
func (e *tableEffect) removeRuns(t *indexTxn) error {
	var old []oldRun
	for _, r := range e.deleted {
		found, err := findOldRuns(t, r.IDs)
		if err == nil {
			err = followReplacement(t, found, r)
		}
		if old = append(old, found...); err != nil {
			return err
		}
	}
	_, err := removeOldRuns(t, old)
	return err
}

// changeStanding must follow it, so that no revision of a run undoes it.
func (e *tableEffect) changeStanding(t *indexTxn) (err error) {
	for _, id := range e.retired {
		err = errors.Join(err, setRetired(t, id, true))
	}
	for _, id := range e.revived {
		err = errors.Join(err, setRetired(t, id, false))
	}
	for _, id := range e.departed { // the complement stands for a table of another name
		err = errors.Join(err, amendRun(t, id, func(r *model.Run) { r.TableChecksum = ^r.TableChecksum }))
	}
	return err
}
