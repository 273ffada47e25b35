package advisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// DeleteRuns deletes private runs by their IDs, also from the searches that hold
// them, all or none. It says how many runs and how many searches that were.
func (a *Advisor) DeleteRuns(ctx context.Context, ids []string) (runs, searches int, err error) {
	all, err := a.Runs.SelectSearches(ctx, users.From(ctx).Prefix())
	if err != nil {
		return 0, 0, err
	}
	// Searches are listed by name, so two deletions take their locks in the same order.
	for _, s := range all {
		if !holdsAny(s, ids) {
			continue
		}
		unlock, err := a.searches.Lock(ctx, s.GetSettings().GetWorkload().GetJob())
		if err != nil {
			return 0, 0, err
		}
		defer unlock()
	}
	return a.Runs.DeleteRuns(ctx, ids)
}

// ForgetTrials deletes what remains of a job's trials once its runs are deleted. Its
// sizing and its short plan stay, because production still needs the unit, and whole trials still need consent.
func (a *Advisor) ForgetTrials(ctx context.Context, job string) error {
	switch t, unlock, err := a.openLocked(ctx, job); {
	case err == nil:
		defer unlock()
		t.ForgetTrials()
		return a.searches.Save(ctx, t.Search)
	case !errors.Is(err, ErrNotFound):
		return err
	}
	return a.searches.EditLogbook(ctx, job, func(logbook *karasuv1.Logbook) {
		logbook.Terms, logbook.Trials = nil, nil
		if logbook.Setup != nil {
			logbook.Setup.MeasuredCommand = nil
		}
	})
}

// holdsAny reports whether a search has a report whose ID begins with one of some prefixes.
func holdsAny(s *karasuv1.Search, prefixes []string) bool {
	return slices.ContainsFunc(s.GetRuns(), func(r *karasuv1.Run) bool {
		return slices.ContainsFunc(prefixes, func(id string) bool { return strings.HasPrefix(r.GetId(), strings.ToLower(strings.TrimSpace(id))) })
	})
}

// Undo deletes the run that was reported last, from its search and from the private
// runs, and returns it with the search without it; a configuration that had been claimed
// is claimed again. Runs that were stored before the
// search began were not reported and stay.
func (a *Advisor) Undo(ctx context.Context, job string) (*karasuv1.SearchState, model.Run, error) {
	unlock, err := a.searches.Lock(ctx, job)
	if err != nil {
		return nil, model.Run{}, err
	}
	defer unlock()
	s, err := a.load(ctx, job)
	if err != nil {
		return nil, model.Run{}, err
	}
	t, err := a.resume(ctx, s)
	if err != nil {
		return nil, model.Run{}, err
	}
	last := len(t.Reports) - 1
	if last < 0 {
		return nil, model.Run{}, fmt.Errorf("%w in the search %q; delete earlier runs with `karasu runs delete`", ErrNothingToUndo, t.workload.Job)
	}
	run := t.Reports[last]
	id := run.ID()
	if t.WasImported(id) {
		return nil, model.Run{}, badInput("run", fmt.Sprintf("on %s was also imported; delete it with `karasu runs delete --id %s`", run.Configuration, id))
	}
	t.runs = slices.DeleteFunc(t.runs, func(r model.Run) bool { return r.ID() == id })
	t.UndoReport(t.hasRunOn(run.Configuration))
	// Evaluate first: what cannot be described afterwards is not begun.
	state, err := a.state(ctx, t)
	if err != nil {
		return nil, model.Run{}, err
	}
	if _, _, err := a.Runs.DeleteRuns(ctx, []string{run.ID()}); err != nil {
		return nil, model.Run{}, err
	}
	return state, run, a.searches.Save(ctx, t.Search)
}

// Expect returns what is expected now of a configuration in a search; nil where it
// is no candidate, and while nothing says how long the job takes.
func (a *Advisor) Expect(ctx context.Context, job string, c *karasuv1.Configuration) (*karasuv1.Prediction, error) {
	t, err := a.open(ctx, job)
	if err != nil {
		return nil, err
	}
	want, err := wire.ToConfiguration(c)
	if err != nil {
		return nil, err
	}
	m, err := a.Catalog.Lookup(t.workload.Infrastructure, want.MachineType)
	if err != nil {
		return nil, err
	}
	want.MachineType = m.Name
	ev, err := a.evaluate(ctx, t.request, t.progress())
	if err != nil || !ev.levelKnown() {
		return nil, err
	}
	if i := candidateIndex(ev.problem, want); i >= 0 {
		return ev.trialOption(i).message(), nil
	}
	return nil, nil
}
