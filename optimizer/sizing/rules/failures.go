package rules

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// failures rules out rejected configurations and smaller ones.
func (k *Checker) failures(c model.Configuration) string {
	for _, r := range k.rejections {
		if c == r.Configuration || k.impliesFailure(r, c) {
			return Describe(r)
		}
	}
	return ""
}

// Describe returns a clause for users on a run that was lost or late.
func Describe(r *history.Run) string {
	what := "failed"
	switch r.Outcome {
	case model.OK:
		what = "missed the deadline"
	case model.Timeout:
		what = "was stopped"
	}
	return fmt.Sprintf("%s %s on %s", r.Name(), what, r.Configuration)
}

// rejectedAsUnfinished is [Checker.failures] without the runs that were only late.
func (k *Checker) rejectedAsUnfinished(c model.Configuration) bool {
	return slices.ContainsFunc(k.rejections, func(r *history.Run) bool {
		return r.Outcome != model.OK && (c == r.Configuration || k.impliesFailure(r, c))
	})
}

// BlockingLosses returns the runs that were lost under tuning, and keep the job from their sizes.
func (k *Checker) BlockingLosses() []*history.Run {
	losses := calc.Filter(k.rejections, (*history.Run).LostUnderTuning)
	if k.NeedsFixedRanks() {
		losses = append(losses, k.rankLosses...)
	}
	return losses
}

// RetestSizes returns the sizes on which a run was lost, and which may have another.
func (k *Checker) RetestSizes() []model.Configuration {
	return calc.Map(k.retests, func(r *history.Run) model.Configuration { return r.Configuration })
}

// impliesFailure reports whether a rejected run speaks against a smaller configuration too.
func (k *Checker) impliesFailure(rejected *history.Run, c model.Configuration) bool {
	j := k.job
	if !j.InProduction() || c == j.Own() || !cluster.Smaller(c, rejected.Configuration) {
		return false
	}
	// A failure with more memory than the job's own had another cause.
	hadMoreMemory := j.MemoryGiB(rejected.Configuration) > j.MemoryGiB(j.Own())
	workedSince := !rejected.Chosen && slices.ContainsFunc(j.On(c), func(r *history.Run) bool { return r.Completed() && !r.Start.Before(rejected.Start) })
	return !hadMoreMemory && !workedSince
}

// FailedBelowCurrent reports whether the job has failed on fewer nodes than it has now.
func (k *Checker) FailedBelowCurrent() bool {
	return slices.ContainsFunc(k.rejections, func(r *history.Run) bool {
		return cluster.Smaller(r.Configuration, k.job.Current()) && r.Outcome != model.OK
	})
}

// findRejections returns the latest bad run of each configuration that has too many.
func (k *Checker) findRejections() (out []*history.Run) {
	j := k.job
	background := 1 - j.SuccessRate(j.Own())
	for _, c := range j.AttemptedSizes() {
		runs := j.On(c)
		bad := calc.Filter(runs, k.speaksAgainstSize)
		if c == j.Own() || len(bad) == 0 {
			continue
		}
		last, rate := bad[len(bad)-1], float64(len(bad))/float64(len(runs))
		rejected := last == runs[len(runs)-1] || rate > max(params.MostlyFailing, params.BackgroundFailureFactor*background)
		if last.Chosen {
			rejected = !k.wasLateByChance(bad) && (k.metCliff(last) || rate > params.ToleratedFailureRate)
		}
		if rejected {
			out = append(out, last)
		}
	}
	return out
}

// wasLateByChance reports whether a size's only bad run was a late one that is no reason to rule it out: it no longer
// counts towards the bound on harm, or it was slow by chance. Such a run remains part of the size's forecast and backtest.
func (k *Checker) wasLateByChance(bad []*history.Run) bool {
	r := bad[0]
	if len(bad) > 1 || r.Outcome != model.OK {
		return false
	}
	if !slices.Contains(calc.Last(k.job.Counted, params.HarmWindow), r) {
		return !k.metCliff(r)
	}
	return k.slowByChance(r)
}

// speaksAgainstSize reports whether a run is bad for the present goal.
func (k *Checker) speaksAgainstSize(r *history.Run) bool {
	j := k.job
	switch {
	case r.Forgiven, j.BeyondGoal(r), j.StoppedEarly(r), j.MayRetest(r):
		return false
	case r.Outcome != model.OK:
		return true
	}
	deadlineRelaxed := j.Deadline > max(r.Deadline, r.RuntimeSeconds+j.History.Overhead)
	return r.Late && !r.Tolerated && !deadlineRelaxed && !k.fasterSince(r)
}

// fasterSince reports whether the job has become faster on its own size since a run.
func (k *Checker) fasterSince(r *history.Run) bool {
	changed := k.job.ChangeSince(r) < 1
	if r.Expected.BaselineSeconds == 0 {
		return changed
	}
	// The run itself may be why the job model sees a change.
	return changed && k.forecasts.Of(k.job.Own()).Seconds < params.SurprisingSpeed*r.Expected.BaselineSeconds
}

// unfinished covers runs on the user's own settings that no backtest can replay. One that filled
// its disks, or outlasted every completed run before it ended, may be the job's real peak.
func (k *Checker) unfinished(c model.Configuration) string {
	j := k.job
	if !j.InProduction() || !j.Shrinks(c) || j.Latest.Log.Kind() != sparklog.KindBatch {
		return ""
	}
	longest := 0.0
	for _, r := range j.Window {
		if r.Completed() && !r.Chosen {
			longest = max(longest, r.RuntimeSeconds)
		}
	}
	for _, r := range slices.Concat(j.Window, j.Killed()) {
		switch {
		case r.Outcome == model.OK, r.Chosen, r.Forgiven, j.BeyondGoal(r):
		case j.Cores(r.Configuration) <= j.Cores(c):
		case r.Logged() && r.Log.Failure.Cause == sparklog.FullDisk:
			return fmt.Sprintf("%s filled the disks of %s", r.Name(), r.Configuration)
		case longest > 0 && r.RuntimeSeconds > params.OrdinarySlowdown*longest:
			return fmt.Sprintf("%s was unfinished after %s on %s", r.Name(), finding.Seconds(r.RuntimeSeconds), r.Configuration)
		}
	}
	return ""
}
