package rules

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/backtest"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/finding"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// backtest rules out a size that makes a punctual run late, or a late run much later.
func (k *Checker) backtest(c model.Configuration) string {
	harmed := seq.Filter(k.tester.Replay(c), func(r backtest.Replayed) bool { return k.harms(c, r) })
	if len(harmed) == 0 {
		return ""
	}
	worst := seq.MinBy(harmed, func(r backtest.Replayed) float64 { return r.Limit / r.High })
	if worst.Late() {
		return fmt.Sprintf("%s would take %s; the limit is %s", worst.Run.Name(), finding.Seconds(worst.Seconds), finding.Seconds(worst.Limit))
	}
	return fmt.Sprintf("%s could take up to %s; the limit is %s", worst.Run.Name(), finding.Seconds(worst.High), finding.Seconds(worst.Limit))
}

func (k *Checker) harms(c model.Configuration, r backtest.Replayed) bool {
	j := k.job
	punctual := min(r.Unchanged, j.SecondsToday(r.Run)) <= r.Limit
	if c == j.Own() { // it harms a peak that met a requested deadline on another size
		peak := j.Deadline > 0 && !j.Similar(r.Run)
		return peak && punctual && r.Late()
	}
	if k.lateByAccident(r.Run) {
		return false
	}
	// A peak that tuning made late has never been measured on the baseline, where it may be in time.
	mayBePunctual := punctual || r.Run.Chosen && cluster.Smaller(c, j.Own())
	endangered := r.High > r.Limit && (r.Late() || r.Seconds > r.Unchanged)
	muchLater := r.Late() && r.Seconds > params.MaxExtraLateness*r.Unchanged
	return mayBePunctual && endangered || muchLater
}

// lateByAccident reports whether a run with the usual input was late on a chosen size for a reason
// that says nothing about others: a cliff, for which that size is rejected, or a single slow day.
func (k *Checker) lateByAccident(r *history.Run) bool {
	lateWithUsualInput := func(r *history.Run) bool {
		usualInput := r.Input() > 0 && r.Input() <= params.MaxInputGrowth*r.Expected.InputBytes
		return r.Chosen && r.Late && usualInput
	}
	if !lateWithUsualInput(r) {
		return false
	}
	rejected := func(r *history.Run) bool { return k.failures(r.Configuration) != "" }
	slowDays := seq.Count(k.job.Cases, func(r *history.Run) bool { return lateWithUsualInput(r) && !rejected(r) })
	return rejected(r) || slowDays == 1
}
