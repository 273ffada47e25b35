package jobs

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// GoalOf returns the goal that settings state. It checks only the names of the objectives.
func GoalOf(s *karasuv1.SearchSettings) (g goal.Goal, err error) {
	g = goal.Goal{
		Limits: goal.Limits{Deadline: s.GetTargetSeconds(), BudgetUSD: s.GetBudgetUsd(), Confidence: s.GetConfidence()},
		Region: s.GetRegion(), MinEfficiency: s.GetMinEfficiency(), Listed: listedIn(s),
	}
	if s.GetObjective() == "" {
		return g, nil
	}
	if g.Objectives, err = search.ParseObjectives(s.GetObjective()); err != nil {
		return g, &model.FieldError{Field: "objective", Problem: strings.TrimPrefix(err.Error(), "objective ")}
	}
	return g, nil
}

func listedIn(s *karasuv1.SearchSettings) (listed goal.Sizes) {
	// On another machine type, the size of a job that counts tasks, cores or GPUs would count something else.
	countsParts := slices.ContainsFunc(s.GetMachineTypes(), catalog.IsPart)
	if !s.GetMachineTypesAssumed() || countsParts {
		listed.MachineTypes = s.GetMachineTypes()
	}
	if !s.GetScaleOutsAssumed() {
		for _, n := range s.GetScaleOuts() {
			listed.Nodes = append(listed.Nodes, int(n))
		}
	}
	for _, c := range s.GetConfigurations() {
		listed.Configurations = append(listed.Configurations, Configuration(c))
	}
	return listed
}

// WithGoal returns a copy of settings, which may be nil, that states a goal. They keep the candidates about
// which the goal says nothing.
func WithGoal(settings *karasuv1.SearchSettings, g goal.Goal) *karasuv1.SearchSettings {
	s := &karasuv1.SearchSettings{}
	proto.Merge(s, settings)
	s.Objective, s.Region, s.MinEfficiency = g.ObjectiveNames(), g.Region, g.MinEfficiency
	s.TargetSeconds, s.BudgetUsd, s.Confidence = g.Deadline, g.BudgetUSD, g.Confidence
	if len(g.Listed.Configurations) > 0 {
		s.MachineTypes, s.ScaleOuts, s.Configurations = nil, nil, nil
	}
	s.Configurations = append(s.Configurations, FromConfigurations(g.Listed.Configurations)...)
	if len(g.Listed.MachineTypes) > 0 {
		s.MachineTypes = g.Listed.MachineTypes
	}
	if len(g.Listed.Nodes) > 0 {
		s.ScaleOuts = nil
	}
	for _, n := range g.Listed.Nodes {
		s.ScaleOuts = append(s.ScaleOuts, uint32(n))
	}
	return s
}

// StoredGoal returns what a job's search and its tuning say of its goal. Either may be nil.
func StoredGoal(searched *karasuv1.Search, tuned *karasuv1.StoredTuning) (out goal.Stored, err error) {
	given := tuned.GetSettings()
	// Production keeps the target of a deleted search until another search has found a size.
	foundSize := searched.GetResult().GetConfiguration() != nil
	hasItsTarget := given.GetTargetSeconds() == searched.GetSettings().GetTargetSeconds()
	followsSearch := tuned.GetTargetFromSearch() && (foundSize || hasItsTarget)
	if !followsSearch {
		out.TunedDeadline = given.GetTargetSeconds()
	}
	out.DeadlineCleared = given.GetClearTarget() && !given.GetSearchTarget()
	out.SearchedInputBytes = searched.GetSettings().GetWorkload().GetInputBytes()
	out.Searched, err = GoalOf(searched.GetStated())
	unpriced, involvesCost := out.Searched.WithoutPrices()
	out.Unpriced = involvesCost && searched.GetSettings().GetObjective() == unpriced.ObjectiveNames()
	return out, err
}

func possibleSizes(m *karasuv1.PossibleSizes) (sizes goal.Sizes, ifBilled []int) {
	if m == nil {
		return sizes, nil
	}
	sizes.MachineTypes = []string{m.GetMachineType()}
	for _, n := range m.GetScaleOuts() {
		sizes.Nodes = append(sizes.Nodes, int(n))
	}
	for _, n := range m.GetScaleOutsIfBilled() {
		ifBilled = append(ifBilled, int(n))
	}
	return sizes, ifBilled
}
