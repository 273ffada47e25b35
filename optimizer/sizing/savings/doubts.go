package savings

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// widenForUnseenInput covers runs with far more input than the baseline has ever had. There, it might have
// taken longer in proportion to that input.
func widenForUnseenInput(j *facts.Job, all map[*history.Run]Comparison) {
	largest := calc.MinBy(history.Completed(j.On(j.Own())), func(r *history.Run) float64 { return -r.Input() })
	for r, c := range all {
		growth := calc.Ratio(r.Input(), largest.Input())
		hasNoControls := growth > params.SameInput && j.Grows(r.Configuration)
		if isUnseen := growth > params.MaxInputGrowth || hasNoControls; !isUnseen || c.Seconds == 0 {
			continue
		}
		proportional := growth * largest.RuntimeSeconds
		c.Margin = max(c.Margin, proportional/c.Seconds-1, calc.Z95*params.InputSlopeSD*math.Log(growth))
		all[r] = c
	}
}

// widenForRareInput covers the runs on smaller sizes whose input the baseline has had at most once. Its effect
// there is mostly inferred from those sizes, on which it is stronger.
func widenForRareInput(j *facts.Job, all map[*history.Run]Comparison) {
	controls := calc.Last(history.Completed(j.On(j.Own())), params.SampledRuns)
	for r, c := range all {
		if r.Logged() || r.Input() == 0 || !j.Shrinks(r.Configuration) {
			continue
		}
		distances := calc.Map(controls, func(control *history.Run) float64 { return calc.LogDistance(control.Input(), r.Input()) })
		slices.Sort(distances)
		distance := slices.Max(calc.First(distances, params.MinRepeats))
		c.Margin = math.Hypot(c.Margin, calc.Z95*params.InputSlopeSD*distance)
		all[r] = c
	}
}

func enlargedForTarget(j *facts.Job, r *history.Run) bool {
	return r.Deadline > 0 && j.Grows(r.Configuration)
}

// widenForLateBaseline covers the runs that replaced a late baseline. They have no control runs beside them,
// so the baseline may as well have taken what was expected of it then, or what its last run before took.
// Any time beyond their forecasts may have been new parallel work, which would have slowed the baseline most.
func widenForLateBaseline(j *facts.Job, all map[*history.Run]Comparison) {
	var control *history.Run
	var since overruns
	for _, r := range j.Finished() {
		if r.Configuration == j.Own() {
			control, since = r, nil
		}
		if !enlargedForTarget(j, r) || control == nil {
			continue
		}
		possible := r.Expected.BaselineSeconds
		if control.Late && r.Covers(control.Input()) {
			possible = max(possible, control.RuntimeSeconds)
		}
		if cores := j.Cores(r.Configuration); r.OnlyRuntimeKnown() {
			since = since.with(r, cores)
			withNewWork := control.RuntimeSeconds + since.coreSecondsUpTo(cores)/j.Cores(j.Own())
			linear := r.RuntimeSeconds * cores / j.Cores(j.Own())
			possible = max(possible, min(withNewWork, linear))
		}
		if c := all[r]; c.Usual != 0 && possible > r.Deadline {
			c.Margin = max(c.Margin, possible/c.Usual-1)
			all[r] = c
		}
	}
}

// overrun compares the latest run on a size with its first forecast.
type overrun struct{ cores, forecastSeconds, latestSeconds float64 }

type overruns []overrun

func (all overruns) with(r *history.Run, cores float64) overruns {
	i := slices.IndexFunc(all, func(o overrun) bool { return o.cores == cores })
	if i < 0 {
		return append(all, overrun{cores, cmp.Or(r.Expected.Seconds, r.RuntimeSeconds), r.RuntimeSeconds})
	}
	all[i].latestSeconds = r.RuntimeSeconds
	return all
}

// coreSecondsUpTo omits larger sizes, which the job may have left because it does not scale that far.
func (all overruns) coreSecondsUpTo(cores float64) (sum float64) {
	for _, o := range all {
		if o.cores <= cores {
			sum += o.cores * max(0, o.latestSeconds-o.forecastSeconds)
		}
	}
	return sum
}

// markUnchecked covers the runs that await a control run, and the larger sizes of a job that left its baseline after an
// unexplained slowdown or slow runs. A late baseline gets no control runs, and a new size does not show when the slowdown ends.
func markUnchecked(j *facts.Job, all map[*history.Run]Comparison) {
	controls, awaiting := history.Completed(j.On(j.Own())), j.Unchecked()
	latest := controls[len(controls)-1]
	hadSlowedDown := slices.ContainsFunc(j.Changes(), func(c job.Change) bool { return c.Factor > 1 && !latest.Start.Before(c.Start) })
	for r, c := range all {
		replacedSlowBaseline := hadSlowedDown && enlargedForTarget(j, r) && r.Start.After(latest.Start)
		wasFarFaster := func(control *history.Run) bool {
			return control.Covers(r.Input()) && params.OrdinarySlowdown*control.RuntimeSeconds < c.Usual
		}
		mayHaveBeenUnlucky := enlargedForTarget(j, r) && slices.ContainsFunc(calc.Last(controls, params.RecentRuns), wasFarFaster)
		c.Unchecked = c.Unchecked || replacedSlowBaseline || mayHaveBeenUnlucky || slices.Contains(awaiting, r)
		all[r] = c
	}
}
