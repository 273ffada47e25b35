package advisor

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/pricing"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// begin makes a task of settings as a client gives them, and fetches what peers know
// of its topic unless it is solo.
func (a *Advisor) begin(ctx context.Context, s *karasuv1.SearchSettings, needJob bool) (*task, error) {
	t, err := a.normalize(ctx, s, needJob)
	if err == nil && !t.settings.GetSolo() {
		a.Join(ctx, t.workload.Topic())
	}
	if err == nil && len(t.history) == 0 {
		t.remarks, err = a.typos(ctx, t.workload)
	}
	return t, err
}

// normalize fills defaults in and checks the settings. The task's settings are what is
// stored.
func (a *Advisor) normalize(ctx context.Context, s *karasuv1.SearchSettings, needJob bool) (*task, error) {
	if s.GetWorkload() == nil {
		return nil, badInput("workload", "is missing")
	}
	if err := pricing.Validate(s.GetPricing()); err != nil {
		return nil, err
	}
	described := proto.CloneOf(s.GetWorkload())
	history, err := a.identify(ctx, described)
	if err != nil {
		return nil, err
	}
	w, err := wire.ToWorkload(described)
	if err != nil {
		return nil, err
	}
	if needJob && w.Job == "" {
		return nil, badInput("job", "is missing; name the search with --job NAME")
	}
	if t := s.GetTargetSeconds(); t != 0 {
		if err := model.ValidateSeconds("target", t); err != nil {
			return nil, err
		}
	}
	out := &karasuv1.SearchSettings{
		Pricing:  s.GetPricing(),
		Workload: wire.FromWorkload(w), TargetSeconds: s.GetTargetSeconds(),
		Objective: cmp.Or(s.GetObjective(), string(search.Cost)),
		Method:    cmp.Or(s.GetMethod(), DefaultMethod),
		Solo:      s.GetSolo(), Seed: s.GetSeed(),
		MachineTypes: s.GetMachineTypes(), ScaleOuts: s.GetScaleOuts(), Configurations: s.GetConfigurations(),
		Confidence: s.GetConfidence(), BudgetUsd: s.GetBudgetUsd(),
	}
	if err := normalizeGoal(out, s.GetRegion(), w.Infrastructure); err != nil {
		return nil, err
	}
	t, err := a.newTask(out)
	if err != nil {
		return nil, err
	}
	if err := a.recall(ctx, t, history); err != nil {
		return nil, err
	}
	t.defaultToOwnShape()
	all, err := a.billedSpace(t)
	if err != nil {
		return nil, err
	}
	t.replaceUnknownCost(all)
	return t, nil
}

// space returns the task's configurations from the smallest to the largest, so that the order in
// which they were given decides no tie.
func (a *Advisor) space(t *task) ([]catalog.Choice, error) {
	choices, err := a.unsortedSpace(t)
	slices.SortFunc(choices, func(x, y catalog.Choice) int {
		m, n := float64(x.Configuration.ScaleOut), float64(y.Configuration.ScaleOut)
		return cmp.Or(cmp.Compare(m*x.Machine.VCPUs, n*y.Machine.VCPUs), cmp.Compare(m*x.Machine.MemoryGiB, n*y.Machine.MemoryGiB),
			cmp.Compare(m, n), cmp.Compare(x.Configuration.MachineType, y.Configuration.MachineType))
	})
	return choices, err
}

// unsortedSpace takes configurations where they are listed, else every machine type at
// every scale-out, each from the infrastructure's default where it is not given.
func (a *Advisor) unsortedSpace(t *task) ([]catalog.Choice, error) {
	s, infrastructure, gone := t.settings, t.workload.Infrastructure, a.gone(t)
	machines := present(gone, s.GetMachineTypes(), func(name string) string { return name })
	if len(machines) == 0 && len(s.GetMachineTypes()) > 0 {
		return nil, machinesGone(t, gone)
	}
	var scaleOuts []int
	for _, n := range s.GetScaleOuts() {
		scaleOuts = append(scaleOuts, int(n))
	}
	if len(s.GetConfigurations()) > 0 {
		if len(machines)+len(scaleOuts) > 0 {
			return nil, badInput("configurations", "cannot be combined with machine types or scale-outs")
		}
		if n := len(s.GetConfigurations()); n > search.MaxCandidates {
			return nil, badInput("configurations", fmt.Sprintf("exceed the limit of %d: %d", search.MaxCandidates, n))
		}
		var listed []model.Configuration
		left := present(gone, s.GetConfigurations(), (*karasuv1.Configuration).GetMachineType)
		if len(left) == 0 {
			return nil, machinesGone(t, gone)
		}
		for _, c := range left {
			configuration, err := wire.ToConfiguration(c)
			if err != nil {
				return nil, err
			}
			listed = append(listed, configuration)
		}
		return a.Catalog.Choices(infrastructure, listed)
	}
	known, accelerated := a.followed(t)
	need := a.need(t, accelerated)
	if len(machines) == 0 && len(scaleOuts) == 0 {
		return a.defaultSpace(t, need, known)
	}
	if len(machines) == 0 {
		defaults, err := a.Catalog.DefaultMachineTypes(infrastructure, need)
		if err != nil {
			return nil, err
		}
		for _, m := range defaults {
			machines = append(machines, m.Name)
		}
	}
	switch {
	case len(scaleOuts) > 0:
	case need.Executors && infrastructure == catalog.Local:
		scaleOuts = []int{1}
	default:
		scaleOuts = catalog.DefaultScaleOuts()
	}
	return a.Catalog.Space(infrastructure, machines, scaleOuts)
}

// problem assembles what a method needs.
func (a *Advisor) problem(ctx context.Context, t *task, observed []search.Observation) (*search.Problem, error) {
	all, err := a.billedSpace(t)
	if err != nil {
		return nil, err
	}
	var candidates []search.Candidate
	candidates, t.excluded = t.splitComputable(all)
	p := &search.Problem{
		Topic: t.workload.Topic(), Candidates: candidates, Objective: t.objective(),
		BudgetUSD: t.settings.GetBudgetUsd(), Confidence: t.settings.GetConfidence(),
		Target:     time.Duration(math.Round(t.settings.GetTargetSeconds() * float64(time.Second))),
		InputBytes: t.workload.InputBytes, Seed: t.settings.GetSeed(),
	}
	if len(t.objectives) > 1 {
		p.Objectives = t.objectives
	}
	t.job.Inform(p)
	p.Confidence = t.confidence()
	if !t.settings.GetSolo() {
		if p.Supports, err = a.supports(ctx, p, t.workload, observed); err != nil {
			return nil, err
		}
		if t.capabilities().FirstRun {
			if p.Pool, err = a.pool(ctx, t.workload, p.MostlyAccelerated()); err != nil {
				return nil, err
			}
		}
		if mean, sd := level(p); sd > 0 && t.usesFirstRunRule() || contradicts(p, mean, sd) {
			p.LevelMean, p.LevelSD, p.LevelDoubt = mean, sd, levelDoubt
		}
		if err := a.foresee(ctx, t, p, observed); err != nil {
			return nil, err
		}
	}
	t.anchored = t.job.Anchor(p)
	return p, nil
}
