package searches

import (
	"math"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestWhenATrialHasLost(t *testing.T) {
	// The best run, if there is one, is on 4 nodes. A trial reaches its objective after 100 seconds.
	for name, c := range map[string]struct {
		framework                string
		target, efficiency, want float64
		nodes, maxRuns           uint32
		hasBest                  bool
	}{
		"a rival of the best size":     {hasBest: true, nodes: 8, want: 110},
		"a repeat of the best size":    {hasBest: true, nodes: 4, want: math.Inf(1)},
		"a trial of a study":           {hasBest: true, nodes: 8, efficiency: 0.7, want: math.Inf(1)},
		"an MPI rival with a target":   {hasBest: true, framework: "mpi", target: 900, want: 165},
		"an MPI rival without one":     {hasBest: true, framework: "mpi", want: 110},
		"a Spark rival with a target":  {hasBest: true, framework: "spark", target: 900, want: 110},
		"a late MPI trial":             {framework: "mpi", target: 100, want: 1100},
		"the only trial of an MPI job": {framework: "mpi", target: 100, maxRuns: 1, want: 110},
		"a late Spark trial":           {framework: "spark", target: 100, want: 110},
	} {
		settings := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Framework: c.framework}, TargetSeconds: c.target, MinEfficiency: c.efficiency}
		l := limits{&karasuv1.SearchState{Settings: settings, Candidates: 8}, &karasuv1.Logbook{Terms: &karasuv1.TrialTerms{MaxRuns: c.maxRuns}}}
		if c.hasBest {
			l.state.Steps = []*karasuv1.SearchStep{{Run: &karasuv1.Run{Configuration: nodes(4)}, TypicalObjective: new(200.0)}}
		}
		trial := &karasuv1.LoggedTrial{Configuration: nodes(c.nodes), Estimate: &karasuv1.TrialEstimate{ObjectivePerSecond: 2}}
		if got := l.lostAfter(trial); math.Round(got) != c.want {
			t.Errorf("%s has lost after %g s, want %g", name, got, c.want)
		}
	}
}

func TestTheOnlyCandidateInformsNoOtherTrial(t *testing.T) {
	settings := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Framework: "mpi"}, TargetSeconds: 100}
	l := limits{state: &karasuv1.SearchState{Settings: settings, Candidates: 1}}
	if got := l.lostAfter(l.nextTrial()); math.Round(got) != 110 {
		t.Errorf("its trial has lost after %g s", got)
	}
}

func TestCoreHoursLimitATrialAsDollarsDo(t *testing.T) {
	for costBasis, terms := range map[string]*karasuv1.TrialTerms{"": {MaxCoreHours: 10, MaxCostUsd: 50}, "list prices": {MaxCostUsd: 10}} {
		terms.Stoppable, terms.Parallel = true, 1
		l := limits{&karasuv1.SearchState{CostBasis: costBasis}, &karasuv1.Logbook{Terms: terms, Trials: []*karasuv1.LoggedTrial{{Cost: 6}}}}
		costing := func(cost float64) *karasuv1.LoggedTrial {
			return &karasuv1.LoggedTrial{Estimate: &karasuv1.TrialEstimate{Cost: cost, CostPerSecond: 0.5}}
		}
		if !l.isAffordable(costing(3)) || l.isAffordable(costing(5)) {
			t.Errorf("%v leaves %g, want 4", terms, l.remainingCost(nil))
		}
		if got := l.stopAfter(Gate{}, costing(3)); got != 8 {
			t.Errorf("%v stops a trial after %g s, want 8", terms, got)
		}
	}
}

func TestTheDefaultLimitAloneStopsNoTrialButALosingOneIsStopped(t *testing.T) {
	// The trial reaches the limit after 50 seconds, and the objective of the best run after 100.
	trial := &karasuv1.LoggedTrial{Configuration: nodes(8), Estimate: &karasuv1.TrialEstimate{CostPerSecond: 1, ObjectivePerSecond: 2}}
	for name, c := range map[string]struct {
		isDefault, hasBest bool
		want               float64
	}{
		"a stated limit":                   {want: 50},
		"a stated limit and a best run":    {hasBest: true, want: 50},
		"the default limit":                {isDefault: true, want: 0},
		"the default limit and a best run": {isDefault: true, hasBest: true, want: 110},
	} {
		terms := &karasuv1.TrialTerms{Stoppable: true, Parallel: 1, MaxCostUsd: 50, MaxCostPerVersion: c.isDefault}
		l := limits{&karasuv1.SearchState{CostBasis: "list prices"}, &karasuv1.Logbook{Terms: terms}}
		if c.hasBest {
			l.state.Steps = []*karasuv1.SearchStep{{Run: &karasuv1.Run{Configuration: nodes(4)}, TypicalObjective: new(200.0)}}
		}
		if got := l.stopAfter(Gate{}, trial); math.Round(got) != c.want {
			t.Errorf("with %s, the trial is stopped after %g s, want %g", name, got, c.want)
		}
	}
}

func TestTheDefaultLimitStopsATrialThatHangs(t *testing.T) {
	// The trial of a study costs a dollar a second, and $40 are left.
	trial := &karasuv1.LoggedTrial{Configuration: nodes(8), Estimate: &karasuv1.TrialEstimate{CostPerSecond: 1}}
	ofTable := model.Run{Configuration: jobs.Configuration(nodes(8)), Outcome: model.OK}
	ofProduction := ofTable
	ofProduction.Start = time.Unix(1e9, 0)
	for name, c := range map[string]struct {
		completedUSD []float64
		baseline     *karasuv1.Configuration
		imported     []model.Run
		want         float64
	}{
		"after runs for up to $7":      {completedUSD: []float64{7, 3}, want: 70},
		"after runs for cents":         {completedUSD: []float64{0.02, 0.03}, want: 40},
		"before a run has completed":   {want: 0},
		"on the baseline":              {completedUSD: []float64{0.02, 0.03}, baseline: nodes(8), want: 0},
		"beside the baseline":          {completedUSD: []float64{7}, baseline: nodes(4), want: 70},
		"on the size of production":    {completedUSD: []float64{7}, imported: []model.Run{ofProduction}, want: 0},
		"on a size of a table of runs": {completedUSD: []float64{7}, imported: []model.Run{ofTable}, want: 70},
	} {
		terms := &karasuv1.TrialTerms{Stoppable: true, Parallel: 1, MaxCostUsd: 50, MaxCostPerVersion: true, Baseline: c.baseline}
		s := &Search{Settings: &karasuv1.SearchSettings{MinEfficiency: 0.7}, logbook: &karasuv1.Logbook{Terms: terms, Trials: []*karasuv1.LoggedTrial{{Cost: 10}}}}
		failed := &karasuv1.SearchStep{Run: &karasuv1.Run{Outcome: karasuv1.Outcome_OUTCOME_FAILED}, CostUsd: new(9.0)}
		state := &karasuv1.SearchState{Settings: s.Settings, CostBasis: "list prices", Steps: []*karasuv1.SearchStep{failed}}
		for _, usd := range c.completedUSD {
			state.Steps = append(state.Steps, &karasuv1.SearchStep{Run: &karasuv1.Run{Outcome: karasuv1.Outcome_OUTCOME_OK}, CostUsd: &usd})
		}
		if got := (limits{state, s.logbook}).stopAfter(s.Gate(c.imported), trial); math.Round(got) != c.want {
			t.Errorf("%s, the trial is stopped after %g s, want %g", name, got, c.want)
		}
	}
}

func TestOnlyACommandThatGivesUpHasItsOwnLimit(t *testing.T) {
	for name, c := range map[string]struct {
		gaveUp, wasEdited      bool
		completedSeconds, want float64
	}{
		"a command that gave up":      {gaveUp: true, completedSeconds: 3000, want: 7200},
		"a trial that was stopped":    {completedSeconds: 3000},
		"a command that was edited":   {gaveUp: true, wasEdited: true, completedSeconds: 3000},
		"a job that once took longer": {gaveUp: true, completedSeconds: 9000},
	} {
		timeout := &karasuv1.LoggedTrial{Configuration: nodes(4), Outcome: karasuv1.Outcome_OUTCOME_TIMEOUT, Crashed: c.gaveUp, Uncounted: c.wasEdited}
		s := &Search{logbook: &karasuv1.Logbook{Trials: []*karasuv1.LoggedTrial{timeout}}}
		gate := s.Gate([]model.Run{
			{Configuration: jobs.Configuration(nodes(8)), Trial: true, Outcome: model.OK, RuntimeSeconds: c.completedSeconds},
			{Configuration: jobs.Configuration(nodes(4)), Trial: true, Outcome: model.Timeout, RuntimeSeconds: 7200},
		})
		if got := gate.OwnLimitSeconds(); got != c.want {
			t.Errorf("%s has a limit of %g s, want %g", name, got, c.want)
		}
	}
}

func TestATrialOnCheaperGPUsMayRunLonger(t *testing.T) {
	a100, t4 := &karasuv1.Configuration{MachineType: "gpu.a100", ScaleOut: 1}, &karasuv1.Configuration{MachineType: "gpu.t4", ScaleOut: 2}
	best := &karasuv1.SearchStep{Run: &karasuv1.Run{Configuration: a100, RuntimeSeconds: 100}, CoreHours: new(200.0), BillingHours: new(80 * 100 / 3600.0), TypicalObjective: new(200.0)}
	script := &karasuv1.ScriptRequest{BillingRates: map[string]float64{"1xgpu.a100": 80, "2xgpu.t4": 20}}
	l := limits{
		&karasuv1.SearchState{Settings: &karasuv1.SearchSettings{}, Steps: []*karasuv1.SearchStep{best}},
		&karasuv1.Logbook{Terms: &karasuv1.TrialTerms{Script: script}},
	}
	trial := &karasuv1.LoggedTrial{Configuration: t4, Estimate: &karasuv1.TrialEstimate{ObjectivePerSecond: 4}}
	if got := l.lostAfter(trial); math.Round(got) != 440 {
		t.Errorf("a trial at a quarter of the best rate has lost after %g s, want 440", got)
	}
}
