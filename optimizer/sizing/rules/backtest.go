package rules

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/backtest"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// backtest rules out a size that makes a punctual run late, or a late run much later. Runs that were slow
// by chance do so only if there are too many.
func (k *Checker) backtest(c model.Configuration) string {
	if k.hasNoDefaultLimit() {
		return ""
	}
	harmed := calc.Filter(k.tester.Replay(c), func(r backtest.Replayed) bool { return k.harms(c, r) })
	byChance := func(r backtest.Replayed) bool { return k.slowByChance(r.Run) }
	if certain := calc.Filter(harmed, func(r backtest.Replayed) bool { return !byChance(r) }); len(certain) > 0 {
		return describeWorst(certain)
	}
	// A slow run that the job's own size would have missed too is no reason for either size.
	missed := calc.Filter(harmed, func(r backtest.Replayed) bool { return r.Late() && !r.LateAnyway() })
	if len(missed) == 0 || expectedMisses(len(missed), len(k.job.Cases)) <= params.ToleratedMisses {
		return ""
	}
	return fmt.Sprintf("%d of %d runs were slow enough to be late on it; %s", len(missed), len(k.job.Cases), describeWorst(missed))
}

// expectedMisses returns the number of misses in [params.HarmWindow] runs. Its prior is one miss in as many runs.
func expectedMisses(missed, runs int) float64 {
	return params.HarmWindow * float64(missed+1) / float64(runs+params.HarmWindow)
}

func (k *Checker) slowByChance(r *history.Run) bool {
	return k.job.SlowByChance(r, k.forecasts.Of(r.Configuration).Seconds)
}

func describeWorst(harmed []backtest.Replayed) string {
	worst := calc.MinBy(harmed, func(r backtest.Replayed) float64 { return r.Limit / r.High })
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
	if k.lateOnRejectedSize(r.Run) {
		return false
	}
	// A peak that tuning made late has never been measured on the baseline, where it may be in time.
	mayBePunctual := punctual || r.Run.Chosen && cluster.Smaller(c, j.Own())
	endangered := r.High > r.Limit && (r.Late() || r.Seconds > r.Unchanged)
	muchLater := r.Late() && r.Seconds > params.MaxExtraLateness*r.Unchanged
	return mayBePunctual && endangered || muchLater
}

// lateOnRejectedSize reports whether a run with the usual input was late on a chosen size that is
// rejected. It may have met a cliff, which says nothing about other sizes.
func (k *Checker) lateOnRejectedSize(r *history.Run) bool {
	usualInput := r.Input() > 0 && r.Input() <= params.MaxInputGrowth*r.Expected.InputBytes
	return r.Chosen && r.Late && usualInput && k.failures(r.Configuration) != ""
}
