package tuning

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// This file has the migrations of ledgers, which package migration calls. Each may be repeated.

// MarkIfOnlyObserved sets StoredTuning.only_observed, and reports whether that has changed the state. Releases up to 0.5.0
// never resized a Slurm command without a placeholder. Releases since 0.7.0 kept that up, and stored it as the job's conventions.
func MarkIfOnlyObserved(state *karasuv1.StoredTuning) bool {
	given, history := state.GetSettings(), state.GetStatus().GetHistory()
	var wasObserved bool
	switch given.GetConventions() {
	case karasuv1.Conventions_CONVENTIONS_AS_WRITTEN:
		wasObserved = given.GetSizeUnconfirmed()
	case karasuv1.Conventions_CONVENTIONS_UNSPECIFIED: // release 0.6.0 confirmed the size of such a command
		wasObserved = len(history) > 0 && history[len(history)-1].GetSizeUnconfirmed() && !given.GetObserveOnly()
	default:
	}
	if !wasObserved || state.GetOnlyObserved() {
		return false
	}
	state.OnlyObserved = true
	return true
}

// Releases up to 0.3.0 recorded these states only as notes.
const (
	legacyKilled      = "karasu run was killed"
	legacyOverdue     = "no result was reported"
	legacyPaused      = ", so tuning was paused"
	legacyExcused     = "the log shows no lack of resources"
	legacyOutOfMemory = "an executor ran out of memory"
)

// MigrateLedger converts what releases 0.2.0, 0.3.0 and 0.13.0 wrote into a job's ledger.
func (s *Service) MigrateLedger(ctx context.Context, job string) error {
	state, err := s.db.GetTuning(ctx, job)
	if err != nil {
		return err
	}
	before := proto.CloneOf(state)
	l := &ledger{Service: s, state: state, status: state.GetStatus()}
	for _, e := range l.status.GetHistory() {
		upgradeNote(e)
		if e.GetVerdict() == "" {
			l.upgradeUnjudged(e)
		}
	}
	if !state.GetSuspensionsExpire() {
		state.Suspension = cmp.Or(state.GetSuspension(), l.legacySuspension())
		state.SuspensionsExpire = true
	}
	// Release 0.13.0 replaced the one node of a single process by the part that it got.
	if own := state.GetSettings().GetBaseline(); isPartOfOneNode(l.status.GetBaseline(), own) && !state.GetBaselineFromSearch() {
		l.correctBaseline(proto.CloneOf(own))
	}
	if proto.Equal(state, before) {
		return nil
	}
	state.ReviewUnixMillis = 0 // its status is out of date
	return l.store(ctx)
}

// legacySuspension returns why the verdicts of an earlier release suspended the job, or "". That
// release told the user that the job would wait for them.
func (l *ledger) legacySuspension() string {
	var attempts []*harm.Attempt
	for _, e := range l.status.GetHistory() {
		attempts = append(attempts, l.attempt(e))
	}
	return harm.FirstSuspension(attempts)
}

func upgradeNote(e *karasuv1.TunedRun) {
	e.Killed = e.GetKilled() || e.GetNote() == legacyKilled
	e.Overdue = e.GetOverdue() || e.GetNote() == legacyOverdue
	if cause, paused := strings.CutSuffix(e.GetNote(), legacyPaused); paused {
		e.PauseCause = cause
	}
}

// upgradeUnjudged adapts an entry of release 0.2.0. Its amounts are computed again.
func (l *ledger) upgradeUnjudged(e *karasuv1.TunedRun) {
	if e.GetNote() == legacyExcused {
		e.Result, e.Note = failed, ""
	}
	e.Verdict, e.Forgiven = string(harm.Pending), e.GetStartUnixMillis() <= l.state.GetResumedUnixMillis()
	e.OutOfMemory = e.GetNote() == legacyOutOfMemory
	if e.GetGeneration() == l.state.GetGeneration() {
		e.CostUsd = nil
	}
}

// MigrateSlowdowns estimates the slowdowns that releases up to 0.3.0 did not store. Without them, the calendar cannot
// compare runtimes on different sizes, and forgets a peak that has a size of its own. It must follow [Service.MigrateLedger].
func (s *Service) MigrateSlowdowns(ctx context.Context, job string) error {
	if s.jobs.Summary(job).GetHasSlowdowns() {
		return nil
	}
	l, err := s.open(ctx, job)
	if err != nil {
		return err
	}
	l.state.HasSlowdowns = true
	entries := slices.DeleteFunc(l.current(), func(e *karasuv1.TunedRun) bool {
		return e.GetExpected() != nil || e.GetOnBaseline() || e.GetConfiguration() == nil
	})
	if len(entries) == 0 {
		return nil
	}
	// The first estimates reveal the calendar. It also covers the peaks from before the earlier release
	// had recognised them, which would make their sizes look slow.
	for range 2 {
		v, err := l.viewOf(ctx, l.comparableRuns())
		if err != nil {
			return err
		}
		ordinary := v.assess(v.atOrdinaryTimes(), 0)
		for _, e := range entries {
			c := jobs.Configuration(e.GetConfiguration())
			e.Expected = &karasuv1.RunExpectation{Slowdown: v.slowdown(ordinary, c)}
		}
	}
	return l.store(ctx)
}

// atOrdinaryTimes returns the history without the runs that were due at a peak or a quiet time. Unlike the
// class of ordinary runs, it does not depend on how heavy each run seems.
func (v *view) atOrdinaryTimes() history.History {
	h := v.all
	h.Partial = true
	h.Runs = slices.DeleteFunc(slices.Clone(h.Runs), func(r *history.Run) bool {
		return r.Class != history.Ordinary || v.calendar.Expect(r.When()) != history.Ordinary
	})
	return h
}
