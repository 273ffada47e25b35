package tuning

import (
	"context"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// This file applies a job's doubts to its tuning.

// doubtsOf returns those that may keep a job on its size. An empty name stands for all jobs.
func (s *Service) doubtsOf(ctx context.Context, job string) ([]*karasuv1.Doubt, error) {
	if s.advisor.Doubts == nil {
		return nil, nil
	}
	return s.advisor.Doubts(ctx, job)
}

// isInDoubt reports whether a doubt keeps tuning from moving the job.
func (l *ledger) isInDoubt(ctx context.Context) (bool, error) {
	doubts, err := l.doubtsOf(ctx, l.status.GetJob())
	return rationale.InDoubt(doubts, rationale.Move{Own: l.baseline().Settled()}), err
}

// recentRuns covers a weekly peak twice.
const recentRuns = 14

// settledSizes returns those on which the job has recently run for their own sake, and not to try them.
func (l *ledger) settledSizes() (sizes []model.Configuration) {
	entries := l.current()
	for _, e := range entries[max(len(entries)-recentRuns, 0):] {
		switch search.TuningState(e.GetState()) {
		case search.TuningSettled, search.TuningPaused, search.TuningFallback:
			sizes = append(sizes, jobs.Configuration(e.GetConfiguration()))
		default:
		}
	}
	return sizes
}

// followDoubts updates a stored ledger if its latest runs have raised or ended a doubt. The review that
// preceded their storing could not know that.
func (l *ledger) followDoubts(ctx context.Context, wasInDoubt bool) error {
	isInDoubt, err := l.isInDoubt(ctx)
	if err != nil || isInDoubt == wasInDoubt {
		return err
	}
	stored, err := l.open(ctx, l.status.GetJob())
	if err != nil {
		return err
	}
	return stored.update(ctx)
}

// Reconsider updates the tuned ones of some jobs, after their owner has decided on their doubts.
func (s *Service) Reconsider(ctx context.Context, names ...string) error {
	update := func(job string) error {
		unlock, err := s.locks.Lock(ctx, job)
		if err != nil {
			return err
		}
		defer unlock()
		if s.jobs.Summary(job) == nil {
			return nil
		}
		l, err := s.open(ctx, job)
		if err != nil {
			return err
		}
		return l.update(ctx)
	}
	for _, name := range names {
		if err := update(model.NormalizeName(name)); err != nil {
			return err
		}
	}
	return nil
}
