package private

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/allocation"
)

// withoutReportedRows drops the rows of a dump whose Slurm jobs karasu run has recorded, under any job with a prefix.
// Storing such a row would count its run twice, and could publish it although its job is held.
func (d *DB) withoutReportedRows(ctx context.Context, rows []model.Run, jobPrefix string) ([]model.Run, error) {
	withJobIDs := slices.DeleteFunc(slices.Clone(rows), func(r model.Run) bool { return r.Allocation.JobID == "" || r.Start.IsZero() })
	if len(withJobIDs) == 0 {
		return rows, nil
	}
	reported := map[string][]model.Run{}
	for _, job := range d.jobs.onSlurm() {
		if !strings.HasPrefix(job, jobPrefix) {
			continue
		}
		runs, err := d.runsAround(ctx, job, withJobIDs, nil)
		if err != nil {
			return nil, err
		}
		for _, run := range slices.DeleteFunc(runs, func(r model.Run) bool { return r.SlurmJobID == "" }) {
			reported[run.SlurmJobID] = append(reported[run.SlurmJobID], run)
		}
	}
	return slices.DeleteFunc(rows, func(row model.Run) bool {
		return slices.ContainsFunc(reported[row.Allocation.JobID], func(run model.Run) bool { return isReportOf(&run, &row) })
	}), nil
}

// isReportOf compares a run and a row with one JobID, which another cluster or a later year may have used too. The run's
// start is that of its submission, so the row either begins with it, or has its runtime after a wait in the queue.
func isReportOf(run, row *model.Run) bool {
	const clockSkew, roundedSeconds = 5 * time.Minute, 2
	wait := row.Start.Sub(run.Start)
	hasSameRuntime := math.Abs(row.RuntimeSeconds-run.RuntimeSeconds) <= roundedSeconds
	mayHaveQueued := wait >= -allocation.LargestShift && wait <= allocation.LongestRequeue
	return wait.Abs() <= clockSkew || hasSameRuntime && mayHaveQueued
}

// onSlurm returns the jobs for which karasu run has recorded a Slurm job.
func (j *jobTable) onSlurm() (jobs []string) {
	j.mu.RLock()
	defer j.mu.RUnlock()
	for name, record := range j.records {
		if record.GetHasSlurmRuns() {
			jobs = append(jobs, name)
		}
	}
	return jobs
}
