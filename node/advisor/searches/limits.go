package searches

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// stopMargin lets a trial run 10% past the point at which it has lost. That covers the noise of
// the best run, and a trial that nearly wins tells the search more if it completes.
const stopMargin = 1.1

// computeBoundLateness lets a trial with a tenth of the nodes that the target needs run to its end.
const computeBoundLateness = 10

// computeBoundExcess lets a trial cost half as much again as the best run. Many sizes of such a job cost
// nearly the same, and only a completed run shows whether the sizes near it meet the target.
const computeBoundExcess = 1.5

// hungFactor is how many times as much as the dearest completed run a trial has cost when it seems to hang. A factor
// on the runtime would let a large cluster spend far more.
const hungFactor = 10

// spentOut is the share of a trial for which nothing is left, since 0 would mean no limit.
const spentOut = 1e-9

// maxRefusals is the number of trials in a row that may fail to start for an unknown reason.
const maxRefusals = 3

// limits decides from an evaluated search and its logbook whether a further trial starts, and when a trial is stopped.
type limits struct {
	state   *karasuv1.SearchState
	logbook *karasuv1.Logbook
}

func (l limits) terms() *karasuv1.TrialTerms { return l.logbook.GetTerms() }

func (l limits) isPriced() bool { return report.UnitOfSearch(l.state) == report.InDollars }

// end returns why the search's suggestion must not become a trial, if there is a reason. The other
// arguments are as in [karasuv1.ClaimTrialRequest].
func (l limits) end(gate Gate, futility string, refusals uint32) karasuv1.TrialsEnd {
	next := l.state.GetNext()
	begun := spending(l.logbook).GetTrials() + uint32(len(claimedTrials(l.logbook)))
	hasMinimum := begun >= l.terms().GetMinRuns()
	isExhaustedByClosing := next.GetExhausted() && slices.ContainsFunc(gate.listed, gate.Removes)
	switch {
	case next.GetStop() && !isExhaustedByClosing && (hasMinimum || next.GetExhausted()):
		return karasuv1.TrialsEnd_TRIALS_END_CONCLUDED
	case hasMinimum && futility != "" && !l.isChecking(): // the runs that show it may be of an earlier version
		return karasuv1.TrialsEnd_TRIALS_END_FUTILE
	case next.GetExhausted():
		return karasuv1.TrialsEnd_TRIALS_END_BLOCKED
	case refusals >= maxRefusals:
		return karasuv1.TrialsEnd_TRIALS_END_REFUSED
	case begun >= l.terms().GetMaxRuns():
		return karasuv1.TrialsEnd_TRIALS_END_RUN_LIMIT
	case !l.isAffordable(l.nextTrial()):
		return karasuv1.TrialsEnd_TRIALS_END_COST_LIMIT
	}
	return karasuv1.TrialsEnd_TRIALS_END_UNSPECIFIED
}

func isLimit(end karasuv1.TrialsEnd) bool {
	return end == karasuv1.TrialsEnd_TRIALS_END_RUN_LIMIT || end == karasuv1.TrialsEnd_TRIALS_END_COST_LIMIT
}

// describeEnd returns the reason for an end that the search has not advised, and otherwise "".
func (l limits) describeEnd(end karasuv1.TrialsEnd) string {
	switch end {
	case karasuv1.TrialsEnd_TRIALS_END_RUN_LIMIT:
		return fmt.Sprintf("the limit of %s is reached", report.Counted(l.terms().GetMaxRuns(), "trial"))
	case karasuv1.TrialsEnd_TRIALS_END_COST_LIMIT:
		limit := report.Dollars(l.maxCost())
		if !l.isPriced() {
			limit = report.Objective(string(search.CoreHours), l.maxCost())
		}
		return "the next trial would exceed the limit of " + limit
	case karasuv1.TrialsEnd_TRIALS_END_REFUSED:
		return "several trials in a row did not start"
	case karasuv1.TrialsEnd_TRIALS_END_BLOCKED:
		return "the remaining candidates are unavailable, or claimed by somebody else"
	}
	return ""
}

// nextTrial returns the search's suggestion with its estimate.
func (l limits) nextTrial() *karasuv1.LoggedTrial {
	next, settings := l.state.GetNext(), l.state.GetSettings()
	p := next.GetPrediction()
	unit, cost := search.CoreHours, p.GetCoreHours()
	if l.isPriced() {
		unit, cost = search.Cost, p.GetCostUsd()
	}
	e := &karasuv1.TrialEstimate{CostPerSecond: perSecond(p, unit), ObjectivePerSecond: perSecond(p, search.Objective(settings.GetObjective()))}
	switch shortSeconds := l.terms().GetShortSeconds(); {
	case shortSeconds > 0:
		e.Seconds, e.Cost = shortSeconds, e.CostPerSecond*shortSeconds
	case next.GetLevelKnown():
		e.Seconds, e.Cost = p.GetRuntimeSeconds(), cost
	default:
		e.Cost = cmp.Or(l.earlierCostOn(jobs.Configuration(p.GetConfiguration())), e.CostPerSecond*settings.GetTargetSeconds())
	}
	return &karasuv1.LoggedTrial{Phase: karasuv1.TrialPhase_TRIAL_PHASE_CLAIMED, Configuration: p.GetConfiguration(), Estimate: e, ChecksWork: next.GetChecksWork()}
}

// earlierCostOn returns the cost of the latest completed trial on a size, or 0. A search that measures an edited command
// hides the earlier runs from its models, but they are still the best guess of what its first trial will cost.
func (l limits) earlierCostOn(size model.Configuration) float64 {
	for _, t := range slices.Backward(trialsWith(l.logbook, karasuv1.Outcome_OUTCOME_OK)) {
		if sizeOf(t) == size {
			return t.GetCost()
		}
	}
	return 0
}

// perSecond returns the rate at which an objective grows during a run. It is 0 for several objectives.
func perSecond(p *karasuv1.Prediction, o search.Objective) float64 {
	seconds := p.GetRuntimeSeconds()
	if seconds <= 0 {
		return 0
	}
	switch o {
	case search.Cost:
		// A platform's minimum charge hides the rate of a short run, so the longest prediction is used.
		onlyMinimum := p.GetCostLowUsd() == p.GetCostHighUsd() && p.GetRuntimeLowSeconds() < p.GetRuntimeHighSeconds()
		if onlyMinimum || p.GetRuntimeHighSeconds() <= 0 {
			return 0
		}
		return p.GetCostHighUsd() / p.GetRuntimeHighSeconds()
	case search.Runtime:
		return 1
	case search.Energy:
		return p.GetEnergyWh() / seconds
	case search.Carbon:
		return p.GetCarbonG() / seconds
	case search.CoreHours:
		return p.GetCoreHours() / seconds
	}
	return 0
}

// maxCost returns the limit for all trials in the unit of [karasuv1.TrialSpending], or +Inf.
func (l limits) maxCost() float64 {
	if l.isPriced() {
		return l.terms().GetMaxCostUsd()
	}
	return maxCoreHours(l.terms())
}

func maxCoreHours(terms *karasuv1.TrialTerms) float64 {
	return cmp.Or(terms.GetMaxCoreHours(), math.Inf(1))
}

// remainingCost is what the limit leaves for a trial, given the expected cost of the others that are running.
func (l limits) remainingCost(t *karasuv1.LoggedTrial) float64 {
	remaining := l.maxCost() - spending(l.logbook).GetCost()
	for _, other := range claimedTrials(l.logbook) {
		if other != t {
			remaining -= other.GetEstimate().GetCost()
		}
	}
	return remaining
}

func (l limits) isAffordable(t *karasuv1.LoggedTrial) bool {
	remaining, cost := l.remainingCost(t), t.GetEstimate().GetCost()
	// Trials of unknown cost run one at a time, so that only one of them can exceed the limit.
	isGuess := t.GetEstimate().GetSeconds() == 0 && l.state.GetSettings().GetTargetSeconds() == 0
	isCostUnknown, hasLimit := cost == 0 || isGuess, !math.IsInf(remaining, 1)
	mustWait := hasLimit && isCostUnknown && len(claimedTrials(l.logbook)) > 0
	return remaining > 0 && cost <= remaining && !mustWait
}

// stopAfter returns the time in seconds after which a trial's command is ended; 0 is never.
// A command needs time beside its job, such as to start a JVM, so the longest such time of the earlier
// trials is added to [limits.lostAfter]. A cost limit may end the command sooner.
func (l limits) stopAfter(gate Gate, t *karasuv1.LoggedTrial) float64 {
	if endsItself := l.terms().GetShortSeconds() > 0; endsItself || !l.terms().GetStoppable() {
		return 0
	}
	overheadSeconds := 0.0
	for _, earlier := range l.logbook.GetTrials() {
		overheadSeconds = max(overheadSeconds, earlier.GetOverheadSeconds())
	}
	lostSeconds := l.lostAfter(t) + overheadSeconds
	if hasDefaultLimit := l.terms().GetMaxCostPerVersion(); hasDefaultLimit {
		return finiteOrZero(min(lostSeconds, l.hangsAfter(gate, t)))
	}
	return finiteOrZero(min(lostSeconds, l.spentAfter(t)))
}

// hangsAfter returns the time in seconds after which a trial has exceeded the default cost limit and seems to hang, or +Inf.
// That limit alone stops no trial: nobody has asked that a job be cut off for it, which may leave its output empty.
// The job's own size is never suspected, because the runs that it is compared with may be early crashes.
func (l limits) hangsAfter(gate Gate, t *karasuv1.LoggedTrial) float64 {
	dearest := 0.0
	for _, step := range l.state.GetSteps() {
		if step.GetRun().GetOutcome() == karasuv1.Outcome_OUTCOME_OK {
			dearest = max(dearest, step.GetCostUsd())
		}
	}
	if dearest == 0 || gate.isOwnSize(sizeOf(t)) {
		return math.Inf(1)
	}
	return secondsUntil(max(l.remainingCost(t), hungFactor*dearest), t.GetEstimate().GetCostPerSecond())
}

// spentAfter returns the time in seconds after which a trial reaches a stated cost limit, or +Inf.
func (l limits) spentAfter(t *karasuv1.LoggedTrial) float64 {
	// Several trials may exceed their estimates, so each can use only its share of what is left.
	e := t.GetEstimate()
	share := e.GetCost() + max(l.remainingCost(t)-e.GetCost(), 0)/float64(l.terms().GetParallel())
	return secondsUntil(max(share, spentOut), e.GetCostPerSecond())
}

// lostAfter returns the runtime in seconds after which a trial is not worth completing, or +Inf.
func (l limits) lostAfter(t *karasuv1.LoggedTrial) float64 {
	if mayBeatCrash := l.terms().GetControlSize() != nil || t.GetChecksWork(); mayBeatCrash { // the best run so far may not have done its work
		return math.Inf(1)
	}
	settings, e := l.state.GetSettings(), t.GetEstimate()
	lateness, excess := 1.0, 1.0
	if l.learnsFromLosers() {
		lateness, excess = computeBoundLateness, computeBoundExcess
	}
	seconds := min(secondsUntil(lateness*settings.GetTargetSeconds(), 1), secondsUntil(settings.GetBudgetUsd(), e.GetCostPerSecond()))
	// In a study of efficiency, a size that loses is part of the answer. A repeat of the best size cannot lose to itself.
	best := l.best()
	competes := settings.GetMinEfficiency() == 0 && sizeOf(t) != sizeOfStep(best)
	if best != nil && competes {
		// The typical value is adjusted to the search's input, which may be smaller than the real one.
		toBeat := max(best.GetTypicalObjective(), best.GetObjective())
		seconds = min(seconds, l.secondsToCostOf(best, excess*toBeat, t))
	}
	// Only a run that is clearly slower than before shows a change, and a repeat that is cut off would bias its median.
	if l.isChecking() || l.isRequestedRepeat(t) {
		seconds = max(seconds, versions.ClearFactor*e.GetSeconds())
	}
	return stopMargin * seconds
}

func (l limits) isRequestedRepeat(t *karasuv1.LoggedTrial) bool {
	hasItsSize := func(step *karasuv1.SearchStep) bool { return sizeOfStep(step) == sizeOf(t) }
	return l.terms().GetRepeats() > 1 && slices.ContainsFunc(l.state.GetSteps(), hasItsSize)
}

// learnsFromLosers reports whether a trial that cannot win is worth completing. A compute-bound job costs no more
// on a small size than on a timely one, and only a completed run tells the next trials how much work it has.
func (l limits) learnsFromLosers() bool {
	settings := l.state.GetSettings()
	isComputeBound := StyleOf(model.FrameworkOf(settings.GetWorkload().GetFramework()), settings) == model.ComputeBound
	informsOtherTrials := l.state.GetCandidates() > 1 && l.terms().GetMaxRuns() != 1
	seeksCheapTimelySize := settings.GetTargetSeconds() > 0 && settings.GetObjective() != string(search.Runtime)
	return isComputeBound && informsOtherTrials && seeksCheapTimelySize
}

// best returns the latest step on the search's incumbent, or else on the size with the best typical run, or nil.
func (l limits) best() (best *karasuv1.SearchStep) {
	isIncumbent := func(step *karasuv1.SearchStep) bool {
		return sizeOfStep(step) == jobs.Configuration(l.state.GetIncumbent().GetConfiguration())
	}
	value := func(step *karasuv1.SearchStep) float64 {
		if isIncumbent(step) {
			return math.Inf(-1)
		}
		return step.GetTypicalObjective()
	}
	for _, step := range l.state.GetSteps() {
		// A study's result stands even if the job's history argues against it.
		isStudysResult := isIncumbent(step) && l.state.GetSettings().GetMinEfficiency() > 0 && step.GetValid()
		if isAnswer := step.TypicalObjective != nil || isStudysResult; !isAnswer {
			continue
		}
		if best == nil || value(step) <= value(best) {
			best = step
		}
	}
	return best
}

func sizeOfStep(step *karasuv1.SearchStep) model.Configuration {
	return jobs.Configuration(step.GetRun().GetConfiguration())
}

// secondsUntil returns when a quantity reaches a limit, or +Inf if the limit or the rate is 0.
func secondsUntil(limit, perSecond float64) float64 {
	if limit <= 0 || perSecond <= 0 {
		return math.Inf(1)
	}
	return limit / perSecond
}

func finiteOrZero(seconds float64) float64 {
	if math.IsInf(seconds, 1) {
		return 0
	}
	return seconds
}
