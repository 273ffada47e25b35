package jobs

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

type searches interface {
	GetSearch(ctx context.Context, job string) (*karasuv1.Search, error)
}

// Search returns the search that a workload's job follows. While the job is measured again, that is the search as it
// was before. It returns nil if there is none, or if it contradicts one of the labels that the workload has.
func (l *Loader) Search(ctx context.Context, w model.Workload) (*karasuv1.Search, error) {
	stored, err := l.LatestSearch(ctx, w.Job)
	stored = cmp.Or(stored.GetCheck().GetRemeasurement().GetStanding(), stored)
	if err != nil || !sameLabels(w, wire.ToLabels(w.Job, stored.GetSettings().GetWorkload())) {
		return nil, err
	}
	return stored, nil
}

// LatestSearch returns the search that makes a job's trials, or nil.
func (l *Loader) LatestSearch(ctx context.Context, job string) (*karasuv1.Search, error) {
	db, ok := l.from.(searches)
	if !ok || job == "" {
		return nil, nil
	}
	stored, err := db.GetSearch(ctx, job)
	if errors.Is(err, private.ErrNotFound) {
		return nil, nil
	}
	return stored, err
}

// Tuning returns a job's stored tuning, or nil.
func (l *Loader) Tuning(ctx context.Context, job string) (*karasuv1.StoredTuning, error) {
	db, ok := l.from.(details)
	if !ok || job == "" {
		return nil, nil
	}
	state, err := db.GetTuning(ctx, job)
	if errors.Is(err, private.ErrNotFound) {
		return nil, nil
	}
	return state, err
}

// WithSearch adds the job's stored goal, its bill and the sizes that its search could not start to a history. If the history
// has trials, it also adds the search's result. tuned may be nil.
func (l *Loader) WithSearch(ctx context.Context, h history.History, tuned *karasuv1.StoredTuning) (history.History, error) {
	var w model.Workload
	if n := len(h.Runs); n > 0 {
		w.Job, w.Infrastructure = h.Runs[n-1].Workload.Job, h.Runs[n-1].Workload.Infrastructure
	}
	stored, err := l.Search(ctx, w)
	if err != nil {
		return h, err
	}
	if h.Goal, err = StoredGoal(stored, tuned); err != nil {
		return h, err
	}
	h.Goal.Bill = l.Bill(w.Job)
	if stored == nil {
		return h, nil
	}
	result := stored.GetResult()
	var unavailable []model.Configuration
	for _, c := range result.GetUnavailable() {
		unavailable = append(unavailable, Configuration(c))
	}
	if hasTrials := slices.ContainsFunc(h.Runs, func(r *history.Run) bool { return r.Trial }); !hasTrials {
		h.Search.Unavailable = unavailable
		return h, nil
	}
	return h.WithSearch(history.Search{
		Size: Configuration(result.GetConfiguration()), Stopped: result.GetStopped(), AtLimit: result.GetAtLimit(),
		InputBytes: stored.GetSettings().GetWorkload().GetInputBytes(), Unavailable: unavailable,
	}), nil
}
