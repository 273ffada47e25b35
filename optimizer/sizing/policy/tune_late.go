package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// isEnlarged reports whether a target keeps the job above the size that its user or its search chose.
func (t tuner) isEnlarged() bool {
	return t.job.Deadline > 0 && (t.guard.BaselineEnlarged || t.job.Grows(t.decision.Incumbent) && t.missesTarget())
}

// weighSizes completes the decision by the rule of [balance].
func (t tuner) weighSizes(candidates []model.Configuration) {
	d := t.decision
	candidates = t.worthTheirPrice(candidates)
	b := t.weigh(candidates, t.pricedMisses())
	open := calc.Filter(candidates, t.isOpen)
	ranked := b.rank(calc.Filter(open, t.mayPayFor), d.Incumbent, t.lastingRuns())
	moves := append(calc.Filter(ranked, func(c model.Configuration) bool { return c == d.Incumbent || !t.job.Proven(c) }), d.Incumbent)
	smaller, mayBeFaster := t.formerlyFaster(candidates)
	switch next := moves[0]; {
	case next != d.Incumbent:
		t.run(next, search.TuningTrial, t.whyTrial(next))
	case t.staysLateOn(next) && t.job.BaselineMissMayBeChance(t.forecasts.Of(next).Seconds):
		t.run(t.job.Own(), search.TuningBaseline, recheckingBaseline)
		return // the forecasts that a comparison would quote are in doubt
	case mayBeFaster:
		t.run(smaller, search.TuningFallback, fmt.Sprintf("checking whether the job has slowed down only on %s", next))
	case !calc.All(open, t.mayPayFor) && !calc.All(calc.First(b.rank(open, next, t.lastingRuns()), 1), t.mayPayFor):
		t.run(next, search.TuningSettled, "this size risks being late, but "+overTrialBudget)
	default:
		t.run(next, search.TuningSettled, t.whyItStays())
	}
	if others := slices.DeleteFunc(ranked, func(c model.Configuration) bool { return c == d.Configuration }); len(others) > 0 {
		d.Reason += "; " + b.compare(d.Configuration, others[0])
	}
}

// needsItsExcuse reports whether a late job is within the bound on harm only by the forecast that its baseline would be later
// still. Runs on other sizes cannot refute that forecast: see TestASlowNightKeepsTheBoundOnHarm.
func (t tuner) needsItsExcuse() bool {
	g, latest := &t.guard, t.job.Latest
	if g.Tolerated == 0 || g.Paused || g.Rerun {
		return false
	}
	return latest.Chosen && latest.Late && g.Harmed+g.Tolerated >= params.MaxHarmed
}

// staysLateOn reports whether a job has just missed its target, and would keep doing so on a chosen size.
func (t tuner) staysLateOn(c model.Configuration) bool {
	j := t.job
	lateRuns := calc.Count(calc.Last(j.On(c), params.UsualRuns), func(r *history.Run) bool { return r.Late })
	return c != j.Own() && j.Latest.Late && (t.usuallyLate(c) || lateRuns >= params.ConfirmingStreak)
}

// isOpen reports whether a size works, or may be tried. Once a held job is in time, it only returns towards its search's result.
func (t tuner) isOpen(c model.Configuration) bool {
	j, d := t.job, t.decision
	if j.Proven(c) {
		return j.Reliable(c)
	}
	if d.Trials >= params.MaxTrials {
		return false
	}
	returnsToType := c.MachineType == j.History.Search.Size.MachineType && c.MachineType != d.Incumbent.MachineType
	return !t.holds(d.Incumbent) || cluster.Smaller(c, d.Incumbent) || returnsToType
}

// mayPayFor applies the trial budget to a new size. A late or enlarged job may always step back, and an enlarged one may leave a late
// size for one that is probably in time. Unless the user has stated a budget, it limits only single trials of a baseline that is nearly in time.
func (t tuner) mayPayFor(c model.Configuration) bool {
	j, d, from := t.job, t.decision, t.decision.Incumbent
	stepsBack := (t.isEnlarged() || t.usuallyLate(from)) && !cluster.Smaller(from, c) && t.forecasts.Cost(c) <= t.forecasts.Cost(from)
	isRescue := j.Grows(from) && t.usuallyLate(from) && t.rules.InTime(c) >= params.RescueChance
	switch {
	case c == from || j.Tried(c) > 0 || stepsBack || isRescue:
		return true
	case t.guard.Budget+t.guard.BudgetUSD > 0:
		return d.Spent < d.Budget && t.affordable(c, from, d.Budget-d.Spent)
	}
	isClearlyLate := t.forecasts.Of(from).Seconds > params.ClearlySlower*j.ApplicationSeconds()
	return t.isEnlarged() || isClearlyLate || t.affordable(c, from, d.Budget)
}

// whyItStays is the reason to keep the incumbent if no trial is better.
func (t tuner) whyItStays() string {
	j, d, own := t.job, t.decision, t.job.Own()
	switch {
	case t.holds(d.Incumbent):
		return t.whyHeld()
	case !t.rules.Inadequate(d.Incumbent) && d.Incumbent == own:
		return cmp.Or(t.whyNotSmaller(), noTrialPays)
	case !t.rules.Inadequate(d.Incumbent):
		return cmp.Or(t.whyNotSmaller(), fmt.Sprintf("%s risks being late, and %s", own, noTrialPays))
	case !t.riskAccepted(d.Incumbent):
		return t.whyNoSizeIsSafe()
	case t.rules.Chance(own) >= j.Confidence:
		return "the size that the job's search found is in time again"
	}
	return fmt.Sprintf("the job's search accepted that this size may be late, and no safer one is worth its cost; it is %.0f%% likely to finish within %s",
		t.percentInTime(own), finding.Seconds(j.Deadline))
}

// formerlyFaster returns the next smaller size of a job that has long been late, if that was clearly faster
// when it last ran. Forecasts assume that it has slowed down too, which only a run can show.
func (t tuner) formerlyFaster(candidates []model.Configuration) (_ model.Configuration, found bool) {
	j, now := t.job, t.decision.Incumbent
	recent := calc.Last(j.Counted, params.RecentRuns)
	isStuck := calc.All(recent, func(r *history.Run) bool { return r.Configuration == now && r.Completed() && r.Late })
	if !isStuck || j.Logged() || t.lastMissLeft() {
		return now, false
	}
	smaller := calc.Filter(j.TriedSizes, func(c model.Configuration) bool {
		isTowardsBaseline := cluster.Smaller(c, now) && !j.Shrinks(c)
		return isTowardsBaseline && slices.Contains(candidates, c) && t.rules.AllowedButForLateness(c)
	})
	if len(smaller) == 0 {
		return now, false
	}
	next := smaller[len(smaller)-1]
	// An excluded run counts too, or the check would be repeated.
	last := calc.Last(history.Chronological(calc.Filter(j.History.Runs, func(r *history.Run) bool { return r.Configuration == next })), 1)[0]
	hadAsMuchInput := params.SameInput*last.Input() >= j.Input()
	return next, last.Completed() && hadAsMuchInput && params.OrdinarySlowdown*last.RuntimeSeconds < t.forecasts.Of(now).Seconds
}

// whyBaselineFails names the remedy if the baseline itself keeps failing, and is otherwise "". Tuning
// keeps it if the user has stated it, or if the cause is unknown.
func (t tuner) whyBaselineFails() string {
	j, baseline := t.job, t.job.History.Baseline
	failures := min(j.FailuresInARow(), len(j.Unrecovered(baseline)))
	if failures < params.ConclusiveFailures || j.Runs() == 0 {
		return ""
	}
	minCores := params.RetryGrowth * t.largestLostCores()
	larger := calc.Filter(t.Candidates(), func(c model.Configuration) bool { return cluster.Smaller(baseline, c) && j.Cores(c) >= minCores })
	mayBeTooSmall := t.guard.BaselineFromSearch || t.HasOutgrownBaseline()
	if measured := calc.Filter(larger, j.Reliable); len(measured) > 0 || !mayBeTooSmall {
		larger = measured
	}
	if len(larger) == 0 {
		return ""
	}
	return fmt.Sprintf("the last %d runs on the baseline did not succeed; if the job has outgrown it, give it a larger one, such as %s", failures, calc.MinBy(larger, j.Cores))
}

// keepsMachineType says why a size is among [tuner.withheld].
const keepsMachineType = "this command does not vary the machine type (--vary-machine-type)"

// withheld returns the measured sizes that would meet the job's limits, if only the caller could apply them.
func (t tuner) withheld() []model.Configuration {
	return calc.Filter(t.job.TriedSizes, func(c model.Configuration) bool { return !t.applicable(c) && t.permits(c) && !t.rules.Inadequate(c) })
}

// whyNoSizeIsSafe names a withheld size, if there is one.
func (t tuner) whyNoSizeIsSafe() string {
	j := t.job
	if withheld := t.withheld(); len(withheld) > 0 {
		return fmt.Sprintf("this size risks being late, and %s would be in time, but %s", calc.MinBy(withheld, t.forecasts.Cost), keepsMachineType)
	}
	reason := fmt.Sprintf("no allowed size is %.0f%% likely to finish within %s", 100*j.Confidence, finding.Seconds(j.Deadline))
	if now := j.Current(); now != t.decision.Incumbent && j.Latest.Late {
		reason = fmt.Sprintf("%s was late, and this size may be better, but %s", now, reason)
	} else if j.Latest.RuntimeSeconds <= j.ApplicationSeconds() && !j.Latest.Late {
		reason = "the last run was in time, but the forecasts allow for slower ones, so " + reason
	}
	clauses := slices.Concat([]string{reason}, j.Refusals(), t.rules.GrowthLimits())
	if remedy := t.SearchForTimelySize(); remedy != "" {
		clauses = append(clauses, remedy)
	}
	return strings.Join(clauses, "; ")
}
