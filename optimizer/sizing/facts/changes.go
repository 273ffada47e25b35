package facts

import (
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Changed returns when the job's runtime last changed; zero is never.
func (j *Job) Changed() (at time.Time) {
	for _, c := range j.Changes() {
		at = c.Start
	}
	return at
}

// Reopened returns when the job's runtime or its baseline last changed.
func (j *Job) Reopened() time.Time {
	return slices.MaxFunc([]time.Time{j.Changed(), j.History.Since}, time.Time.Compare)
}

// ChangeSince returns the factor by which the job's runtime has changed since a run. A slow period
// that has ended may return, as at a month end, so its runs are not scaled down.
func (j *Job) ChangeSince(r *history.Run) float64 {
	then, fastestBefore, now := 1.0, 1.0, 1.0
	for _, c := range j.Changes() {
		now *= c.Factor
		if !r.Start.Before(c.Start) {
			then, fastestBefore = now, min(fastestBefore, now)
		}
	}
	return now / min(then, max(fastestBefore, now))
}

// WithPresentWork returns those of a tuned job's runs that follow its last large change and had about its input, or
// else all of them. The job model adjusts all sizes alike, so one such run says more about its size than many others.
func (j *Job) WithPresentWork(runs []*history.Run) []*history.Run {
	if !j.Tuned() || j.Logged() {
		return runs
	}
	hadInput := func(r *history.Run) bool {
		return calc.LogDistance(r.Input(), j.Input()) <= math.Log(params.OrdinarySlowdown)
	}
	if withInput := calc.Filter(runs, hadInput); len(withInput) > 0 {
		runs = withInput
	}
	for _, c := range slices.Backward(j.Changes()) {
		isLarge := calc.LogDistance(c.Factor, 1) > math.Log(params.OrdinarySlowdown)
		since := calc.Filter(runs, func(r *history.Run) bool { return !r.Start.Before(c.Start) })
		if isLarge && len(since) > 0 {
			return since
		}
	}
	return runs
}

// Outdates reports whether the job's runtime has changed by more than noise since a run of any class.
func (j *Job) Outdates(r *history.Run) bool {
	return calc.LogDistance(j.ChangeSince(r), 1) > math.Log(params.OrdinarySlowdown)
}

// excludeFromLighterTimes excludes the successes on chosen sizes from times at which the job had clearly less
// to do, such as a holiday, and reports whether there were any. Without input sizes, the job model scales
// all sizes alike, although small ones slow down most.
func (j *Job) excludeFromLighterTimes() bool {
	if j.Input() > 0 || j.Logged() {
		return false
	}
	lighter := calc.Filter(j.Counted, func(r *history.Run) bool {
		if showsSizeOfOnset := r.Configuration == j.onsets.latest().size; showsSizeOfOnset || !r.Completed() {
			return false
		}
		punctualWithLessWork := r.Chosen && !r.Late && j.ChangeSince(r) > params.OrdinarySlowdown
		return punctualWithLessWork || j.superseded(r)
	})
	history.Exclude(history.Outdated, lighter...)
	j.Counted = history.With(j.Counted, history.Counts)
	return len(lighter) > 0
}

// SecondsToday returns the runtime that a run would have now, on its own configuration.
func (j *Job) SecondsToday(r *history.Run) float64 {
	if j.DescribesRun() {
		return r.Adjusted
	}
	return r.RuntimeSeconds * j.ChangeSince(r)
}

// LateFactor is the multiple of the baseline's usual runtime from which a run without a target is
// late on a configuration. The default slowdown compares sizes on the same day, so a single run is
// allowed its noise. Until a size is confirmed, only unusual noise is allowed for.
func (j *Job) LateFactor(c model.Configuration) float64 {
	noise := j.Noise()
	if !j.Proven(c) || j.Tried(c) < params.ConfirmingRuns {
		noise = calc.Excess(noise, params.UsualNoise)
	}
	return min(params.MaxLateFactor, scaling.MaxSlowdown*math.Exp(noise))
}

// warmed limits a tuned job's first runtime to that of its next baseline runs. Trials follow
// at once, so the job model would take a cold cache or a backlog for their effect.
func warmed(runs []model.Run, baseline model.Configuration) []model.Run {
	trialFollowedFirstRun := len(runs) > 1 && runs[0].Configuration == baseline && runs[1].Configuration != baseline
	if !trialFollowedFirstRun {
		return runs
	}
	first := &runs[0]
	controls := calc.Filter(runs[1:], func(r model.Run) bool { return r.Configuration == baseline && r.Outcome == model.OK })
	limit := 0.0
	for _, r := range calc.First(controls, params.MinBaselineRuns-1) {
		limit = max(limit, r.RuntimeSeconds*max(1, calc.Ratio(first.Workload.InputBytes, r.Workload.InputBytes)))
	}
	if limit > 0 && limit < params.SurprisingSpeed*first.RuntimeSeconds {
		first.RuntimeSeconds = limit
	}
	return runs
}

// HasBecomeFaster reports whether the latest change of the job's runtime was a decrease.
func (j *Job) HasBecomeFaster() bool {
	changes := j.Changes()
	return len(changes) > 0 && changes[len(changes)-1].Factor < 1
}

// MayHaveBecomeFaster reports whether one of the latest tuned runs was surprisingly fast on a measured size,
// and too few have followed to confirm a change.
func (j *Job) MayHaveBecomeFaster() bool {
	latest := calc.Last(history.Completed(j.Counted), params.ConfirmingStreak-1)
	wasFast := func(r *history.Run) bool {
		wasMeasured := j.On(r.Configuration)[0] != r
		return wasMeasured && r.Surprise() < params.SurprisingSpeed && !r.Start.Before(j.Changed())
	}
	sameWork := func(r *history.Run) bool { return !r.Late && r.HadInput(j.Input()) }
	return slices.ContainsFunc(latest, wasFast) && calc.All(latest, sameWork)
}

// MayHaveSlowedSince reports whether a size last ran before another one was late and slower than ever, and has not
// shown that slowdown itself. Too few runs may have followed on measured sizes to confirm a change.
func (j *Job) MayHaveSlowedSince(c model.Configuration) bool {
	last := history.Latest(j.On(c))
	if len(j.On(c)) == 0 || unexpectedlyLate(last) {
		return false
	}
	for i, r := range slices.Backward(j.Counted) {
		if r.Configuration == c {
			break
		}
		if unexpectedlyLate(r) && lateAndSlowerThanEver(r, j.Counted[:i]) {
			return j.ChangeSince(last) == j.ChangeSince(r)
		}
	}
	return false
}
