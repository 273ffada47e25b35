package private

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/ingest/pairing"
)

// Import is one request of an import.
type Import struct {
	Runs []model.Run
	// Interrupted are the rows of a dump that are not runs, but show that a job had several attempts, or what it needs.
	Interrupted []allocation.Interruption
	// Replace lets a row of a dump overrule its stored run.
	Replace bool
	// Table, unless nil, lets the other rows correct stored runs.
	Table *pairing.Table
	// JobPrefix selects the jobs whose runs of karasu run may be rows of a dump.
	JobPrefix string
}

// Imported is the result of [DB.Import].
type Imported struct {
	// Added and Unchanged count the rows, apart from those of a dump with a correction, and those that a table's
	// correction omits. A row that only adds to its run is unchanged.
	Added, Unchanged int
	Corrections      []Correction
	// IsRefused is true if nothing was stored, because of a correction that is [pairing.Edited].
	IsRefused bool
	// Restarted counts the new runs that are only one attempt of their job, and Demoted the stored measurements that turn out to be.
	Restarted, Demoted int
}

// Correction is a stored run that its row contradicts or relabels.
type Correction struct {
	// Row has the size that it would get.
	Stored, Row model.Run
	// Resolution is [pairing.Replaced] or empty for a row of a dump, whose run then stays as it is until [Import.Replace].
	Resolution pairing.Resolution
}

// revision is a stored run with its next version, which has the same ID.
type revision struct{ before, after model.Run }

// jobImport is what an import does to one job.
type jobImport struct {
	job string
	// rows have the names that the table gives them. renamed are rows of a former name, which can only be stored runs.
	rows, renamed []model.Run
	interrupted   []allocation.Interruption

	added   []model.Run
	revised []revision
	// shapes are those of the job afterwards. changesUnit is true if some of its stored runs then need another size.
	shapes      allocation.Tally
	changesUnit bool
	// staysHeld is true if the job is in doubt for its curve, which the import may redraw.
	staysHeld bool
}

// importPlan is what an import does to the jobs whose sizes are derived.
type importPlan struct {
	Imported
	replace bool
	jobs    map[string]*jobImport
	// isFound has the IDs of the rows that are runs of a renamed job.
	isFound map[string]bool
	// gone has the runs that the import deletes, by their IDs.
	gone map[string]model.Run
}

func (p *importPlan) of(job string) *jobImport {
	if p.jobs[job] == nil {
		p.jobs[job] = &jobImport{job: job}
	}
	return p.jobs[job]
}

// Import stores runs, all or none, as [DB.AddRuns] does. A row that is a stored run adds to that run. If the
// new runs change their job's unit, the others follow afterwards, and [DB.FinishSizes] completes that after an error.
func (d *DB) Import(ctx context.Context, in Import) (Imported, error) {
	rows, err := validate(in.Runs)
	if err := cmp.Or(ctx.Err(), err, validateInterruptions(in.Interrupted)); err != nil {
		return Imported{}, err
	}
	d.sizing.Lock()
	defer d.sizing.Unlock()
	received := len(rows)
	if rows, err = d.withoutReportedRows(ctx, distinct(rows), in.JobPrefix); err != nil {
		return Imported{}, err
	}
	dropped := received - len(rows)
	rows, table, err := d.pairRows(ctx, rows, in.Table)
	if err != nil {
		return Imported{}, err
	}
	if table.refuses() {
		isResolved := func(c Correction) bool { return c.Resolution != pairing.Edited }
		return Imported{Corrections: slices.DeleteFunc(table.corrections, isResolved), IsRefused: true}, nil
	}
	plan := &importPlan{replace: in.Replace, jobs: map[string]*jobImport{}, isFound: map[string]bool{}, gone: table.gone}
	plain := d.divide(plan, rows, in.Interrupted)
	if err := d.plan(ctx, plan); err != nil {
		return Imported{}, err
	}
	unchecked, err := d.storePlan(plan, plain, table)
	if err != nil {
		return Imported{}, err
	}
	plan.Unchanged = dropped + len(rows) - plan.Added - len(plan.Corrections)
	plan.Corrections, plan.Demoted = append(plan.Corrections, table.corrections...), plan.Demoted+table.demoted
	if plan.Added > 0 || len(plan.jobs) > 0 || table.changesRuns() || slices.ContainsFunc(plain, mayAmend) {
		defer d.kv.Notify()
	}
	for job, j := range plan.jobs {
		if !table.changesRuns() {
			d.sizing.remember(job, d.revisionOfJob(job), j.shapes)
		}
		if d.jobs.get(job).GetPendingSizes() {
			unchecked = append(unchecked, job)
		}
	}
	for _, job := range unchecked {
		err = errors.Join(err, d.resize(ctx, job))
	}
	return plan.Imported, err
}

// distinct returns the first row with each ID. No client can give a row the ID of another run.
func distinct(rows []model.Run) (first []model.Run) {
	isListed := map[string]bool{}
	for _, row := range rows {
		row.Allocation.RunID, row.Allocation.IsStray = "", false
		if id := row.ID(); !isListed[id] {
			isListed[id], first = true, append(first, row)
		}
	}
	return first
}

// storePlan makes all changes of a request in one transaction. It returns the jobs that may then need another unit.
func (d *DB) storePlan(plan *importPlan, plain []model.Run, table *tableEffect) (unchecked []string, _ error) {
	store := func(t *indexTxn) error {
		runs, err := slices.Clone(plain), table.removeRuns(t)
		for _, j := range plan.jobs {
			runs, err = append(runs, j.added...), errors.Join(err, j.store(t))
		}
		if err == nil {
			plan.Added, err = addRuns(t, runs)
		}
		return errors.Join(err, table.changeStanding(t))
	}
	if table.changesRuns() {
		return d.updateUnchecked(store)
	}
	return nil, d.update(store)
}

// divide gives the plan the rows of the jobs whose sizes are derived, and returns the others.
func (d *DB) divide(plan *importPlan, rows []model.Run, interrupted []allocation.Interruption) (plain []model.Run) {
	for _, i := range interrupted {
		job := model.NormalizeName(i.Job)
		if i.IsLast && len(d.table.matching(Filter{Job: job})) == 0 { // the name would be kept for nothing
			continue
		}
		j := plan.of(job)
		j.interrupted = append(j.interrupted, i)
	}
	for i := range rows {
		rows[i].Allocation.RunID, rows[i].Allocation.IsStray = "", false
		if d.needsSizing(&rows[i]) {
			plan.of(rows[i].Workload.Job)
		}
	}
	for _, row := range rows {
		if j := plan.jobs[row.Workload.Job]; j != nil {
			j.rows = append(j.rows, row)
		} else {
			plain = append(plain, row)
		}
	}
	for _, j := range slices.Collect(maps.Values(plan.jobs)) {
		for _, row := range j.rows {
			if present := d.AfterMoves(row, false).Workload.Job; present != j.job && row.Allocation.FromDump {
				plan.of(present).renamed = append(plan.of(present).renamed, row)
			}
		}
	}
	return plain
}

func (d *DB) plan(ctx context.Context, plan *importPlan) error {
	// A renamed job comes first, because the rows that it has are no new runs under its former name.
	isRenamed := func(j *jobImport) int { return min(len(j.renamed), 1) }
	ordered := slices.SortedFunc(maps.Values(plan.jobs), func(a, b *jobImport) int {
		return cmp.Or(isRenamed(b)-isRenamed(a), cmp.Compare(a.job, b.job))
	})
	for _, j := range ordered {
		if err := d.planJob(ctx, plan, j); err != nil {
			return err
		}
	}
	return nil
}

// planJob decides which rows are new, what the others add to their runs, and which sizes all of them get.
func (d *DB) planJob(ctx context.Context, plan *importPlan, j *jobImport) error {
	if len(plan.isFound) > 0 {
		j.rows = slices.DeleteFunc(j.rows, func(row model.Run) bool { return plan.isFound[row.ID()] })
	}
	rows := slices.Concat(j.rows, j.renamed)
	stored, err := d.runsToMatch(ctx, j.job, rows, j.interrupted)
	if err != nil {
		return err
	}
	if len(plan.gone) > 0 {
		stored = slices.DeleteFunc(stored, func(r model.Run) bool { return plan.gone[r.ID()].Workload.Job != "" })
	}
	next, isMatched, corrections := slices.Clone(stored), make([]bool, len(stored)), len(plan.Corrections)
	for i, at := range allocation.Match(rows, stored, d.sizing.catalog()) {
		row, isRenamed := rows[i], i >= len(j.rows)
		if at == allocation.NoMatch {
			if !isRenamed {
				j.added = append(j.added, row)
			}
			continue
		}
		if isRenamed {
			plan.isFound[row.ID()] = true
		}
		isMatched[at], next[at] = true, d.merge(plan, stored[at], row, plan.replace && !isRenamed)
	}
	plan.Restarted += markRestarts(j.added, next, d.interruptionsOf(j))
	for i := range stored {
		if !isMatched[i] && stored[i].Timing == next[i].Timing || sameRun(stored[i], next[i]) {
			continue
		}
		j.revised = append(j.revised, revision{stored[i], next[i]})
		if next[i].Timing.Partial() && !stored[i].Timing.Partial() {
			plan.Demoted++
		}
	}
	return d.planSizes(ctx, j, plan.Corrections[corrections:], plan.gone)
}

// merge returns the next version of a row's stored run, and notes a correction.
func (d *DB) merge(plan *importPlan, stored, row model.Run, replace bool) model.Run {
	if !row.Allocation.FromDump {
		amendFrom(&stored, withoutVersionMark(row, d.jobs.get(stored.Workload.Job)))
		return allocation.Adopt(stored, row)
	}
	// A row that is imported as before does not undo the labels that its job has been given since.
	moved := d.AfterMoves(row, false)
	if wasMoved := moved.Workload.Identity() != row.Workload.Identity() || moved.Configuration != row.Configuration; wasMoved && !replace {
		row = moved
		row.Doubts = stored.Doubts.With(model.Doubt{Reason: model.DoubtGuessedReading})
	}
	merged, isContradicted := allocation.Merge(stored, row, replace, d.sizing.catalog())
	isRelabelled := merged.Workload.Topic() != stored.Workload.Topic() || merged.Configuration != stored.Configuration
	if isContradicted || isRelabelled || merged.Outcome != stored.Outcome {
		c := Correction{Stored: stored, Row: row}
		if replace || !isContradicted {
			c.Resolution = pairing.Replaced
		}
		plan.Corrections = append(plan.Corrections, c)
	}
	return merged
}

// planSizes gives the new and the relabelled runs their sizes. Those of other stored runs are left to [DB.resize].
func (d *DB) planSizes(ctx context.Context, j *jobImport, corrections []Correction, gone map[string]model.Run) error {
	shapes, err := d.shapesOf(ctx, j.job)
	if err != nil {
		return err
	}
	for _, r := range gone {
		if r.Workload.Job == j.job {
			shapes.Remove(&r)
		}
	}
	hadAllocations := d.jobs.get(j.job).GetAllocated()
	var unsized []*model.Run
	adopts, adoptsDump, adoptsGPUs := false, false, false
	for i := range j.added {
		unsized = append(unsized, &j.added[i])
	}
	for i := range j.revised {
		r := &j.revised[i]
		if !r.before.Allocation.IsKnown() && r.after.Allocation.IsKnown() {
			adopts, adoptsDump = true, adoptsDump || r.after.Allocation.FromDump
		}
		if before := r.before.Allocation; before.IsKnown() && !r.after.Allocation.FromDump && r.after.Allocation.GPUs > before.GPUs {
			adoptsGPUs = true
		}
		shapes.Remove(&r.before)
		if r.after.Configuration != r.before.Configuration || r.after.Workload.Topic() != r.before.Workload.Topic() {
			unsized = append(unsized, &r.after)
		} else {
			shapes.Add(&r.after)
		}
	}
	if err := d.giveSizes(j.job, shapes, unsized); err != nil {
		return err
	}
	for _, r := range unsized {
		shapes.Add(r)
	}
	sizes, err := d.sizesOf(j.job, shapes)
	if err != nil {
		return err
	}
	j.shapes, j.changesUnit = shapes, sizes.ChangeRuns()

	contradicting := make([]*model.Run, len(corrections))
	for i := range corrections {
		contradicting[i] = &corrections[i].Row
	}
	if err := d.giveSizes(j.job, shapes, contradicting); err != nil {
		return err
	}

	// Reading the same rows in a better way may end a doubt that the user has never answered.
	getsFirstAllocations := adopts && !hadAllocations
	isMereRepeat := len(j.added)+len(j.revised) == 0 && sizes.AddStray()
	adoptsDumpInPart := adoptsDump && shapes.Has(lacksAllocation)
	rereadsRows := getsFirstAllocations || adoptsGPUs || isMereRepeat
	if mayRedrawCurve := j.changesUnit || adoptsDumpInPart; rereadsRows && mayRedrawCurve {
		j.staysHeld, err = d.sizing.isHeld(ctx, j.job)
	}
	return err
}

func lacksAllocation(a model.Allocation) bool { return !a.IsKnown() }

// needsSizing reports whether a row's size is derived, or its job has runs whose sizes are.
func (d *DB) needsSizing(row *model.Run) bool {
	return allocation.IsDerived(row) || d.jobs.get(row.Workload.Job).GetAllocated()
}

// giveSizes gives some runs the sizes that they would have beside a job's shapes.
func (d *DB) giveSizes(job string, shapes allocation.Tally, runs []*model.Run) error {
	if len(runs) == 0 {
		return nil
	}
	sizes, err := d.sizesOf(job, shapes, runs...)
	for _, r := range runs {
		sizes.Apply(r)
	}
	return err
}

// store writes all but the new runs.
func (j *jobImport) store(t *indexTxn) error {
	record := t.record(j.job)
	if isAllocated := j.shapes.Has(model.Allocation.IsKnown); isAllocated && !record.GetAllocated() || j.changesUnit {
		edited := t.editRecord(j.job)
		edited.Allocated, edited.PendingSizes = true, edited.GetPendingSizes() || j.changesUnit
	}
	t.rememberInterruptions(j.job, j.interrupted)
	if j.staysHeld {
		if err := t.Set(approvalKey(upgradeHold(j.job)), []byte{1}); err != nil {
			return err
		}
	}
	return t.revise(j.job, j.revised)
}
