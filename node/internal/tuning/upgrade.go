package tuning

import (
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
