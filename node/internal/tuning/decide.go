package tuning

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/advice"
	"github.com/karasu-project/karasu/node/internal/jobs"
	"github.com/karasu-project/karasu/node/internal/pricing"
	"github.com/karasu-project/karasu/node/internal/sizing"
	"github.com/karasu-project/karasu/node/internal/sizing/facts"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/policy"
	"github.com/karasu-project/karasu/node/internal/sizing/savings"
	"github.com/karasu-project/karasu/node/terminal"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

const observedReason = "the job is only observed, so it keeps its own settings"

// review is a ledger brought up to date, with the engine's view of the job.
type review struct {
	// job covers every run; calendar is nil unless it has recurring peaks.
	job      *sizing.Assessment
	calendar *facts.Calendar
	// request is the question about that job, without its history and goal.
	request sizing.Request
	guard   policy.Guard
	// decision is for a run that may be a peak.
	decision *policy.Decision
}

// review links, judges and prices the runs, and writes the next run's configuration into the status.
func (l *ledger) review(ctx context.Context, rerun bool) (*review, error) {
	if err := l.matchImports(ctx); err != nil {
		return nil, err
	}
	t, given := l.status, l.state.GetSettings()
	if t.GetPin() != nil && !given.GetVaryMachineType() {
		t.Pin.MachineType = t.GetBaseline().GetMachineType()
	}
	w, _ := l.workload()
	machines := pricing.Apply(given.GetPricing(), jobs.Machines(l.advisor.Catalog, w.Infrastructure))
	v := &review{request: sizing.Request{Machines: machines}, guard: l.guard(w)}
	var err error
	if v.request.Related, err = l.advisor.Related(ctx, w.Topic()); err != nil {
		return nil, err
	}
	measured, err := l.fit(ctx, v)
	if err != nil {
		return nil, err
	}
	var changed bool
	if v.guard.Standing, changed = l.judge(v.job, measured); changed {
		if measured, err = l.fit(ctx, v); err != nil {
			return nil, err
		}
	}
	l.account(v.job, measured)
	// The history of light runs may not show what keeps the whole job from being tuned.
	v.guard.Obstacle = cmp.Or(v.guard.Obstacle, v.job.Obstacle().Reason)
	if v.guard.Rerun, l.suspension = rerun, v.guard.Suspension; given.GetVaryMachineType() && v.guard.Obstacle == "" {
		v.guard.Machines = l.advisor.Alternatives(w.Infrastructure, v.job.History.Baseline)
	}
	v.decision = l.decide(v.job, v.guard)
	l.publish(v)
	return v, ctx.Err()
}

// assess asks the engine about a history of the job. inputBytes 0 covers any input.
func (v *review) assess(h history.History, inputBytes float64) *sizing.Assessment {
	r := v.request
	r.History, r.Goal = h, facts.Goal{InputBytes: inputBytes, Deadline: h.Deadline, Stance: facts.Experimental}
	return sizing.Assess(r)
}

// measurement is a run as the engine sees it, compared with the baseline.
type measurement struct {
	run *history.Run
	savings.Comparison
}

// fit gives the engine the job's history, and returns its measurements by stored run ID.
func (l *ledger) fit(ctx context.Context, v *review) (map[string]measurement, error) {
	l.storeReports()
	w, _ := l.workload()
	w, _ = history.Identify(model.Workload{Infrastructure: w.Infrastructure}, l.runs)
	selected := history.Select(w, l.runs)
	if len(selected) < len(l.runs) { // tuned runs count whatever their labels
		keep := l.linked()
		for i := range selected {
			keep[selected[i].ID()] = nil
		}
		selected = slices.DeleteFunc(slices.Clone(l.runs), func(r model.Run) bool { _, ok := keep[r.ID()]; return !ok })
	}
	runs, err := l.jobs.WithLogs(ctx, selected)
	if err != nil {
		return nil, err
	}
	h := jobs.Assemble(runs, l.state, true)
	if h.Killed, err = l.jobs.Killed(ctx, l.status.GetJob()); err != nil {
		return nil, err
	}
	v.job = v.assess(h, 0)
	v.calendar = v.job.Calendar()
	out, comparisons := make(map[string]measurement, len(runs)), v.job.Compare(v.calendar)
	for i := range selected {
		out[selected[i].ID()] = measurement{&v.job.All[i], comparisons[&v.job.All[i]]}
	}
	return out, nil
}

func (l *ledger) guard(w model.Workload) policy.Guard {
	t, given := l.status, l.state.GetSettings()
	g := policy.Guard{Tuning: search.Tuning{
		Pin: jobs.Configuration(t.GetPin()), Paused: t.GetPaused(), Budget: given.GetBudgetRuns(), BudgetUSD: given.GetBudgetUsd(),
		MinNodes: int(t.GetBounds().GetMinNodes()), MaxNodes: int(t.GetBounds().GetMaxNodes()), MachineTypes: t.GetBounds().GetMachineTypes(),
	}, Memory: given.GetCanSetMemory() && given.GetTuneMemory(), MaxMemoryBytes: t.GetBounds().GetMaxMemoryBytes()}
	switch _, err := l.advisor.Catalog.Lookup(w.Infrastructure, t.GetBaseline().GetMachineType()); {
	case given.GetObserveOnly():
		g.Obstacle = observedReason
		g.Pin, g.Memory = model.Configuration{}, false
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
	d := j.Tune(g)
	resume := "karasu tune resume --job " + terminal.ShellWord(l.status.GetJob())
	if d.State == policy.Suspended {
		d.Reason += "; the job keeps its own settings until " + resume
	} else if d.State == search.TuningSettled && d.Misses >= search.DefaultMaxMisses {
		d.Reason += "; to reopen them, including the rejected sizes, use " + resume
	}
	for _, e := range l.status.GetHistory() {
		if cause := e.GetPauseCause(); cause != "" && d.State == search.TuningPaused {
			d.Reason = "tuning is paused; on " + jobs.Start(e).UTC().Format(time.DateOnly) + " " + cause
		}
	}
	return d
}

// narrow decides for a run that is known to be light, or to have a given input.
func (l *ledger) narrow(v *review, offPeak bool, inputBytes float64) (*sizing.Assessment, *policy.Decision) {
	h := v.job.History
	if offPeak && !v.calendar.Exceeds(inputBytes) {
		h = v.calendar.Light
	} else if inputBytes == 0 {
		return v.job, v.decision
	}
	j := v.assess(h, inputBytes)
	return j, l.decide(j, v.guard)
}

func (l *ledger) publish(v *review) {
	t, d := l.status, v.decision
	t.State, t.Reason, t.TargetSeconds = string(d.State), d.Reason, d.Deadline
	t.PeerOutcomes = advice.PeerOutcomes(t.GetHistory())
	t.BudgetRuns, t.SpentRuns, t.ExpectedSaving = d.Budget, d.Spent, d.Saving
	controls, _ := v.job.Controls()
	t.HarmedRuns, t.ExcusedRuns, t.BaselineRuns = uint32(v.guard.Harmed), uint32(v.guard.Excused), uint32(len(controls))
	if t.GetBaseline() != nil {
		t.Next, t.LastGood = wire.FromConfiguration(d.Configuration), wire.FromConfiguration(d.Incumbent)
	}
	if t.Reopened = ""; len(t.GetHistory()) > 0 && v.job.Changed().After(jobs.Start(t.GetHistory()[0])) && v.job.Changed().After(v.job.History.Since) {
		t.Reopened = advice.Timestamp(v.job.Changed())
	}
}

// publishPeaks adds what light runs get. BeginRun leaves this to the report of its run.
func (l *ledger) publishPeaks(v *review) {
	if l.status.Peaks, l.status.OffPeak = v.calendar.String(), nil; v.calendar != nil && l.status.GetBaseline() != nil {
		_, light := l.narrow(v, true, 0)
		l.status.OffPeak = wire.FromConfiguration(light.Configuration)
	}
}
