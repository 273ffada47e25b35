package advisor

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// indexedRuns is the optional part of [Runs] that lists workloads without reading runs.
type indexedRuns interface {
	SelectWorkloads(ctx context.Context, f private.Filter) ([]private.WorkloadCount, error)
}

// workloads lists the own workloads that a filter selects. A store without an index is
// read in full, and reports no revisions.
func (a *Advisor) workloads(ctx context.Context, f private.Filter) ([]private.WorkloadCount, error) {
	if store, ok := a.Runs.(indexedRuns); ok {
		return store.SelectWorkloads(ctx, f)
	}
	runs, err := a.selectRuns(ctx, f)
	return private.CountWorkloads(runs), err
}

// indexedSearches is the optional part of [Runs] that lists some searches without reading the others.
type indexedSearches interface {
	SelectSearches(ctx context.Context, jobPrefix string) ([]*karasuv1.Search, error)
}

// searchesOf lists a user's searches, by job.
func (a *Advisor) searchesOf(ctx context.Context, user users.User) ([]*karasuv1.Search, error) {
	if store, ok := a.Runs.(indexedSearches); ok && user != users.Operator {
		return store.SelectSearches(ctx, user.Prefix())
	}
	all, err := a.Runs.ListSearches(ctx)
	return slices.DeleteFunc(all, func(s *karasuv1.Search) bool { return !user.Owns(s.GetSettings().GetWorkload().GetJob()) }), err
}

// selectRuns applies a filter even if the store knows only its Job and Topic fields.
func (a *Advisor) selectRuns(ctx context.Context, f private.Filter) ([]model.Run, error) {
	runs, err := a.Runs.Runs(ctx, f)
	f.Job = model.NormalizeName(f.Job)
	return slices.DeleteFunc(runs, func(r model.Run) bool { return !f.Match(r.Workload) }), err
}
