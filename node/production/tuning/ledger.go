package tuning

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// maxHistory is the number of a job's latest runs that tuning keeps and considers.
const maxHistory = 500

const (
	running   = karasuv1.RunResult_RUN_RESULT_UNSPECIFIED
	succeeded = karasuv1.RunResult_RUN_RESULT_SUCCEEDED
	failed    = karasuv1.RunResult_RUN_RESULT_FAILED
	excused   = karasuv1.RunResult_RUN_RESULT_EXCUSED
	unknown   = karasuv1.RunResult_RUN_RESULT_UNKNOWN
	cancelled = karasuv1.RunResult_RUN_RESULT_CANCELLED

	stateTrial   = string(search.TuningTrial)
	stateOffline = "offline"
)

// ledger is one job's state during a request, which holds the job's lock. Nothing is stored
// before save.
type ledger struct {
	*Service
	state  *karasuv1.StoredTuning
	status *karasuv1.TuningStatus // state.Status
	// stored is the job as it was when the request began; see [ledger.job].
	stored jobs.Job
	// runs are the job's latest stored runs, oldest first, with added, removed and relabelled applied.
	runs    []model.Run
	added   []model.Run
	removed []string
	// relabelled have taken the labels of this request. Runs with an origin keep their IDs, so adding them would change nothing.
	relabelled []private.Replacement
	// remark is a clause on how this request has chosen the baseline, or "".
	remark string
	// terms are those of the latest karasu search run, or nil.
	terms *karasuv1.TrialTerms
	// possibleBefore are the sizes that the job's previous run could request.
	possibleBefore *karasuv1.PossibleSizes
	// billing has the request's rates, which saving adds to the job's. It may be nil.
	billing *karasuv1.BillingRates
}

// open reads a job's ledger, or starts an empty one.
func (s *Service) open(ctx context.Context, job string) (*ledger, error) {
	state, err := s.db.GetTuning(ctx, job)
	if errors.Is(err, private.ErrNotFound) {
		state = &karasuv1.StoredTuning{Status: &karasuv1.TuningStatus{Job: job}, Settings: &karasuv1.BeginRunRequest{TuneMemory: new(true)}, Generation: 1}
	} else if err != nil {
		return nil, err
	}
	l := &ledger{Service: s, state: state, status: state.GetStatus()}
	if l.stored, err = s.jobs.Open(ctx, job); err != nil {
		return nil, err
	}
	l.runs = l.stored.Runs
	l.followRuns()
	l.followVersion()
	l.followCorrectedInputs()
	logbook, err := s.db.GetLogbook(ctx, job)
	if err != nil {
		return nil, err
	}
	l.terms, l.possibleBefore = logbook.GetTerms(), proto.CloneOf(state.GetSettings().GetPossibleSizes())
	return l, l.dropDeleted(ctx)
}

// observed returns the size of a stored run. Under dynamic allocation that is the recent peak of
// the runs with its settings.
func (l *ledger) observed(ctx context.Context, r *model.Run) (model.Configuration, error) {
	if r.HeldShare == 0 {
		return r.Configuration, nil
	}
	id, merged := r.ID(), slices.Clone(l.runs)
	err := l.advisor.MergePeaks(ctx, merged)
	return merged[slices.IndexFunc(l.runs, func(x model.Run) bool { return x.ID() == id })].Configuration, err
}

// dropDeleted removes the entries whose stored runs the user has deleted, unless they count
// towards the bound on harm.
func (l *ledger) dropDeleted(ctx context.Context) (failure error) {
	present := map[string]bool{"": true}
	for i := range l.runs {
		present[l.runs[i].ID()] = true
	}
	l.status.History = slices.DeleteFunc(l.status.GetHistory(), func(e *karasuv1.TunedRun) bool {
		if v := harm.Verdict(e.GetVerdict()); present[e.GetStoredRunId()] || (v.Harmful() || v == harm.Excused) && !e.GetOnBaseline() && !e.GetForgiven() {
			return false
		}
		_, err := l.db.GetRun(ctx, e.GetStoredRunId())
		if errors.Is(err, private.ErrNoRun) {
			return true
		}
		failure = cmp.Or(failure, err)
		return false
	})
	return failure
}

// update brings the status up to date and saves it.
func (l *ledger) update(ctx context.Context) error {
	v, err := l.review(ctx, false)
	if err != nil {
		return err
	}
	l.account(v)
	l.publishPeaks(v)
	if err := l.save(ctx); err != nil || len(l.added) == 0 {
		return err
	}
	return l.followDoubts(ctx, v.guard.InDoubt)
}

func (l *ledger) save(ctx context.Context) error {
	for len(l.status.GetHistory()) > maxHistory {
		l.state.Archived = report.AddSavings(l.state.GetArchived(), savingsOf(l.status.GetHistory()[0]))
		l.status.History = l.status.GetHistory()[1:]
	}
	l.state.ReviewUnixMillis = math.MaxFloat64
	if slices.ContainsFunc(l.status.GetHistory(), func(e *karasuv1.TunedRun) bool { return e.GetVerdict() == string(harm.Pending) }) {
		l.state.ReviewUnixMillis = wire.FromTime(l.advisor.Now().Add(reportDelay))
	}
	if len(l.relabelled) > 0 {
		if _, err := l.db.ReplaceRuns(ctx, l.relabelled); err != nil {
			return err
		}
		l.relabelled = nil
	}
	if err := l.jobs.Rebill(ctx, l.status.GetJob(), l.billing); err != nil {
		return err
	}
	return l.store(ctx)
}

// store writes the ledger as it is.
func (l *ledger) store(ctx context.Context) error {
	if err := l.db.PutTuning(ctx, l.state, l.added, l.removed); err != nil {
		return err
	}
	l.jobs.Remember(l.state)
	return nil
}

func (l *ledger) find(runID string) *karasuv1.TunedRun {
	for _, e := range l.status.GetHistory() {
		if e.GetRunId() == runID {
			return e
		}
	}
	return nil
}

// current returns the entries since the baseline last changed.
func (l *ledger) current() []*karasuv1.TunedRun {
	return slices.DeleteFunc(slices.Clone(l.status.GetHistory()), func(e *karasuv1.TunedRun) bool {
		return e.GetGeneration() != l.state.GetGeneration()
	})
}

// latest returns the latest completed run in production, else the latest completed trial, else the latest run, else nil.
// It is of the workload that has been chosen for the job, if one has.
func (l *ledger) latest() *model.Run { return l.latestAmong(l.runs) }

func (l *ledger) latestAmong(runs []model.Run) (out *model.Run) {
	rank := func(r *model.Run) int {
		switch {
		case !l.stored.MayBeCurrent(r):
			return -1
		case r.Outcome != model.OK:
			return 0
		case r.Trial:
			return 1
		}
		return 2
	}
	for i := range runs {
		if out == nil || rank(&runs[i]) >= rank(out) {
			out = &runs[i]
		}
	}
	return out
}

// workload returns the job's labels, and whether they need approval before publication.
func (l *ledger) workload() (w model.Workload, inferred bool) {
	given, onStandIn := l.state.GetSettings(), l.latestOnStandIn()
	latest := cmp.Or(onStandIn, l.latest(), &model.Run{})
	w = latest.Workload.WholeRun()
	w.Job, w.InputBytes = l.status.GetJob(), 0
	stated := given.GetBaseline().GetMachineType()
	if _, isShape := model.ParseExecutorShape(stated); w.Infrastructure == model.Unlabelled && !isShape {
		if namesMachine := stated != "" && !catalog.IsStandIn(w.Infrastructure, stated); namesMachine {
			w.Infrastructure = ""
		}
	}
	if onStandIn == nil { // no infrastructure has a stand-in among its machine types
		w.Infrastructure = cmp.Or(given.GetInfrastructure(), w.Infrastructure, l.cloudOf(stated))
	}
	framework, algorithm := jobs.UnknownFramework, model.ClassBatch
	isOnlyMeasured, beginsUnlabelled := l.status.GetBaseline() == nil && l.ranOnSlurm(), w.Infrastructure == model.Unlabelled
	if isOnlyMeasured || beginsUnlabelled { // a search may still name the program
		framework, algorithm = model.Unlabelled, model.Unlabelled
	}
	w.Framework = cmp.Or(w.Framework, given.GetFramework(), framework)
	w.Algorithm = cmp.Or(w.Algorithm, given.GetAlgorithm(), algorithm)
	w = w.Normalize()
	isUnconfirmed := latest.AutoNamed || slices.ContainsFunc(latest.Doubts, func(d model.Doubt) bool { return d.Reason.AwaitsConfirmation() })
	return w, isUnconfirmed || w.Topic() != latest.Workload.Topic()
}

// cloudOf returns the cloud that has a machine type, or else one with a similar name, whose
// catalog can then suggest it. A size that only counts a unit, such as ranks, is unlabelled.
func (s *Service) cloudOf(machineType string) string {
	machines := s.advisor.Catalog
	if _, executor := model.ParseExecutorShape(machineType); !executor && machineType != "" {
		for _, exact := range []bool{true, false} {
			for _, cloud := range machines.Clouds() {
				if _, known := machines.ResourcesOf(cloud, machineType); known || !exact && len(machines.Suggest(cloud, machineType)) > 0 {
					return cloud
				}
			}
			if catalog.IsStandIn(model.Unlabelled, machineType) {
				return model.Unlabelled
			}
		}
	}
	return "on-premises"
}

// spelled validates a configuration and returns it in the catalog's spelling; nil stays nil.
func (l *ledger) spelled(m *karasuv1.Configuration) (*karasuv1.Configuration, error) {
	if m == nil {
		return m, nil
	}
	c, err := wire.ToConfiguration(m)
	if err != nil {
		return nil, err
	}
	w, _ := l.workload()
	machine, err := l.advisor.Catalog.Lookup(w.Infrastructure, cmp.Or(l.successorOf(c.MachineType), c.MachineType))
	return &karasuv1.Configuration{MachineType: machine.Name, ScaleOut: m.GetScaleOut()}, err
}

// configure adopts a request's settings. Another baseline starts a new generation and ends a pin.
func (l *ledger) configure(ctx context.Context, r *karasuv1.BeginRunRequest) (err error) {
	given, generation := l.state.GetSettings(), l.state.GetGeneration()
	var c change
	c.beginsTuning = len(l.status.GetHistory()) == 0 || given.GetObserveOnly() && !r.GetObserveOnly()
	replacesSearch := (l.state.GetBaselineFromSearch() || l.state.GetAwaitsSearch()) && !r.GetSizeUnstated()
	changed := r.GetBaseline() != nil && (replacesSearch || !proto.Equal(r.GetBaseline(), given.GetBaseline()))
	c.returnsToDefault = changed && r.GetSizeUnstated() && !given.GetSizeUnstated()
	if r.GetBudgetUsd()+r.GetBudgetRuns() > 0 {
		given.BudgetUsd, given.BudgetRuns = 0, 0
	}
	if r.GetFramework() == "spark" && r.GetBaseline() == nil && given.GetBaseline() != nil {
		given.Baseline = nil // spark-submit no longer states a size; the next log shows it
		l.state.Generation++
	}
	l.dropFormerNode(r)
	l.followDeparture(r)
	proto.Merge(given, r)
	l.billing, given.Billing = r.GetBilling(), nil
	if err := l.adoptLabels(ctx); err != nil {
		return err
	}
	if err := l.labelEarlierRuns(ctx, r); err != nil {
		return err
	}
	l.remarkOnOtherProgram(r)
	// These describe the client as it is now, so a request without them clears them.
	given.AcceptsAllocation = r.GetAcceptsAllocation()
	given.GpuNodes = r.GetGpuNodes()
	given.UnavailableMachineTypes, given.OnOwnSize = nil, false // they hold for one run
	given.CannotRepeat, given.GlueJob = r.GetCannotRepeat(), r.GetGlueJob()
	given.CanSetMemory = r.GetCanSetMemory()
	given.ObserveOnly = r.GetObserveOnly()
	given.SizeUnstated, given.ScriptHasDeparted = r.GetSizeUnstated(), r.GetScriptHasDeparted()
	given.Pricing = r.GetPricing()
	given.PossibleSizes = r.GetPossibleSizes()
	l.setLimit(r.GetLimitSeconds())
	given.VaryMachineType, given.SizeIsCeiling = r.GetVaryMachineType(), r.GetSizeIsCeiling()
	if changed {
		if c.size, err = l.spelled(r.GetBaseline()); err != nil {
			return err
		}
	}
	hasOtherSize := changed && !proto.Equal(c.size, l.status.GetBaseline())
	if hasOtherSize || l.state.GetGeneration() != generation {
		l.status.Pin = nil
	}
	if c.beginsTuning || c.returnsToDefault || l.status.GetBaseline() == nil {
		if _, err := l.searchResult(ctx); err != nil { // the target depends on the stored result, which this updates
			return err
		}
	}
	if err := l.setTarget(ctx, r, c.beginsTuning); err != nil {
		return err
	}
	if err := l.chooseBaseline(ctx, r, l.facts(r, c)); err != nil {
		return err
	}
	for _, e := range l.current() { // older clients did not say so
		e.SizeIsCeiling = e.GetSizeIsCeiling() || r.GetSizeIsCeiling()
	}
	return nil
}

// enter adds a run to the history, in order of start.
func (l *ledger) enter(r *karasuv1.BeginRunRequest, start time.Time) *karasuv1.TunedRun {
	e := &karasuv1.TunedRun{
		RunId: r.GetRunId(), StartUnixMillis: wire.FromTime(start), InputBytes: r.GetInputBytes(), Generation: l.state.GetGeneration(),
		TargetSeconds: cmp.Or(r.GetTargetSeconds(), l.state.GetSettings().GetTargetSeconds()), SizeUnconfirmed: r.GetSizeUnconfirmed(),
		SizeIsCeiling: r.GetSizeIsCeiling(), ScheduledUnixMillis: r.GetScheduledUnixMillis(), Verdict: string(harm.Pending),
		Pricing: r.GetPricing(),
	}
	l.status.History = append(l.status.History, e)
	l.sort()
	return e
}

func (l *ledger) sort() {
	slices.SortStableFunc(l.status.History, func(a, b *karasuv1.TunedRun) int { return jobs.Start(a).Compare(jobs.Start(b)) })
}

func (l *ledger) assign(e *karasuv1.TunedRun, c *karasuv1.Configuration, state string) {
	e.Configuration, e.OnBaseline, e.State, e.Memory = c, proto.Equal(c, l.status.GetBaseline()), state, nil
}

func wallSeconds(e *karasuv1.TunedRun) float64 { return e.GetRuntimeSeconds() + e.GetOverheadSeconds() }

func unresolved(e *karasuv1.TunedRun) bool {
	return e.GetResult() == running || e.GetResult() == unknown
}

func duration(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }
