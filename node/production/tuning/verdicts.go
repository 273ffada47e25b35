package tuning

import (
	"cmp"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// resultWait is how long past its deadline a submitted run may wait for its log. It covers a
	// daily import.
	resultWait     = 36 * time.Hour
	incompleteNote = "it ended without doing the job's usual work"
)

// judge gives every entry its verdict. It reports whether any has changed, which outdates the view.
func (l *ledger) judge(v *view) (standing harm.Standing, changed bool) {
	entries := l.status.GetHistory()
	attempts := make([]*harm.Attempt, len(entries))
	for i, e := range entries {
		run := v.stored[e.GetStoredRunId()]
		l.examine(e, run)
		attempts[i] = l.attempt(e)
		if run != nil {
			attempts[i].Class, attempts[i].Log = v.calendar.ClassOf(run), run.Log
		}
	}
	standing = harm.Judge(attempts, slices.DeleteFunc(slices.Clone(v.all.Runs), func(r *history.Run) bool {
		return len(entries) == 0 || l.state.GetArchived() != nil || !r.Start.Before(jobs.Start(entries[0]))
	}))
	for i, e := range entries {
		verdict := attempts[i].Verdict
		punctual := verdict == harm.Good && !attempts[i].Late
		routine := (punctual || verdict == harm.Pending) && e.GetVerdict() == string(harm.Pending)
		changed = changed || e.GetVerdict() != string(verdict) && !routine
		e.Verdict, e.MissedDeadline = string(verdict), attempts[i].Late
		hasLastingExcuse := verdict == harm.Excused && !attempts[i].ByChance // a later loss can confirm a chance failure
		if hasLastingExcuse && e.GetResult() == failed && !e.GetOnBaseline() && !e.GetIncomplete() {
			if e.Result = excused; !e.GetLostNode() {
				e.Note = "the job failed on the baseline too"
			}
		}
		if e.GetIncomplete() && verdict != harm.Idle {
			e.Result = failed
		}
	}
	if legacy := l.state.GetSuspension(); legacy != "" { // only the user ends it
		standing.Suspension, standing.HasLeeway = legacy, false
	}
	return standing, changed
}

func (l *ledger) attempt(e *karasuv1.TunedRun) *harm.Attempt {
	return &harm.Attempt{
		Tuning: jobs.TuningOf(e), Result: l.resultOf(e), Verdict: harm.Verdict(e.GetVerdict()),
		Configuration: jobs.Configuration(e.GetConfiguration()), Seconds: e.GetRuntimeSeconds(), InputBytes: e.GetInputBytes(),
		Baseline: e.GetOnBaseline(), Trial: e.GetState() == stateTrial,
		Incomplete: e.GetIncomplete(), Start: jobs.Start(e),
	}
}

// examine records whether an entry is overdue or incomplete, or has missed its target. run may be nil.
func (l *ledger) examine(e *karasuv1.TunedRun, run *history.Run) {
	if e.GetResult() == running && l.overdue(e, reportDelay) {
		e.Result, e.Overdue, e.Note = unknown, true, "no result was reported"
	}
	examined := run != nil && (run.Logged() || !e.GetImported())
	if examined && (run.Verdict == history.Incomplete) != e.GetIncomplete() {
		e.Incomplete, e.Result, e.Note = !e.GetIncomplete(), succeeded, ""
		if e.GetIncomplete() {
			e.Note = incompleteNote
		}
	}
	if e.GetTargetSeconds() > 0 {
		e.MissedDeadline = wallSeconds(e) > e.GetTargetSeconds()
	}
}

func (l *ledger) resultOf(e *karasuv1.TunedRun) harm.Result {
	switch result := e.GetResult(); {
	case result == running:
		return harm.Running
	case result == succeeded || e.GetIncomplete():
		return harm.Succeeded
	case result == unknown && !e.GetKilled() && !e.GetOverdue() && !l.overdue(e, resultWait):
		return harm.Submitted
	case result == unknown || result == cancelled:
		return harm.Stopped
	}
	return harm.Failed
}

func (l *ledger) overdue(e *karasuv1.TunedRun, grace time.Duration) bool {
	deadline := e.GetTargetSeconds()
	if deadline == 0 { // the default deadline grows with the input
		for i := range l.runs {
			deadline = max(deadline, scaling.MaxSlowdown*l.runs[i].RuntimeSeconds)
		}
	}
	return l.advisor.Now().Sub(jobs.Start(e)) > cmp.Or(duration(deadline), resultWait)+grace
}
