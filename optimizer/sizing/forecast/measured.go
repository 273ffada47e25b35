package forecast

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
)

// measuredSlowdown compares a configuration with that of a run, if both have completed the run's input.
func (f *Forecaster) measuredSlowdown(r *history.Run, c model.Configuration) (factor float64, found bool) {
	there, found := f.measuredOn(c).median(r.Input())
	if !found {
		return 0, false
	}
	here, found := f.measuredOn(r.Configuration).median(r.Input())
	if !found {
		return 0, false
	}
	return there / here, true
}

// measurements are the completed runs on one configuration whose input is known. A backtest asks them about
// each replayed run for every candidate, so they are sorted by input, and they keep their answers.
type measurements struct {
	runs []*history.Run
	// seconds has [facts.Job.SecondsToday] of each run.
	seconds []float64
	// medians are by input.
	medians map[float64]float64
}

func (f *Forecaster) measuredOn(c model.Configuration) *measurements {
	if f.measured[c] == nil {
		f.measured[c] = newMeasurements(f.job, c)
	}
	return f.measured[c]
}

func newMeasurements(j *facts.Job, c model.Configuration) *measurements {
	runs := calc.Filter(j.On(c), func(r *history.Run) bool { return r.Completed() && r.Input() > 0 })
	slices.SortFunc(runs, func(a, b *history.Run) int { return cmp.Compare(a.Input(), b.Input()) })
	return &measurements{runs: runs, seconds: calc.Map(runs, j.SecondsToday), medians: map[float64]float64{}}
}

// median returns the typical runtime of the runs that had about an input.
func (m *measurements) median(input float64) (seconds float64, found bool) {
	if seconds, isKnown := m.medians[input]; isKnown {
		return seconds, true
	}
	// A run's side is -1 if its input is smaller, 0 if it is about the same, and 1 if it is larger.
	bySide := func(r *history.Run, side int) int {
		if r.HadInput(input) {
			return -side
		}
		return cmp.Compare(r.Input(), input) - side
	}
	first, _ := slices.BinarySearchFunc(m.runs, 0, bySide)
	end, _ := slices.BinarySearchFunc(m.runs, 1, bySide)
	if first == end {
		return 0, false
	}
	m.medians[input] = stats.Median(m.seconds[first:end])
	return m.medians[input], true
}
