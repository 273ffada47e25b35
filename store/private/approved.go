package private

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// approvedPrefix and a job's name record that the automatically named job may be published.
// The prefix alone approves every such job. With [suspension] for a name, it suspends both.
// With [upgradeHold], it holds a job back however it was named.
const approvedPrefix = 'A'

// suspension is no job's name, and does not reveal that of a deleted job.
func suspension(job string) string { return "\x00" + model.OriginID(job) }

// approvalBatch keeps a transaction far below Badger's limit.
const approvalBatch = 500

// Approvals are the automatically named jobs that may be published.
type Approvals struct {
	// Jobs are sorted by name.
	Jobs []string
	// All covers every job, including those found later.
	All bool
	// Suspended identifies the jobs that [DB.SuspendApproval] excepted or that an upgrade holds
	// back. Only the methods interpret it.
	Suspended []string
}

// Covers reports whether a job is approved.
func (a Approvals) Covers(job string) bool {
	_, found := slices.BinarySearch(a.Jobs, job)
	if a.HeldByUpgrade(job) || len(a.Suspended) > 0 && slices.Contains(a.Suspended, suspension(job)) {
		return false
	}
	return a.All || found
}

// HeldByUpgrade reports whether an upgrade added to what a job would publish.
func (a Approvals) HeldByUpgrade(job string) bool {
	return len(a.Suspended) > 0 && slices.Contains(a.Suspended, upgradeHold(job))
}

// Approvals returns what the user has approved.
func (d *DB) Approvals(ctx context.Context) (Approvals, error) {
	var out Approvals
	if err := ctx.Err(); err != nil {
		return out, err
	}
	err := d.kv.View(func(t *kv.Txn) error {
		return t.EachKey([]byte{approvedPrefix}, func(key []byte) error {
			switch {
			case len(key) == 1:
				out.All = true
			case key[1] == 0:
				out.Suspended = append(out.Suspended, string(key[1:]))
			default:
				out.Jobs = append(out.Jobs, string(key[1:]))
			}
			return nil
		})
	})
	return out, err
}

// Approve adds approvals, and ends the suspensions and holds of the named jobs.
func (d *DB) Approve(ctx context.Context, a Approvals) error {
	return d.changeApprovals(ctx, a, func(t *kv.Txn, key []byte) error {
		job := string(key[1:])
		return errors.Join(t.Set(key, []byte{1}), t.Delete(approvalKey(suspension(job))), t.Delete(approvalKey(upgradeHold(job))))
	})
}

// SuspendApproval makes a job wait for an approval by name, if it is approved now. Call it before
// the job gets a label that the user has not seen.
func (d *DB) SuspendApproval(ctx context.Context, job string) error {
	if a, err := d.Approvals(ctx); err != nil || !a.Covers(job) {
		return err
	}
	return d.changeApprovals(ctx, Approvals{Jobs: []string{suspension(job)}}, func(t *kv.Txn, key []byte) error { return t.Set(key, []byte{1}) })
}

// Revoke removes approvals. Absent ones are ignored.
func (d *DB) Revoke(ctx context.Context, a Approvals) error {
	return d.changeApprovals(ctx, a, (*kv.Txn).Delete)
}

func (d *DB) changeApprovals(ctx context.Context, a Approvals, change func(*kv.Txn, []byte) error) error {
	var keys [][]byte
	if a.All {
		keys = append(keys, []byte{approvedPrefix})
	}
	for _, job := range a.Jobs {
		key := append([]byte{approvedPrefix}, job...)
		if job == "" || !validApproval(key) {
			return &model.FieldError{Field: "job", Problem: fmt.Sprintf("must be 1 to %d bytes of UTF-8: %q", model.MaxName, model.Clip(job))}
		}
		keys = append(keys, key)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	defer d.kv.Notify()
	for batch := range slices.Chunk(keys, approvalBatch) {
		err := d.kv.Update(func(t *kv.Txn) error {
			for _, key := range batch {
				if err := change(t, key); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("store approvals: %w", err)
		}
	}
	return nil
}

func validApproval(key []byte) bool { return len(key) <= 1+model.MaxName && utf8.Valid(key) }

// Unapproved returns the names of the jobs that have automatically named runs and no approval, and
// of those that an upgrade or an unfinished change holds back. Nothing may be published of them. Call it after reading the
// data to publish, so that it covers jobs imported in between.
func (d *DB) Unapproved(ctx context.Context) (map[string]bool, error) {
	approved, err := d.Approvals(ctx)
	if err != nil {
		return nil, err
	}
	out := make(map[string]bool)
	for _, record := range d.jobs.unfinished() {
		if isChanging(record) || record.GetPendingSizes() { // unchecked sizes are still in one unit
			out[record.GetJob()] = true
			out[cmp.Or(record.GetPendingMove().GetToJob(), record.GetJob())] = true
		}
	}
	if approved.All && len(approved.Suspended) == 0 {
		return out, nil
	}
	workloads, err := d.describe(ctx, slices.DeleteFunc(d.table.matching(Filter{}), func(e *workloadEntry) bool {
		stats := e.stats.Load()
		return stats != nil && !stats.AutoNamed && len(approved.Suspended) == 0
	}))
	if err != nil {
		return nil, err
	}
	for _, w := range workloads {
		job := w.Workload.Job
		if w.AutoNamed && !approved.Covers(job) || approved.HeldByUpgrade(job) {
			out[job] = true
		}
	}
	return out, nil
}
