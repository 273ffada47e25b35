package advisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// purpose is what a request is made for.
type purpose int

const (
	// forSearch is that of a new search, and of a prediction.
	forSearch purpose = iota
	// forStoredSearch is that of a search that was begun earlier. The catalog may have changed since.
	forStoredSearch
	// forAdvice is that of a recommendation.
	forAdvice
)

// request is a validated question about one job. It is passed by value, and its settings are never
// modified: a step that refines it returns another.
type request struct {
	purpose purpose
	// isPrediction is true if the request serves a prediction or a sweep.
	isPrediction bool
	// listsNodes is true if the user of a recommendation has listed its sizes.
	listsNodes bool
	// settings are what a search stores.
	settings *karasuv1.SearchSettings
	workload model.Workload
	// framework is that of the workload's program.
	framework model.Framework
	method    search.Method
	// goal is that of the settings. It lists no sizes, since those have become the candidates.
	goal goal.Goal
	// costReplaced is true if this request asked for cost, and gets core hours for lack of prices.
	costReplaced bool
	// wasCostReplaced is true if that was so when a stored search began.
	wasCostReplaced bool
	// gramsPerKWh is that of the region's grid; 0 is unknown.
	gramsPerKWh float64
	// stance is how much evidence the engine needs for a proposal.
	stance facts.Stance
	// past is empty for a stored search, whose candidates no longer follow the job's runs.
	past past
	// compared is a configuration that is kept among the candidates whatever is known of it; the zero
	// value is none. comparedAdded is true if it was no candidate otherwise.
	compared      model.Configuration
	comparedAdded bool
	// studyBaseline is the baseline of a study's search, which joins its default sizes. It may be zero.
	studyBaseline model.Configuration
	// startsFromCompared is true while a search's candidates are frozen around that configuration.
	startsFromCompared bool
	// accelerated is true if the default candidates were frozen on machines with accelerators.
	accelerated bool
	// remarks are notes on the request itself.
	remarks []string
	// programIsArriving reports that peers' records of the workload's program have not all arrived.
	programIsArriving bool
}

// past is the workload's stored runs when a request begins.
type past struct {
	// job also has the runs of other workloads and versions.
	job  jobs.Job
	runs []model.Run
	// screened has the verdicts that need no assessment, and counted the runs that pass them.
	screened history.History
	counted  []model.Run
}

// begin makes a request of settings as a client gives them, and fetches what peers know of its topic
// unless it is solo.
func (a *Advisor) begin(ctx context.Context, s *karasuv1.SearchSettings, needJob bool) (request, error) {
	r, err := a.normalize(ctx, s, needJob)
	if err != nil {
		return r, err
	}
	return a.joinTopic(ctx, r)
}

// joinTopic fetches what peers know of a request's topic, and notes the names that may be misspelled.
func (a *Advisor) joinTopic(ctx context.Context, r request) (_ request, err error) {
	if !r.settings.GetSolo() {
		a.Join(ctx, r.workload.Topic())
		r.programIsArriving = a.WasLate != nil && a.WasLate(r.workload.Topic())
	}
	if len(r.past.runs) == 0 {
		r.remarks, err = a.typos(ctx, r.workload)
	}
	return r, err
}

// normalize checks settings, and fills in their defaults.
func (a *Advisor) normalize(ctx context.Context, s *karasuv1.SearchSettings, needJob bool) (request, error) {
	open := a.openOrTraining
	if needJob {
		open = a.jobs.Open
	}
	j, err := open(ctx, s.GetWorkload().GetJob())
	if err != nil {
		return request{}, err
	}
	return a.normalizeFor(ctx, j, s, needJob)
}

// normalizeFor is [Advisor.normalize] for a job that is already open.
func (a *Advisor) normalizeFor(ctx context.Context, j jobs.Job, s *karasuv1.SearchSettings, needJob bool) (r request, err error) {
	if s.GetWorkload() == nil {
		return r, badInput("workload", "is missing")
	}
	if err := platform.ValidatePricing(s.GetPricing()); err != nil {
		return r, err
	}
	described := proto.CloneOf(s.GetWorkload())
	isNewSearch := needJob && len(j.Runs) == 0
	if isNewSearch && described.GetInfrastructure() == "" && needsNoMachines(s) {
		if s, err = a.withUnit(ctx, s); err != nil {
			return r, err
		}
		described.Infrastructure = model.Unlabelled
	}
	if isNewSearch && described.GetInfrastructure() != "" {
		// Prices need only the infrastructure. Without the other labels, the search stays private.
		described.Framework, described.Algorithm = cmp.Or(described.GetFramework(), model.Unlabelled), cmp.Or(described.GetAlgorithm(), model.Unlabelled)
	}
	measured := j
	if !needJob {
		measured = j.AsLastMeasured(wire.ToLabels("", described))
	}
	stored, err := a.resolve(ctx, measured, described)
	if err != nil {
		return r, err
	}
	w, err := wire.ToWorkload(described)
	if err != nil {
		return r, err
	}
	if needJob && w.Job == "" {
		return r, badInput("job", "is missing; name the search with --job NAME")
	}
	wanted, err := checkedGoal(s, w.Infrastructure)
	if err != nil {
		return r, err
	}
	out := jobs.WithGoal(s, wanted)
	out.Workload, out.Method = wire.FromWorkload(w), cmp.Or(s.GetMethod(), DefaultMethod)
	if r, err = a.newRequest(ctx, out, stored); err != nil {
		return r, err
	}
	r.past.job = j
	r = a.aimedAtStudy(r.onOwnShape())
	all, err := a.billedSpace(ctx, r, nil, a.listTariff(r))
	if err != nil {
		return r, err
	}
	if r.goal.IsStudy() && !haveOneType(all) {
		return r, badInput("efficiency", "compares sizes of one machine type; name it with --machine-types")
	}
	return r.withKnownObjective(all), nil
}

// needsNoMachines reports whether a search counts a bare unit, or has a goal that runtimes alone can answer. The daemon
// may be on any host, so it assumes nothing about where the trials run.
func needsNoMachines(s *karasuv1.SearchSettings) bool {
	types := s.GetMachineTypes()
	namesMachines := len(s.GetConfigurations()) > 0 || slices.ContainsFunc(types, func(name string) bool { return !catalog.IsUnit(name) })
	hasFreeGoal := s.GetMinEfficiency() > 0 || s.GetTargetSeconds() > 0 || s.GetObjective() == string(search.Runtime)
	return !namesMachines && s.GetBudgetUsd() == 0 && (len(types) > 0 || hasFreeGoal)
}

// withUnit lets a new search without a machine type count nodes, unless its name may be that of a stored job, mistyped.
func (a *Advisor) withUnit(ctx context.Context, s *karasuv1.SearchSettings) (*karasuv1.SearchSettings, error) {
	if len(s.GetMachineTypes()) > 0 {
		return s, nil
	}
	name := model.NormalizeName(s.GetWorkload().GetJob())
	if similar, err := a.similarJobs(ctx, name); err != nil || len(similar) > 0 {
		return nil, cmp.Or(err, badInput("job", fmt.Sprintf("%q has no stored runs%s For a new job, name its machine type or a unit, such as node.", name, didYouMean(similar))))
	}
	s = proto.CloneOf(s)
	s.MachineTypes, s.MachineTypesAssumed = []string{model.NodeUnit}, true
	return s, nil
}

// newRequest parses complete settings for a workload with some stored runs.
func (a *Advisor) newRequest(ctx context.Context, s *karasuv1.SearchSettings, stored []model.Run) (r request, err error) {
	r = request{purpose: forSearch, settings: s, stance: facts.Speculative}
	if r.workload, err = wire.ToWorkload(s.GetWorkload()); err != nil {
		return r, err
	}
	r.framework = a.Labels.FrameworkOf(r.workload.Topic())
	if r.method, err = a.methods.named(s.GetMethod()); err != nil {
		return r, err
	}
	if r.goal, err = jobs.GoalOf(s); err != nil {
		return r, err
	}
	r.goal.Listed = goal.Sizes{}
	if region, err := catalog.LookupRegion(r.workload.Infrastructure, r.goal.Region); err == nil {
		r.gramsPerKWh = region.GramsPerKWh
	}
	h, err := a.jobs.History(ctx, stored)
	if err != nil {
		return r, err
	}
	screened := h.Screened(a.machines(r))
	r.past = past{runs: stored, screened: screened, counted: countedOf(stored, screened.Runs)}
	return r, nil
}

// edited returns the request with a changed copy of its settings.
func (r request) edited(change func(*karasuv1.SearchSettings)) request {
	r.settings = proto.CloneOf(r.settings)
	change(r.settings)
	return r
}

// among returns the request with exactly some candidates.
func (r request) among(candidates []model.Configuration) request {
	return r.edited(func(s *karasuv1.SearchSettings) {
		s.MachineTypes, s.ScaleOuts, s.Configurations = nil, nil, jobs.FromConfigurations(candidates)
	})
}

// advising is true for a recommendation.
func (r request) advising() bool { return r.purpose == forAdvice }
