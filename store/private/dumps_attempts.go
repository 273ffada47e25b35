package private

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/allocation"
)

// The attempts of a requeued job may arrive in different dumps. Those that are not runs stay in the job's record.

// maxInterruptions bounds those of one job, of which the latest are kept.
const maxInterruptions = 2000

func validateInterruptions(all []allocation.Interruption) error {
	if len(all) > MaxBatch {
		return fmt.Errorf("%w: %d interrupted attempts in one request, at most %d", ErrBatchTooLarge, len(all), MaxBatch)
	}
	for _, i := range all {
		const maxJobID = 64
		w := model.Workload{Job: i.Job, Infrastructure: model.Unlabelled, Framework: model.Unlabelled, Algorithm: model.Unlabelled}.Normalize()
		hasNames := w.Job != "" && w.Validate() == nil && i.JobID != "" && len(i.JobID) <= maxJobID
		if hasTimes := i.Start >= 0 && i.Seconds >= 0 && i.Seconds <= model.MaxRuntime.Seconds(); !hasNames || !hasTimes {
			return &model.FieldError{Field: "interrupted attempt", Problem: fmt.Sprintf("needs a job, a job ID of at most %d bytes and a valid runtime: %q", maxJobID, model.Clip(i.JobID))}
		}
		if err := (model.Use{PeakBytes: i.PeakBytes}).Validate(); err != nil {
			return err
		}
	}
	return nil
}

// interruptionsOf returns the stored and the new ones of a job, by their JobIDs.
func (d *DB) interruptionsOf(j *jobImport) map[string][]allocation.Attempt {
	byJobID := map[string][]allocation.Attempt{}
	for _, m := range d.jobs.get(j.job).GetInterrupted() {
		if m.GetIsLast() {
			continue
		}
		attempt := allocation.Attempt{Start: m.GetStartUnixSeconds(), Seconds: m.GetRuntimeSeconds(), Ending: allocation.Interrupted}
		byJobID[m.GetJobId()] = append(byJobID[m.GetJobId()], attempt)
	}
	for _, i := range j.interrupted {
		if !i.IsLast {
			byJobID[i.JobID] = append(byJobID[i.JobID], i.Attempt)
		}
	}
	return byJobID
}

// markRestarts gives [model.TimingRestarted] to each run that is only one attempt of its job, and counts the new ones.
// It adds the runs to attempts.
func markRestarts(added, stored []model.Run, attempts map[string][]allocation.Attempt) (restarted int) {
	var ran []*model.Run
	for _, runs := range [][]model.Run{added, stored} {
		for i := range runs {
			if r, id := &runs[i], runs[i].Allocation.JobID; id != "" && r.RuntimeSeconds > 0 {
				ran, attempts[id] = append(ran, r), append(attempts[id], allocation.AttemptOf(r))
			}
		}
	}
	countRestarted := func() (n int) {
		for i := range added {
			if added[i].Timing == model.TimingRestarted {
				n++
			}
		}
		return n
	}
	before := countRestarted()
	for _, r := range ran {
		if all := attempts[r.Allocation.JobID]; len(all) > 1 && allocation.AttemptOf(r).IsPartOfSlurmJob(all) {
			r.Timing = model.TimingRestarted
		}
	}
	return countRestarted() - before
}

func (t *indexTxn) rememberInterruptions(job string, interrupted []allocation.Interruption) {
	for _, i := range interrupted {
		isKnown := func(m *karasuv1.StoredAttempt) bool {
			return m.GetJobId() == i.JobID && m.GetStartUnixSeconds() == i.Start
		}
		next := &karasuv1.StoredAttempt{JobId: i.JobID, StartUnixSeconds: i.Start, RuntimeSeconds: i.Seconds, PeakBytes: i.PeakBytes, IsLast: i.IsLast}
		if at := slices.IndexFunc(t.record(job).GetInterrupted(), isKnown); at >= 0 {
			// An earlier dump may have shown it while it was running, or without its steps.
			known := t.record(job).GetInterrupted()[at]
			next.RuntimeSeconds, next.PeakBytes = max(i.Seconds, known.GetRuntimeSeconds()), max(i.PeakBytes, known.GetPeakBytes())
			if next.IsLast = i.IsLast && known.GetIsLast(); !proto.Equal(next, known) {
				t.editRecord(job).Interrupted[at] = next
			}
			continue
		}
		record := t.editRecord(job)
		all := append(record.GetInterrupted(), next)
		slices.SortStableFunc(all, func(a, b *karasuv1.StoredAttempt) int {
			return cmp.Compare(a.GetStartUnixSeconds(), b.GetStartUnixSeconds())
		})
		record.Interrupted = all[max(len(all)-maxInterruptions, 0):]
	}
}
