package tuning

import (
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// job returns the job with the runs that this request has added, removed and relabelled.
func (l *ledger) job() jobs.Job {
	j := l.stored
	j.Runs = l.runs
	return j
}

// tunedWorkload is that of whole runs, because times per step say nothing about a deadline or a saving.
func (l *ledger) tunedWorkload() model.Workload {
	labelled, _ := l.workload()
	w, _ := l.job().Identify(model.Workload{Infrastructure: labelled.Infrastructure})
	return w.WholeRun()
}

func (l *ledger) isOfEarlierWork(e *karasuv1.TunedRun) bool {
	return e.GetStartUnixMillis() < l.state.GetWorkSinceUnixMillis()
}

// followVersion measures the baseline again once the job does other work. Harm that tuning has done still counts.
func (l *ledger) followVersion() {
	before := l.state.GetWorkSinceUnixMillis()
	if !l.stored.HasRecord() && before == 0 {
		return
	}
	l.state.WorkSinceUnixMillis = l.job().WorkSince(l.tunedWorkload())
	hasNewWork := l.state.GetWorkSinceUnixMillis() > before
	if hasNewWork && slices.ContainsFunc(l.current(), l.isOfEarlierWork) {
		l.state.Generation++
	}
	// The search of that work may be older than the job's next run, as after a rollback, or may end only later.
	switch {
	case !hasNewWork || l.status.GetBaseline() == nil:
	case l.state.GetSettings().GetScriptHasDeparted():
		l.state.AwaitsScript = true
	case !l.statesSize():
		l.state.AwaitsSearch = true
	}
}

// hasSearchedNewVersion reports whether a job that has changed may start again from its search's result. It must have run.
func (l *ledger) hasSearchedNewVersion() bool {
	if l.statesSize() || !l.hasNewTrial() {
		return false
	}
	// If production has stored no run, a restart leaves none that a version would have to set aside.
	entries := l.status.GetHistory()
	hasOnlyNewRuns := l.runs[0].Start.After(jobs.Start(entries[len(entries)-1]))
	return l.state.GetWorkSinceUnixMillis() > 0 || hasOnlyNewRuns && l.state.GetBaselineFromSearch()
}

// ChangeJob calls change while no request uses a job's tuning, and then brings that tuning up to date. newName is the
// job's name afterwards, and may be the same.
func (s *Service) ChangeJob(ctx context.Context, name, newName string, change func() error) error {
	unlock, err := s.locks.LockAll(ctx, name, newName)
	if err != nil {
		return err
	}
	defer unlock()
	if err := change(); err != nil {
		return err
	}
	state, err := s.db.GetTuning(ctx, newName)
	if err != nil && !errors.Is(err, private.ErrNotFound) {
		return err
	}
	s.jobs.Forget(name)
	if err != nil {
		return nil // the job is not tuned
	}
	s.jobs.Remember(state)
	l, err := s.open(ctx, newName)
	if err != nil {
		return err
	}
	return l.update(ctx)
}
