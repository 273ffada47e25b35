package advisor

import (
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/searches"
	"github.com/karasu-project/karasu/node/advisor/versions"
)

// ChangeJob calls change while no request uses the job's search, and then brings that search up to date. newName is the
// job's name afterwards, and may be the same. A search keeps its result if only names have changed.
func (a *Advisor) ChangeJob(ctx context.Context, name, newName string, change func() error) error {
	unlock, err := a.searches.LockAll(ctx, name, newName)
	if err != nil {
		return err
	}
	defer unlock()
	before, _ := a.open(ctx, name) // a job without a usable search can be changed too
	if err := change(); err != nil || before == nil {
		return err
	}
	t, err := a.open(ctx, newName)
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	t.followChange(before)
	t.Observe(t.runs)
	_, _ = a.evaluateSearch(ctx, t) // the change is made, and karasu search status reports a search that cannot go on
	return a.searches.Save(ctx, t.Search)
}

// followChange adapts the search to the runs that count after a change of its job.
func (t *session) followChange(before *session) {
	now, earlier := slices.Concat(t.hidden.runs, t.runs), slices.Concat(before.hidden.runs, before.runs)
	lost := slices.DeleteFunc(slices.Clone(earlier), isAmong(now))
	gained := slices.DeleteFunc(slices.Clone(now), isAmong(earlier))
	keepsTrial := slices.ContainsFunc(slices.DeleteFunc(earlier, isAmong(lost)), func(r model.Run) bool { return r.Trial })
	wasCurrent := before.Result.Basis == searches.BasisOf(before.runs)
	hasSameRuns := len(lost)+len(gained) == 0 && t.workload.Infrastructure == before.workload.Infrastructure
	switch {
	case wasCurrent && hasSameRuns && t.Result.Size == before.Result.Size:
		t.Result.Basis = searches.BasisOf(t.runs)
	case len(lost) > 0 && !keepsTrial:
		if t.Remeasurement() != nil {
			t.SetAside = before.runs
			t.showOlderRuns()
		}
		t.FollowOtherVersion()
	case len(gained) > 0 && t.CheckOutcome() == versions.Changed: // the user has undone its version
		t.DropCheck()
	}
}
