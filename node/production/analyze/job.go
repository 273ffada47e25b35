package analyze

import (
	"context"
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// source provides runs: from the private store or from logs.
type source interface {
	jobs(ctx context.Context) ([]private.Job, error)
	// runs returns all of a job's runs, oldest first.
	runs(ctx context.Context, job string) ([]model.Run, error)
	History(ctx context.Context, runs []model.Run) (history.History, error)
	// Summary returns nil if the job is not tuned.
	Summary(job string) *karasuv1.StoredTuning
	// ledger returns a tuned or observed job's reported runs, oldest first.
	ledger(ctx context.Context, job string) ([]*karasuv1.TunedRun, error)
}

// stored is the source over a daemon's private store.
type stored struct {
	db *private.DB
	*jobs.Loader
}

func (s stored) jobs(ctx context.Context) ([]private.Job, error) {
	all, err := s.db.Jobs(ctx)
	return s.withLedgers(all), err
}

func (s stored) runs(ctx context.Context, job string) ([]model.Run, error) {
	return s.db.Runs(ctx, private.Filter{Job: job})
}

// analysis is the result for one job.
type analysis struct {
	*karasuv1.JobAnalysis
	// job is nil if no run is stored.
	job    *sizing.Assessment
	advice policy.Advice
	// general is nil unless the advice may depend on that model.
	general *generalModel

	runs     []model.Run
	ledger   []*karasuv1.TunedRun
	reports  reports
	activity activity
}

// analyze returns nil if the job has neither stored nor reported runs.
func (s *Service) analyze(ctx context.Context, name string, r *karasuv1.AnalyzeJobRequest, others *related, doubted doubtedJobs) (*analysis, error) {
	runs, err := s.source.runs(ctx, name)
	if err != nil {
		return nil, err
	}
	ledger, err := s.source.ledger(ctx, name)
	if err != nil {
		return nil, err
	}
	reported := reportsOf(ledger, len(runs) > 0)
	var a *analysis
	switch {
	case len(runs) > 0:
		if a, err = s.assess(ctx, runs, r, others, doubted[name]); err != nil {
			return nil, err
		}
	case len(reported) > 0:
		a = &analysis{JobAnalysis: reported.describe(name, s.source.Summary(name).GetSettings())}
	default:
		return nil, nil
	}
	timeline := reported.timeline(runs)
	reported.addTo(a.JobAnalysis, timeline)
	a.runs, a.ledger, a.reports, a.activity = runs, ledger, reported, activityOf(a.JobAnalysis, timeline)
	others.jobless.warn(a)
	return a, nil
}

// seriesRule returns a naming rule if the job may be a single run of a recurring one, or "".
func (a *analysis) seriesRule() string {
	if a.job == nil {
		return ""
	}
	if r := a.job.Latest; r.AutoNamed && r.Log != nil && a.GetRuns()-a.GetFailedRuns() <= 1 {
		return r.Log.SeriesRule
	}
	return ""
}

// currentHistory returns the current workload of a job with some runs, and the history of its current version.
// Until a new version has a run, that has the latest one of the version before, which does not count.
func (s *Service) currentHistory(ctx context.Context, runs []model.Run) (_ model.Workload, h history.History, err error) {
	j := jobs.Job{Runs: runs}
	if store, isStored := s.source.(stored); isStored {
		if j, err = store.JobOf(ctx, runs); err != nil {
			return model.Workload{}, h, err
		}
	}
	current, _ := j.Resolve(model.Workload{})
	if len(current.Runs) > 0 {
		h, err = s.source.History(ctx, current.Runs)
		return current.Workload, h, err
	}
	h, err = s.source.History(ctx, []model.Run{j.LatestRun()})
	history.Exclude(history.EarlierVersion, h.Runs...)
	return current.Workload, h, err
}

// assess asks the engine about at least one stored run.
func (s *Service) assess(ctx context.Context, runs []model.Run, r *karasuv1.AnalyzeJobRequest, others *related, standing handover.Standing) (*analysis, error) {
	w, h, err := s.currentHistory(ctx, runs)
	if err != nil {
		return nil, err
	}
	h.Killed = others.killed[w.Job]
	w.InputBytes = r.GetInputBytes()
	machines := func(name string) cluster.Machine { return s.prices.machine(w.Infrastructure, name) }
	if deadline := s.Deadline(w.Job); deadline > 0 && deadline != h.Deadline { // a caller has replaced the function
		h.Goal.TunedDeadline = deadline
	}
	wanted := goal.Resolve(goal.Goal{Limits: goal.Limits{Deadline: r.GetDeadlineSeconds()}}, h.Goal)
	if w.IsPerStep() {
		wanted = goal.Resolve(goal.Goal{}, goal.Stored{Searched: h.Goal.Searched})
	}
	request := sizing.Request{
		History: h, Goal: facts.Goal{Goal: wanted.Goal, InputBytes: w.InputBytes},
		Machines: platform.ApplyPricing(s.source.Summary(w.Job).GetSettings().GetPricing(), machines),
	}
	if !r.GetSolo() {
		if request.Related, err = others.supports(ctx, w, h, request.Machines); err != nil {
			return nil, fmt.Errorf("analyze job %q: %w", w.Job, err)
		}
	}
	var general *generalModel
	if a, ok := s.peers.(*advisor.Advisor); ok {
		request.Models, request.Labels = a.ModelsOf(ctx, w, r.GetSolo()), a.Labels
		if general, err = others.general(ctx, prediction.ScopeOf(ctx, w, false)); err != nil {
			return nil, err
		}
	}
	j := sizing.Assess(request)
	// A job that has only trials is taken to run on their best size, unless its owner has given it another.
	if tuned := s.source.Summary(w.Job).GetStatus(); !tuned.GetFollowsStudy() {
		j = onKeptSize(j, request, jobs.Configuration(tuned.GetBaseline()))
	}
	a := &analysis{job: j, advice: j.Advise(j.Candidates())}
	if s.doubtsOfLogs != nil {
		standing = s.standingOfLogs(ctx, j)
	}
	ruling := standing.Rule(rationale.Proposal{
		Size: wire.FromConfiguration(a.advice.Size), TargetSeconds: wanted.Deadline, FollowsFailures: restsOnFailures(j, a.advice),
	})
	if ruling.IsInDoubt() {
		a.job = onKeptSize(j, request, jobs.Configuration(ruling.Size))
		a.JobAnalysis, a.advice = advice.InDoubt(a.job, advice.Point(j, a.advice.Size), runs, ruling.Production)
		if s.doubtsOfLogs != nil {
			a.Doubts, a.Advice.Reason.Text = standing.Doubts, report.DescribeDoubtsOfLogs(standing.Doubts)
		}
	} else {
		a.JobAnalysis = advice.Analysis(j, a.advice, runs)
	}
	if j.MayUseGeneral() {
		a.general = general
	}
	if awaitsFirstRun := len(h.Runs) > 0 && h.Runs[0].Verdict == history.EarlierVersion; awaitsFirstRun {
		a.Advice.Reason, a.Advice.Warnings = &karasuv1.AnalysisFinding{Kind: "new-version", Text: "The job's new version has no run yet."}, nil
		if h.Runs[0].Allocation.IsOfSweep() {
			a.Advice.Reason = &karasuv1.AnalysisFinding{Kind: string(report.FindingSweep)}
		}
	}
	a.Goal = advice.Goal(wanted.In(j.UnitOn(j.Current())))
	if !ruling.IsInDoubt() {
		a.Advice.Peers = advice.PeersInAdvice(j, a.advice)
	}
	a.CostBasis = s.prices.get(priceKey{w.Infrastructure, a.GetMachineType(), j.Billing(), w.Framework}).basis
	return a, nil
}

// addDetails adds what only the view of a single job shows.
func (s *Service) addDetails(ctx context.Context, a *analysis) error {
	runs := history.Plain(history.Chronological(history.Wrap(a.runs[max(0, len(a.runs)-job.MaxRuns):])))
	verdicts := make([]history.Verdict, len(runs))
	if judge, ok := s.peers.(*advisor.Advisor); ok {
		var err error
		if verdicts, err = judge.WhyIgnored(ctx, runs); err != nil {
			return err
		}
	}
	if j := a.job; j != nil && j.Runs() > 0 && !report.IsInDoubt(a.JobAnalysis) {
		a.Advice.RuledOut = advice.RuledOut(j, j.ExplainAdvice(j.Candidates(), a.advice))
	}
	if b := a.GetAdvice().GetBacktest(); b != nil {
		b.Sample = advice.Sample(a.job, a.advice.Size)
	}
	hours := make(map[string]*karasuv1.RunCost, len(a.ledger))
	for _, e := range a.ledger {
		hours[e.GetStoredRunId()] = e.GetHours()
	}
	for i, r := range runs {
		c := r.Configuration
		a.History = append(a.History, withHours(hours[r.ID()], &karasuv1.AnalyzedRun{
			Id: r.ID(), Start: advice.Timestamp(r.Start), Outcome: r.Outcome.String(), MachineType: c.MachineType, ScaleOut: uint32(c.ScaleOut),
			RuntimeSeconds: r.RuntimeSeconds, InputBytes: r.Workload.InputBytes,
			CostUsd: s.prices.spent(&r), Ignored: string(verdicts[i]),
		}))
	}
	a.reports.addHistory(a.JobAnalysis)
	return nil
}
