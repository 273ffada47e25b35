package private

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// Replacement is some stored runs, by their whole IDs, and the runs that take their place.
type Replacement struct {
	IDs  []string
	Runs []model.Run
	// Loan applies to the first ID and the first run.
	Loan Loan
	// KeepsOld is true if the old runs stay stored, and only stop counting.
	KeepsOld bool
}

// Replaced is the result of [DB.ReplaceRuns].
type Replaced struct {
	// Unchanged counts the new versions that were stored already.
	Deleted, Added, Unchanged int
	// Kept are the IDs of runs whose replacements were not applied. They have a stored execution, which a new
	// version could not bring back.
	Kept []string
}

// ReplaceRuns deletes runs as [DB.DeleteRuns] does, and stores their new versions in the same
// transaction. It takes at most [MaxBatch] of either. The error wraps model.ErrInvalid, [ErrNoRun]
// or [ErrTooLarge].
func (d *DB) ReplaceRuns(ctx context.Context, replacements []Replacement) (Replaced, error) {
	if err := ctx.Err(); err != nil {
		return Replaced{}, err
	}
	clean, err := validateReplacements(replacements)
	if err == nil {
		err = d.placeRows(ctx, clean)
	}
	if err != nil {
		return Replaced{}, err
	}
	var done Replaced
	hasChanged := false
	unchecked, err := d.updateUnchecked(func(t *indexTxn) (err error) {
		done, err = replaceRuns(t, clean)
		hasChanged = len(t.changed) > 0
		return err
	})
	if err != nil {
		return Replaced{}, err
	}
	if hasChanged {
		d.kv.Notify()
	}
	return done, d.resizeJobs(ctx, unchecked...)
}

// validateReplacements returns the replacements with their runs normalised.
func validateReplacements(replacements []Replacement) ([]Replacement, error) {
	clean := slices.Clone(replacements)
	ids, runs := 0, 0
	for i, r := range replacements {
		if len(r.IDs) == 0 || len(r.Runs) == 0 {
			return nil, &model.FieldError{Field: "replacements", Problem: fmt.Sprintf("need at least one ID and one run each, unlike number %d", i+1)}
		}
		ids, runs = ids+len(r.IDs), runs+len(r.Runs)
		if max(ids, runs) > MaxBatch {
			return nil, fmt.Errorf("%w: more than %d IDs or runs in one request; send fewer replacements", ErrBatchTooLarge, MaxBatch)
		}
		var err error
		if clean[i].Runs, err = validate(r.Runs); err != nil {
			return nil, fmt.Errorf("replacement %d: %w", i+1, err)
		}
		for k := range clean[i].Runs {
			// A client cannot give a run the ID of another.
			if a := &clean[i].Runs[k].Allocation; r.KeepsOld || !slices.Contains(r.IDs, a.RunID) {
				a.RunID = ""
			}
		}
	}
	return clean, nil
}

// oldRun is a stored run that is to be replaced.
type oldRun struct {
	id     []byte
	run    model.Run
	logged bool
}

func replaceRuns(t *indexTxn, replacements []Replacement) (done Replaced, err error) {
	var old []oldRun
	var runs []model.Run
	for _, r := range replacements {
		found, err := findOldRuns(t, r.IDs)
		if err != nil {
			return done, err
		}
		if kept := loggedIDs(found); len(kept) > 0 {
			done.Kept = append(done.Kept, kept...)
			continue
		}
		for i := range r.Runs {
			if a := r.Runs[i].Allocation; a.IsKnown() || a.RunID != "" {
				record := t.editRecord(r.Runs[i].Workload.Job)
				record.Allocated, record.PendingSizes = true, true
			}
		}
		if err := r.changeStanding(t); err != nil {
			return done, err
		}
		if r.KeepsOld {
			runs = append(runs, r.Runs...)
			continue
		}
		if err := followReplacement(t, found, r); err != nil {
			return done, err
		}
		old, runs = append(old, found...), append(runs, newVersions(found, r.Runs)...)
	}
	// All are deleted before any is added, since a new version may have the ID of an old one.
	if done.Deleted, err = removeOldRuns(t, old); err != nil {
		return done, err
	}
	done.Added, err = addRuns(t, runs)
	done.Unchanged = len(runs) - done.Added
	return done, err
}

// setRetired keeps a run that a row corrects from counting, or lets it count again.
func setRetired(t *indexTxn, id string, isRetired bool) error {
	return amendRun(t, id, func(r *model.Run) {
		if r.Doubts = r.Doubts.Without(model.DoubtReplaced); isRetired {
			r.Doubts = r.Doubts.With(model.Doubt{Reason: model.DoubtReplaced})
		}
	})
}

// changeStanding lets the new runs of a replacement count, even if they were corrected before, and retires the old ones that it keeps.
func (r Replacement) changeStanding(t *indexTxn) (err error) {
	for i := range r.Runs {
		if !r.Runs[i].Doubts.Has(model.DoubtReplaced) {
			err = errors.Join(err, setRetired(t, r.Runs[i].ID(), false))
		}
	}
	for _, id := range r.IDs {
		if r.KeepsOld {
			err = errors.Join(err, setRetired(t, id, true))
		}
	}
	return err
}

// followReplacement passes on what belongs to some old runs. Any of the new runs may stand for any of them.
func followReplacement(t *indexTxn, old []oldRun, r Replacement) error {
	if r.Loan != NoLoan {
		t.noteLoan(old[0].run, r.Runs[0], r.Loan)
	}
	from, to := map[workloadID]model.Workload{}, map[workloadID]model.Workload{}
	for i := range old {
		from[idOf(old[i].run.Workload)] = old[i].run.Workload
	}
	for i := range r.Runs {
		to[idOf(r.Runs[i].Workload)] = r.Runs[i].Workload
	}
	for _, source := range from {
		for _, target := range to {
			if err := t.follow(source, target); err != nil {
				return err
			}
		}
	}
	return nil
}

// newVersions returns the runs that replace old ones. They are trials if all of the old ones were.
func newVersions(old []oldRun, runs []model.Run) []model.Run {
	if slices.ContainsFunc(old, func(r oldRun) bool { return !r.run.Trial }) {
		return runs
	}
	trials := slices.Clone(runs)
	for i := range trials {
		trials[i].Trial = true
	}
	return trials
}

func findOldRuns(t *indexTxn, ids []string) ([]oldRun, error) {
	found := make([]oldRun, len(ids))
	for i, id := range ids {
		raw, err := hex.DecodeString(id)
		if err != nil || len(raw) != runIDSize {
			return nil, &model.FieldError{Field: "id", Problem: fmt.Sprintf("must be all %d hex digits of a run's ID: %q", 2*runIDSize, model.Clip(id))}
		}
		run, err := storedRun(t.Txn, raw)
		if err != nil {
			return nil, err
		}
		if run == nil {
			return nil, fmt.Errorf("%w: %s; it may have been replaced or deleted meanwhile, so compare with the stored runs again", ErrNoRun, id)
		}
		logged, err := t.Has(executionKey(raw))
		if err != nil {
			return nil, err
		}
		found[i] = oldRun{raw, *run, logged}
	}
	return found, nil
}

func loggedIDs(runs []oldRun) (ids []string) {
	for _, r := range runs {
		if r.logged {
			ids = append(ids, hex.EncodeToString(r.id))
		}
	}
	return ids
}

// removeOldRuns deletes runs, also from searches, and counts them. One that is listed twice counts once.
func removeOldRuns(t *indexTxn, runs []oldRun) (int, error) {
	gone, jobs := make(map[string]bool, len(runs)), map[string]bool{}
	for _, r := range runs {
		id := hex.EncodeToString(r.id)
		if gone[id] {
			continue
		}
		gone[id], jobs[r.run.Workload.Job] = true, true
		if err := removeRun(t, r.id, r.run); err != nil {
			return 0, err
		}
	}
	_, err := leaveSearches(t.Txn, gone, jobs)
	return len(gone), err
}
