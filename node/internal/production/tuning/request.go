package tuning

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/internal/production/usage"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func (l *ledger) ranOnSlurm() bool {
	return slices.ContainsFunc(l.status.GetHistory(), func(e *karasuv1.TunedRun) bool { return e.GetUsage() != nil })
}

// withLargestRequests returns a run's usage, which may be nil, with the largest requests of all runs and trials so far.
// The advice can then rise to those after the job has changed its size or version, and after its old runs have been dropped.
func (l *ledger) withLargestRequests(reported *karasuv1.ResourceUsage) *karasuv1.ResourceUsage {
	if reported == nil {
		return nil
	}
	all := append(slices.Clone(l.terms.GetUsages()), reported)
	for _, e := range l.status.GetHistory() {
		if e.GetUsage() != nil {
			all = append(all, e.GetUsage())
		}
	}
	stored := proto.CloneOf(reported)
	stored.LargestScriptMib, stored.LargestScriptSeconds = usage.LargestRequests(all)
	return stored
}

// requestAdvice is based on the runs of the job's present version on its latest size and on its own, to which it may return.
// The trials of its search on those sizes count too. It is nil if Slurm has measured none of them.
func (l *ledger) requestAdvice() *karasuv1.RequestAdvice {
	measured := slices.DeleteFunc(slices.Clone(l.status.GetHistory()), func(e *karasuv1.TunedRun) bool {
		return e.GetUsage() == nil || l.isOfEarlierWork(e)
	})
	trials := l.terms.GetUsages()
	if len(measured) == 0 {
		return usage.Advise(trials)
	}
	latest, own := measured[len(measured)-1].GetConfiguration(), l.ownSize()
	var runs []*karasuv1.ResourceUsage
	for _, e := range measured {
		size := e.GetConfiguration()
		if ranAsWritten := size == nil || proto.Equal(size, own); ranAsWritten || proto.Equal(size, latest) {
			runs = append(runs, e.GetUsage())
		}
	}
	if l.hasNewTrial() {
		return usage.Advise(slices.Concat(runs, trials))
	}
	return usage.Advise(slices.Concat(trials, runs))
}
