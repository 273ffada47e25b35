package tuning

import (
	"cmp"
	"strings"

	"github.com/karasu-project/karasu/node/internal/sizing/harm"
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
