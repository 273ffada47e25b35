package policy

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/finding"
	"github.com/karasu-project/karasu/node/internal/sizing/forecast"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
	"github.com/karasu-project/karasu/node/internal/sizing/rules"
	"github.com/karasu-project/karasu/optimizer/search"
)

// sizeTrial completes the decision with the most valuable trial, or settles on the incumbent.
func (t tuner) sizeTrial() {
	d := t.decision
	leader := t.leader()
	d.Candidates = cluster.Distinct(d.Candidates, seq.Filter(t.smallSteps(leader), t.applicable))
	candidates := t.trialCandidates(leader)
	if d.Trials >= params.MaxTrials || d.Spent >= d.Budget {
		t.settle(candidates, leader)
		return
	}
	affordable := seq.Filter(candidates, func(c model.Configuration) bool { return t.affordable(c, leader) })
	next := t.best(affordable, leader)
	// A size that looked clearly cheaper in too few runs gets another before the job settles.
	if next == d.Incumbent && t.needsConfirming(leader) {
		next = leader
	}
	if next != d.Incumbent {
		t.run(next, search.TuningTrial, t.whyTrial(next))
		return
	}
	if larger, found := t.probe(affordable); found {
		t.run(larger, search.TuningTrial, "trial of a larger size: fewer workers save nothing, so the job may be short of memory")
		return
	}
	t.settle(candidates, leader)
}

// leader returns the cheapest size so far, which may not be distinguishable from the baseline yet.
func (t tuner) leader() model.Configuration {
	working := seq.Filter(t.withinBounds(t.decision.Candidates), func(c model.Configuration) bool { return c == t.decision.Incumbent || t.works(c) })
	return seq.MinBy(working, t.forecasts.Cost)
}

func (t tuner) works(c model.Configuration) bool { return t.job.Proven(c) && t.rules.Allowed(c) }

func (t tuner) needsConfirming(leader model.Configuration) bool {
	clearlyCheaper := t.forecasts.Cost(leader) < (1-params.MinMeasuredSaving)*t.forecasts.Cost(t.decision.Incumbent)
	return clearlyCheaper && t.job.Tried(leader) < params.ConfirmingRuns
}

// trialCandidates adds other machine types to the decision's candidates, and removes those that may not be tried.
func (t tuner) trialCandidates(leader model.Configuration) []model.Configuration {
	j, d := t.job, t.decision
	// The effect of a new size could not be told from that of a new input.
	hadInput := slices.ContainsFunc(j.Counted, func(r *history.Run) bool { return r.Covers(j.Input()) })
	isNewInput := !hadInput && t.exploring()
	mayGrow := !t.erratic() || t.rules.Inadequate(j.Own())
	return seq.Filter(t.withinBounds(cluster.Distinct(d.Candidates, t.otherMachines(leader))), func(c model.Configuration) bool {
		// Another CPU architecture needs the user's consent: bounds that name the type.
		needsConsent := !j.Proven(c) && cluster.OtherArchitecture(c, j.Own()) && !slices.Contains(t.guard.MachineTypes, c.MachineType)
		grows := c != d.Incumbent && j.Grows(c)
		risksSuspension := t.lastMissLeft() && !j.Proven(c)
		tooRisky := risksSuspension && !t.safeRetreat(c) && !t.onlyLessLate(c)
		changesTwoThings := isNewInput && j.Tried(c) == 0
		growsOnNoise := grows && !mayGrow
		return !needsConsent && !tooRisky && !changesTwoThings && !growsOnNoise
	})
}

// safeRetreat reports whether an untried size lies between the baseline and one that has worked,
// and is all but certain to be in time.
func (t tuner) safeRetreat(c model.Configuration) bool {
	j := t.job
	workedBelow := slices.ContainsFunc(j.TriedSizes, func(tried model.Configuration) bool { return cluster.Smaller(tried, c) && j.Proven(tried) })
	return workedBelow && cluster.Smaller(c, j.Own()) && t.rules.InTime(c) >= 1-params.SafeTrialRisk
}

// onlyLessLate reports whether a size is above that of a job that is late anyway, and far later on its
// baseline. A miss there does not count towards the bound on harm if it clearly beats the baseline.
func (t tuner) onlyLessLate(c model.Configuration) bool {
	now := t.job.Current()
	return cluster.Smaller(now, c) && t.usuallyLate(now) && t.LaterThanNow(t.job.Own())
}

// otherMachines returns the trials on other machine types, if the caller can apply them: the default
// types, those of the bounds and those among the candidates.
func (t tuner) otherMachines(from model.Configuration) []model.Configuration {
	if len(t.guard.Machines) == 0 {
		return nil
	}
	known := seq.Map(t.decision.Candidates, func(c model.Configuration) string { return c.MachineType })
	types := slices.Concat(t.guard.Machines, t.guard.MachineTypes, known)
	if t.forecasts.HasStages() { // one change at a time, as in advice
		return t.onMachines(from, types, 1)
	}
	return t.onMachines(from, types, 0.5, 0.6, 0.7, 0.85, 1, 1.1, 1.25, 1.5, 2)
}

// erratic reports whether the baseline's runtime varies so much, for no known reason, that a quiet
// day could make a larger size look cheaper.
func (t tuner) erratic() bool {
	runs := seq.Last(history.Completed(t.job.On(t.job.Own())), params.RecentRuns)
	seconds := seq.Map(runs, unexplainedSeconds)
	return slices.Max(seconds) > params.ErraticSpread*slices.Min(seconds)
}

// unexplainedSeconds removes the effect of a run's input from its runtime. If the input is unknown,
// an adjustment was inferred from the runtimes themselves, and may have taken a weekend for a lasting change.
func unexplainedSeconds(r *history.Run) float64 {
	if r.Input() == 0 {
		return r.RuntimeSeconds
	}
	return r.Adjusted
}

// affordable reports whether a trial fits the remaining budget even if it is slow. Its cost is
// compared at equal input, because the baseline pays for more input too.
func (t tuner) affordable(c, leader model.Configuration) bool {
	if t.job.Proven(c) {
		return true
	}
	d, f := t.decision, t.forecasts.Of(c)
	slow := f.Typical.High
	if t.exploring() { // more workers may not help at all
		slow = max(slow, t.forecasts.Of(leader).Seconds)
	}
	return t.forecasts.Cost(c)*slow/f.Seconds <= (1+d.Budget-d.Spent)*t.forecasts.Cost(t.job.Own())
}

// exploring reports whether trials are valued for what they may reveal. With stages, or when the job
// is late, the trial is simply what would be advised.
func (t tuner) exploring() bool {
	return !t.forecasts.HasStages() && !t.rules.Inadequate(t.decision.Incumbent)
}

// best returns the best trial among candidates, or else the incumbent.
func (t tuner) best(candidates []model.Configuration, leader model.Configuration) model.Configuration {
	if !t.exploring() {
		return t.rescue(t.choose(candidates), candidates)
	}
	// A larger size costs much more if its forecast is wrong. Unless it promises a clear saving, it is tried last.
	clearlyCheaper := (1 - params.MinMeasuredSaving) * t.forecasts.Cost(leader)
	preferred := seq.Filter(candidates, func(c model.Configuration) bool { return !t.job.Grows(c) || t.forecasts.Cost(c) <= clearlyCheaper })
	if c := t.mostValuable(preferred, leader); c != t.decision.Incumbent {
		return c
	}
	return t.mostValuable(candidates, leader)
}

// rescue replaces a choice that is usually late by an untried size that is probably not. The job
// has little to lose, and one run narrows the forecast. Failing that, it takes a size that was faster with less input.
func (t tuner) rescue(chosen model.Configuration, candidates []model.Configuration) model.Configuration {
	if t.rules.InTime(chosen) >= 1-params.RescueChance {
		return chosen
	}
	c := t.closest(candidates)
	untried := !t.job.Proven(c) && slices.Contains(candidates, c)
	if untried && t.rules.InTime(c) >= params.RescueChance && t.rules.Check(c, rules.Veto) == nil {
		return c
	}
	return t.lessLateTrial(chosen, candidates)
}

// lessLateTrial is [Planner.lessLate] among the sizes that have only had less input. The incumbent is the best of the others.
func (t tuner) lessLateTrial(from model.Configuration, candidates []model.Configuration) model.Configuration {
	return t.lessLate(from, seq.Filter(candidates, func(c model.Configuration) bool { return !t.job.Proven(c) }))
}

// mostValuable returns the allowed trial whose gain over the horizon most exceeds its own extra
// cost and risk, or else the incumbent.
func (t tuner) mostValuable(candidates []model.Configuration, leader model.Configuration) model.Configuration {
	j, best, highest := t.job, t.decision.Incumbent, 0.0
	toBeat := t.forecasts.Cost(leader)
	limit := min(j.ApplicationSeconds(), t.rules.Limit()) / math.Exp(calc.Z90*j.Noise())
	lastingRuns := params.LastingShare * float64(cmp.Or(t.guard.Horizon, search.DefaultHorizon))
	for _, c := range candidates {
		extraCost := t.forecasts.Cost(c) - toBeat
		if j.Proven(c) || j.Grows(c) && extraCost > 0 { // more workers than the user asked for need a reason
			continue
		}
		costAt := t.forecasts.CostAt(c)
		gain := t.forecasts.Of(c).Gain(limit, func(seconds float64) float64 { return toBeat - costAt(seconds) })
		risk := params.MissPenalty * t.forecasts.Cost(j.Own()) * (1 - t.rules.InTime(c))
		value := lastingRuns*gain - extraCost - risk
		minimum := params.MinStepGain
		if c.MachineType != leader.MachineType {
			minimum = params.MinTrialGain
		}
		if gain >= minimum*toBeat && value > highest && t.rules.Allowed(c) {
			best, highest = c, value
		}
	}
	return best
}

// probe returns the candidate with the most memory, at least twice the incumbent's, that is worth
// one run. A job that is short of memory scales linearly until its data fits, and then becomes
// several times faster. Without logs, nothing else reveals that.
func (t tuner) probe(candidates []model.Configuration) (_ model.Configuration, found bool) {
	j, from := t.job, t.decision.Incumbent
	alreadyProbed := slices.Max(seq.Map(j.TriedSizes, j.MemoryGiB)) > params.ProbedMemory*j.MemoryGiB(from)
	switch {
	case j.Logged(), j.Latest.Unconfirmed, alreadyProbed, t.decision.Misses > 0, cluster.Smaller(from, j.Own()):
		return model.Configuration{}, false
	case j.OnSearchResult(), t.guard.BaselineEnlarged: // the search has weighed more memory
		return model.Configuration{}, false
	case t.rules.NearTimeout(from): // fewer workers were not tried, so nothing suggests a cliff
		return model.Configuration{}, false
	}
	worthwhile := seq.Filter(candidates, func(c model.Configuration) bool {
		doubled := j.MemoryGiB(c) >= params.ProbeMemory*j.MemoryGiB(from) && j.Cores(c) <= params.ProbeMemory*j.Cores(from)
		return doubled && t.cheapEnoughToProbe(from, c) && t.rules.Allowed(c)
	})
	return seq.MinBy(worthwhile, func(c model.Configuration) float64 { return -j.MemoryGiB(c) }), len(worthwhile) > 0
}

// cheapEnoughToProbe believes related jobs only if they would have met the cliff. Those with more
// memory per input byte scale badly precisely because they are past it.
func (t tuner) cheapEnoughToProbe(from, to model.Configuration) bool {
	cheap := func(f *forecast.Forecaster) bool { return f.Cost(to) <= params.ProbeCost*f.Cost(from) }
	return cheap(t.forecasts) || !t.forecasts.CliffTested(from) && cheap(t.forecasts.Alone())
}

func (t tuner) whyTrial(c model.Configuration) string {
	j, incumbent := t.job, t.decision.Incumbent
	saving := 1 - t.forecasts.Cost(c)/t.forecasts.Cost(incumbent)
	percent := math.Round(100 * saving)
	enlarges := cluster.Smaller(j.Current(), c) && j.Grows(c)
	reason := fmt.Sprintf("trial with an expected improvement of %.0f%%", percent)
	switch {
	case t.rules.Inadequate(incumbent):
		reason = fmt.Sprintf("trial because %s risks being late", incumbent)
	case enlarges && j.Deadline > 0 && t.rules.Inadequate(j.Current()):
		reason = fmt.Sprintf("trial because %s risks being late", j.Current())
	case saving <= 0 && j.CoresPerGiB(c) < params.SameMemoryPerCore*j.CoresPerGiB(incumbent):
		reason = "trial of more memory per vCPU, which makes some jobs much faster"
	case percent <= 0:
		reason = "trial of a size whose cost is uncertain and may be lower"
	}
	chance := t.rules.InTime(c)
	if j.Deadline > 0 {
		chance = t.rules.Chance(c)
	}
	return reason + fmt.Sprintf(", %.0f%% likely to meet the deadline", min(99, math.Floor(100*chance)))
}

// settle keeps the incumbent, and says why there is no trial. A late job may get one despite the budget.
func (t tuner) settle(candidates []model.Configuration, leader model.Configuration) {
	j, d, own := t.job, t.decision, t.job.Own()
	if faster := t.neededForTarget(candidates); !j.Proven(faster) && d.Trials < params.MaxTrials {
		t.run(faster, search.TuningTrial, t.whyTrial(faster))
		return
	}
	if cheaper := t.stepBack(candidates); !j.Proven(cheaper) && d.Trials < params.MaxTrials {
		t.run(cheaper, search.TuningTrial, t.whyTrial(cheaper))
		return
	}
	if smaller, found := t.formerlyFaster(candidates); found {
		t.run(smaller, search.TuningFallback, fmt.Sprintf("checking whether the job has slowed down only on %s", d.Incumbent))
		return
	}
	t.run(d.Incumbent, search.TuningSettled, "no further trial is expected to pay for itself")
	switch punctual, hasFailed := t.punctualButFailed(); {
	case hasFailed:
		d.Reason, d.AwaitsResume = fmt.Sprintf("this size is late, but the job failed on %s, which was in time", punctual), true
	case t.returnsToLateSize():
		d.Reason = "checking whether this size was late only because of slow days"
	case d.Trials < params.MaxTrials && t.best(candidates, leader) != d.Incumbent:
		d.Reason = "further trials could exceed the trial budget"
		if t.usuallyLate(d.Incumbent) {
			d.Reason = "this size is late, but " + d.Reason
		}
	case t.rules.Inadequate(d.Incumbent) && t.riskAccepted(d.Incumbent) && t.rules.Chance(own) >= j.Confidence:
		d.Reason = "the size that the job's search found is in time again"
	case t.rules.Inadequate(d.Incumbent) && t.riskAccepted(d.Incumbent):
		d.Reason = fmt.Sprintf("the job's search accepted that this size may be late, and no safer one is worth its cost; it is %.0f%% likely to finish within %s",
			math.Floor(100*t.rules.Chance(own)), finding.Seconds(j.Deadline))
	case j.Deadline > 0 && t.rules.Inadequate(d.Incumbent):
		d.Reason = t.whyNoSizeIsSafe()
	case d.Incumbent == own && slices.ContainsFunc(candidates, func(c model.Configuration) bool { return c != own && t.works(c) }):
		d.Reason = "no tried size saves more than the noise between runs"
	default:
		if r, found := t.nextSmaller(); found {
			d.Reason = fmt.Sprintf("%s would be cheaper, but %s", r.Configuration, r.Reason)
		} else if j.Deadline > 0 && j.Grows(d.Incumbent) && t.rules.Inadequate(own) {
			d.Reason = fmt.Sprintf("%s risks being late, and %s", own, d.Reason)
		}
	}
}

// returnsToLateSize reports whether the job leaves a punctual size for a smaller one whose last run was clearly late.
func (t tuner) returnsToLateSize() bool {
	j, last := t.job, history.Latest(t.job.On(t.decision.Incumbent))
	wasLate := last.RuntimeSeconds > params.ClearlySlower*j.ApplicationSeconds() && last.Input() <= j.Input()
	return wasLate && j.Latest.RuntimeSeconds <= j.ApplicationSeconds() && cluster.Smaller(last.Configuration, j.Current())
}

// neededForTarget returns the size to which a late job moves whatever it has spent, or else the incumbent. That is one
// that it has measured, if only with less input. A job whose target has already enlarged it, or is clearly missed by the
// result of its search, may also try a new one.
func (t tuner) neededForTarget(candidates []model.Configuration) model.Configuration {
	from := t.decision.Incumbent
	measured := t.nextSizeUp(t.lessLateTrial(from, candidates), candidates)
	isEnlargedButLate := t.job.Grows(from) && t.usuallyLate(from)
	if measured == from && (isEnlargedButLate || t.searchResultIsLate()) {
		return t.rescue(t.choose(candidates), candidates)
	}
	return measured
}

// searchResultIsLate reports whether a baseline that the user did not choose clearly misses the target, and no stated budget limits trials.
func (t tuner) searchResultIsLate() bool {
	g, j := &t.guard, t.job
	hasBudget := g.Budget+g.BudgetUSD > 0
	isClearlyLate := t.forecasts.Of(t.decision.Incumbent).Seconds > params.ClearlySlower*j.ApplicationSeconds()
	return g.BaselineFromSearch && !hasBudget && isClearlyLate
}

// stepBack returns a cheaper trial for a job that its target has enlarged, or else the incumbent. The budget
// is relative to the baseline, so it would forbid even a trial that costs less than making none.
func (t tuner) stepBack(candidates []model.Configuration) model.Configuration {
	from := t.decision.Incumbent
	if isEnlarged := t.job.Grows(from) && t.rules.Inadequate(t.job.Own()); !isEnlarged && !t.guard.BaselineEnlarged {
		return from
	}
	searchedType := t.job.History.Search.Size.MachineType
	isStepBack := func(c model.Configuration) bool {
		isNoLarger := c == from || cluster.Smaller(c, from)
		returnsToType := c.MachineType == searchedType && from.MachineType != searchedType
		savesByReturning := returnsToType && t.forecasts.Cost(c) < t.forecasts.Cost(from)
		return isNoLarger || savesByReturning
	}
	return t.best(seq.Filter(candidates, isStepBack), from)
}

// nextSmaller returns the nearest cheaper size, down to half of the incumbent, that a rule or the bounds exclude.
func (t tuner) nextSmaller() (_ Rejection, found bool) {
	cores := t.job.Cores(t.decision.Incumbent)
	for _, r := range slices.Backward(t.ExplainDecision(t.guard, t.decision)) {
		excluded := r.Rule != needsTrial && r.Rule != smallSaving
		if smaller := t.job.Cores(r.Configuration); excluded && smaller < cores && 2*smaller >= cores {
			return r, true
		}
	}
	return Rejection{}, false
}
