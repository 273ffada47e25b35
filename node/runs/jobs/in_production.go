package jobs

import (
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// minHistory is the period from which runs on several sizes are taken for a job's history, and not for one benchmark.
const minHistory = 7 * 24 * time.Hour

// SizeInProduction returns the size that some runs show their job to have. A benchmark shows none: its last row is
// merely the one that was measured last. Runs are a history if most of them had one size, or if they repeat sizes over a week.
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
	first, latest := completed[0], history.History{Runs: completed}.Latest()
	recurs := most > 1 && !first.Start.IsZero() && latest.Start.Sub(first.Start) >= minHistory
	return latest.Configuration, 2*most > len(completed) || recurs
}
