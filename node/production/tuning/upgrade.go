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

// Releases up to 0.3.0 recorded these states only as notes. Their wrappers still send the first.
const (
	legacyKilled      = "karasu run was killed"
	legacyOverdue     = "no result was reported"
	legacyPaused      = ", so tuning was paused"
	legacyExcused     = "the log shows no lack of resources"
	legacyOutOfMemory = "an executor ran out of memory"
)

// upgrade adapts the entries that earlier releases wrote.
func (l *ledger) upgrade() {
	for _, e := range l.status.GetHistory() {
		upgradeNote(e)
		if e.GetVerdict() == "" {
			l.upgradeUnjudged(e)
		}
	}
	if !l.state.GetSuspensionsExpire() {
		l.state.Suspension = cmp.Or(l.state.GetSuspension(), l.legacySuspension())
		l.state.SuspensionsExpire = true
	}
	if hasAllocationAsBaseline(l.state) {
		l.correctBaseline(proto.CloneOf(l.state.GetSettings().GetBaseline()))
	}
}

// hasAllocationAsBaseline reports whether release 0.13.0 has replaced the one node of a single process by the part that it got.
func hasAllocationAsBaseline(t *karasuv1.StoredTuning) bool {
	return isPartOfOneNode(t.GetStatus().GetBaseline(), t.GetSettings().GetBaseline()) && !t.GetBaselineFromSearch()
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

// upgradeSlowdowns estimates the slowdowns that releases up to 0.3.0 did not store. Without them, the calendar
// cannot compare runtimes on different sizes, and forgets a peak that has a size of its own.
func (l *ledger) upgradeSlowdowns(ctx context.Context) error {
	if l.state.GetHasSlowdowns() {
		return nil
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
	return nil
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
