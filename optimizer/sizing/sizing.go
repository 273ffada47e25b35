// Package sizing decides what a recurring job should run on. [Assess] is its one entry: it takes a
// job's history, a goal and what else is known, and returns an [Assessment] that describes any
// configuration as an [Option]. Commands and pages render those options and compute none of their own.
//
// The stages are packages, and each imports only those listed before it:
//
//	params    thresholds and margins
//	finding   typed facts for users
//	cluster   configurations, machines and platforms
//	sparklog  one Spark log
//	history   the runs of a job
//	calendar  recurring peaks and quiet times
//	harm      verdicts on tuned runs, and the bound on harm
//	facts     what a job's own runs show
//	memory    executor memory
//	forecast  runtime and cost on any configuration
//	backtest  stored runs on another configuration
//	rules     constraints
//	savings   comparisons with the baseline
//	followup  changes of the job and their effect
//	policy    advice, tuning and search
//
// None has I/O, a clock or protobuf messages. Package jobs loads histories, and package advice
// presents the results. docs/design/predict.md has an overview of the forecasts.
//
// # The path of a request
//
// karasu run takes these steps, and other commands start at the third:
//
//  1. Package wrapper reads the job's own size from the command line, and calls BeginRun.
//  2. Package tuning opens the job's ledger and links new logs. Package harm judges each earlier run against its
//     stored expectation, and applies the bound on harm.
//  3. Package jobs joins the stored runs, a sample of their logs and the ledger into a history, of which package
//     calendar picks this run's class. Package advisor adds the related jobs, and both go to [Assess].
//  4. The stages from facts to rules describe each configuration. Only model/ensemble reads the runtimes of related
//     jobs.
//  5. Package policy picks a candidate: Tune for a run, Advise for analyze, recommend and the pages, and Explore for
//     a search. Advise first asks followup whether the job's last change did harm.
//  6. Package advice turns the result into messages. The wrapper applies the size, runs the job, and reports with
//     FinishRun.
package sizing

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/backtest"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/memory"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
	"github.com/karasu-project/karasu/optimizer/sizing/savings"
)

// Request is a question about one job. Only Machines is required.
type Request struct {
	History  history.History
	Goal     facts.Goal
	Machines cluster.Catalog
	// Effect is that of arguments in the goal that the job never had.
	Effect facts.ArgumentEffect
	// Related are other jobs of the same algorithm. An own job's pseudonym is its name.
	Related []search.Support
	// OnlyTheirFailures is true if their runtimes must not be used.
	OnlyTheirFailures bool
	// Labels may be nil, if the job's framework has its usual spelling.
	Labels Labels
	// Models may be nil.
	Models Models
	// withoutGeneral omits the general model, which may include peers' weights.
	withoutGeneral bool
}

// Labels knows the spellings of programs.
type Labels interface {
	FrameworkOf(model.Topic) model.Framework
}

func (r Request) frameworkOf(topic model.Topic) model.Framework {
	if r.Labels == nil {
		return model.FrameworkOf(topic.Framework)
	}
	return r.Labels.FrameworkOf(topic)
}

// Models supplies the runtime models that take time to fit. Either method may return nil.
type Models interface {
	// Parametric predicts a job from its own runs, if their arguments vary.
	Parametric(*facts.Job) forecast.Model
	// General predicts a job from the other jobs of its algorithm.
	General(*facts.Job) *forecast.General
}

// Assessment is the engine's result for one request: the facts about the job, an option for any
// configuration, and the choice of each policy. No call changes the result of another. It caches,
// so it is not safe for concurrent use.
type Assessment struct {
	*facts.Job
	*policy.Planner
	request   Request
	use       memory.Use
	forecasts *forecast.Forecaster
	tester    *backtest.Tester
	rules     *rules.Checker
}

// Assess runs the pipeline. The history may be empty.
func Assess(r Request) *Assessment {
	a := assess(r)
	if runs, found := a.withDisturbedTrials(); found {
		r.History.Runs = runs
		return assess(r)
	}
	return a
}

// Judge returns the runs of a request with the verdicts that [Assess] gives them. It fits a model only if a verdict
// may depend on it.
func Judge(r Request) []history.Run {
	needsModel := func(run *history.Run) bool { return run.Trial || run.Chosen || run.Late }
	if slices.ContainsFunc(r.History.Runs, needsModel) {
		return Assess(r).All
	}
	return facts.Select(r.History, r.Goal, r.Machines).All
}

func assess(r Request) *Assessment {
	j := facts.New(r.History, r.Goal, r.Machines, r.Effect)
	known := forecast.Knowledge{Siblings: r.Related, Framework: r.frameworkOf(j.Latest.Workload.Topic())}
	if !r.OnlyTheirFailures {
		known.Related = r.Related
	}
	if r.Models != nil {
		known.Parametric = r.Models.Parametric(j)
	}
	if r.Models != nil && !r.withoutGeneral {
		known.General = func() *forecast.General { return r.Models.General(j) }
	}
	use := memory.UseOf(j)
	forecasts := forecast.New(j, use, known)
	tester := backtest.New(j, forecasts)
	checker := rules.New(j, use, forecasts, tester)
	return &Assessment{j, policy.New(j, use, forecasts, tester, checker), r, use, forecasts, tester, checker}
}

// WithoutPeers returns the assessment without peers' records, or nil if it uses none.
func (a *Assessment) WithoutPeers() *Assessment {
	return a.withRelated(calc.Filter(a.request.Related, func(s search.Support) bool { return s.Author == "" }))
}

// Solo is [Assessment.WithoutPeers] without the organisation's other jobs either, as with --solo.
func (a *Assessment) Solo() *Assessment { return a.withRelated(nil) }

func (a *Assessment) withRelated(related []search.Support) *Assessment {
	if a.Organisations() == 0 {
		return nil
	}
	r := a.request
	r.Related, r.withoutGeneral = related, true
	return Assess(r)
}

// Within returns the assessment of the same job under other limits.
func (a *Assessment) Within(limits goal.Limits) *Assessment {
	r := a.request
	r.Goal.Limits = limits
	return Assess(r)
}

// UsesOwnJobs reports whether the organisation's other jobs inform the job.
func (a *Assessment) UsesOwnJobs() bool { return a.forecasts.UsesOwnJobs() }

// MayUseGeneral reports whether the forecasts may depend on the general model, and so on every job of the program.
func (a *Assessment) MayUseGeneral() bool {
	return a.forecasts.MayUseGeneral() && !a.CoarselyLabelled()
}

// Organisations counts the other organisations whose records inform the job.
func (a *Assessment) Organisations() int { return a.forecasts.Organisations() }

// PeerWeights returns each peer organisation's share of the forecast of how the job scales.
func (a *Assessment) PeerWeights() map[string]float64 { return a.forecasts.PeerWeights() }

// Credits is [forecast.Forecaster.Credits].
func (a *Assessment) Credits(configurations ...model.Configuration) []forecast.Credit {
	return a.forecasts.Credits(configurations...)
}

// Basis returns the source of forecasts for untried sizes of the current machine type.
func (a *Assessment) Basis() forecast.Source { return a.forecasts.Basis() }

// Memory returns the verdict on the job's executor memory.
func (a *Assessment) Memory() memory.Assessment { return memory.Assess(a.Job, a.use, 0) }

// Compare is [savings.Compare].
func (a *Assessment) Compare() map[*history.Run]savings.Comparison {
	return savings.Compare(a.Job, a.forecasts)
}

// MinWorkers returns the size of the smallest cluster on an infrastructure.
func MinWorkers(infrastructure string, c model.Configuration) int {
	return cluster.PlatformOf(infrastructure).MinWorkers(c)
}

// CanRunOn reports whether a workload's infrastructure is known to offer a machine type and, for
// Spark, whether an executor fits on it.
func CanRunOn(w model.Workload, m catalog.MachineType) bool {
	p := cluster.PlatformOf(w.Infrastructure)
	_, holdsExecutor := p.NodeExecutor(m)
	needsExecutor := model.FrameworkOf(w.Framework).IsSpark() && m.MemoryGiB > 0
	return p.OffersMachine(m) && (holdsExecutor || !needsExecutor)
}

// OffersExecutors reports whether a job on an infrastructure can ask for executors of a shape.
func OffersExecutors(infrastructure string, s model.ExecutorShape) bool {
	return cluster.PlatformOf(infrastructure).Offers(s)
}

// UsableRelated returns the related jobs that can inform the job, without shares.
func (a *Assessment) UsableRelated() []forecast.Credit { return a.forecasts.UsableRelated() }

// UnusedRelated counts the related jobs that cannot inform the job. It needs a job with a completed run.
func (a *Assessment) UnusedRelated() ensemble.Unused { return a.forecasts.UnusedRelated() }
