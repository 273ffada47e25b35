package jobs

import (
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

type searches interface {
	GetSearch(ctx context.Context, job string) (*karasuv1.Search, error)
}

// WithSearch adds the stored result of the job's search to a history that has trials.
func (l *Loader) WithSearch(ctx context.Context, h history.History) (history.History, error) {
	db, ok := l.from.(searches)
	if !ok || !slices.ContainsFunc(h.Runs, func(r *history.Run) bool { return r.Trial }) {
		return h, nil
	}
	stored, err := db.GetSearch(ctx, h.Runs[0].Workload.Job)
	if errors.Is(err, private.ErrNotFound) {
		return h, nil
	}
	if err != nil {
		return h, err
	}
	s := stored.GetSettings()
	return h.WithSearch(history.Search{
		Size: Configuration(stored.GetResult().GetConfiguration()), Stopped: stored.GetResult().GetStopped(),
		Deadline: s.GetTargetSeconds(), BudgetUSD: s.GetBudgetUsd(), InputBytes: s.GetWorkload().GetInputBytes(),
		Goal: goalOf(s), MinEfficiency: s.GetMinEfficiency(),
	}), nil
}

func goalOf(s *karasuv1.SearchSettings) history.SearchGoal {
	switch objective := search.Objective(s.GetObjective()); {
	case s.GetMinEfficiency() > 0:
		return history.LargestEfficient
	case objective == search.Cost || objective == search.CoreHours:
		return history.LowestCost
	}
	return history.OtherGoal
}
