package trials

import (
	"math"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestOnlyARivalOfTheBestRunCanLose(t *testing.T) {
	best := &karasuv1.Configuration{MachineType: "batch", ScaleOut: 4}
	for name, c := range map[string]struct {
		nodes         int
		minEfficiency float64
		want          float64
	}{
		"another size":              {nodes: 8, want: 100},
		"a repeat of the best size": {nodes: 4, want: math.Inf(1)},
		"a trial of a study":        {nodes: 8, minEfficiency: 0.7, want: math.Inf(1)},
	} {
		r := &Runner{state: &karasuv1.SearchState{
			Settings: &karasuv1.SearchSettings{MinEfficiency: c.minEfficiency},
			Steps:    []*karasuv1.SearchStep{{Run: &karasuv1.Run{Configuration: best}, TypicalObjective: new(200.0)}},
		}}
		running := &trial{Trial: &wrapper.Trial{}}
		running.Configuration = model.Configuration{MachineType: "batch", ScaleOut: c.nodes}
		running.Estimate.ObjectivePerSecond = 2
		if got := r.lostAfter(running); got != c.want {
			t.Errorf("%s has lost after %g s, want %g", name, got, c.want)
		}
	}
}

func TestOnlyAComputeBoundTrialWithATargetMayCostMoreThanTheBest(t *testing.T) {
	best := &karasuv1.Run{Configuration: &karasuv1.Configuration{MachineType: "batch", ScaleOut: 4}}
	for _, c := range []struct {
		framework    string
		target, want float64
	}{{"mpi", 900, 150}, {"mpi", 0, 100}, {"spark", 900, 100}} {
		r := &Runner{Options: Options{Limits: Limits{Runs: 10}}, state: &karasuv1.SearchState{
			Settings: &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Framework: c.framework}, TargetSeconds: c.target},
			Steps:    []*karasuv1.SearchStep{{Run: best, TypicalObjective: new(200.0)}}, Candidates: 8,
		}}
		running := &trial{}
		running.Estimate.ObjectivePerSecond = 2
		if got := r.lostAfter(running); got != c.want {
			t.Errorf("%+v: a trial has lost after %g s", c, got)
		}
	}
}
