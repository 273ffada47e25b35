package jobs

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// keptRuns is the number of latest runs that every job keeps, however rarely it runs.
	keptRuns = 30
	// keptTunedRuns is the same for a tuned job: the history that its baseline is estimated from.
	keptTunedRuns = 500
	// batch limits how long one deletion blocks other requests.
	batch = 200
)

// Prune passes the IDs of the runs and unmatched applications that started before cutoff and are
// no longer needed to remove, in batches. Every job keeps the given history before its latest run.
func Prune(ctx context.Context, db *private.DB, cutoff time.Time, history time.Duration, remove func(ids []string) error) (*karasuv1.PruneRunsResponse, error) {
	jobs, err := db.Jobs(ctx)
	if err != nil {
		return nil, err
	}
	out := &karasuv1.PruneRunsResponse{Runs: map[string]uint32{}}
	old := func(start time.Time) bool { return !start.IsZero() && start.Before(cutoff) }
	var ids []string
	for _, job := range jobs {
		runs, err := db.Runs(ctx, private.Filter{Job: job.Name})
		if err != nil {
			return nil, err
		}
		keep, err := needed(ctx, db, job.Name, runs, history)
		if err != nil {
			return nil, err
		}
		for _, r := range runs {
			switch id := r.ID(); {
			case !old(r.Start):
			case keep[id]:
				out.Kept++
			default:
				out.Runs[job.Name]++
				ids = append(ids, id)
			}
		}
	}
	err = db.EachUnmatched(ctx, func(e private.StoredExecution) error {
		if old(e.Execution.Start) {
			out.UnmatchedExecutions++
			ids = append(ids, e.ID)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for part := range slices.Chunk(ids, batch) {
		if err := remove(part); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// needed returns the IDs that a job keeps at any age. runs are oldest first.
func needed(ctx context.Context, db *private.DB, job string, runs []model.Run, history time.Duration) (map[string]bool, error) {
	keep, latest := make(map[string]bool), keptRuns
	if tuning, err := db.GetTuning(ctx, job); err == nil {
		latest = keptTunedRuns
		for _, r := range tuning.GetStatus().GetHistory() {
			keep[r.GetStoredRunId()] = true
		}
	} else if !errors.Is(err, private.ErrNotFound) {
		return nil, err
	}
	if _, err := db.GetSearch(ctx, job); err == nil {
		latest = len(runs)
	} else if !errors.Is(err, private.ErrNotFound) {
		return nil, err
	}
	// Without an automatically named run, a job would be published without approval.
	marked := false
	for i, r := range slices.Backward(runs) {
		if len(runs)-i <= latest || runs[len(runs)-1].Start.Sub(r.Start) <= history || r.AutoNamed && !marked {
			keep[r.ID()] = true
		}
		marked = marked || r.AutoNamed
	}
	return keep, nil
}
