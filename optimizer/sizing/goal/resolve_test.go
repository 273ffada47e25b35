package goal

import (
	"reflect"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
)

func TestResolve(t *testing.T) {
	squares := Sizes{MachineTypes: []string{"a", "b"}, Nodes: []int{4, 9}}
	runtime, cost := []search.Objective{search.Runtime}, []search.Objective{search.Cost}
	within := func(seconds float64) Goal { return Goal{Limits: Limits{Deadline: seconds}} }
	for name, c := range map[string]struct {
		stated  Goal
		job     Stored
		want    Goal
		sources []Source
	}{
		"a target keeps the objective and the budget": {
			within(60), Stored{Searched: Goal{Objectives: runtime, Limits: Limits{Deadline: 90, BudgetUSD: 2}}},
			Goal{Objectives: runtime, Limits: Limits{Deadline: 60, BudgetUSD: 2}}, []Source{Request, Search},
		},
		"cost replaces another objective": {Goal{Objectives: cost}, Stored{Searched: Goal{Objectives: runtime}}, Goal{}, []Source{Request}},
		"tuning overrules the search":     {Goal{}, Stored{Searched: within(90), TunedDeadline: 60}, within(60), []Source{Tuning}},
		"a cleared target stays cleared":  {Goal{}, Stored{Searched: Goal{Limits: Limits{Deadline: 90, Confidence: 0.9}}, DeadlineCleared: true}, Goal{}, nil},
		"a target ends a study":           {within(60), Stored{Searched: Goal{MinEfficiency: 0.7}}, within(60), []Source{Request}},
		"a study keeps only the nodes": {
			Goal{MinEfficiency: 0.7}, Stored{Searched: Goal{Objectives: runtime, Listed: squares}, TunedDeadline: 60},
			Goal{MinEfficiency: 0.7, Listed: Sizes{Nodes: squares.Nodes}}, []Source{Request, Search},
		},
		"nodes keep the machine types": {
			Goal{Listed: Sizes{Nodes: []int{5}}}, Stored{Searched: Goal{Listed: squares}},
			Goal{Listed: Sizes{MachineTypes: squares.MachineTypes, Nodes: []int{5}}}, []Source{Request, Search},
		},
	} {
		if got := Resolve(c.stated, c.job); got.differs(c.want) || !slices.Equal(got.Sources, c.sources) {
			t.Errorf("%s: got %+v, want %+v from %v", name, got, c.want, c.sources)
		}
	}
}

// validGoals returns every valid combination of some values.
func validGoals() (all []Goal) {
	one := []model.Configuration{{MachineType: "a", ScaleOut: 4}}
	for _, listed := range []Sizes{{}, {Nodes: []int{4}}, {MachineTypes: []string{"a"}}, {MachineTypes: []string{"a", "b"}}, {Configurations: one}} {
		if len(listed.Types()) <= 1 {
			all = append(all, Goal{MinEfficiency: 0.7, Listed: listed})
		}
		for _, objectives := range [][]search.Objective{nil, {search.Cost}, {search.Energy}, {search.Cost, search.Runtime}} {
			for _, limits := range []Limits{{}, {Deadline: 60}, {BudgetUSD: 1}, {Deadline: 90, Confidence: 0.9}} {
				all = append(all, Goal{Objectives: objectives, Limits: limits, Listed: listed})
			}
		}
	}
	return all
}

func TestInheritingKeepsAGoalValidAndAsStated(t *testing.T) {
	for _, searched := range validGoals() {
		if got := Resolve(Goal{}, Stored{Searched: searched}); !reflect.DeepEqual(got.Goal, searched) {
			t.Fatalf("an empty request turns %+v into %+v", searched, got)
		}
		for _, stated := range validGoals() {
			for _, job := range []Stored{{Searched: searched}, {Searched: searched, TunedDeadline: 30}, {Searched: searched, DeadlineCleared: true}} {
				got := Resolve(stated, job)
				mixesLists := len(got.Listed.Configurations) > 0 && len(got.Listed.Nodes)+len(got.Listed.MachineTypes) > 0
				studiesSeveral := got.IsStudy() && len(got.Listed.Types()) > 1
				if err := got.Validate(); err != nil || mixesLists || studiesSeveral || stated.over(got.Goal).differs(got.Goal) {
					t.Fatalf("%+v over %+v is %+v: %v", stated, job, got, err)
				}
			}
		}
	}
}
