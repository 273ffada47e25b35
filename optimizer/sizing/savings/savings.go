// Package savings compares the runs of a tuned job with its baseline.
package savings

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Comparison is what a completed run would have taken on the baseline.
type Comparison struct {
	// Seconds and Workers are its runtime and mean size there, and Margin half the relative width
	// of the 90% interval of their product.
	Seconds, Workers, Margin float64
	// Usual is the baseline's typical runtime for such a run, without this run's own luck.
	Usual float64
	// BaselineRuns counts the runs that it is based on. With none, Seconds is an upper bound, or 0.
	BaselineRuns int
	// Unchecked is true if the job may have changed since those runs, so that they support no saving.
	Unchecked bool
	// Final is true, and all else zero, if the run can no longer be compared. Its earlier comparison stands.
	Final bool
}

// Compare returns a comparison for each completed run of [facts.Job.All]. Runs are compared only with
// baseline runs of similar input, between the same changes of the job.
func Compare(j *facts.Job, forecasts *forecast.Forecaster) map[*history.Run]Comparison {
	if !j.Tuned() {
		return nil
	}
	out := make(map[*history.Run]Comparison, len(j.Counted))
	classes := classify(j)
	for k, members := range classes {
		compareAmong(j, forecasts, members, controlsOf(j, classes, k), out)
	}
	boundByControls(j, out)
	widenForRareInput(j, out)
	widenForUnseenInput(j, out)
	widenForLateBaseline(j, out)
	raiseToTimeout(j, out)
	markUnchecked(j, out)
	for i := range j.All {
		if r := &j.All[i]; r.Verdict.Is(history.Outdated, history.SlowDay) {
			out[r] = Comparison{Final: true}
		}
	}
	return out
}

// class is a set of comparable runs.
type class struct {
	// period counts the changes of the job before a run, and input its size in factors of four.
	period, input int
}

// classify returns indices of [facts.Job.Counted].
func classify(j *facts.Job) map[class][]int {
	changes, classes := j.Changes(), map[class][]int{}
	for i, r := range j.Counted {
		if !r.Completed() {
			continue
		}
		k := class{
			period: calc.Count(changes, func(c job.Change) bool { return !r.Start.Before(c.Start) }),
			input:  int(math.Round(math.Log2(calc.Ratio(r.Input(), j.TypicalInput())) / 2)),
		}
		classes[k] = append(classes[k], i)
	}
	return classes
}

// controlsOf returns the latest baseline runs of a class. If it has too few, it adds those of the neighbouring classes
// that had nearly the input of one of its runs, since a boundary may divide runs that are alike.
func controlsOf(j *facts.Job, classes map[class][]int, k class) []int {
	isControl := func(i int) bool { return j.Counted[i].Configuration == j.Own() }
	controls := calc.Filter(classes[k], isControl)
	if len(controls) >= params.MinBaselineRuns {
		return calc.Last(controls, params.UsualRuns)
	}
	inputs := calc.Map(classes[k], func(i int) float64 { return j.Counted[i].Input() })
	low, high := slices.Min(inputs)/params.AdjacentInput, slices.Max(inputs)*params.AdjacentInput
	adjacent := slices.Concat(classes[class{k.period, k.input - 1}], classes[class{k.period, k.input + 1}])
	for _, i := range calc.Filter(adjacent, isControl) {
		if input := j.Counted[i].Input(); low > 0 && low <= input && input <= high {
			controls = append(controls, i)
		}
	}
	slices.Sort(controls)
	return calc.Last(controls, params.UsualRuns)
}

func compareAmong(j *facts.Job, forecasts *forecast.Forecaster, members, controls []int, out map[*history.Run]Comparison) {
	const medianVariance = 1.5 // relative to that of a mean
	adjusted := j.Adjusted(calc.Median(members, func(i int) float64 { return j.Counted[i].Input() }))
	seconds := func(i int) float64 { return adjusted[i].RuntimeSeconds }
	on := map[model.Configuration][]int{}
	for _, i := range members {
		on[j.Counted[i].Configuration] = append(on[j.Counted[i].Configuration], i)
	}
	if len(controls) == 0 {
		for _, i := range members {
			r := j.Counted[i]
			factor, _ := forecasts.Slowdown(r, j.Own())
			c := Comparison{Usual: factor * r.RuntimeSeconds, Seconds: r.Expected.MaxBaselineSeconds(r.Input()), Workers: forecasts.Held(j.Own())}
			if c.Seconds > 0 && r.OnlyRuntimeKnown() { // the expectation may predate a change of the job
				c.Seconds = max(c.Seconds, c.Usual)
			}
			out[r] = c
		}
		return
	}
	baseline := baselineSeconds(calc.Map(controls, seconds))
	slowestControl := slices.Max(calc.Map(controls, seconds))
	workers := calc.Median(controls, func(i int) float64 { return j.Counted[i].MeanScaleOut() })
	baselineCores := workers * j.Cores(j.Own()) / float64(j.Own().ScaleOut)
	for _, there := range on {
		typical := calc.Median(there, seconds)
		margin := calc.Z95 * j.Noise() * math.Sqrt(medianVariance/float64(len(controls))+1/float64(len(there)))
		for _, i := range there {
			r := j.Counted[i]
			usual := r.RuntimeSeconds * baseline / seconds(i)
			// Luck would have been the same on the baseline, but not the extra time of an unusually long run.
			// If its input is unknown, that may have been parallel work, which costs the same on any size.
			ordinaryShare := min(1, params.OrdinarySlowdown*typical/seconds(i))
			total := ordinaryShare * r.RuntimeSeconds * baseline / typical
			if j.Shrinks(r.Configuration) { // bad luck counts only as far as the baseline has had it
				total = min(total, usual*slowestControl/baseline)
			}
			if r.Input() == 0 {
				cores := j.Cores(r.Configuration) * r.MeanScaleOut() / float64(r.Configuration.ScaleOut)
				total += (1 - ordinaryShare) * r.RuntimeSeconds * min(baseline/typical, cores/baselineCores)
			}
			if j.Shrinks(r.Configuration) {
				total = min(total, maxOnLargerSize(r))
			}
			out[r] = Comparison{Seconds: total, Usual: usual, Workers: workers, Margin: margin, BaselineRuns: len(controls)}
		}
	}
}

// maxOnLargerSize bounds what a run on a smaller size would have taken on the baseline. Without it,
// baseline runs that were heavier for an unknown reason would inflate the saving.
func maxOnLargerSize(r *history.Run) float64 {
	// The forecast slowdown is that of ordinary runs, and quiet ones gain less from workers.
	if r.Class == history.Quiet || r.Input() > 0 {
		return r.RuntimeSeconds
	}
	if r.Class.AtPeak() { // its added work gains at least as much from workers
		return r.RuntimeSeconds / max(1, r.Expected.Slowdown)
	}
	return r.RuntimeSeconds / max(1, r.Expected.Slowdown/params.OrdinarySlowdown)
}

// baselineSeconds is the lower median, unless the two latest runs show that the baseline has
// become faster. Both choices avoid overstating savings.
func baselineSeconds(runs []float64) float64 {
	usual := slices.Sorted(slices.Values(runs))[(len(runs)-1)/2]
	if latest := slices.Max(calc.Last(runs, 2)); latest < params.SurprisingSpeed*usual {
		return latest
	}
	return usual
}

// Measured returns the share of the own configuration's cost that a tried one saves, and whether
// that is distinguishable from noise.
func Measured(j *facts.Job, forecasts *forecast.Forecaster, c model.Configuration) (saving float64, significant bool) {
	saving = 1 - forecasts.Cost(c)/forecasts.Cost(j.Own())
	margin := calc.Z95 * math.Hypot(forecasts.MeasurementSD(c), forecasts.MeasurementSD(j.Own()))
	return saving, saving > params.MinMeasuredSaving && -math.Log1p(-saving) > margin
}

// Spent returns the net extra cost of the chosen runs since tuning was last reopened, in runs of
// the baseline. A run that did not complete replaced nothing, and is charged at least in full.
func Spent(j *facts.Job, forecasts *forecast.Forecaster) (runs float64) {
	if !j.Tuned() {
		return 0
	}
	reopened := j.Reopened()
	for i := range j.All {
		r := &j.All[i]
		if !r.Chosen || r.Forgiven || r.Start.Before(reopened) || servedOldTarget(j, forecasts, r) {
			continue
		}
		typical := forecasts.Cost(r.Configuration) / forecasts.Cost(j.Own())
		length := r.Adjusted / forecasts.Of(r.Configuration).Seconds
		if r.Completed() || r.Verdict == history.SlowDay {
			runs += typical*length - 1
		} else {
			runs += typical * max(1, length)
		}
	}
	return runs
}

// servedOldTarget reports whether a run was enlarged for a target that has since been removed, or relaxed until
// the baseline meets it. Its extra cost was the price of that target, and not of a trial.
func servedOldTarget(j *facts.Job, forecasts *forecast.Forecaster, r *history.Run) bool {
	isRelaxed := j.Deadline == 0 || j.Deadline > r.Deadline
	if !isRelaxed || !enlargedForTarget(j, r) || !r.Completed() {
		return false
	}
	baseline := forecasts.Of(j.Own())
	return r.Deadline-j.History.Overhead < baseline.High && baseline.Seconds <= j.ApplicationSeconds()
}
