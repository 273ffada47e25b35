package advisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// readSession converts a stored search. It lacks the job's runs.
func (a *Advisor) readSession(ctx context.Context, s *karasuv1.Search) (*session, error) {
	r, err := a.newRequest(ctx, s.GetSettings(), nil)
	if err != nil {
		return nil, fmt.Errorf("stored search: %w", err)
	}
	stored, err := jobs.StoredGoal(s, nil)
	if err != nil {
		return nil, fmt.Errorf("stored search: %w", err)
	}
	r.purpose, r.wasCostReplaced = forStoredSearch, stored.Unpriced
	kept, err := a.searches.Resume(ctx, s)
	return &session{Search: kept, request: r}, err
}

// hasRunOn reports whether a configuration has a run, plausible or not.
func (t *session) hasRunOn(c model.Configuration) bool {
	return slices.ContainsFunc(t.runs, func(r model.Run) bool { return r.Configuration == c })
}

// resume opens a stored search with the job's current runs, so that imports feed it.
func (a *Advisor) resume(ctx context.Context, s *karasuv1.Search) (*session, error) {
	t, err := a.readSession(ctx, s)
	if err != nil {
		return nil, err
	}
	if t.whole, err = a.jobs.Open(ctx, t.workload.Job); err != nil {
		return nil, err
	}
	if !t.IsOutgoing {
		t.whole = t.whole.WithUnchecked()
	}
	stored := t.whole.WithoutEarlierVersions()
	byID, reported := map[string]*model.Run{}, map[string]bool{}
	if len(t.Reports) > 0 { // an ID is slow to compute, and a job may have thousands of runs
		for i := range stored {
			byID[stored[i].ID()] = &stored[i]
		}
	}
	// The store's version of a report is authoritative: an import may have replaced it.
	var reports []model.Run
	for _, r := range t.Reports {
		id := r.ID()
		if current := byID[id]; current != nil {
			reports, reported[id] = append(reports, *current), true
		} else if len(stored) >= maxSteps && !r.Start.After(stored[0].Start) {
			reports = append(reports, r) // older than the runs that were read
		}
	}
	imported := slices.DeleteFunc(t.whole.RunsOf(t.workload), func(r model.Run) bool { return len(reported) > 0 && reported[r.ID()] })
	t.older = imported[:max(len(imported)-maxSteps, 0)]
	t.Reports, t.runs = reports, slices.Concat(imported[len(t.older):], reports)
	slices.SortStableFunc(t.runs, func(x, y model.Run) int { return x.Start.Compare(y.Start) })
	t.dropOtherWork()
	if t.Remeasurement() != nil {
		t.hideOlderRuns()
	}
	return t, nil
}

// dropOtherWork keeps a study from taking runs with another input or other arguments for its measurements.
func (t *session) dropOtherWork() {
	if t.goal.IsStudy() {
		t.runs = history.RunsForStudy(t.runs, t.workload, time.UnixMilli(int64(t.CreatedUnixMillis)))
	}
}

// alreadyImported reports whether a report describes an imported run without a report.
func (t *session) alreadyImported(report *model.Run) bool {
	return slices.ContainsFunc(t.runs, func(r model.Run) bool {
		return job.SameRun(report, &r) && !slices.ContainsFunc(t.Reports, func(x model.Run) bool { return x.ID() == r.ID() })
	})
}

// afterReport returns the given state, or a new one if the store merged the report with an
// imported run. Either way, the run is the last step.
func (a *Advisor) afterReport(ctx context.Context, run *model.Run, state *karasuv1.SearchState) (*karasuv1.SearchState, error) {
	t, err := a.open(ctx, run.Workload.Job)
	if err != nil || len(t.Reports) == 0 {
		return state, err
	}
	last := t.Reports[len(t.Reports)-1]
	id := last.ID()
	if !t.WasImported(id) {
		return state, nil
	}
	t.runs = append(slices.DeleteFunc(t.runs, func(r model.Run) bool { return r.ID() == id }), last)
	t.remarks = append(t.remarks, "the reported run was already imported and counts once")
	_, state, err = a.refreshed(ctx, t)
	return state, err
}

// unknownSearch returns an error that wraps [ErrNotFound] and lists similar names.
func (a *Advisor) unknownSearch(ctx context.Context, name string) error {
	all, err := a.Runs.SelectSearches(ctx, users.Of(name).Prefix())
	if err != nil {
		return err
	}
	names := make([]string, len(all))
	for i, s := range all {
		names[i] = s.GetSettings().GetWorkload().GetJob()
	}
	return fmt.Errorf("%w: %q%s", ErrNotFound, name, cmp.Or(didYouMean(users.SimilarJobs(name, names)), "; see `karasu search list`"))
}
