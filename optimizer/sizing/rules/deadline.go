package rules

import (
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/stat/distuv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/backtest"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// deadline rules out a configuration that is too likely to miss the deadline or the budget.
func (k *Checker) deadline(c model.Configuration) string {
	j := k.job
	hasOutgrown := k.forecasts.Of(c).Seconds > params.ClearlySlower*j.ApplicationSeconds() // it may have run elsewhere since
	if c == j.Own() && !hasOutgrown && k.punctualSoFar() {
		return ""
	}
	chance := k.InTime(c)
	if chance >= j.Confidence {
		chance = min(k.tester.Punctuality(c), k.maxConfidence(c))
	}
	if chance >= j.Confidence {
		return ""
	}
	limit := finding.Seconds(k.Limit())
	if k.affordableSeconds(c) < k.Limit() || k.OnlyBudgetLimits() {
		limit = "the budget"
	}
	reason := fmt.Sprintf("it is %.0f%% likely to finish within %s", math.Floor(100*chance), limit)
	if k.forecasts.Of(c).Cliff == forecast.Failures {
		reason += "; related jobs failed with this little memory"
	}
	return reason
}

// withinRequested returns the probability that a completed run takes at most [Checker.RequestedSeconds].
// Unusually fast runs widen the forecast on both sides until they are confirmed as a change. Meanwhile, the
// present size is taken to be no worse than its slowest recent run, with the usual noise.
func (k *Checker) withinRequested(c model.Configuration) float64 {
	j, f, limit := k.job, k.forecasts.Of(c), k.RequestedSeconds(c)
	chance := f.Within(f.Estimate, limit)
	if c != j.Current() || !j.MayHaveBecomeFaster() {
		return chance
	}
	slowest := f.Seconds
	for _, r := range calc.Last(j.On(c), params.RecentRuns) {
		slowest = max(slowest, r.RuntimeSeconds)
	}
	return max(chance, distuv.LogNormal{Mu: math.Log(slowest), Sigma: params.UsualNoise}.CDF(limit))
}

// Limit returns the deadline in effect for a typical run, in seconds.
func (k *Checker) Limit() float64 {
	if k.job.Deadline > 0 {
		return k.job.Deadline
	}
	fastest, own := k.forecasts.Of(k.forecasts.Fastest()), k.forecasts.Of(k.job.Own())
	return max(scaling.MaxSlowdown*fastest.Seconds, own.Typical.High)
}

// RequestedSeconds returns how long a run may take within the requested deadline and budget; +Inf is no limit.
func (k *Checker) RequestedSeconds(c model.Configuration) float64 {
	return min(k.job.ApplicationSeconds(), k.affordableSeconds(c))
}

// InTime returns the probability that a run meets the goal, apart from failures that the job has on
// any size. A requested deadline must hold on a slow day too, whereas the default limit compares
// sizes at equal input. Tuning holds each run to that limit, so noise counts for a tuned job.
func (k *Checker) InTime(c model.Configuration) float64 {
	j, f := k.job, k.forecasts.Of(c)
	chance := k.withinRequested(c)
	switch {
	case j.Deadline > 0 || c == j.Own() || k.hasNoDefaultLimit():
		return chance
	case j.Tuned():
		// The limit is a multiple of the baseline's runtime, which is known only from its own noisy runs.
		noise := j.Noise() * math.Sqrt(1+1/float64(j.Tried(j.Own())))
		return min(chance, f.Within(calc.Widen(f.Typical, calc.Z90*noise), k.Limit()))
	}
	return min(chance, f.Within(f.Typical, k.Limit()))
}

// Chance returns the probability that a run succeeds within the requested deadline and budget.
func (k *Checker) Chance(c model.Configuration) float64 {
	isBelowFailure := len(k.job.On(c)) == 0 && k.failures(c) != ""
	if isBelowFailure || k.outgrown(c) != "" || k.job.HasOutgrownMemoryOf(c) {
		return 0
	}
	chance := k.withinRequested(c)
	if !k.pastSlowPeriod(c) {
		chance = min(chance, k.backtestChance(c, chance))
	}
	return k.whileUnproven(c, k.job.SuccessRate(c)*chance)
}

// backtestChance returns the share of stored runs that would be in time. The backtest takes a forecast
// for certain, so on an untried size, ordinary runs keep the chance that the forecast gives them.
func (k *Checker) backtestChance(c model.Configuration, ofOrdinaryRun float64) float64 {
	punctuality, replayed := k.tester.Punctuality(c), k.tester.Replay(c)
	if len(k.job.On(c)) > 0 || len(replayed) == 0 {
		return punctuality
	}
	maxSeconds := params.ClearlySlower * k.forecasts.Of(c).Seconds
	ordinary := calc.Count(replayed, func(r backtest.Replayed) bool { return r.Seconds <= maxSeconds })
	return max(punctuality, ofOrdinaryRun*float64(ordinary)/float64(len(replayed)))
}

// pastSlowPeriod reports whether the backtest covers a slow period that has ended, and a size is at least as fast
// as the one that tuning has chosen since. The next run on it is not like those of that period.
func (k *Checker) pastSlowPeriod(c model.Configuration) bool {
	j := k.job
	return j.Tuned() && j.HasBecomeFaster() && k.forecasts.Of(c).Seconds <= k.forecasts.Of(j.Current()).Seconds
}

// punctualSoFar reports whether the user's own size has a clean record, which outranks a wide
// forecast. Quiet days widen the forecast on both sides, but are no reason to grow a job.
func (k *Checker) punctualSoFar() bool {
	j, own := k.job, k.job.Own()
	if j.Confidence > params.DefaultConfidence { // a short record cannot show more
		return false
	}
	limit := k.RequestedSeconds(own)
	runs := calc.Filter(j.Window, func(r *history.Run) bool { return r.Configuration == own && r.Outcome != model.Failed })
	if !j.Tuned() { // advice may ask for more headroom than tuning buys unattended
		if len(runs) < params.UsualRuns {
			return false
		}
		limit /= params.PeakMargin
	}
	recordApplies := k.forecasts.Of(own).Seconds <= limit/params.PeakMargin && k.forecasts.HasSimilarRuns(own)
	hadMoreInput := func(r *history.Run) bool { return j.InputBytes > 0 && r.Input() > params.SimilarInput*j.InputBytes }
	hasLessToDo := len(j.Goal.Arguments) == 0 && slices.ContainsFunc(runs, hadMoreInput)
	if j.DescribesRun() && !recordApplies && !hasLessToDo {
		return false
	}
	input := j.Input()
	if j.Tuned() && j.Stance != facts.Experimental { // advice also covers the inputs to which tuning gave other sizes
		input = j.PeakInput
	}
	hadInput := slices.ContainsFunc(runs, func(r *history.Run) bool { return j.DescribesRun() || r.Covers(input) })
	return hadInput && calc.All(runs, func(r *history.Run) bool { return r.RuntimeSeconds <= limit && !r.Late })
}
