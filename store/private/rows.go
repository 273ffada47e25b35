package private

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// This file finds the stored run of a row. Its ID does not suffice if its job's sizes are derived, since the two may be in different units.

// runsToMatch returns the runs among which [allocation.Match] must look for some rows of a job. It reads them by their
// IDs where it can, because each request of a long table without dates would otherwise read the whole job.
func (d *DB) runsToMatch(ctx context.Context, job string, rows []model.Run, interrupted []allocation.Interruption) (runs []model.Run, _ error) {
	if len(rows) == 0 || len(interrupted) > 0 || slices.ContainsFunc(rows, func(r model.Run) bool { return r.Allocation.FromDump }) {
		return d.runsAround(ctx, job, rows, interrupted)
	}
	stored, err := d.shapesOf(ctx, job)
	if err != nil || len(stored) == 0 {
		return nil, err
	}
	all := stored.Clone()
	for i := range rows {
		all.Add(&rows[i])
	}
	sizes, err := d.sizesOf(job, all)
	if err != nil {
		return nil, err
	}
	mixesAllocations := all.Has(model.Allocation.IsKnown) && all.Has(lacksAllocation)
	mayAddGPUs := all.Has(allocation.ListsGPUsBesideCores) && all.Has(func(a model.Allocation) bool { return !a.ListsGPUs })
	for shape := range stored {
		hasOtherID := shape.Allocation.FromDump || shape.HasEarlierID || cmp.Or(sizes[shape].Size, shape.Size) != shape.Size
		if hasOtherID || mixesAllocations || mayAddGPUs {
			return d.runsAround(ctx, job, rows, nil)
		}
	}
	ids := map[string]bool{}
	for _, row := range rows {
		sizes.Apply(&row)
		ids[row.ID()] = true
	}
	err = d.kv.View(func(t *kv.Txn) error {
		for _, id := range slices.Sorted(maps.Keys(ids)) {
			raw, _ := hex.DecodeString(id) // an ID has only hex digits
			run, err := storedRun(t, raw)
			if err != nil {
				return err
			}
			if run != nil {
				runs = append(runs, *run)
			}
		}
		return nil
	})
	return runs, err
}

// storedRunsOf returns the stored run of each row of a table that has one, by the row's position. The caller must hold the sizer.
func (d *DB) storedRunsOf(ctx context.Context, rows []model.Run) (map[int]model.Run, error) {
	positions, found := map[string][]int{}, map[int]model.Run{}
	for i := range rows {
		positions[rows[i].Workload.Job] = append(positions[rows[i].Workload.Job], i)
	}
	for job, at := range positions {
		own := make([]model.Run, len(at))
		for k, i := range at {
			own[k] = rows[i]
			own[k].Allocation.RunID = ""
		}
		stored, err := d.runsToMatch(ctx, job, own, nil)
		if err != nil {
			return nil, err
		}
		for k, match := range allocation.Match(own, stored, d.sizing.catalog()) {
			if match != allocation.NoMatch {
				found[at[k]] = stored[match]
			}
		}
	}
	return found, nil
}

// MovedRuns returns the stored runs of those rows that have been renamed or relabelled with their jobs, by the rows'
// positions. It leaves out the rows of a dump, which [DB.Import] recognises anyway.
func (d *DB) MovedRuns(ctx context.Context, rows []model.Run) (map[int]model.Run, error) {
	d.sizing.Lock()
	defer d.sizing.Unlock()
	return d.movedRuns(ctx, rows)
}

func (d *DB) movedRuns(ctx context.Context, rows []model.Run) (map[int]model.Run, error) {
	var moved []model.Run
	var positions []int
	for i, row := range rows {
		if row.Allocation.FromDump || !d.hasMoved(row.Workload.Job) {
			continue
		}
		readings := []model.Run{row}
		if shape := allocation.ShapeOf(&row); row.Allocation.IsKnown() { // a run that moved without its allocation has kept its count
			row.Configuration, row.Allocation = allocation.Sizes([]allocation.Shape{shape}, d.sizing.catalog())[shape], model.Allocation{}
			readings = append(readings, row)
		}
		for _, read := range readings {
			if next := d.AfterMoves(read, false); next.Configuration != read.Configuration || next.Workload.Identity() != read.Workload.Identity() {
				moved, positions = append(moved, next), append(positions, i)
			}
		}
	}
	stored, err := d.storedRunsOf(ctx, moved)
	found := map[int]model.Run{}
	for k, run := range stored {
		found[positions[k]] = run
	}
	return found, err
}

// placeRows prepares the rows of a table that replace other runs, in jobs whose sizes are derived. A row that is
// stored already becomes that run, and any other gets its size.
func (d *DB) placeRows(ctx context.Context, replacements []Replacement) error {
	d.sizing.Lock()
	defer d.sizing.Unlock()
	var rows []model.Run
	var places []*model.Run
	isDeleted := map[string]bool{}
	for _, r := range replacements {
		for _, id := range r.IDs {
			isDeleted[id] = !r.KeepsOld
		}
		for i := range r.Runs {
			row := &r.Runs[i]
			if isOwnTableRow := r.Loan == NoLoan && !row.Allocation.FromDump; isOwnTableRow && d.needsSizing(row) {
				rows, places = append(rows, *row), append(places, row)
			}
		}
	}
	stored, err := d.storedRunsOf(ctx, rows)
	unsized := map[string][]*model.Run{}
	for i, row := range places {
		if run, isStored := stored[i]; isStored && !isDeleted[run.ID()] {
			row.Configuration, row.Allocation = run.Configuration, run.Allocation
		} else {
			unsized[row.Workload.Job] = append(unsized[row.Workload.Job], row)
		}
	}
	if err != nil {
		return err
	}
	return d.giveSizesByJob(ctx, unsized)
}

// giveSizesByJob is [DB.giveSizes] for some runs of each job, beside its stored ones.
func (d *DB) giveSizesByJob(ctx context.Context, unsized map[string][]*model.Run) error {
	for job, runs := range unsized {
		shapes, err := d.shapesOf(ctx, job)
		if err == nil {
			err = d.giveSizes(job, shapes, runs)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// errPastWindow ends a scan of runs in their order of time.
var errPastWindow = errors.New("past the window")

// runsAround returns those runs of a job that may be one of some rows, or another attempt of it. A long dump arrives
// in many requests, so reading the whole job for each would take quadratic time.
func (d *DB) runsAround(ctx context.Context, job string, rows []model.Run, interrupted []allocation.Interruption) (runs []model.Run, _ error) {
	var starts []int64
	var longest time.Duration
	for i := range rows {
		if rows[i].Origin == "" {
			starts, longest = append(starts, int64(order(rows[i]))), max(longest, rows[i].Runtime())
		}
	}
	for _, i := range interrupted {
		starts, longest = append(starts, 1000*i.Start), max(longest, time.Duration(i.Seconds)*time.Second)
	}
	switch {
	case len(starts) == 0:
		return nil, nil
	case slices.Min(starts) == 0:
		return d.Runs(ctx, Filter{Job: job})
	}
	margin := (allocation.LongestRequeue + allocation.LargestShift + longest).Milliseconds()
	undated, dated := [2]uint64{0, 0}, [2]uint64{uint64(max(slices.Min(starts)-margin, 1)), uint64(slices.Max(starts) + margin)}
	err := d.kv.View(func(t *kv.Txn) error {
		for _, e := range d.table.matching(Filter{Job: job}) {
			for _, window := range [][2]uint64{undated, dated} {
				var r kv.Range
				if window[0] > 0 {
					r.After = binary.BigEndian.AppendUint64(nil, window[0])
				}
				err := scanIndex(ctx, t, e, r, func(ref runRef) error {
					if binary.BigEndian.Uint64(ref.position) > window[1] {
						return errPastWindow
					}
					run, err := ref.read(t)
					runs = append(runs, run)
					return err
				})
				if err != nil && !errors.Is(err, errPastWindow) {
					return err
				}
			}
		}
		return nil
	})
	return runs, err
}

// KnownRows reports for each row of one job whether it is stored, in any reading that an import recognises.
func (d *DB) KnownRows(ctx context.Context, job string, rows []model.Run) ([]bool, error) {
	stored, err := d.Runs(ctx, Filter{Job: job})
	if err != nil {
		return nil, err
	}
	isStored := make(map[uint64]bool, len(stored))
	for i := range stored {
		isStored[RunMark(&stored[i])] = true
	}
	d.sizing.Lock()
	defer d.sizing.Unlock()
	known := make([]bool, len(rows))
	for i, at := range allocation.Match(rows, stored, d.sizing.catalog()) {
		known[i] = at != allocation.NoMatch || isStored[RunMark(&rows[i])]
	}
	return known, nil
}
