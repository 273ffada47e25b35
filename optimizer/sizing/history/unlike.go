package history

import (
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
)

// MarkUnmeasured marks the runs whose runtime does not measure their work. A trial that states no runtime
// has only the time of its whole command, which cannot be compared with the times that most trials state.
func MarkUnmeasured(runs []*Run) {
	for _, r := range runs {
		showsSizeAnyway := r.Outcome == model.Failed || r.OutOfTime
		if r.Timing.Partial() && !showsSizeAnyway {
			r.Verdict, r.LateAnyway = Verdict(r.Timing.String()), false
		}
	}
	timed := func(t model.Timing) []*Run {
		return calc.Filter(runs, func(r *Run) bool { return r.Timing == t && r.Completed() })
	}
	if unstated := timed(model.TimingUnstated); len(unstated) <= len(timed(model.TimingStated)) {
		Exclude(Unstated, unstated...)
	}
}

// SameWorkFactor is how far a run may be from the others on its size, and still be taken for the same work.
const SameWorkFactor = 1.25

// OtherWorkOf returns a test for the runs that are not on a job's curve, although they show what production needs.
//
// Trials often time a short benchmark, and the input size does not show that. A study therefore takes other
// runs only if they are imported measurements of a size without a trial. A simulation with trials on
// several sizes takes a later run only if it agrees with one of them.
func OtherWorkOf(runs []model.Run, isStudy bool, style model.Style) func(model.Run) bool {
	trials := map[model.Configuration][]float64{}
	var begun time.Time
	for i := range runs {
		if r := &runs[i]; r.Trial && r.Outcome == model.OK {
			if len(trials) == 0 || r.Start.Before(begun) {
				begun = r.Start
			}
			trials[r.Configuration] = append(trials[r.Configuration], r.RuntimeSeconds)
		}
	}
	return func(r model.Run) bool {
		if r.Trial || len(trials) == 0 {
			return false
		}
		isProduction, onSameSize := job.IsProduction(r.Origin), trials[r.Configuration]
		if isStudy && (isProduction || len(onSameSize) > 0) {
			return true
		}
		agrees := func(seconds float64) bool {
			return max(seconds/r.RuntimeSeconds, r.RuntimeSeconds/seconds) <= SameWorkFactor
		}
		wasBenchmarked := style == model.ComputeBound && len(trials) > 1
		isLater := isProduction || r.Start.After(begun)
		return wasBenchmarked && isLater && !slices.ContainsFunc(onSameSize, agrees)
	}
}
