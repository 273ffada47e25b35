package forecast

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// widenIfStale covers a tuned job whose work has changed since it last ran on an anchor. The job model moves
// all sizes alike, whereas parallel work affects small ones more and large ones less.
func (f *Forecaster) widenIfStale(a *anchor, e scaling.Estimate) scaling.Estimate {
	j := f.job
	if j.Logged() || !j.Tuned() || !a.stale() || a.on == j.Current() {
		return e
	}
	now := f.nearest(j.Current())
	encloses := func(other *anchor) bool {
		isFurther := cluster.Smaller(other.on, a.on) == cluster.Smaller(a.on, now.on)
		return other.on.MachineType == a.on.MachineType && other != now && isFurther && !other.stale()
	}
	if slices.ContainsFunc(f.anchors, encloses) {
		return e
	}
	former := 1 / a.adjustment()
	linearSeconds := now.seconds * j.Cores(now.on) / j.Cores(a.on)
	ifParallel := former*a.seconds + (1-former)*linearSeconds
	factor := max(ifParallel, min(now.seconds, linearSeconds, a.seconds)) / a.seconds
	e.Low *= min(1, factor)
	e.High *= max(1, factor)
	return e
}

// limitStaleAnchors keeps the sizes of a tuned, compute-bound job from slowing down by more than its input has grown,
// until they have run with that input. The job model may blame the input for a new size that is no faster.
func (f *Forecaster) limitStaleAnchors() {
	j := f.job
	if !j.Tuned() || j.Logged() || f.known.Framework.Style != model.ComputeBound {
		return
	}
	for _, a := range f.anchors {
		if calc.All(a.runs, func(r *history.Run) bool { return r.Input() > 0 && params.SameInput*r.Input() < j.Input() }) {
			proportional := func(r *history.Run) float64 { return r.RuntimeSeconds * j.ChangeSince(r) * j.Input() / r.Input() }
			a.seconds = min(a.seconds, calc.Median(a.runs, proportional))
		}
	}
}

// MayBeOutdated reports whether a forecast is based on a size that has not run since the job seemed to slow down.
func (f *Forecaster) MayBeOutdated(c model.Configuration) bool {
	return f.job.MayHaveSlowedSince(f.nearest(c).on)
}

// IsStale reports whether a tried size of a job without logs has not run since the job's work changed.
func (f *Forecaster) IsStale(c model.Configuration) bool {
	return !f.job.Logged() && f.nearest(c).stale()
}

// stale reports whether all of the anchor's recent runs had clearly more or less work than the job has today.
func (a *anchor) stale() bool {
	return calc.LogDistance(a.adjustment(), 1) > math.Log(params.ClearlySlower)
}

// adjustment returns the factor, nearest to 1, by which one of those runs is adjusted to today's work.
func (a *anchor) adjustment() float64 {
	factors := calc.Map(calc.Last(a.runs, params.RecentRuns), func(r *history.Run) float64 { return r.Adjusted / r.RuntimeSeconds })
	return calc.MinBy(factors, func(factor float64) float64 { return calc.LogDistance(factor, 1) })
}
