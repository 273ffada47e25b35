package private

import (
	"context"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// amendedPerBatch keeps a transaction within its limit.
const amendedPerBatch = 500

// Precedes reports whether a run of a version's workload is from before that version.
func Precedes(r *model.Run, version *karasuv1.StoredVersion) bool {
	if !r.Start.IsZero() && wire.FromTime(r.Start) < version.GetStartUnixMillis() {
		return true
	}
	if len(version.GetEarlierRuns()) == 0 {
		return false
	}
	_, isMarked := slices.BinarySearch(version.GetEarlierRuns(), RunMark(r))
	return isMarked
}

// IsShared reports whether a run from before a version belongs to that version as well.
// Equal rows without dates are stored as one run, even if two versions of a job have measured them.
func IsShared(r *model.Run, version *karasuv1.StoredVersion) bool {
	if !r.Start.IsZero() {
		return false
	}
	_, isMarked := slices.BinarySearch(version.GetSharedRuns(), RunMark(r))
	return isMarked
}

// precedesVersion reports whether a job's record places a run before a version.
func precedesVersion(r *model.Run, record *karasuv1.StoredJob) bool {
	return slices.ContainsFunc(record.GetVersions(), func(v *karasuv1.StoredVersion) bool {
		return hasLabelsOf(v.GetWorkload(), r.Workload) && Precedes(r, v)
	})
}

// withoutVersionMark removes an export's mark from a run that its job's record already places before a version.
func withoutVersionMark(r model.Run, record *karasuv1.StoredJob) model.Run {
	if statesEarlierVersion(r) && precedesVersion(&r, record) {
		r.Doubts = r.Doubts.Without(model.DoubtEarlierVersion)
	}
	return r
}

// inheritedDoubts returns the doubts of a run whose log is read again. A log cannot know what was decided about its run.
func inheritedDoubts(old, r *model.Run) model.Doubts {
	return r.Doubts.With(old.Doubts.Find(model.DoubtReplaced, model.DoubtJoinedVersions))
}

// SetDoubts replaces the doubts of some runs, by their whole IDs. It skips IDs that no run has.
func (d *DB) SetDoubts(ctx context.Context, doubts map[string]model.Doubts) error {
	defer d.kv.Notify()
	var jobs []string
	for batch := range slices.Chunk(slices.Sorted(maps.Keys(doubts)), amendedPerBatch) {
		unchecked, err := d.updateUnchecked(func(t *indexTxn) error {
			for _, id := range batch {
				if err := amendRun(t, id, func(r *model.Run) { r.Doubts = doubts[id] }); err != nil {
					return err
				}
			}
			return ctx.Err()
		})
		if err != nil {
			return err
		}
		jobs = append(jobs, unchecked...)
	}
	return d.resizeJobs(ctx, slices.Compact(slices.Sorted(slices.Values(jobs)))...)
}
