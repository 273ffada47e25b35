package advisor_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func amdahl(serial, parallel float64) secondsOn {
	return func(nodes float64) float64 { return serial + parallel/nodes }
}

// withoutInput has searched some sizes, and states no input size.
func withoutInput(t *testing.T, target float64, job secondsOn, nodes ...uint32) fixture {
	t.Helper()
	f, s := newSlowFixture(t), smoothSearch(target)
	s.Workload.InputBytes, s.ScaleOuts = 0, []uint32{2, 4, 8, 16}
	succeeded(f.Start(t.Context(), s))
	for _, n := range nodes {
		succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", n, job(float64(n)), ok)))
	}
	return f
}

func (f fixture) savings(t *testing.T) *karasuv1.RealisedSavings {
	t.Helper()
	return succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus().GetSavings()
}

func TestLessWorkIsNotASavingOfTheSizeThatCameWithIt(t *testing.T) {
	f := withoutInput(t, 2000, amdahl(0, 12000), 8) // every size costs the same
	f.produce(t, runOn(8, 0, 2000), 15, amdahl(0, 12000))
	var nodes []uint32
	for range 15 {
		nodes = append(nodes, nodesOfRuns(f.produce(t, runOn(8, 0, 5000), 1, amdahl(0, 6000)))...)
		if saved := f.savings(t).GetSavedUsd(); saved > 0.1 {
			t.Fatalf("after runs on %v nodes, tuning states a saving of $%.2f", nodes, saved)
		}
	}
	if slices.Min(nodes) == 8 {
		t.Error("no smaller size was tried")
	}
}

func TestMoreWorkChangesNeitherPastSavingsNorALateRun(t *testing.T) {
	f := withoutInput(t, 1600, amdahl(500, 12000), 16)
	f.produce(t, runOn(16, 0, 1600), 5, amdahl(500, 12000))
	f.produce(t, runOn(16, 0, 4500), 12, amdahl(500, 12000))
	before := f.savings(t).GetSavedUsd()
	nodes := nodesOfRuns(f.produce(t, runOn(16, 0, 4500), 6, amdahl(500, 24000)))
	if after := f.savings(t).GetSavedUsd(); before <= 0 || after < 0.9*before {
		t.Errorf("a saving of $%.2f has become $%.2f", before, after)
	}
	seconds := f.predictOn(t, "new", model.Configuration{MachineType: "m5.8xlarge", ScaleOut: 4}).GetRuntimeSeconds()
	if nodes[0] != 4 || math.Abs(seconds/6500-1) > 0.1 {
		t.Errorf("after runs on %v nodes, 4 are forecast at %.0f s instead of 6500 s", nodes, seconds)
	}
}

func TestTheFirstProductionRunIsSizedForItsInput(t *testing.T) {
	for inputs, want := range map[float64]uint32{0: 8, 0.5: 8, 1: 8, 2: 16, 3: 32} {
		s := smoothSearch(1300)
		s.ScaleOuts = []uint32{8, 16, 32}
		f := searchedOn(t, s, communicating(1, 0), 8, 16, 32)
		first := f.begin(t, &karasuv1.BeginRunRequest{Job: "new", DryRun: true, InputBytes: inputs * goalInputBytes})
		if first.GetConfiguration().GetScaleOut() != want {
			t.Errorf("with %g inputs, the first run gets %v instead of %d nodes", inputs, first.GetConfiguration(), want)
		}
	}
}

func TestAReturnFromATrialIsNoSavingWithinNoise(t *testing.T) {
	f := withoutInput(t, 5000, amdahl(0, 12000), 8)
	job := secondsOn(func(nodes float64) float64 { return 12000 / nodes * (1 + (8-nodes)/150) })
	nodes := nodesOfRuns(f.produce(t, runOn(8, 0, 5000), 2, job))
	if a := f.analysis(t, "new").GetAdvice(); nodes[1] == 8 || a.GetProposed().GetScaleOut() != 8 || a.GetSavingUsd() != 0 {
		t.Errorf("after runs on %v nodes, the advice is %v", nodes, a)
	}
}

func TestALateJobLeavesItsMachineTypeForAnyObjective(t *testing.T) {
	on := func(machineType string, nodes uint32) *karasuv1.Configuration {
		return &karasuv1.Configuration{MachineType: machineType, ScaleOut: nodes}
	}
	for _, objective := range []string{"cost", "core-hours", "energy", "cost,runtime"} {
		f, s, job := newSlowFixture(t), smoothSearch(3500), amdahl(1000, 8000)
		s.Objective, s.MachineTypes, s.ScaleOuts = objective, nil, nil
		s.Configurations = []*karasuv1.Configuration{on("m5.8xlarge", 4), on("r5.8xlarge", 10)}
		succeeded(f.Start(t.Context(), s))
		for _, c := range s.GetConfigurations() {
			succeeded(f.Report(t.Context(), report("new", c.GetMachineType(), c.GetScaleOut(), job(float64(c.GetScaleOut())), ok)))
		}
		f.produce(t, &karasuv1.BeginRunRequest{VaryMachineType: true}, 4, job)
		nodes := nodesOfRuns(f.produce(t, &karasuv1.BeginRunRequest{VaryMachineType: true, TargetSeconds: 2200}, 8, job))
		if slices.Min(nodes) != 10 {
			t.Errorf("for %s, the job runs on %v", objective, nodes)
		}
	}
}

func TestATargetOfProductionNamesTheStricterOneThatItReplaces(t *testing.T) {
	f, job := newSlowFixture(t), amdahl(1000, 10000)
	f.searchAll(t, 0, job, 8)
	if err := f.Delete(t.Context(), "new"); err != nil {
		t.Fatal(err)
	}
	f.produce(t, runOn(8, 0, 5000), 8, job)
	s := smoothSearch(2300)
	s.ScaleOuts = []uint32{6, 10}
	succeeded(f.Start(t.Context(), s))
	succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", 10, job(10), ok)))
	if named := f.nodesNamed(t, 0); named != [3]uint32{6, 6, 6} {
		t.Errorf("the commands name %v nodes", named)
	}
	for _, text := range []string{f.recommend(t, storedJob()).GetGoal().GetText(), f.produce(t, runOn(8, 0, 0), 1, job)[0].GetReason()} {
		if !strings.Contains(text, "instead of the search's 38m20s") {
			t.Errorf("the goal is described as %q", text)
		}
	}
}

func TestASlowLargeSizeDoesNotHideTheExtraCostOfASmallerOne(t *testing.T) {
	job := secondsOn(func(nodes float64) float64 { return 12000/nodes + 12.5*nodes*nodes })
	f := withoutInput(t, 3600, job, 4, 8)
	f.produce(t, runOn(4, 0, 3600), 6, job)
	nodes := nodesOfRuns(f.produce(t, runOn(4, 0, 2100), 12, job))
	if stated := f.savings(t); slices.Max(nodes) != 16 || stated.GetSavedUsd()+stated.GetMarginUsd() >= 0 {
		t.Errorf("after runs on %v nodes, tuning states %v", nodes, stated)
	}
}

func TestAdviceCoversAllInputsOfAJobThatIsSizedForEach(t *testing.T) {
	s := smoothSearch(5000)
	s.ScaleOuts = []uint32{2, 4, 8, 16}
	f := searchedOn(t, s, amdahl(1000, 12000), 2, 4, 8)
	for night := range 36 {
		inputs := []float64{0.8, 2.2, 1.2, 0.5, 3, 1.5}[night%6]
		f.produce(t, runOn(4, inputs, 0), 1, amdahl(1000, 12000*inputs))
	}
	if a := f.analysis(t, "new").GetAdvice(); a.GetProposed().GetScaleOut() != 16 {
		t.Errorf("the advice is %v", a)
	}
}

func TestAnExtraCostOutlastsTheBusySpellThatCausedIt(t *testing.T) {
	f := withoutInput(t, 500, amdahl(100, 1200), 2, 4)
	f.produce(t, runOn(4, 0, 500), 6, amdahl(100, 1200))
	f.produce(t, runOn(4, 0, 500), 15, amdahl(100, 2400))
	before := f.savings(t).GetSavedUsd()
	nodes := nodesOfRuns(f.produce(t, runOn(4, 0, 500), 15, amdahl(100, 840)))
	if after := f.savings(t).GetSavedUsd(); before >= 0 || after > 0.9*before {
		t.Errorf("after runs on %v nodes, a saving of $%.2f has become $%.2f", nodes, before, after)
	}
}

func TestAConfidenceIsFollowedOrNamedAfterTheWorkGrows(t *testing.T) {
	for _, sizes := range [][]uint32{{8}, {8, 16}} {
		s := smoothSearch(400)
		s.Confidence, s.ScaleOuts = 0.99, sizes
		f := searchedOn(t, s, amdahl(100, 1200), sizes...)
		f.produce(t, runOn(8, 0, 0), 5, amdahl(100, 1200).unsteady())
		last := f.produce(t, runOn(8, 0, 0), 8, amdahl(100, 2210).unsteady())[7] // the slowest run takes 399 s
		isNamed := strings.Contains(last.GetReason(), "no allowed size is 99% likely")
		if last.GetConfiguration().GetScaleOut() != slices.Max(sizes) || isNamed != (len(sizes) == 1) {
			t.Errorf("with the sizes %v, the last run gets %v", sizes, last)
		}
	}
}

func TestTheDefaultSlowdownDoesNotOutrankTheBudgetOfAnotherObjective(t *testing.T) {
	s := smoothSearch(0)
	s.Objective, s.BudgetUsd, s.ScaleOuts = "runtime", 1.04, []uint32{2, 4, 8, 16}
	f := searchedOn(t, s, amdahl(100, 1200), 2, 4, 8, 16)
	f.produce(t, runOn(8, 1, 0), 8, amdahl(100, 1200))
	f.produce(t, runOn(8, 1, 0), 15, amdahl(100, 1800)) // 8 nodes now cost $1.11, and 4 cost $0.94
	if r := f.recommend(t, storedJob()); firstOf(r).GetConfiguration().GetScaleOut() != 4 {
		t.Errorf("recommend names %v", firstOf(r))
	}
}

func scaledJob(factor float64) secondsOn {
	return func(nodes float64) float64 { return factor * (100 + 2400/nodes) }
}

func TestASecondSlowdownSoonAfterTheFirstIsFollowed(t *testing.T) {
	for between := 3; between <= 7; between++ {
		s := smoothSearch(1600)
		s.ScaleOuts = []uint32{2, 4, 8}
		f := searchedOn(t, s, scaledJob(1), 2, 4)
		f.produce(t, runOn(2, 0, 0), 3, scaledJob(1))
		onKnownSizes := runOn(2, 0, 0) // only they can show the first slowdown
		onKnownSizes.NoTrial = true
		nodes := nodesOfRuns(f.produce(t, onKnownSizes, between, inTurn(map[float64][]float64{2: {2600}, 4: {1300}, 8: {800}})))
		nodes = append(nodes, nodesOfRuns(f.produce(t, runOn(2, 0, 1200), 10, scaledJob(4)))...)
		for _, p := range succeeded(f.Sweep(t.Context(), &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}})).GetPredictions() {
			if share := p.GetRuntimeSeconds() / scaledJob(4)(float64(p.GetNodes())); share < 0.8 {
				t.Errorf("after runs on %v nodes, %d are forecast at %.2f of their runtime", nodes, p.GetNodes(), share)
			}
		}
	}
}

func TestAJobDoesNotGrowBecauseItHasBecomeFaster(t *testing.T) {
	f := searchedOn(t, smoothSearch(1700), scaledJob(1), 1, 2)
	f.produce(t, runOn(8, 0, 0), 8, scaledJob(1))
	for range 5 {
		ran := nodesOfRuns(f.produce(t, runOn(8, 0, 0), 1, scaledJob(0.5)))[0]
		named := firstOf(f.recommend(t, storedJob())).GetConfiguration().GetScaleOut()
		if isControl := ran == 8; ran > 2 && !isControl || named > 2 {
			t.Errorf("the job runs on %d nodes, and is then advised %d", ran, named)
		}
	}
}

func TestLessInputDoesNotOutdateTheRunsWithMore(t *testing.T) {
	s := smoothSearch(700)
	s.ScaleOuts = []uint32{2, 4, 8, 16}
	f := searchedOn(t, s, inTurn(map[float64][]float64{2: {800}, 4: {600}}), 2, 4)
	heavy := inTurn(map[float64][]float64{4: {1200}, 8: {900}, 16: {600}})
	f.produce(t, runOn(4, 2, 0), 8, heavy)
	f.produce(t, runOn(4, 1, 0), 7, inTurn(map[float64][]float64{2: {800}, 4: {500}, 8: {400}, 16: {400}}))
	if nodes := nodesOfRuns(f.produce(t, runOn(4, 2, 0), 4, heavy)); slices.Min(nodes) < 16 {
		t.Errorf("with the larger input again, the job runs on %v nodes", nodes)
	}
}

func TestASearchAcceptsNoRiskOfARecurringLargerInput(t *testing.T) {
	s := smoothSearch(1900)
	s.ScaleOuts = []uint32{2, 4, 8}
	f := searchedOn(t, s, scaledJob(1), 2)
	for night := range 13 {
		inputs := float64(1 + night%2)
		f.produce(t, &karasuv1.BeginRunRequest{InputBytes: inputs * goalInputBytes}, 1, func(nodes float64) float64 { return inputs * (400 + 1800/nodes) })
	}
	if first := firstOf(f.recommend(t, storedJob())); first.GetProbabilityOfMeetingTarget() < 0.9 {
		t.Error(first)
	}
}
