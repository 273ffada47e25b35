package policy

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/harm"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
	"github.com/karasu-project/karasu/optimizer/search"
)

// A suspension protects a job by returning it to its baseline. This file covers the baseline that is
// no protection, because it misses the target on every run.

// suspend decides for a job that has reached the bound on harm.
func (t tuner) suspend(obstacle string) {
	d, baseline := t.decision, t.job.History.Baseline
	if obstacle == "" && t.guard.Leeway != harm.NoLeeway && t.baselineIsAlwaysLate() {
		t.leaveLateBaseline()
		if d.Configuration != baseline {
			d.Reason += "; " + t.guard.Suspension + ", but the job's own settings keep missing the target"
			return
		}
	}
	d.Incumbent = baseline
	t.run(baseline, Suspended, t.guard.Suspension)
}

// leaveLateBaseline chooses among the sizes that are faster than the baseline, as far as the leeway allows.
func (t tuner) leaveLateBaseline() {
	g, d := &t.guard, t.decision
	d.Incumbent = t.incumbent(seq.Filter(t.withinBounds(d.Candidates), t.mayStandIn), t.pricedMisses())
	// A job that lost its runs while it was shrunk may have no faster size yet.
	hasLostOnLargerSize := slices.ContainsFunc(t.rules.BlockingLosses(), func(r *history.Run) bool { return t.job.Grows(r.Configuration) })
	needsFirstStepUp := d.Incumbent == t.job.Own() && !hasLostOnLargerSize
	isFree := !g.Paused && !g.Rerun && !g.TrialPending
	if isFree && (g.Leeway == harm.AnySize || needsFirstStepUp) {
		t.weighSizes(seq.Filter(t.trialCandidates(d.Incumbent), t.mayStandIn))
		return
	}
	t.run(d.Incumbent, search.TuningFallback, "this size has worked before")
}

// mayStandIn reports whether a suspended job may run on a size. It must be no slower than the baseline.
// A safe size must also usually be in time, and must not have lost a recent run.
func (t tuner) mayStandIn(c model.Configuration) bool {
	own := t.job.Own()
	if c == own || t.guard.Leeway == harm.AnySize {
		return t.forecasts.Of(c).Seconds <= t.forecasts.Of(own).Seconds
	}
	hasLostRun := slices.ContainsFunc(seq.Last(t.job.On(c), params.RecentRuns), (*history.Run).LostUnderTuning)
	return !hasLostRun && !t.usuallyLate(c)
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
