package policy

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// The reasons for making no trial.
const (
	noTrialPays     = "no further trial is expected to pay for itself"
	overTrialBudget = "further trials could exceed the trial budget, which --budget-runs or --budget-usd raises and karasu tune resume resets"
)

// sizeTrial completes the decision for a job that is punctual on its baseline: it makes the most valuable trial, or settles.
func (t tuner) sizeTrial() {
	d := t.decision
	leader := t.leader()
	candidates := t.trialCandidates(leader)
	mayTry := d.Trials < params.MaxTrials && d.Spent < d.Budget
	affordable := calc.Filter(candidates, func(c model.Configuration) bool { return mayTry && t.affordable(c, leader, d.Budget-d.Spent) })
	next := t.best(affordable, leader)
	larger, mayProbe := t.probe(affordable)
	switch {
	case mayTry && next != d.Incumbent:
		t.run(next, search.TuningTrial, t.whyTrial(next))
	case mayTry && t.needsConfirming(leader): // it looked clearly cheaper, but in too few runs
		t.run(leader, search.TuningTrial, t.whyTrial(leader))
	case mayProbe && !slices.ContainsFunc(candidates, t.rules.RejectsRanks): // or else that is why it has not shrunk
		t.run(larger, search.TuningTrial, "trial of a larger size: fewer workers save nothing, so the job may be short of memory")
	default:
		t.settle(candidates, leader)
		t.memoryTrial()
	}
}

// leader returns the cheapest size so far, which may not be distinguishable from the baseline yet.
func (t tuner) leader() model.Configuration {
	working := calc.Filter(t.withinBounds(t.decision.Candidates), func(c model.Configuration) bool { return c == t.decision.Incumbent || t.works(c) })
	return calc.MinBy(working, t.forecasts.Cost)
}

func (t tuner) works(c model.Configuration) bool { return t.job.Proven(c) && t.rules.Allowed(c) }

func (t tuner) needsConfirming(leader model.Configuration) bool {
	clearlyCheaper := t.forecasts.Cost(leader) < (1-params.MinMeasuredSaving)*t.forecasts.Cost(t.decision.Incumbent)
	return clearlyCheaper && t.job.Tried(leader) < params.ConfirmingRuns
}

// trialCandidates adds small steps and other machine types to the decision's candidates, and removes those that may not be tried.
func (t tuner) trialCandidates(leader model.Configuration) []model.Configuration {
	j, d := t.job, t.decision
	retests := calc.Filter(t.rules.RetestSizes(), func(c model.Configuration) bool { return c.MachineType == leader.MachineType })
	d.Candidates = cluster.Distinct(d.Candidates, calc.Filter(slices.Concat(t.smallSteps(leader), retests), t.applicable))
	// The effect of a new size could not be told from that of a new input.
	hadInput := slices.ContainsFunc(j.Counted, func(r *history.Run) bool { return r.Covers(j.Input()) })
	isNewInput := !hadInput && t.exploring()
	mayGrow := !t.erratic() || t.rules.Inadequate(j.Own())
	return calc.Filter(t.withinBounds(cluster.Distinct(d.Candidates, t.otherMachines(leader))), func(c model.Configuration) bool {
		// Another CPU architecture needs the user's consent: bounds that name the type.
		needsConsent := !j.Proven(c) && cluster.OtherArchitecture(c, j.Own()) && !slices.Contains(t.guard.MachineTypes, c.MachineType)
		risksSuspension := t.lastMissLeft() && !j.Proven(c) && t.addsRisk(c)
		changesTwoThings := isNewInput && j.Tried(c) == 0
		growsOnNoise := c != d.Incumbent && j.Grows(c) && !mayGrow
		return !needsConsent && !risksSuspension && !changesTwoThings && !growsOnNoise
	})
}

// addsRisk reports whether a trial is likelier to be late than the incumbent, or may fail because no smaller size has worked.
func (t tuner) addsRisk(c model.Configuration) bool {
	j := t.job
	workedBelow := slices.ContainsFunc(j.TriedSizes, func(tried model.Configuration) bool { return cluster.Smaller(tried, c) && j.Proven(tried) })
	return !workedBelow || t.rules.InTime(c) < t.rules.InTime(t.decision.Incumbent)-params.SafeTrialRisk
}

// otherMachines returns the trials on other machine types, if the caller can apply them: the default
// types, those of the bounds and those among the candidates.
func (t tuner) otherMachines(from model.Configuration) []model.Configuration {
	if len(t.guard.Machines) == 0 {
		return nil
	}
	known := calc.Map(t.decision.Candidates, func(c model.Configuration) string { return c.MachineType })
	types := slices.Concat(t.guard.Machines, t.guard.MachineTypes, known)
	if t.forecasts.HasStages() { // one change at a time, as in advice
		return t.onMachines(from, types, 1)
	}
	return t.onMachines(from, types, 0.5, 0.6, 0.7, 0.85, 1, 1.1, 1.25, 1.5, 2)
}

// erratic reports whether the baseline's runtime varies so much, for no known reason, that a quiet
// day could make a larger size look cheaper.
func (t tuner) erratic() bool {
	runs := calc.Last(history.Completed(t.job.On(t.job.Own())), params.RecentRuns)
	seconds := calc.Map(runs, unexplainedSeconds)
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

// affordable reports whether a trial fits a budget, in runs of the baseline, even if it is slow. Its cost is
// compared at equal input, because the baseline pays for more input too.
func (t tuner) affordable(c, leader model.Configuration, budget float64) bool {
	if t.job.Proven(c) {
		return true
	}
	f := t.forecasts.Of(c)
	slow := f.Typical.High
	if t.exploring() { // more workers may not help at all
		slow = max(slow, t.forecasts.Of(leader).Seconds)
	}
	return t.forecasts.Cost(c)*slow/f.Seconds <= (1+budget)*t.forecasts.Cost(t.job.Own())
}

// exploring reports whether trials are valued for what they may reveal. With stages, or when the job
// misses its budget, the trial is simply what would be advised.
func (t tuner) exploring() bool {
	return !t.forecasts.HasStages() && !t.rules.Inadequate(t.decision.Incumbent)
}

// best returns the best trial among candidates, or else the incumbent.
func (t tuner) best(candidates []model.Configuration, leader model.Configuration) model.Configuration {
	if !t.exploring() {
		return t.choose(candidates)
	}
	// A larger size costs much more if its forecast is wrong. Unless it promises a clear saving, it is tried last.
	clearlyCheaper := (1 - params.MinMeasuredSaving) * t.forecasts.Cost(leader)
	preferred := calc.Filter(candidates, func(c model.Configuration) bool { return !t.job.Grows(c) || t.forecasts.Cost(c) <= clearlyCheaper })
	if c := t.mostValuable(preferred, leader); c != t.decision.Incumbent {
		return c
	}
	return t.mostValuable(candidates, leader)
}

// mostValuable returns the allowed trial whose gain over the horizon most exceeds its own extra
// cost and risk, or else the incumbent.
func (t tuner) mostValuable(candidates []model.Configuration, leader model.Configuration) model.Configuration {
	j, best, highest := t.job, t.decision.Incumbent, 0.0
	toBeat := t.forecasts.Cost(leader)
	limit := min(j.ApplicationSeconds(), t.rules.Limit()) / math.Exp(calc.Z90*j.Noise())
	for _, c := range candidates {
		if j.Proven(c) || j.Grows(c) && t.forecasts.Cost(c) > toBeat { // more workers than the user asked for need a reason
			continue
		}
		costAt := t.forecasts.CostAt(c)
		gain := t.forecasts.Of(c).Gain(limit, func(seconds float64) float64 { return toBeat - costAt(seconds) })
		value := t.trialValue(t.forecasts, c, leader, gain)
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

// trialValue is the gain of a trial over the runs for which it lasts, less its extra cost and its risk.
func (t tuner) trialValue(f *forecast.Forecaster, c, leader model.Configuration, gain float64) float64 {
	risk := params.MissPenalty * f.Cost(t.job.Own()) * (1 - t.rules.InTime(c))
	return t.lastingRuns()*gain - (f.Cost(c) - f.Cost(leader)) - risk
}

// lastingRuns is the number of runs for which the gain of a trial counts.
func (t tuner) lastingRuns() float64 {
	return params.LastingShare * float64(cmp.Or(t.guard.Horizon, search.DefaultHorizon))
}

// probe returns the candidate with the most memory, at least twice the incumbent's, that is worth
// one run. A job that is short of memory scales linearly until its data fits, and then becomes
// several times faster. Without logs, nothing else reveals that.
func (t tuner) probe(candidates []model.Configuration) (_ model.Configuration, found bool) {
	j, from := t.job, t.decision.Incumbent
	if j.Logged() || t.guard.OnSlurm {
		return model.Configuration{}, false // its logs or Slurm would show a lack of memory
	}
	if catalog.SharesMemory(from.MachineType) {
		return model.Configuration{}, false
	}
	if j.Latest.Unconfirmed || t.decision.Misses > 0 {
		return model.Configuration{}, false // a probe is a gamble, so it waits until the job runs reliably
	}
	mostTriedMemory := slices.Max(calc.Map(j.TriedSizes, j.MemoryGiB))
	alreadyProbed := mostTriedMemory > params.ProbedMemory*j.MemoryGiB(from)
	searchHasWeighedIt := j.OnSearchResult() || t.guard.BaselineEnlarged
	if alreadyProbed || searchHasWeighedIt {
		return model.Configuration{}, false
	}
	// Only a job that gains nothing from fewer workers is suspected of lacking memory.
	hasShrunk := cluster.Smaller(from, j.Own())
	deadlineIsUnproven := j.Deadline > 0 && j.Tried(from) < params.MinBaselineRuns
	fewerOnlySeemedRisky := t.rules.NearTimeout(from) || deadlineIsUnproven
	if hasShrunk || fewerOnlySeemedRisky {
		return model.Configuration{}, false
	}
	worthwhile := calc.Filter(candidates, func(c model.Configuration) bool {
		doubled := j.MemoryGiB(c) >= params.ProbeMemory*j.MemoryGiB(from) && j.Cores(c) <= params.ProbeMemory*j.Cores(from)
		return doubled && t.probePays(from, c) && t.rules.Allowed(c)
	})
	if len(worthwhile) == 0 {
		return model.Configuration{}, false
	}
	return calc.MinBy(worthwhile, func(c model.Configuration) float64 { return -j.MemoryGiB(c) }), true
}

// probePays believes related jobs only if they would have met the cliff. Those with more
// memory per input byte scale badly precisely because they are past it.
func (t tuner) probePays(from, to model.Configuration) bool {
	pays := func(f *forecast.Forecaster) bool { return t.trialValue(f, to, from, params.CliffGain*f.Cost(from)) > 0 }
	return pays(t.forecasts) || !t.forecasts.CliffTested(from) && pays(t.forecasts.Alone())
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
	if slices.Contains(t.rules.RetestSizes(), c) { // the forecast ignores the lost run, so its probability would mislead
		return reason + "; a run on this size was lost for no known cause, so it is tested once more"
	}
	return reason + fmt.Sprintf(", %.0f%% likely to meet the deadline", t.percentInTime(c))
}

// settle keeps the incumbent, and says why there is no trial.
func (t tuner) settle(candidates []model.Configuration, leader model.Configuration) {
	d, own := t.decision, t.job.Own()
	t.run(d.Incumbent, search.TuningSettled, noTrialPays)
	switch cheaper := t.withheldWithLowerBill(); {
	case t.lastMissLeft():
		d.Reason = fmt.Sprintf("no smaller size is tried while %d of the last %d runs were lost or late", d.Misses, params.HarmWindow)
	case d.Trials < params.MaxTrials && t.best(candidates, leader) != d.Incumbent:
		d.Reason = overTrialBudget
	case t.job.Deadline > 0 && t.rules.Inadequate(d.Incumbent):
		d.Reason = t.whyNoSizeIsSafe()
	case len(cheaper) > 0:
		d.Reason = fmt.Sprintf("%s would be billed less, but %s", calc.MinBy(cheaper, t.forecasts.Cost), keepsMachineType)
	case d.Incumbent == own && slices.ContainsFunc(candidates, func(c model.Configuration) bool { return c != own && t.works(c) }):
		d.Reason = "no tried size saves more than the noise between runs"
	default:
		d.Reason = cmp.Or(t.whyNotSmaller(), d.Reason)
	}
}

// withheldWithLowerBill returns the withheld sizes that Slurm would bill clearly less, as after a change of its weights.
func (t tuner) withheldWithLowerBill() []model.Configuration {
	if !t.job.IsBilled() {
		return nil
	}
	worthwhile := (1 - scaling.MinSaving) * t.forecasts.Cost(t.decision.Incumbent)
	return calc.Filter(t.withheld(), func(c model.Configuration) bool { return t.forecasts.Cost(c) < worthwhile })
}

// whyNotSmaller names the nearest cheaper size, down to half of the incumbent, that a rule or the bounds exclude, or is "".
func (t tuner) whyNotSmaller() string {
	cores := t.job.Cores(t.decision.Incumbent)
	for _, r := range slices.Backward(t.ExplainDecision(t.guard, t.decision)) {
		excluded := r.Rule != needsTrial && r.Rule != smallSaving && !t.job.IsUnsuited(r.Configuration)
		if smaller := t.job.Cores(r.Configuration); excluded && smaller < cores && 2*smaller >= cores {
			return fmt.Sprintf("%s would be cheaper, but %s", r.Configuration, r.Reason)
		}
	}
	return ""
}
