package savings

import (
	"maps"
	"slices"

	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// neighbours is the number of runs on either side of a run that show the job as it was then.
const neighbours = 2

// boundByControls checks the comparisons of smaller sizes against the control runs around them. The job model
// assumes that the baseline changes as much as those sizes do, although small ones change most. A comparison
// above those runs is lowered, and in either direction its range covers the difference.
func boundByControls(j *facts.Job, all map[*history.Run]Comparison) {
	baseline := j.Own()
	isControl := func(r *history.Run) bool { return r.Configuration == baseline }
	bounded := map[*history.Run]Comparison{}
	for _, runs := range splitAtLateRuns(history.Completed(j.Counted)) {
		for i, r := range runs {
			c := all[r]
			if !r.OnlyRuntimeKnown() || !j.Shrinks(r.Configuration) || c.BaselineRuns == 0 {
				continue
			}
			measured := calc.Map(around(runs, i, isControl), func(control *history.Run) float64 { return control.RuntimeSeconds })
			if len(measured) == 0 {
				c.Unchecked = true
				bounded[r] = c
				continue
			}
			// The median removes the run's own luck, which the baseline would have had too.
			isComparedOnSize := func(other *history.Run) bool { return other.Configuration == r.Configuration && all[other].Seconds > 0 }
			sameSize := around(runs, i, isComparedOnSize)
			modelled := calc.Median(append(sameSize, r), func(other *history.Run) float64 { return all[other].Seconds })
			bounded[r] = c.within(slices.Min(measured)/modelled, slices.Max(measured)/modelled)
		}
	}
	maps.Copy(all, bounded)
}

// within returns the comparison for control runs that took from low to high times as long as it assumes.
func (c Comparison) within(low, high float64) Comparison {
	if high*params.ControlTolerance < 1 {
		c.Seconds *= high
	}
	c.Margin = max(c.Margin, low-1, 1/high-1)
	if mayHaveSpedUp := low*params.ClearlySlower < min(1, high); mayHaveSpedUp {
		c.Margin = max(c.Margin, 1-low/min(1, high))
	}
	return c
}

// splitAtLateRuns begins a new series at each late run on a chosen size, since the job may have changed there.
func splitAtLateRuns(runs []*history.Run) (series [][]*history.Run) {
	first := 0
	for i, r := range runs {
		if r.Chosen && r.Late {
			series, first = append(series, runs[first:i]), i
		}
	}
	return append(series, runs[first:])
}

// around returns the nearest matching runs on either side of an index.
func around(runs []*history.Run, at int, matches func(*history.Run) bool) (out []*history.Run) {
	for _, step := range []int{-1, 1} {
		limit := len(out) + neighbours
		for i := at + step; i >= 0 && i < len(runs) && len(out) < limit; i += step {
			if matches(runs[i]) {
				out = append(out, runs[i])
			}
		}
	}
	return out
}

// raiseToTimeout covers the runs on larger sizes that follow a timeout of the baseline, and are long enough to have had as
// much work. The baseline would have taken between that time and what linear scaling implies, which supports no saving.
func raiseToTimeout(j *facts.Job, all map[*history.Run]Comparison) {
	var control *history.Run
	for _, r := range j.Counted {
		if r.Configuration == j.Own() {
			control = r
		}
		if control == nil || !control.OutOfTime || !j.Grows(r.Configuration) {
			continue
		}
		stop, linear := control.RuntimeSeconds, r.RuntimeSeconds*j.Cores(r.Configuration)/j.Cores(j.Own())
		if c := all[r]; c.Seconds > 0 && c.Seconds < stop && stop < linear {
			c.Seconds, c.Margin, c.Unchecked = stop, linear/stop-1, true
			all[r] = c
		}
	}
}
