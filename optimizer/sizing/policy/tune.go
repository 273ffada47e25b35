package policy

import (
	"cmp"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/memory"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/savings"
)

// Suspended is the state of a job that has reached the bound on harm.
const Suspended search.TuningState = "suspended"

// Unmeasured is the obstacle of a job that has not run on its baseline since it last changed.
const Unmeasured = "measuring the current size before any trial"

const recheckingBaseline = "checking whether the late run on the job's own settings was only a slow day"

// Guard is the state and the settings of a tuned job.
type Guard struct {
	// Of Tuning, the pin, pause, bounds, budget, horizon and MaxMisses apply.
	search.Tuning
	harm.Standing
	// Obstacle, if set, says why the job cannot be tuned yet.
	Obstacle string
	// BaselineFromSearch is true if the user has stated no size, so that the baseline is the result of the job's search.
	BaselineFromSearch bool
	// BaselineEnlarged is true if it is a faster size instead, because that result would have been late. No
	// goal holds such a baseline, and no saving is measured against it.
	BaselineEnlarged bool
	// OnSlurm is true if Slurm has measured a run of the job.
	OnSlurm bool
	// Rerun asks for a configuration that is known to work.
	Rerun bool
	// CannotRepeat is true if nothing repeats a failed run, so that a failed trial would cost the job its output.
	CannotRepeat bool
	// InDoubt is true if the job's runtimes may be false. It then makes no trial, and has only its baseline and the
	// Settled sizes, on which it has recently run for their own sake.
	InDoubt bool
	Settled []model.Configuration
	// SuspectsPeak is true if the run may repeat a peak that was late a week ago.
	SuspectsPeak bool
	// Memory is true if executor memory is tuned. MaxMemoryBytes bounds an increase; 0 is the default.
	Memory         bool
	MaxMemoryBytes float64
	// Machines are the default machine types, if the caller can apply another one.
	Machines []string
}

func (g *Guard) inBounds(c model.Configuration) bool {
	sizeFits := c.ScaleOut >= g.MinNodes && c.ScaleOut <= cmp.Or(g.MaxNodes, c.ScaleOut)
	typeFits := len(g.MachineTypes) == 0 || slices.Contains(g.MachineTypes, c.MachineType)
	return sizeFits && typeFits
}

// Decision is the configuration of a tuned job's next run.
type Decision struct {
	search.Decision
	// Candidates are all that were considered, before the bounds.
	Candidates []model.Configuration
	// Memory is zero unless the configuration differs from the baseline in executor memory alone.
	Memory model.MemoryRequest
	// Deadline is that of a typical run, in seconds; 0 is none yet.
	Deadline float64
	// HasDefaultDeadline is true if Deadline follows from the job's runs, because none was requested.
	HasDefaultDeadline bool
	// PeerWeight is the share of the forecasts that is based on peers' records.
	PeerWeight float64
	// BlockedByLoss is true if the reason names a lost run that keeps the job from a better size.
	BlockedByLoss bool
	// HeldByRerun is true if only [Guard.Rerun] has kept the job from a trial.
	HeldByRerun bool
}

// tuner makes one decision.
type tuner struct {
	*Planner
	guard    Guard
	decision *Decision
}

// Tune chooses the configuration of a production job's next run. It makes trials towards what
// [Planner.Advise] proposes or, for a job without stages, where they are expected to pay.
func (p *Planner) Tune(g Guard) *Decision {
	j := p.job
	d := &Decision{Deadline: j.Deadline}
	d.Incumbent, d.Spent, d.Budget = j.History.Baseline, savings.Spent(j, p.forecasts), cmp.Or(g.Budget, search.DefaultTrialBudget)
	if j.Tuned() {
		d.Deadline, d.HasDefaultDeadline = p.rules.Limit(), j.Deadline == 0
	}
	t := tuner{p, g, d}
	obstacle := t.obstacle()
	if obstacle == "" {
		t.appraise()
	}
	t.decide(obstacle)
	t.keepLoweredMemory()
	if obstacle == "" {
		d.Prediction, d.Saving = p.Prediction(d.Configuration), t.confirmedSaving()
	}
	return d
}

// Expect returns what a run on a configuration is later judged against. It is zero until the job
// has completed on its baseline.
func (p *Planner) Expect(c model.Configuration) history.Expectation {
	j := p.job
	if !j.Tuned() {
		return history.Expectation{}
	}
	baseline := p.forecasts.Of(j.Own()).Seconds
	isLeftBehind := j.Grows(c) && p.missesTarget() // the baseline gets no control runs, so its last ones may be outdated
	if measured := j.RecentBaselineSeconds(); len(measured) >= params.MinBaselineRuns && j.StoppedAfter(j.Own()) == 0 && !isLeftBehind {
		baseline = min(baseline, slices.Max(measured))
	}
	return history.Expectation{Seconds: p.forecasts.Of(c).Seconds, BaselineSeconds: baseline, LateFactor: j.LateFactor(c), InputBytes: j.Input()}
}

// obstacle returns why only the baseline can be used for now, or "".
func (t tuner) obstacle() string {
	if reason := cmp.Or(t.guard.Obstacle, t.job.Obstacle().Reason); reason != "" {
		return reason
	}
	controls, _ := t.job.Controls()
	pausedOnKnownSize := t.guard.Paused && t.job.Tuned()
	if len(controls) == 0 && !pausedOnKnownSize && !t.baselineStillLate() {
		return Unmeasured
	}
	return ""
}

// baselineStillLate reports whether measuring the baseline again, after a change of the job, would clearly miss the target.
func (t tuner) baselineStillLate() bool {
	j, baseline := t.job, t.job.History.Baseline
	if !j.Tuned() || !slices.ContainsFunc(j.On(baseline), j.StillValid) {
		return false
	}
	return t.LaterThanNow(baseline) && t.forecasts.Of(baseline).Low > params.ClearlySlower*j.ApplicationSeconds()
}

// appraise finds the incumbent, and what is left of the allowance for trials.
func (t tuner) appraise() {
	j, d, own := t.job, t.decision, t.job.Own()
	d.Candidates = cluster.Distinct(calc.Filter(t.Candidates(), t.applicable), []model.Configuration{own})
	if t.holdsBaseline() {
		d.Candidates = t.heldSizes()
	}
	d.Incumbent = t.incumbent(t.trusted(t.withinBounds(d.Candidates)), t.pricedMisses())
	if usd := t.forecasts.CostUSD(own); usd != nil && t.guard.BudgetUSD > 0 {
		d.Budget = t.guard.BudgetUSD / *usd
	}
	// Only a deadline justifies spending beyond the budget.
	if d.Spent > d.Budget && j.Grows(d.Incumbent) && !t.rules.Inadequate(own) {
		d.Incumbent = own
	}
	d.Trials, d.Misses = t.guard.TrialSizes, t.guard.Harmed
	for _, w := range slices.Sorted(maps.Values(t.forecasts.PeerWeights())) {
		d.PeerWeight += w / float64(len(j.TriedSizes))
	}
}

// applicable reports whether the caller can give the job a configuration.
func (t tuner) applicable(c model.Configuration) bool {
	own := t.job.Own()
	variesType := len(t.guard.Machines) > 0 && cluster.InExecutors(c) == cluster.InExecutors(own)
	return c.MachineType == own.MachineType || variesType || t.tunesMemory() && memory.Lowered(t.job, c)
}

// withinBounds applies the bounds, which only restrict. The baseline is always allowed.
func (t tuner) withinBounds(candidates []model.Configuration) []model.Configuration {
	return calc.Filter(candidates, func(c model.Configuration) bool { return c == t.job.Own() || t.permits(c) })
}

// trusted returns the candidates that may become the incumbent.
func (t tuner) trusted(candidates []model.Configuration) []model.Configuration {
	return calc.Filter(candidates, func(c model.Configuration) bool {
		return !t.guard.InDoubt || c == t.job.Own() || slices.Contains(t.guard.Settled, c)
	})
}

// permits reports whether both the bounds and the goal allow a configuration.
func (t tuner) permits(c model.Configuration) bool { return t.guard.inBounds(c) && t.fitsGoal(c) }

// decide applies the first guard that holds, and otherwise looks for a trial.
func (t tuner) decide(obstacle string) {
	g, d, baseline := &t.guard, t.decision, t.job.History.Baseline
	pinned := g.Pin != model.Configuration{}
	retryAfterBadRun := g.Rerun && g.Fallback != harm.NoFallback
	switch {
	case pinned && !retryAfterBadRun:
		t.run(g.Pin, search.TuningPinned, "the size is pinned")
	case t.leaveOutgrown(obstacle):
	case g.Suspension != "":
		t.suspend(obstacle)
	case t.rescueMemory():
		d.Incumbent = baseline
	case obstacle == Unmeasured:
		t.run(baseline, search.TuningBaseline, cmp.Or(t.whyMemoryStays(), t.whyBaselineFails(), obstacle))
	case obstacle != "":
		t.run(baseline, search.TuningBaseline, obstacle)
	case t.needsItsExcuse() && t.job.BaselineMissMayBeChance(t.job.ApplicationSeconds()):
		t.run(baseline, search.TuningBaseline, recheckingBaseline)
	case g.Fallback != harm.NoFallback:
		d.Incumbent = t.safest()
		t.run(d.Incumbent, search.TuningFallback, cmp.Or(t.whyMemoryStays(), t.whyBaselineFails(), g.Fallback.String()))
	case g.SuspectsPeak && !t.rules.Inadequate(baseline):
		t.run(baseline, search.TuningBaseline, "the run a week ago was unusually heavy and late, so this weekday may have a peak")
	case g.Paused:
		t.run(d.Incumbent, search.TuningPaused, "tuning is paused")
	case g.InDoubt:
		t.run(d.Incumbent, search.TuningSettled, "the job keeps its size while its runs are in doubt")
	case t.holdsBaseline() && d.Incumbent == baseline:
		t.run(baseline, search.TuningSettled, t.whyHeld())
	case g.Rerun:
		t.run(d.Incumbent, search.TuningFallback, "a rerun makes no trial")
		d.HeldByRerun = true
	case g.TrialPending:
		t.run(d.Incumbent, search.TuningWaiting, "another run of this job is already a trial")
	case t.unseenInput() && !t.rules.Inadequate(baseline):
		t.run(baseline, search.TuningBaseline, "the job has never had this much input on its own settings")
	case t.rules.Inadequate(baseline) && t.job.BaselineInDoubt():
		t.run(baseline, search.TuningBaseline, recheckingBaseline)
	case t.needsControlRun():
		t.run(baseline, search.TuningBaseline, "a control run, to measure the saving")
	case t.awaitsSpeedUp():
		d.Incumbent = t.job.Current()
		t.run(d.Incumbent, search.TuningSettled, "a run was unusually fast; checking whether the job has changed")
	case t.holds(d.Incumbent) && (!t.isEnlarged() || t.prefersSpeed(d.Incumbent)): // otherwise a smaller size serves the goal
		t.run(d.Incumbent, search.TuningSettled, t.whyHeld())
	case g.CannotRepeat:
		t.run(d.Incumbent, search.TuningSettled, "the job makes no trial, because it has no retry")
	case t.missesTarget() || t.isEnlarged():
		t.weighSizes(t.trialCandidates(d.Incumbent))
		t.memoryTrial()
		t.nameBlockingRun()
	default:
		t.sizeTrial()
		t.nameBlockingRun()
	}
}

// needsControlRun also holds if the job's work has changed since its baseline last ran, by so much that the
// latest run may have been late. The default deadline is a multiple of the baseline's runtime.
func (t tuner) needsControlRun() bool {
	j, f := t.job, t.forecasts
	hasDefaultDeadline := j.Deadline == 0 && !t.rules.OnlyBudgetLimits()
	staleForecastMayHideMiss := f.IsStale(j.Own()) && f.Of(j.Current()).Seconds > scaling.MaxSlowdown*f.Of(j.Own()).Typical.Low
	mayBeLate := j.Shrinks(j.Current()) && (staleForecastMayHideMiss || j.HasOutgrownControls())
	isDue := j.ControlDue() || hasDefaultDeadline && mayBeLate
	return isDue && !t.guard.BaselineEnlarged && (!t.rules.Inadequate(j.Own()) || j.BaselineMayBeInTime())
}

// awaitsSpeedUp reports whether a job with a late baseline must keep its size to show if it has less to do. Another
// size would be credited with the change, and the wider forecast would make this one seem unsafe.
func (t tuner) awaitsSpeedUp() bool {
	j, now := t.job, t.job.Current()
	mayStay := slices.Contains(t.withinBounds(t.decision.Candidates), now) && t.rules.AllowedButForLateness(now)
	return t.missesTarget() && mayStay && j.MayHaveBecomeFaster()
}

// lastMissLeft reports whether one more miss would suspend the job. It is not spent on exploring.
func (t tuner) lastMissLeft() bool {
	return t.decision.Misses >= cmp.Or(t.guard.MaxMisses, search.DefaultMaxMisses)
}

func (t tuner) run(c model.Configuration, state search.TuningState, reason string) {
	t.decision.Configuration, t.decision.State, t.decision.Reason = c, state, reason
}

// safest returns the baseline, unless that is too slow and a larger size is known to work. A fault that
// outlasts one run must not be blamed on a size, so the job leaves one that has just failed for no known cause.
func (t tuner) safest() model.Configuration {
	baseline, incumbent := t.job.History.Baseline, t.decision.Incumbent
	runs := history.Chronological(t.job.History.Runs)
	if last := runs[len(runs)-1]; last.LostUnexplained() {
		if t.job.FailuresInARow() >= params.ConclusiveFailures { // only the baseline can show that the job is broken
			return baseline
		}
		others := calc.Filter(t.withinBounds(t.decision.Candidates), func(c model.Configuration) bool { return c != last.Configuration })
		incumbent = t.incumbent(others, t.pricedMisses())
	}
	if t.rules.Inadequate(baseline) && t.job.Grows(incumbent) && !t.guard.AtRisk() {
		return incumbent
	}
	return baseline
}

// unseenInput reports whether the planned input is far above that of every completed baseline run,
// so that no run could be compared with this one.
func (t tuner) unseenInput() bool {
	j := t.job
	farBelow := func(r *history.Run) bool { return calc.Ratio(j.InputBytes, r.Input()) > params.UnseenInput }
	return calc.All(history.Completed(j.On(j.Own())), farBelow)
}

// confirmedSaving returns the incumbent's saving, or 0 until the baseline and the size are certain.
func (t tuner) confirmedSaving() float64 {
	if t.guard.BaselineEnlarged || t.guard.InDoubt {
		return 0
	}
	controls, _ := t.job.Controls()
	latest := history.Latest(t.job.On(t.decision.Incumbent))
	if len(controls) < params.MinBaselineRuns || latest.Unconfirmed || slices.Contains(t.job.Unchecked(), latest) {
		return 0
	}
	saving, _ := savings.Measured(t.job, t.forecasts, t.decision.Incumbent)
	return saving
}
