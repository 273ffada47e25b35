package rules

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// fixedRanks rules out every untried size of a job that seems to need certain numbers of processes.
// Nothing tells which other numbers would work, and each guess would lose another run.
func (k *Checker) fixedRanks(c model.Configuration) string {
	if k.job.Tried(c) > 0 || !k.NeedsFixedRanks() {
		return ""
	}
	return "the job may need a fixed number of ranks, since " + Describe(k.rankLosses[len(k.rankLosses)-1])
}

func (k *Checker) rejectedRanks(c model.Configuration) string {
	if !k.RejectsRanks(c) {
		return ""
	}
	return "the job's program probably rejects that number of ranks"
}

// RejectsRanks reports whether the job has not completed on a size, and its program probably rejects that number of ranks.
func (k *Checker) RejectsRanks(c model.Configuration) bool {
	applies := k.forecasts.Framework().Style == model.ComputeBound || k.job.HasFailed() && !k.job.Logged()
	return applies && k.job.Tried(c) == 0 && k.forecasts.FailureRisk(c).Rejected >= params.ProbablyRejected
}

// NeedsFixedRanks reports whether new numbers of processes have lost more runs than chance explains, or
// have made the job hang until its time limit.
func (k *Checker) NeedsFixedRanks() bool {
	hasHung := slices.ContainsFunc(k.rankLosses, func(r *history.Run) bool { return r.OutOfTime })
	return hasHung || len(k.rankLosses) >= params.ConclusiveFailures
}

// findRankLosses returns the runs that were lost on a number of processes with which the job has never completed.
func (k *Checker) findRankLosses() []*history.Run {
	j := k.job
	if !k.mayFixRanks() {
		return nil
	}
	return calc.Filter(j.Counted, func(r *history.Run) bool {
		applies := r.LostUnderTuning() && !r.Start.Before(j.History.Since) && !j.BeyondGoal(r)
		return applies && !k.hasCompletedWithRanksOf(r.Configuration)
	})
}

func (k *Checker) hasCompletedWithRanksOf(c model.Configuration) bool {
	return slices.ContainsFunc(k.job.TriedSizes, func(tried model.Configuration) bool {
		return tried.ScaleOut == c.ScaleOut && k.job.Cores(tried) == k.job.Cores(c)
	})
}

// mayFixRanks is false for a data framework, which divides its work among any number of workers. A job of
// an unknown framework has shown the same once it has completed on two sizes.
func (k *Checker) mayFixRanks() bool {
	j := k.job
	if j.Logged() || !j.OnNodes() {
		return false
	}
	framework := k.forecasts.Framework()
	return framework.Style == model.ComputeBound || !framework.Known() && len(j.TriedSizes) == 1
}
