package tuning

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const crashNote = "its output ends with signs of a crash"

func (l *ledger) production() handover.Production { return l.status.GetHistory() }

func (l *ledger) isOnResult(e *karasuv1.TunedRun) bool {
	return l.state.GetBaselineFromSearch() && e.GetOnBaseline() && e.GetGeneration() == l.state.GetGeneration()
}

// isOnProbation reports whether the job returns to its own size if a run is lost.
func (l *ledger) isOnProbation(e *karasuv1.TunedRun) bool {
	if !l.isOnResult(e) {
		return false
	}
	own, _ := l.facts(l.state.GetSettings(), change{}).Fallback()
	if own == nil || proto.Equal(own, l.status.GetBaseline()) {
		return false
	}
	wasShrunk := cluster.Smaller(jobs.Configuration(e.GetConfiguration()), jobs.Configuration(own))
	return l.production().Condemns(e, wasShrunk)
}

// discountCrash keeps a run that only seems to have succeeded from ending a probation, and from being stored.
func (l *ledger) discountCrash(e *karasuv1.TunedRun) {
	if e.GetResult() == succeeded && l.production().ShowsCrash(e) && l.isOnProbation(e) {
		e.Result, e.Note = excused, crashNote
	}
}

// enforceProbation returns the job to its own size once a run on probation is lost, or Slurm has rejected its result.
func (l *ledger) enforceProbation() {
	hasSucceededSince := false
	for _, e := range slices.Backward(l.status.GetHistory()) {
		hasSucceededSince = hasSucceededSince || e.GetOnBaseline() && e.GetResult() == succeeded
		// Several inputs may run at once, so a Slurm job can be killed after a later one has succeeded.
		isOpen := !hasSucceededSince || e.GetUsage() != nil && handover.WasKilled(e)
		isRejected := l.isOnResult(e) && l.wasRejectedForItsSize(e)
		if isOpen && (isRejected || l.production().IsLost(e) && l.isOnProbation(e)) {
			f := l.facts(l.state.GetSettings(), change{})
			f.IsCondemned, e.FailedProbation = true, true
			l.setBaseline(handover.Decide(f))
			if isRejected { // a pinned job only gets here if Slurm has rejected its pin too
				l.status.Pin = nil
			}
			return
		}
	}
}

// failedProbation returns the run because of which the job has its present baseline, or nil.
func (l *ledger) failedProbation() *karasuv1.TunedRun {
	if l.statesSize() {
		return nil
	}
	for _, e := range l.status.GetHistory() {
		if e.GetFailedProbation() && e.GetGeneration()+1 == l.state.GetGeneration() {
			return e
		}
	}
	return nil
}

// describeProbation returns a clause for the reason of a decision, with its separator, or "".
func (l *ledger) describeProbation(resume string) string {
	e := l.failedProbation()
	if e == nil || !l.production().IsLost(e) {
		return ""
	}
	size := "its own size again"
	isNamed := l.state.GetSettings().GetBaseline() != nil || proto.Equal(l.terms.GetBaseline(), l.status.GetBaseline())
	if !isNamed {
		size = "a larger size that has worked"
	}
	fate := "lost"
	if e.GetNotStarted() {
		fate = "refused by Slurm"
	}
	return fmt.Sprintf("; the job has %s, because a run on its search's result, %s, was %s; if the size was not the cause, use %s",
		size, report.Configuration(e.GetConfiguration()), fate, resume)
}

// reopenProbation returns a resumed job to its search's result at once, so that its status names the size of its next run.
func (l *ledger) reopenProbation(ctx context.Context) error {
	if l.failedProbation() == nil {
		return nil
	}
	return l.anticipate(ctx)
}
