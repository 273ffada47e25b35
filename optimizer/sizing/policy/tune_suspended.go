package policy

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// A suspension protects a job by returning it to its baseline. This file covers the baseline that is
// no protection, because it misses the target on every run.

// suspend decides for a job that has reached the bound on harm.
func (t tuner) suspend(obstacle string) {
	d, baseline := t.decision, t.job.History.Baseline
	if obstacle == "" && t.guard.HasLeeway && t.baselineIsAlwaysLate() {
		t.leaveLateBaseline()
		if d.Configuration != baseline {
			d.Reason += "; " + t.guard.Suspension + ", but the job's own settings keep missing the target"
			return
		}
	}
	d.Incumbent = baseline
	t.run(baseline, Suspended, t.guard.Suspension)
	if obstacle == "" && !t.guard.HasLeeway && t.baselineIsAlwaysLate() {
		d.Reason += "; the job's own settings keep missing the target, and may need to be larger"
	}
}

// leaveLateBaseline chooses among the sizes that are faster than the baseline.
func (t tuner) leaveLateBaseline() {
	g, d := &t.guard, t.decision
	d.Incumbent = t.incumbent(calc.Filter(t.withinBounds(d.Candidates), t.mayStandIn), t.pricedMisses())
	isFree := !g.Paused && !g.Rerun && !g.CannotRepeat && !g.TrialPending
	if isFree {
		t.weighSizes(calc.Filter(t.trialCandidates(d.Incumbent), t.mayStandIn))
		return
	}
	t.run(d.Incumbent, search.TuningFallback, "this size has worked before")
}

// mayStandIn reports whether a suspended job may run on a size. It must be no slower than the baseline.
func (t tuner) mayStandIn(c model.Configuration) bool {
	return t.forecasts.Of(c).Seconds <= t.forecasts.Of(t.job.Own()).Seconds
}

// baselineIsAlwaysLate reports whether the baseline's latest runs all missed the target, and the next one probably would.
func (t tuner) baselineIsAlwaysLate() bool {
	return t.job.BaselineKeepsMissing() && t.usuallyLate(t.job.Own())
}

// pricedMisses counts the recent runs that make a further miss dearer, because they bring the job nearer to being kept on its baseline.
// Runs that were late anyway do so only after several futile trials, or a job that no size can help would try them all.
func (t tuner) pricedMisses() int {
	misses := t.guard.Harmed + t.guard.Excused
	if t.baselineIsAlwaysLate() && t.guard.FutileTrials < params.MaxHarmed {
		misses -= t.guard.LateAnyway
	}
	return misses
}
