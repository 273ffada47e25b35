package private

import (
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A job can be too large for one transaction. A move or a deletion therefore stores its intent first, and then takes
// steps that can each be repeated. [DB.Unapproved] lists the job until the last step has removed the intent.

// changeBatch is the number of runs that one transaction moves or deletes, beside a tuning ledger.
const changeBatch = 250

// Pseudonyms returns the pseudonym that a workload has now. It is called within transactions, so of the database
// it may use only [DB.InheritedPseudonym].
type Pseudonyms func(model.Workload) string

// InheritedPseudonym returns the pseudonym that a move has given to a workload, or "".
func (d *DB) InheritedPseudonym(w model.Workload) string { return d.jobs.pseudonym(idOf(w)) }

// MoveJob renames or relabels a job's runs, search, logbook, tuning, record and consent. The caller has checked
// that a new name is free, and keeps the job's search and tuning from being changed meanwhile. After an error,
// either nothing has changed, or [DB.FinishChanges] completes the move.
func (d *DB) MoveJob(ctx context.Context, m *karasuv1.StoredMove, pseudonyms Pseudonyms) error {
	err := d.EditJob(ctx, m.GetFromJob(), func(record *karasuv1.StoredJob) {
		record.PendingMove = m
		record.LogMoves = append(record.LogMoves, m)
	})
	if err != nil {
		return err
	}
	return d.finishMove(ctx, m, pseudonyms)
}

// DeleteJob deletes a job's runs with their logs, and its search, logbook, tuning, record and approval. A retraction
// stays. The caller's duties and the errors are those of [DB.MoveJob].
func (d *DB) DeleteJob(ctx context.Context, job string) error {
	job = model.NormalizeName(job)
	if job == "" { // it would select all runs
		return &model.FieldError{Field: "job", Problem: "is missing"}
	}
	if err := d.EditJob(ctx, job, func(record *karasuv1.StoredJob) { record.PendingDeletion = true }); err != nil {
		return err
	}
	return d.finishDeletion(ctx, job)
}

// FinishChanges completes the moves, deletions and changes of unit that were interrupted.
func (d *DB) FinishChanges(ctx context.Context, pseudonyms Pseudonyms) (err error) {
	for _, record := range d.jobs.unfinished() {
		switch {
		case record.GetPendingDeletion():
			err = errors.Join(err, d.finishDeletion(ctx, record.GetJob()))
		case record.GetPendingMove() != nil:
			err = errors.Join(err, d.finishMove(ctx, record.GetPendingMove(), pseudonyms))
		default:
			err = errors.Join(err, d.resizeJobs(ctx, record.GetJob()))
		}
	}
	return err
}

// eachBatch gives a job's runs to one transaction after another.
func (d *DB) eachBatch(ctx context.Context, job string, change func(*indexTxn, []model.Run) error) error {
	runs, err := d.Runs(ctx, Filter{Job: job})
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(runs, changeBatch) {
		if err := d.step(ctx, func(t *indexTxn) error { return change(t, batch) }); err != nil {
			return err
		}
	}
	return nil
}

func (d *DB) step(ctx context.Context, change func(*indexTxn) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return d.update(change)
}

func (d *DB) finishDeletion(ctx context.Context, job string) error {
	defer d.kv.Notify()
	err := d.eachBatch(ctx, job, func(t *indexTxn, runs []model.Run) (err error) {
		for i := range runs {
			err = errors.Join(err, deleteRun(t, runs[i].ID()))
		}
		return err
	})
	if err != nil {
		return err
	}
	return d.step(ctx, func(t *indexTxn) (err error) {
		t.deleteRecord(job)
		for _, key := range append(approvalKeys(job), searchKey(job), logbookKey(job), tuningKey(job)) {
			err = errors.Join(err, t.Delete(key))
		}
		return errors.Join(err, t.Erase())
	})
}

func (d *DB) finishMove(ctx context.Context, m *karasuv1.StoredMove, pseudonyms Pseudonyms) error {
	defer d.kv.Notify()
	mover := jobMover{m, pseudonyms}
	if err := d.eachBatch(ctx, m.GetFromJob(), mover.moveRuns); err != nil {
		return err
	}
	for _, step := range []func(*indexTxn) error{mover.moveSearch, mover.moveLogbook, mover.moveTuning, mover.moveRecord} {
		if err := d.step(ctx, step); err != nil {
			return err
		}
	}
	return d.resizeJobs(ctx, m.GetToJob())
}
