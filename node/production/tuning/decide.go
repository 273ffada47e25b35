package tuning

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

const observedReason = "the job is only observed, so it keeps its own settings"

// review links and judges the runs, and writes the next run's configuration into the status.
func (l *ledger) review(ctx context.Context, rerun bool) (*view, error) {
	if err := l.matchImports(ctx); err != nil {
		return nil, err
	}
	l.enforceProbation()
	t, given := l.status, l.state.GetSettings()
	if t.GetPin() != nil && !given.GetVaryMachineType() {
		t.Pin.MachineType = t.GetBaseline().GetMachineType()
	}
	w, _ := l.workload()
	guard := l.guard(w)
	v, err := l.view(ctx)
	if err != nil {
		return nil, err
	}
	var changed bool
	if guard.Standing, changed = l.judge(v); changed {
		if v, err = l.view(ctx); err != nil {
			return nil, err
		}
	}
	// The runs of one class may not show what keeps the whole job from being tuned.
	guard.Obstacle = cmp.Or(guard.Obstacle, facts.ObstacleOf(v.all).Reason)
	guard.Rerun, guard.Settled = rerun, l.settledSizes()
	if guard.InDoubt, err = l.isInDoubt(ctx); err != nil {
		return nil, err
	}
	if given.GetVaryMachineType() && guard.Obstacle == "" {
		guard.Machines = l.advisor.Alternatives(w.Infrastructure, v.all.Baseline)
	}
	v.guard = guard
	v.job = cmp.Or(v.ifOutgrown(0), v.current(v.calendar.Heaviest()))
	v.decision = l.decide(v.job, v.guard)
	l.publish(v)
	return v, ctx.Err()
}

func (l *ledger) guard(w model.Workload) policy.Guard {
	t, given := l.status, l.state.GetSettings()
	g := policy.Guard{Tuning: search.Tuning{
		Pin: jobs.Configuration(t.GetPin()), Paused: t.GetPaused(), Budget: given.GetBudgetRuns(), BudgetUSD: given.GetBudgetUsd(),
		MinNodes: int(t.GetBounds().GetMinNodes()), MaxNodes: int(t.GetBounds().GetMaxNodes()), MachineTypes: t.GetBounds().GetMachineTypes(),
	}, Memory: given.GetCanSetMemory() && given.GetTuneMemory(), MaxMemoryBytes: t.GetBounds().GetMaxMemoryBytes()}
	g.BaselineFromSearch, g.BaselineEnlarged = l.state.GetBaselineFromSearch(), l.baseline().EnlargedForSeconds > 0
	g.OnSlurm, g.CannotRepeat = l.ranOnSlurm(), given.GetCannotRepeat()
	switch _, err := l.advisor.Catalog.Lookup(w.Infrastructure, t.GetBaseline().GetMachineType()); {
	case given.GetObserveOnly():
		g.Obstacle = observedReason
		g.Pin, g.Memory = model.Configuration{}, false
	case t.GetBaseline() == nil && g.OnSlurm:
		g.Obstacle = slurm.RunsAsWritten
	case t.GetBaseline() == nil:
		g.Obstacle = "the job's size is unknown until its event log is read or a baseline is given"
	case err != nil:
		g.Obstacle = "tuning is not possible: " + err.Error()
	case !l.measured(nil):
		g.Obstacle = policy.Unmeasured
	case given.GetSizeIsCeiling() && !l.measured(&karasuv1.TunedRun{}):
		g.Obstacle = ceilingReason
	}
	return g
}

// decide consults the policy.
func (l *ledger) decide(j *sizing.Assessment, g policy.Guard) *policy.Decision {
	// A job whose GPUs vary makes no trial, just as a rerun makes none.
	whyGPUsVary, isRerun := l.whyGPUsVary(), g.Rerun
	g.Rerun = isRerun || whyGPUsVary != ""
	d := j.Tune(g)
	if whyGPUsVary != "" && !isRerun && d.HeldByRerun {
		d.State, d.Reason = search.TuningSettled, whyGPUsVary
	}
	resume := "karasu tune resume --job " + terminal.ShellWord(l.status.GetJob())
	switch {
	case l.state.GetOnlyObserved() && g.Obstacle == observedReason:
		d.Reason += "; to let Karasu size it, use " + resume
	case d.State == policy.Suspended && l.state.GetSuspension() != "":
		d.Reason += "; the job keeps its own settings until " + resume
	case d.State == policy.Suspended:
		d.Reason += fmt.Sprintf("; the job keeps its own settings for %s, or until %s", report.Counted(g.SuspendedRuns, "more run"), resume)
		if l.awaitsBaselineVerdict() {
			d.Reason += "; the suspension may end sooner if those settings miss the target too"
		}
	case d.State == search.TuningSettled && d.Misses >= search.DefaultMaxMisses:
		d.Reason += "; to allow trials now, including on the rejected sizes, use " + resume
	case d.BlockedByLoss:
		d.Reason += "; if the size was not the cause, reopen it now with " + resume
	}
	for _, e := range l.status.GetHistory() {
		if cause := e.GetPauseCause(); cause != "" && d.State == search.TuningPaused {
			d.Reason = "tuning is paused; on " + jobs.Start(e).UTC().Format(time.DateOnly) + " " + cause
		}
	}
	d.Reason += l.describeProbation(resume)
	if g.InDoubt {
		d.Reason += "; karasu jobs show names the doubt, and " + report.ConfirmCommand(l.status.GetJob()) + " ends it"
	}
	if j.PlansForFormerInput() {
		d.Reason += "; without --input, a run is sized for the largest recent input, " + report.Size(j.PeakInput)
	}
	for _, clause := range goalClauses(j, d.Configuration) {
		d.Reason += "; " + clause
	}
	return d
}

// awaitsBaselineVerdict reports whether a run has missed its target since the baseline last ran, which can still excuse it.
func (l *ledger) awaitsBaselineVerdict() bool {
	for _, e := range slices.Backward(l.status.GetHistory()) {
		switch {
		case e.GetOnBaseline() && e.GetResult() == succeeded:
			return false
		case e.GetVerdict() == string(harm.Late) && e.GetTargetSeconds() > 0 && !e.GetForgiven():
			return true
		}
	}
	return false
}

// decideFor decides for the runs that an assessment describes.
func (l *ledger) decideFor(v *view, j *sizing.Assessment) *policy.Decision {
	if j == v.job {
		return v.decision
	}
	return l.decide(j, v.guard)
}

// decideAt decides for one run that is due at a time. Its input, if that is known, says more than its weekday.
func (l *ledger) decideAt(v *view, j *sizing.Assessment, due time.Time) *policy.Decision {
	if j.InputBytes > 0 || !v.calendar.SuspectsPeak(due) {
		return l.decideFor(v, j)
	}
	guard := v.guard
	guard.SuspectsPeak = true
	return l.decide(j, guard)
}

func (l *ledger) publish(v *view) {
	t, d, ordinary := l.status, v.decision, v.class(history.Ordinary)
	t.State, t.Reason, t.TargetSeconds, t.TargetIsDefault = string(d.State), d.Reason, d.Deadline, d.HasDefaultDeadline
	t.Reason += describeSlowSpell(t.GetJob(), ordinary.Changes())
	t.BudgetRuns, t.SpentRuns, t.ExpectedSaving = d.Budget, d.Spent, d.Saving
	t.FollowsStudy, t.Request = l.followsStudy(), l.requestAdvice()
	controls, _ := ordinary.Controls()
	t.HarmedRuns, t.ExcusedRuns, t.BaselineRuns = uint32(v.guard.Harmed), uint32(v.guard.Excused), uint32(len(controls))
	if t.GetBaseline() != nil {
		t.Next, t.LastGood = wire.FromConfiguration(d.Configuration), wire.FromConfiguration(d.Incumbent)
	}
	changed := ordinary.Changed()
	changedUnderTuning := len(t.GetHistory()) > 0 && changed.After(jobs.Start(t.GetHistory()[0]))
	t.Reopened = ""
	if changedUnderTuning && changed.After(v.all.Since) {
		t.Reopened = advice.Timestamp(changed)
	}
}

// publishAfterBegin writes the status of the run after one that has just been entered. That run has no
// result yet, so only the guard changes, and the view's forecasts still hold.
func (l *ledger) publishAfterBegin(v *view) {
	v.guard.Standing, _ = l.judge(v)
	v.guard.Rerun = false
	v.decision = l.decide(v.job, v.guard)
	l.publish(v)
	l.publishPeaks(v)
}

// publishPeaks adds what ordinary runs get.
func (l *ledger) publishPeaks(v *view) {
	l.status.Peaks, l.status.OffPeak = v.calendar.Peaks(), nil
	if l.status.GetPeaks() != "" && l.status.GetBaseline() != nil {
		l.status.OffPeak = wire.FromConfiguration(l.decideFor(v, v.class(history.Ordinary)).Configuration)
	}
}
