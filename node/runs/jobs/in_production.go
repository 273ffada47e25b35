package jobs

import (
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// minHistory is the period from which runs on several sizes are taken for a job's history, and not for one benchmark.
const minHistory = 7 * 24 * time.Hour

// testFactor is how many times more core hours than a test a job's usual run needs.
const testFactor = 10

// SizeInProduction returns the size that some runs show their job to have. A benchmark shows none: its last row is
// merely the one that was measured last. Runs are a history if most of them had one size, if they repeat sizes over a week,
// or if the latest ones repeat a size on nights of their own.
func SizeInProduction(runs []model.Run) (_ model.Configuration, isKnown bool) {
	completed := history.Chronological(history.Production(history.Completed(history.Wrap(runs))))
	if len(completed) == 0 {
		return model.Configuration{}, false
	}
	runsOn, most := map[model.Configuration]int{}, 0
	for _, r := range completed {
		runsOn[r.Configuration]++
		most = max(most, runsOn[r.Configuration])
	}
	first, latest := completed[0], history.Latest(completed)
	if before := completed[:len(completed)-1]; isSmallTest(latest, before) {
		latest = history.Latest(before)
	}
	recurs := most > 1 && !first.Start.IsZero() && latest.Start.Sub(first.Start) >= minHistory
	return latest.Configuration, 2*most > len(completed) || recurs || endsWithNights(completed)
}

// endsWithNights reports whether a size recurs among the latest runs that were started at least half a day apart. The runs are oldest first.
func endsWithNights(runs []*history.Run) bool {
	seen := map[model.Configuration]bool{}
	for i := len(runs) - 1; i > 0 && runs[i].Start.Sub(runs[i-1].Start) >= 12*time.Hour; i-- {
		if seen[runs[i].Configuration] = true; seen[runs[i-1].Configuration] {
			return true
		}
	}
	return false
}

// isSmallTest reports whether a run is the first on fewer cores than the one before it, and needed under a tenth of the
// median core hours of its predecessors. Small runs come in series, so a second one is believed.
func isSmallTest(run *history.Run, before []*history.Run) bool {
	if len(before) == 0 || run.Start.IsZero() || coresRelativeTo(run, before[len(before)-1]) <= 1 {
		return false
	}
	compared, farLarger := 0, 0
	for _, r := range before {
		if cores := coresRelativeTo(run, r); cores > 0 {
			if compared++; cores*r.RuntimeSeconds > testFactor*run.RuntimeSeconds {
				farLarger++
			}
		}
	}
	return 2*farLarger > compared
}

// coresRelativeTo returns how many times a run's cores another run had, or 0 if their sizes do not show it.
func coresRelativeTo(run, other *history.Run) float64 {
	switch {
	case run.Configuration.MachineType == other.Configuration.MachineType:
		return float64(other.Configuration.ScaleOut) / float64(run.Configuration.ScaleOut)
	case run.Allocation.CPUs > 0:
		return float64(other.Allocation.CPUs) / float64(run.Allocation.CPUs)
	}
	return 0
}
