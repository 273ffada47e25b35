package private

import (
	"bytes"
	"context"
	"errors"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// An upgrade never publishes more than before. A new release names the stored executions again,
// with its own catalog and recognisers. If that adds anything to a job, the same transaction holds
// the job back until the user approves it, whether a rule names it or not.

// Upgraded reports that another program named the stored executions, and that this one has not
// yet called [DB.SetNamedBy].
func (d *DB) Upgraded() bool { return d.upgraded.Load() }

// detectUpgrade runs when the database is opened, before this program has named an execution.
func (d *DB) detectUpgrade() {
	_, _, state := d.table.counts()
	sameProgram := bytes.HasPrefix(d.cachedValue([]byte{cachePrefix}), d.cache.program[:])
	d.upgraded.Store(state.executions > 0 && !sameProgram)
}

// forgetNamingSettings makes the next start name all executions again. It keeps the program that
// named them, so that the start is not mistaken for an upgrade.
func forgetNamingSettings(t *kv.Txn) error {
	value, err := t.Get([]byte{cachePrefix})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return t.Set([]byte{cachePrefix}, value[:min(len(value), programIDSize)])
}

// upgradeHold is stored among the suspensions.
func upgradeHold(job string) string { return "\x00upgrade " + model.OriginID(job) }

func approvalKey(name string) []byte { return append([]byte{approvedPrefix}, name...) }

// ReleaseHolds ends the holds that an upgrade placed on jobs. Unlike [DB.Approve], it stores no
// approval, which a job that a rule names does not need.
func (d *DB) ReleaseHolds(ctx context.Context, jobs []string) error {
	var holds Approvals
	for _, job := range jobs {
		holds.Jobs = append(holds.Jobs, upgradeHold(job))
	}
	return d.changeApprovals(ctx, holds, (*kv.Txn).Delete)
}

// holdIfNeeded is called before the run of an execution that was already stored is added or
// replaced. old is nil if the execution had no run. It reports whether it held the job back.
func (t *indexTxn) holdIfNeeded(old *model.Run, run model.Run) (bool, error) {
	hold := t.upgraded && addsToRecords(old, run)
	// A hold follows its runs, or splitting a job would publish them.
	if !hold && old != nil && old.Workload.Job != run.Workload.Job {
		var err error
		if hold, err = t.hasApprovalKey(upgradeHold(old.Workload.Job)); err != nil {
			return false, err
		}
	}
	if !hold {
		return false, nil
	}
	if waits, err := t.awaitsFirstApproval(run); err != nil || waits {
		return false, err
	}
	return true, t.Set(approvalKey(upgradeHold(run.Workload.Job)), []byte{1})
}

// awaitsFirstApproval reports that a run stays private even without a hold.
func (t *indexTxn) awaitsFirstApproval(run model.Run) (bool, error) {
	if !run.AutoNamed {
		return false, nil
	}
	all, allErr := t.hasApprovalKey("")
	byName, err := t.hasApprovalKey(run.Workload.Job)
	return !all && !byName, errors.Join(allErr, err)
}

func (t *indexTxn) hasApprovalKey(name string) (bool, error) {
	_, err := t.Get(approvalKey(name))
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// addsToRecords reports whether replacing old with run may publish something new. It lists the
// harmless changes, so that a field that is added to [model.Run] later counts as new.
func addsToRecords(old *model.Run, run model.Run) bool {
	if old == nil {
		return true
	}
	harmless := *old
	// These are never published.
	harmless.Start, harmless.Billing = run.Start, run.Billing
	// These correct a value that was already published.
	harmless.RuntimeSeconds, harmless.HeldShare = run.RuntimeSeconds, run.HeldShare
	if old.Workload.InputBytes > 0 {
		harmless.Workload.InputBytes = run.Workload.InputBytes
	}
	if run.Metrics == (model.Metrics{}) {
		harmless.Metrics = run.Metrics
	}
	// A failed run does not count towards the minimum, and an inferred name needs approval.
	if run.Outcome == model.Failed {
		harmless.Outcome = model.Failed
	}
	if run.AutoNamed {
		harmless.AutoNamed = true
	}
	return !sameRun(harmless, run)
}
