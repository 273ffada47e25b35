package web

import (
	"context"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ProgramMenu returns the programs that a new job can run.
func (v *topicView) ProgramMenu() (menu []choice) {
	for _, p := range v.GetPrograms() {
		menu = append(menu, choice{p.GetName(), p.GetName(), p.GetName() == v.program})
	}
	return menu
}

// machineMenu is where a new job can run. A value is an infrastructure, optionally with a slash and a machine type.
type machineMenu struct{ Own, Others []choice }

// MachineMenu returns the infrastructures, and the user's own machine types on each.
func (v *topicView) MachineMenu() (menu machineMenu) {
	for _, x := range v.GetInfrastructures() {
		var values []string
		if x.GetHasDefaults() {
			values = append(values, x.GetName())
		}
		for _, machineType := range x.GetMachineTypes() {
			values = append(values, x.GetName()+"/"+machineType)
		}
		group := &menu.Others
		if x.GetOwn() {
			group = &menu.Own
		}
		for _, value := range values {
			*group = append(*group, choice{report.Clean(strings.Replace(value, "/", ": ", 1)), value, value == v.Query.Get("on")})
		}
	}
	return menu
}

func hasSelection(menu []choice) bool {
	return slices.ContainsFunc(menu, func(c choice) bool { return c.Selected })
}

// presentName returns the page's name for a program or a topic in any spelling, or "" if it is not one of the page's.
// A program is named by its most common spelling, which changes as partners come and go.
func (s *site) presentName(ctx context.Context, v *topicView, spelled string) (string, error) {
	names := slices.Clone(v.GetTopics())
	for _, p := range v.GetPrograms() {
		names = append(names, p.GetName())
	}
	if slices.Contains(names, spelled) {
		return spelled, nil
	}
	named, err := call(ctx, s.commons.DescribeTopic, &karasuv1.DescribeTopicRequest{Topic: spelled})
	if isMalformed := connect.CodeOf(err) == connect.CodeInvalidArgument; isMalformed {
		return "", nil
	}
	if err != nil || len(named.GetPrograms()) != 1 {
		return "", err
	}
	name := named.GetPrograms()[0].GetName()
	if namesTopic := !strings.HasPrefix(named.GetPattern(), "*/"); namesTopic {
		name = named.GetTopics()[0]
	}
	if !slices.Contains(names, name) {
		return "", nil
	}
	return name, nil
}

// chosenJob reads the menus. It accepts only what they offer, or a stored topic: asking subscribes to the topic, which
// peers see, and a link from elsewhere must not choose it freely.
func (v *topicView) chosenJob() (*karasuv1.SearchSettings, error) {
	name, machines := v.program, v.MachineMenu()
	infrastructure, machineType, hasType := strings.Cut(v.Query.Get("on"), "/")
	if hasSelection(v.ProgramMenu()) && hasSelection(slices.Concat(machines.Own, machines.Others)) {
		name = infrastructure + "/" + name
	} else if !slices.Contains(v.GetTopics(), name) {
		return nil, invalid("choose a program and its machines from the lists")
	}
	topic, err := model.ParseTopic(model.TopicPrefix + name)
	if err != nil {
		return nil, invalid("%w", err)
	}
	settings := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Infrastructure: topic.Infrastructure, Framework: topic.Framework, Algorithm: topic.Algorithm}}
	if hasType {
		settings.MachineTypes = []string{machineType}
	}
	return settings, nil
}

// newJobSettings reads the form.
func (v *topicView) newJobSettings() (*karasuv1.SearchSettings, error) {
	settings, err := v.chosenJob()
	if err != nil {
		return nil, err
	}
	f := v.Form
	settings.Workload.InputBytes, settings.TargetSeconds, settings.ScaleOuts = f.bytes("input"), f.seconds("deadline"), f.counts("nodes")
	return settings, f.err()
}

// newJobAnswer is a recommendation with its sources.
type newJobAnswer struct {
	*karasuv1.RecommendResponse
	Headline string
	// Absolute is false if only the ratios between the predictions are known.
	Absolute bool
}

func (s *site) recommendNewJob(ctx context.Context, v *topicView) (_ *newJobAnswer, err error) {
	if v.program, err = s.presentName(ctx, v, v.Query.Get("program")); err != nil {
		return nil, err
	}
	settings, err := v.newJobSettings()
	if err != nil {
		return nil, err
	}
	res, err := call(ctx, s.main.Recommend, &karasuv1.RecommendRequest{Settings: settings, Verdicts: true})
	if err != nil {
		return nil, err
	}
	a := &newJobAnswer{RecommendResponse: res, Headline: "No size can be recommended.", Absolute: res.GetLevelKnown() && !res.GetNoEvidence()}
	if len(res.GetPredictions()) > 0 {
		a.Headline = prose(report.RecommendationHeadline(settings, res))
	}
	return a, nil
}

// WeightTable returns the sources of the answer.
func (a *newJobAnswer) WeightTable() weightTable {
	return newWeightTable(report.EnsembleOfAnswer(a.RecommendResponse))
}

// Ranked returns the objective in the answer's unit.
func (a *newJobAnswer) Ranked() string {
	return report.CostUnit(a.GetCostUnit()).Rename(a.GetObjective())
}

// RankedNoun returns the heading of its column.
func (a *newJobAnswer) RankedNoun() string { return capital(report.ObjectiveNoun(a.Ranked())) }

// Value formats a prediction's runtime, cost or hours, as a ratio to the first one's unless a.Absolute.
func (a *newJobAnswer) Value(p *karasuv1.Prediction, objective string) string {
	first, value := report.PredictedValue(a.GetPredictions()[0], objective), report.PredictedValue(p, objective)
	switch {
	case value == nil || first == nil || *first == 0:
		return report.Unknown
	case a.Absolute && objective == "runtime":
		return duration(*value)
	case a.Absolute:
		return strings.TrimSuffix(report.Objective(objective, *value), " "+report.ObjectiveNoun(objective)) // the heading has the unit
	}
	return strings.Replace(report.Times(*value / *first), "x", "×", 1)
}
