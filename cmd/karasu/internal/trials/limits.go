package trials

import (
	"context"
	"fmt"
	"math"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// stopMargin lets a trial run 10% past the point at which it has lost. That covers the noise of
// the best run, and a trial that nearly wins tells the search more if it completes.
const stopMargin = 1.1

// computeBoundLateness lets a trial with a tenth of the nodes that the target needs run to its end.
const computeBoundLateness = 10

// computeBoundExcess lets a trial cost half as much again as the best run. Many sizes of such a job cost
// nearly the same, and only a completed run shows whether the sizes near it meet the target.
const computeBoundExcess = 1.5

// spentOutUSD is the share of a trial for which nothing is left, since 0 would mean no limit.
const spentOutUSD = 1e-9

// longestShownSeconds hides the time after which a cheap trial would reach the cost limit.
const longestShownSeconds = 24 * 3600

// Limits bound all trials of a search, including those of earlier commands.
type Limits struct {
	// Runs is the maximum number of trials that add a run, and Parallel the maximum that run at once.
	Runs, Parallel int
	// MinRuns is the number of trials that are made even if the search advises to stop.
	MinRuns int
	// USD is the maximum cost of all trials. It has no effect without prices.
	USD float64
}

// Spending is what a search's trials have used.
type Spending struct {
	// Trials is the number of trials that added a run; Stopped and Failed are among them.
	Trials, Stopped, Failed int
	// Cost also covers trials that added no run. It is in USD if Priced, and else in core hours.
	Cost   float64
	Priced bool
}

// Spent returns what the trials that have ended have used.
func (r *Runner) Spent() (s Spending) {
	s.Priced = Priced(r.state)
	for _, t := range r.trials {
		s.Cost += t.Cost
		if t.Outcome != 0 {
			s.Trials++
		}
		switch t.Outcome {
		case model.Timeout:
			s.Stopped++
		case model.Failed:
			s.Failed++
		}
	}
	return s
}

// Priced reports whether the costs of a search's runs are known.
func Priced(state *karasuv1.SearchState) bool { return state.GetCostBasis() != "" }

// estimate is what was expected of a trial. Costs are in the unit of [Spending].
type estimate struct {
	// Seconds is 0 while nothing says how long the job takes.
	Seconds float64
	// Cost is that of Seconds, or else of a run that just meets the target, or else 0.
	Cost float64
	// CostPerSecond and ObjectivePerSecond are the rates at which the two grow; 0 is unknown.
	CostPerSecond, ObjectivePerSecond float64
}

func (r *Runner) estimate(s *karasuv1.Suggestion) (e estimate) {
	p, settings := s.GetPrediction(), r.state.GetSettings()
	unit := search.CoreHours
	if Priced(r.state) {
		unit = search.Cost
	}
	e.CostPerSecond = perSecond(p, unit)
	e.ObjectivePerSecond = perSecond(p, search.Objective(settings.GetObjective()))
	e.Cost = e.CostPerSecond * settings.GetTargetSeconds()
	if s.GetLevelKnown() {
		e.Seconds, e.Cost = p.GetRuntimeSeconds(), p.GetCoreHours()
		if unit == search.Cost {
			e.Cost = p.GetCostUsd()
		}
	}
	if r.Short != nil {
		e.Seconds, e.Cost = r.Short.Seconds, e.CostPerSecond*r.Short.Seconds
	}
	return e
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

// remainingUSD is what the limit leaves for a trial, given the expected cost of the others that are running.
func (r *Runner) remainingUSD(except *trial) float64 {
	if !Priced(r.state) {
		return math.Inf(1)
	}
	remaining := r.Limits.USD - r.Spent().Cost
	for _, t := range r.running {
		if t != except {
			remaining -= t.Estimate.Cost
		}
	}
	return remaining
}

// endedAtLimit reports whether the search would advise a further trial, but for the user's limits or the cluster's.
func (r *Runner) endedAtLimit(end End) bool {
	switch end {
	case RunLimit, CostLimit, Refused:
		return true
	case Concluded, Blocked:
		wasSkipped := func(t *trial) bool { return t.refused || !t.inherited && !t.launched }
		return slices.ContainsFunc(r.trials, wasSkipped) || len(r.unavailable()) > 0
	default:
		return false
	}
}

// unavailable returns the listed or suggested sizes on which no trial can be started.
func (r *Runner) unavailable() (out []*karasuv1.Configuration) {
	if !r.commandHasWorked() { // the command may be at fault
		return nil
	}
	settings := r.state.GetSettings()
	types := slices.Clone(settings.GetMachineTypes())
	var sizes []model.Configuration
	for _, c := range settings.GetConfigurations() {
		sizes = append(sizes, configuration(c))
	}
	for _, t := range r.trials {
		sizes = append(sizes, t.Configuration)
		types = append(types, t.Configuration.MachineType)
	}
	for _, name := range types {
		for _, n := range settings.GetScaleOuts() {
			sizes = append(sizes, model.Configuration{MachineType: name, ScaleOut: int(n)})
		}
	}
	for i, c := range sizes {
		if !r.available(c) && !slices.Contains(sizes[:i], c) {
			out = append(out, wire.FromConfiguration(c))
		}
	}
	return out
}

// reportLimit makes the best size so far the search's result.
func (r *Runner) reportLimit(ctx context.Context, unavailable []*karasuv1.Configuration) error {
	request := &karasuv1.NextConfigurationRequest{Job: r.job(), AtLimit: true, Unavailable: unavailable}
	_, err := r.Daemon.NextConfiguration(ctx, connect.NewRequest(request))
	return err
}

func (r *Runner) affordable(e estimate) bool {
	remaining := r.remainingUSD(nil)
	// Trials of unknown cost run one at a time, so that only one of them can exceed the limit.
	mustWait := Priced(r.state) && e.Cost == 0 && len(r.running) > 0
	return remaining > 0 && e.Cost <= remaining && !mustWait
}

// stopAfter returns the time in seconds after which a trial's command is ended; 0 is never.
func (r *Runner) stopAfter(t *trial) float64 {
	if !r.Launch.Launcher.Stoppable || r.Short != nil { // a short trial ends itself
		return 0
	}
	lost := stopMargin*r.lostAfter(t) + r.overheadSeconds()
	// Several trials may exceed their estimates, so each can use only its share of what is left.
	share := t.Estimate.Cost + max(r.remainingUSD(t)-t.Estimate.Cost, 0)/float64(r.Limits.Parallel)
	limit := min(lost, secondsUntil(max(share, spentOutUSD), t.Estimate.CostPerSecond))
	if math.IsInf(limit, 1) {
		return 0
	}
	return limit
}

// lostAfter returns the runtime in seconds beyond which a trial cannot be the answer, or +Inf.
func (r *Runner) lostAfter(t *trial) float64 {
	settings, e := r.state.GetSettings(), t.Estimate
	lateness, excess := 1.0, 1.0
	if r.learnsFromLosers() {
		lateness, excess = computeBoundLateness, computeBoundExcess
	}
	seconds := min(secondsUntil(lateness*settings.GetTargetSeconds(), 1), secondsUntil(settings.GetBudgetUsd(), e.CostPerSecond))
	// In a study of efficiency, a size that loses is part of the answer. A repeat of the best size cannot lose to itself.
	best := r.best()
	competes := settings.GetMinEfficiency() == 0 && t.Configuration != configuration(best.GetRun().GetConfiguration())
	if best != nil && competes {
		// The typical value is adjusted to the search's input, which may be smaller than the real one.
		toBeat := max(best.GetTypicalObjective(), best.GetObjective())
		seconds = min(seconds, secondsUntil(excess*toBeat, e.ObjectivePerSecond))
	}
	return seconds
}

// learnsFromLosers reports whether a trial that cannot win is worth completing. A compute-bound job costs no more
// on a small size than on a timely one, and only a completed run tells the next trials how much work it has.
func (r *Runner) learnsFromLosers() bool {
	settings := r.state.GetSettings()
	isComputeBound := model.StyleOf(settings.GetWorkload().GetFramework()) == model.ComputeBound
	informsOtherTrials := min(int(r.state.GetCandidates()), r.Limits.Runs) > 1
	seeksCheapTimelySize := settings.GetTargetSeconds() > 0 && settings.GetObjective() != string(search.Runtime)
	return isComputeBound && informsOtherTrials && seeksCheapTimelySize
}

// secondsUntil returns when a quantity reaches a limit, or +Inf if the limit or the rate is 0.
func secondsUntil(limit, perSecond float64) float64 {
	if limit <= 0 || perSecond <= 0 {
		return math.Inf(1)
	}
	return limit / perSecond
}

// overheadSeconds is the longest time that a command has needed beside its job, such as to start a JVM.
func (r *Runner) overheadSeconds() (longest float64) {
	for _, t := range r.trials {
		longest = max(longest, t.OverheadSeconds)
	}
	return longest
}

// renewLimits applies a new best run to the trials that are running.
func (r *Runner) renewLimits() {
	for _, t := range r.running {
		t.StopAfter(r.stopAfter(t))
	}
}

func (r *Runner) announce(t *trial, stopAfter float64) {
	text := fmt.Sprintf("trial %d of at most %d: %s", r.begun()+1, r.Limits.Runs, t.Configuration)
	if e := t.Estimate; e.Seconds > 0 {
		text += fmt.Sprintf(", expected to take %s and %s", report.Seconds(e.Seconds), Amount(e.Cost, Priced(r.state)))
	}
	if stopAfter > 0 && stopAfter < longestShownSeconds {
		text += "; it is stopped after " + report.Seconds(stopAfter)
	}
	r.Note("%s", text)
}

// Amount formats a cost in the unit of [Spending].
func Amount(cost float64, priced bool) string {
	if priced {
		return report.Dollars(cost)
	}
	return report.Objective(string(search.CoreHours), cost)
}

// CostOf returns the cost of a run in the unit of [Spending].
func CostOf(step *karasuv1.SearchStep, priced bool) float64 {
	if priced {
		return step.GetCostUsd()
	}
	return step.GetCoreHours()
}

func (r *Runner) noteRefusal(c model.Configuration) {
	if refusal := r.Launch.Launcher.Refusal(c); refusal != "" {
		r.Note("skipping %s, because %s", c, refusal)
	}
}

// noteNeverSuggested explains the unavailable sizes that the user listed, but that the search has ruled out by itself.
func (r *Runner) noteNeverSuggested(unavailable []*karasuv1.Configuration) {
	if r.state.GetSettings().GetScaleOutsAssumed() {
		return
	}
	for _, m := range unavailable {
		c := configuration(m)
		if wasSuggested := slices.ContainsFunc(r.trials, func(t *trial) bool { return t.Configuration == c }); !wasSuggested {
			r.noteRefusal(c)
		}
	}
}
