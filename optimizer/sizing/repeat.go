package sizing

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// A trial can be disturbed: it pulls an image, loses a node, or resumes another trial's checkpoint. The
// job's other sizes show which trials may have been, and a repeat shows whether they were.

// Surprise is a size's only trial, where it disagrees with the job's other sizes.
type Surprise struct {
	// Expected is the forecast for the size without its trial.
	Expected search.Prediction
	// Degree is above 1, and grows with the disagreement.
	Degree float64
	// Worse is true if the trial was slower than expected, or if it Failed.
	Worse, Failed bool
	// NoCliff is true if a slow trial lies between other sizes, and one was faster with less memory or the job
	// is compute-bound.
	NoCliff bool
}

// SurpriseOn returns how the only run on a size disagrees with the others, if it was a trial and does.
func (a *Assessment) SurpriseOn(c model.Configuration) (_ Surprise, found bool) {
	runs := a.On(c)
	if len(runs) != 1 || !runs[0].Trial {
		return Surprise{}, false
	}
	others := a.withoutRunsOn(c, a.request.Related)
	if others.Runs() == 0 {
		return Surprise{}, false
	}
	trial, expected := runs[0], others.Option(c)
	s := Surprise{Expected: others.Prediction(c), Worse: trial.Outcome != model.OK || trial.Adjusted > expected.Seconds}
	s.Failed = trial.Outcome == model.Failed
	switch {
	case s.Worse && expected.Cliff != forecast.NoCliff: // related jobs confirm it
	case s.Failed:
		if others.mayHaveFailedByChance(trial) || a.IsStudy() && others.needsConfirming(trial) {
			s.Degree = math.Inf(1)
		}
	case s.Worse:
		fasterWithLess := func(tried model.Configuration) bool {
			return tried.MachineType == c.MachineType && tried.ScaleOut < c.ScaleOut && others.Option(tried).Seconds < trial.Adjusted
		}
		cachesNothing := a.forecasts.Framework().Style == model.ComputeBound
		s.NoCliff = others.completedAround(c) && (cachesNothing || slices.ContainsFunc(others.TriedSizes, fasterWithLess))
		s.Degree = distance(trial.Adjusted, expected.Seconds, expected.High)
	case trial.Outcome == model.OK: // a stopped run may have been as slow as expected
		s.Degree = distance(trial.Adjusted, expected.Seconds, expected.Low)
	}
	return s, s.Degree > 1
}

// distance measures how far a runtime is from a median. It is 1 where the two begin to disagree, given the
// bound of the median's 80% interval on that side.
func distance(seconds, median, bound float64) float64 {
	tolerated := max(math.Log(params.DisturbedFactor), params.SurprisingWidth*calc.LogDistance(bound, median))
	return calc.LogDistance(seconds, median) / tolerated
}

// mayHaveFailedByChance reports whether chance is the likeliest cause of a failure on a size that the assessment has no run on.
func (a *Assessment) mayHaveFailedByChance(failed *history.Run) bool {
	return !failed.LackedMemory && a.forecasts.FailureRisk(failed.Configuration).MostlyChance()
}

// needsConfirming reports whether a study should not end on a failure above the sizes that work: the model did not
// expect it and no other size has failed there, or it ran beside other trials.
func (a *Assessment) needsConfirming(failed *history.Run) bool {
	sizes := a.AttemptedSizes()
	largest := sizes[len(sizes)-1]
	isOnlyFailureAbove := a.Reliable(largest) && cluster.Smaller(largest, failed.Configuration)
	wasExpected := a.Option(failed.Configuration).Rejected()
	return isOnlyFailureAbove && !wasExpected || a.crashedInParallel(failed)
}

// completedAround reports whether the job has completed both with no more memory than a size has and with
// no fewer vCPUs, so that the size is neither too small nor too large.
func (a *Assessment) completedAround(c model.Configuration) bool {
	below := func(tried model.Configuration) bool {
		return a.MemoryGiB(tried) <= a.MemoryGiB(c) && a.Machine(tried).MemoryGiB <= a.Machine(c).MemoryGiB && a.CoresPerGiB(tried) >= a.CoresPerGiB(c)
	}
	above := func(tried model.Configuration) bool { return a.Cores(tried) >= a.Cores(c) }
	return slices.ContainsFunc(a.TriedSizes, below) && slices.ContainsFunc(a.TriedSizes, above)
}

// withoutRunsOn assesses the job as if it had never run on a size. It fits no further model.
func (a *Assessment) withoutRunsOn(c model.Configuration, related []search.Support) *Assessment {
	r := a.request
	r.History.Runs = calc.Filter(r.History.Runs, func(run *history.Run) bool { return run.Configuration != c })
	r.Models, r.Related = nil, related
	return assess(r)
}

// withDisturbedTrials returns the request's runs with those trials marked that both a repeat and the other
// sizes contradict, and whether there are any.
func (a *Assessment) withDisturbedTrials() (runs []*history.Run, found bool) {
	if hasMoreWork := a.StoppedAfter(a.History.Baseline) > 0; hasMoreWork {
		return nil, false
	}
	disturbed := map[*history.Run]bool{}
	first := a.SlowFirstTrial()
	for _, c := range a.TriedSizes {
		if first != nil && first.Configuration == c && a.wasColdStart(first) {
			disturbed[first] = true
			continue
		}
		for _, r := range a.disturbedOn(c) {
			disturbed[r] = true
		}
	}
	if len(disturbed) == 0 {
		return nil, false
	}
	runs = slices.Clone(a.request.History.Runs)
	for i := range runs {
		if disturbed[&a.All[i]] {
			runs[i] = new(*runs[i])
			runs[i].Verdict = history.Disturbed
		}
	}
	return runs, true
}

// disturbedOn returns the trials on a tried size that its other runs contradict. Between two runs, the job's
// other sizes decide.
func (a *Assessment) disturbedOn(c model.Configuration) []*history.Run {
	all := a.On(c)
	if len(all) < 2 || !slices.ContainsFunc(all, func(r *history.Run) bool { return r.Trial }) {
		return nil
	}
	completed := history.Completed(all)
	contradicts := func(usual, r *history.Run) bool {
		slower := r.Adjusted > params.DisturbedFactor*usual.Adjusted
		faster := r.Outcome == model.OK && usual.Adjusted > params.DisturbedFactor*r.Adjusted
		return r.Trial && (r.Outcome == model.Failed || slower || faster)
	}
	hasConflict := slices.ContainsFunc(completed, func(usual *history.Run) bool {
		return slices.ContainsFunc(all, func(r *history.Run) bool { return contradicts(usual, r) })
	})
	// A size cannot decide between another's runs while its own are in dispute.
	if !hasConflict || calc.All(a.TriedSizes, a.isDisputed) {
		return nil
	}
	others := a.withoutRunsOn(c, nil) // a verdict must not depend on what peers publish
	if others.Runs() == 0 {
		return nil
	}
	votes := append(calc.Map(completed, (*history.Run).AdjustedSeconds), others.Option(c).Seconds)
	middle := stats.Median(votes)
	usual := calc.MinBy(completed, func(r *history.Run) float64 { return calc.LogDistance(r.Adjusted, middle) })
	disturbed := calc.Filter(all, func(r *history.Run) bool { return contradicts(usual, r) })
	// A size that often goes wrong is unreliable, and one that may be too small or too large fails for a reason,
	// unless a repeat has shown otherwise.
	failedForAReason := func(r *history.Run) bool {
		mayBeChance := others.mayHaveFailedByChance(r) || isRefuted(r, completed)
		return r.Outcome == model.Failed && !mayBeChance
	}
	if len(disturbed) > 1 || slices.ContainsFunc(disturbed, failedForAReason) {
		return nil
	}
	return disturbed
}

// isDisputed reports whether a size has just two completed runs, and they disagree.
func (a *Assessment) isDisputed(c model.Configuration) bool {
	seconds := calc.Map(history.Completed(a.On(c)), (*history.Run).AdjustedSeconds)
	return len(seconds) == 2 && slices.Max(seconds) > params.DisturbedFactor*slices.Min(seconds)
}

// isRefuted reports whether a failure has no known cause, and a later trial among the completed runs on its size did its work.
func isRefuted(failed *history.Run, completed []*history.Run) bool {
	repeats := func(r *history.Run) bool {
		return r.Trial && !r.Start.Before(failed.Start) && r.HadInput(failed.Input())
	}
	return !hasKnownCause(failed) && slices.ContainsFunc(completed, repeats)
}

// hasKnownCause reports whether a stated lack of memory, or other evidence of the run, explains its failure.
func hasKnownCause(failed *history.Run) bool {
	return failed.LackedMemory || failed.ExplainsLoss(failed.RuntimeSeconds, failed.Log)
}
