package advisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/searches"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// maxSteps bounds the runs of one search.
const maxSteps = 1000

// session is a search together with its request and its job's runs.
type session struct {
	*searches.Search
	request
	// jobRuns lacks the claims and the gate, which [session.progress] adds.
	jobRuns
	// whole also has the runs of the job's other workloads and versions.
	whole jobs.Job
	// hidden are the runs that the search does not use while it measures the job again.
	hidden jobRuns
}

// progress returns the job's runs, with the sizes that are claimed and those that may be tried.
func (t *session) progress() jobRuns {
	runs := t.jobRuns
	runs.claims, runs.repeatClaims, runs.gate = t.Claims, t.RepeatClaims, t.Gate(t.runs)
	runs.checked = jobs.Configuration(t.Check.GetAwaited())
	if t.Suspicion() == versions.Restart {
		runs.restarted = t.Message()
	}
	return runs
}

// StartSearch begins a search. Stored runs of the same workload count as its first steps. If it fails, runs that have
// just taken the search's labels get their own back.
func (a *Advisor) StartSearch(ctx context.Context, req *karasuv1.StartSearchRequest) (*karasuv1.SearchState, error) {
	state, err := a.start(ctx, req)
	if err == nil {
		return state, nil
	}
	name := model.NormalizeName(req.GetSettings().GetWorkload().GetJob())
	if _, missing := a.Runs.GetSearch(ctx, name); errors.Is(missing, private.ErrNotFound) {
		err = cmp.Or(a.jobs.RestoreUnusedLabels(ctx, name), err)
	}
	return nil, err
}

func (a *Advisor) start(ctx context.Context, req *karasuv1.StartSearchRequest) (*karasuv1.SearchState, error) {
	settings := req.GetSettings()
	whole, err := a.jobs.Open(ctx, settings.GetWorkload().GetJob())
	if err != nil {
		return nil, err
	}
	restart, kept, err := a.planRestart(ctx, req, whole)
	if err != nil {
		return nil, err
	}
	r, err := a.normalizeFor(ctx, kept, settings, true)
	if err == nil {
		r, err = a.joinTopic(ctx, r)
	}
	if err != nil {
		return nil, err
	}
	stated, err := jobs.GoalOf(settings)
	if err != nil {
		return nil, err
	}
	if err := checkLimits(stated, r.workload); err != nil {
		return nil, err
	}
	w, t := r.workload, &session{whole: whole}
	unlock, err := a.searches.Lock(ctx, w.Job)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if _, err := a.load(ctx, w.Job); err == nil && !req.GetReplacesSearch() {
		return nil, fmt.Errorf("%w: %q; continue with `karasu search next --job %s` or remove it with `karasu search delete --job %s`", ErrExists, w.Job, terminal.ShellWord(w.Job), terminal.ShellWord(w.Job))
	} else if err != nil && !errors.Is(err, ErrNotFound) {
		return nil, err
	}
	if t.request, err = a.freezeAround(ctx, r, req.GetBaseline()); err != nil {
		return nil, err
	}
	begun := &karasuv1.Search{Settings: t.settings, Stated: jobs.WithGoal(nil, stated), CreatedUnixMillis: float64(a.Now().UnixMilli())}
	if begun.SoloSettings, err = a.soloSettings(ctx, settings, req.GetBaseline()); err != nil {
		return nil, err
	}
	if t.Search, err = a.searches.Begin(ctx, begun); err != nil {
		return nil, err
	}
	if t.jobRuns, err = a.adopt(ctx, t.request); err != nil {
		return nil, err
	}
	t.dropOtherWork()
	switch {
	case !a.jobs.KeepsRecords():
	case req.GetRestarted():
		if err := a.beginRestart(ctx, t, restart); err != nil {
			return nil, err
		}
	default:
		t.beginCheck()
	}
	// Evaluate before anything is written: a search that cannot work is refused.
	state, err := a.state(ctx, t)
	if err != nil {
		return nil, err
	}
	return state, a.searches.Save(ctx, t.Search)
}

// Report records the outcome of a profiling run, in the search and among the
// private runs.
func (a *Advisor) Report(ctx context.Context, req *karasuv1.ReportRunRequest) (*karasuv1.SearchState, error) {
	t, unlock, err := a.openLocked(ctx, req.GetJob())
	if err != nil {
		return nil, err
	}
	defer unlock()
	if req.GetAbandon() {
		return a.abandon(ctx, t, req)
	}
	run, err := a.reported(t, req)
	if err != nil {
		return nil, err
	}
	if len(t.Reports) >= maxSteps {
		return nil, badInput("search", fmt.Sprintf("has %d runs, which is the limit; start another", maxSteps))
	}
	if !req.GetRepeat() {
		if err := a.checkNotRepeated(ctx, t, &run); err != nil {
			return nil, err
		}
	}
	t.runs = append(t.runs, run)
	t.Report(run)
	state, err := a.state(ctx, t)
	if err != nil {
		return nil, err
	}
	run = t.Reports[len(t.Reports)-1] // a new version may have ended its doubt
	if err := a.searches.Save(ctx, t.Search, run); err != nil {
		return nil, err
	}
	return a.afterReport(ctx, &run, state)
}

// checkNotRepeated rejects a second report of a configuration, unless it repeats a doubted run or the
// search has asked for it.
func (a *Advisor) checkNotRepeated(ctx context.Context, t *session, run *model.Run) error {
	c := run.Configuration
	if !t.hasRunOn(c) || t.alreadyImported(run) || slices.Contains(t.RepeatClaims, c) {
		return nil
	}
	ev, err := a.evaluateSearch(ctx, t)
	if err != nil || !ev.has(c) {
		return err
	}
	if ev.trial.isRepeat && ev.configuration(ev.trial.Next) == c {
		return nil
	}
	return fmt.Errorf("%w: %s; add --repeat if it really ran again", ErrRepeated, c)
}

// abandon gives a claim up.
func (a *Advisor) abandon(ctx context.Context, t *session, req *karasuv1.ReportRunRequest) (*karasuv1.SearchState, error) {
	c, err := wire.ToConfiguration(req.GetConfiguration())
	if err != nil {
		return nil, err
	}
	if !t.Abandon(c) {
		return nil, badInput("configuration", fmt.Sprintf("%s is not claimed; see `karasu search status`", c))
	}
	state, err := a.state(ctx, t)
	if err != nil {
		return nil, err
	}
	return state, a.searches.Save(ctx, t.Search)
}

func (a *Advisor) reported(t *session, req *karasuv1.ReportRunRequest) (model.Run, error) {
	c, err := wire.ToConfiguration(req.GetConfiguration())
	if err != nil {
		return model.Run{}, err
	}
	run := model.Run{
		Workload: t.workload, Configuration: c, Doubts: wire.ToDoubts(req), Timing: model.Timing(req.GetTiming()), LackedMemory: req.GetLackedMemory(),
		RuntimeSeconds: req.GetRuntimeSeconds(), Outcome: wire.ToOutcome(req.GetOutcome()), Start: a.Now().UTC(), Trial: true, Use: wire.ToUse(req.GetUse()),
	}
	run.Workload.InputBytes = cmp.Or(req.GetInputBytes(), run.Workload.InputBytes)
	// The labels of an automatically named job must not be published through its reports.
	run.AutoNamed = slices.ContainsFunc(t.runs, func(r model.Run) bool { return r.AutoNamed })
	m, err := a.Catalog.Lookup(t.workload.Infrastructure, c.MachineType)
	if err != nil {
		return run, err
	}
	run.Configuration.MachineType = m.Name
	// A timeout without a runtime was stopped at the limit at the earliest.
	if run.Outcome == model.Timeout && run.RuntimeSeconds == 0 {
		candidate := a.listTariff(t.request).billed(catalog.Choice{Configuration: run.Configuration, Machine: m})
		limit := t.goal.SecondsOn(&candidate)
		if math.IsInf(limit, 1) {
			return run, badInput("runtime", "is missing; it is required for a stopped run unless the search has a target, or a budget and a known price")
		}
		run.RuntimeSeconds = limit
	}
	return run, run.Validate()
}

// Get says how a search stands. It stores the search's result if imported runs have changed that.
func (a *Advisor) Get(ctx context.Context, job string) (*karasuv1.SearchState, error) {
	return a.Describe(ctx, &karasuv1.GetSearchRequest{Job: job})
}

// Describe is [Advisor.Get] with the forecasts that a request can ask for.
func (a *Advisor) Describe(ctx context.Context, req *karasuv1.GetSearchRequest) (*karasuv1.SearchState, error) {
	t, unlock, err := a.openLocked(ctx, req.GetJob())
	if err != nil {
		return nil, err
	}
	defer unlock()
	if req.GetStanding() {
		if t, err = a.standing(ctx, t); err != nil {
			return nil, err
		}
	}
	ev, state, err := a.refreshed(ctx, t)
	if err != nil || !req.GetForecasts() {
		return state, err
	}
	// Once no trial is to be chosen, the search shows the job's curve, as every other command does.
	optionOf := ev.trialOption
	if t.State().HasEnded() {
		optionOf = ev.option
	}
	for i := range ev.problem.Candidates {
		state.Forecasts = append(state.Forecasts, optionOf(i).message())
	}
	return state, nil
}

// refreshed returns the state of a search, and stores its result if that has changed. The caller holds its lock.
func (a *Advisor) refreshed(ctx context.Context, t *session) (*evaluation, *karasuv1.SearchState, error) {
	stored, outcome := t.Result, t.CheckOutcome()
	ev, state, err := a.evaluatedState(ctx, t)
	if isUnchanged := stored == t.Result && outcome == t.CheckOutcome(); err != nil || isUnchanged {
		return ev, state, err
	}
	if err := a.searches.Save(ctx, t.Search); err != nil { // a full disk must not hide the answer
		state.Next.Notes = append(state.Next.Notes, "the search's result could not be stored, so other commands may not use it: "+err.Error())
	}
	return ev, state, nil
}

// openLocked locks a job and loads its search. Unless it fails, the caller must unlock the job.
func (a *Advisor) openLocked(ctx context.Context, job string) (t *session, unlock func(), err error) {
	if unlock, err = a.searches.Lock(ctx, job); err != nil {
		return nil, nil, err
	}
	if t, err = a.open(ctx, job); err != nil {
		unlock()
		return nil, nil, err
	}
	return t, unlock, nil
}

// open loads a search.
func (a *Advisor) open(ctx context.Context, job string) (*session, error) {
	s, err := a.load(ctx, job)
	if err != nil {
		return nil, err
	}
	if jobs.LacksLabels(s) {
		return a.resumeWithLabels(ctx, s)
	}
	return a.resume(ctx, s)
}

// resumeWithLabels is [Advisor.resume] for a search without labels. It takes those that its job's runs have got since.
func (a *Advisor) resumeWithLabels(ctx context.Context, s *karasuv1.Search) (*session, error) {
	runs, err := a.jobs.Runs(ctx, s.GetSettings().GetWorkload().GetJob())
	if err != nil {
		return nil, err
	}
	standIn := jobs.StandInOf(s)
	isChanged := jobs.FollowRuns(s, runs)
	if standing := s.GetCheck().GetRemeasurement().GetStanding(); standing != nil && isChanged {
		jobs.FollowRuns(standing, runs)
	}
	t, err := a.resume(ctx, s)
	if err != nil || !isChanged {
		return t, err
	}
	// A stand-in has one vCPU and no price, so its trials were counted in hours of one unit.
	if m, err := a.Catalog.Lookup(t.workload.Infrastructure, jobs.Successor(standIn, runs)); err == nil {
		t.ScaleCosts(cmp.Or(m.USDPerHour, m.VCPUs))
	}
	return t, a.searches.Save(ctx, t.Search)
}

// Delete forgets a search. Its runs stay among the private runs.
func (a *Advisor) Delete(ctx context.Context, job string) error {
	unlock, err := a.searches.Lock(ctx, job)
	if err != nil {
		return err
	}
	defer unlock()
	if _, err := a.load(ctx, job); err != nil {
		return err
	}
	job = model.NormalizeName(job)
	if err := a.setUncheckedAside(ctx, job); err != nil {
		return err
	}
	if err := a.jobs.KeepChoice(ctx, job); err != nil {
		return err
	}
	if err := a.Runs.DeleteSearch(ctx, job); err != nil {
		return err
	}
	return a.jobs.RestoreUnusedLabels(ctx, job)
}

func (a *Advisor) load(ctx context.Context, job string) (*karasuv1.Search, error) {
	name := model.NormalizeName(job)
	if name == "" {
		return nil, badInput("job", "is missing; name the search with --job NAME")
	}
	s, err := a.Runs.GetSearch(ctx, name)
	if errors.Is(err, private.ErrNotFound) {
		return nil, a.unknownSearch(ctx, name)
	}
	return s, err
}
