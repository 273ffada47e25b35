// Package backtest replays a job's stored runs on another configuration.
package backtest

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Replayed is a stored run on another configuration. Times are in seconds.
type Replayed struct {
	Run *history.Run
	// Seconds is its predicted runtime, and High a cautious one.
	Seconds, High float64
	// Limit is its deadline, and Unchanged its runtime on the job's own configuration.
	Limit, Unchanged float64
}

// Late reports whether the run would miss its deadline.
func (r Replayed) Late() bool { return r.Seconds > r.Limit }

// LateAnyway reports whether it does so without the change too.
func (r Replayed) LateAnyway() bool { return r.Late() && r.Unchanged > r.Limit }

// Tester replays the runs of one job. It is not safe for concurrent use.
type Tester struct {
	job       *facts.Job
	forecasts *forecast.Forecaster
	sample    []*history.Run
	replays   map[model.Configuration][]Replayed
}

// New returns a tester. A job that is not in production has no runs to replay.
func New(j *facts.Job, forecasts *forecast.Forecaster) *Tester {
	t := &Tester{job: j, forecasts: forecasts, replays: map[model.Configuration][]Replayed{}}
	if j.InProduction() {
		t.sample = history.Sample(j.Cases)
	}
	return t
}

// Sample returns the runs that are replayed, oldest first.
func (t *Tester) Sample() []*history.Run { return t.sample }

// Replay returns the sampled runs on a configuration, oldest first. The result is read-only.
func (t *Tester) Replay(c model.Configuration) []Replayed {
	if out, known := t.replays[c]; known || len(t.sample) == 0 {
		return out
	}
	j, fastest, trend := t.job, t.forecasts.Fastest(), t.trendMargin()
	t.replays[c] = calc.Map(t.sample, func(r *history.Run) Replayed {
		today, limit := j.SecondsToday(r), j.ApplicationSeconds()
		factor, margin := t.forecasts.Slowdown(r, c)
		own, _ := t.forecasts.Slowdown(r, j.Own())
		if j.Deadline == 0 {
			best, _ := t.forecasts.Slowdown(r, fastest)
			limit = today * max(scaling.MaxSlowdown*best, own*math.Exp(scaling.Noise))
		}
		// A size that hardly changes a run cannot be very wrong about it.
		margin = min(margin, math.Exp(2*calc.LogDistance(factor, 1)))
		return Replayed{Run: r, Seconds: today * factor, High: today * factor * max(trend, margin), Limit: limit, Unchanged: today * own}
	})
	return t.replays[c]
}

// trendMargin allows for the next run being the largest yet, if the input keeps growing.
func (t *Tester) trendMargin() float64 {
	runs := calc.Last(t.job.Cases, params.TrendRuns)
	third := len(runs) / 3
	if t.job.Deadline == 0 || t.job.InputBytes > 0 || third < params.ConfirmingStreak {
		return 1
	}
	input := func(runs []*history.Run) float64 { return calc.Median(runs, (*history.Run).Input) }
	early, middle, late := input(runs[:third]), input(runs[third:2*third]), input(runs[2*third:])
	if min(calc.Ratio(middle, early), calc.Ratio(late, middle)) > params.TrendGrowth {
		return params.PeakMargin
	}
	return 1
}

// Punctuality is the share of stored runs that would meet a requested deadline.
func (t *Tester) Punctuality(c model.Configuration) float64 {
	if t.job.Deadline == 0 || len(t.sample) < params.MinBacktestRuns {
		return 1
	}
	replayed := t.Replay(c)
	late := calc.Count(replayed, Replayed.Late)
	if late > 0 && len(t.sample) < len(t.job.Cases) {
		late += t.lateOutsideSample(c, replayed)
	}
	return 1 - float64(late)/float64(len(t.job.Cases)+1)
}

// lateOutsideSample counts the late runs among those that the sample omits. It has each day's
// heaviest run, so there are none unless it has a late one. Each omitted run is judged like the
// sampled run on its configuration that is nearest in runtime.
func (t *Tester) lateOutsideSample(c model.Configuration, replayed []Replayed) (late int) {
	j, sampled, on := t.job, map[*history.Run]bool{}, map[model.Configuration][]Replayed{}
	for _, r := range replayed {
		sampled[r.Run] = true
		on[r.Run.Configuration] = append(on[r.Run.Configuration], r)
	}
	for _, there := range on {
		slices.SortFunc(there, func(a, b Replayed) int { return cmp.Compare(a.Run.RuntimeSeconds, b.Run.RuntimeSeconds) })
	}
	for _, r := range j.Cases {
		if sampled[r] {
			continue
		}
		var factor float64
		if there := on[r.Configuration]; len(there) > 0 {
			like := nearestInRuntime(there, r.RuntimeSeconds)
			factor = like.Seconds / j.SecondsToday(like.Run)
		} else {
			factor, _ = t.forecasts.Slowdown(r, c)
		}
		if factor*j.SecondsToday(r) > j.ApplicationSeconds() {
			late++
		}
	}
	return late
}

func nearestInRuntime(sorted []Replayed, seconds float64) Replayed {
	i, _ := slices.BinarySearchFunc(sorted, seconds, func(r Replayed, seconds float64) int { return cmp.Compare(r.Run.RuntimeSeconds, seconds) })
	neighbours := sorted[max(i-1, 0):min(i+1, len(sorted))]
	return calc.MinBy(neighbours, func(r Replayed) float64 { return math.Abs(r.Run.RuntimeSeconds - seconds) })
}
