package advisor_test

import (
	"slices"
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAnUnreachableConfidenceDoesNotAdviseALateBaseline(t *testing.T) {
	s, job := smoothSearch(530), amdahl(200, 800)
	s.Confidence, s.ScaleOuts = 0.95, []uint32{3, 4, 8}
	f := searchedOn(t, s, job, 3, 4)
	f.produce(t, runOn(4, 1, 0), 12, job)
	asked := storedJob()
	asked.Workload.InputBytes = 2 * goalInputBytes
	if first := firstOf(f.recommend(t, asked)); first.GetConfiguration().GetScaleOut() != 8 {
		t.Errorf("recommend names %v", first)
	}
}

func TestABudgetThatIsOftenExceededIsNamed(t *testing.T) {
	for _, objective := range []string{"runtime", "cost"} {
		s := smoothSearch(0)
		s.Objective, s.BudgetUsd, s.Confidence, s.ScaleOuts = objective, 0.94, 0.99, []uint32{4, 8}
		f := searchedOn(t, s, amdahl(200, 800), 4, 8)
		f.produce(t, runOn(4, 0, 0), 3, amdahl(200, 800))
		last := f.produce(t, runOn(4, 0, 0), 12, amdahl(200, 1360).unsteady())[11] // a typical run costs $0.92
		if !strings.Contains(last.GetReason(), "likely to meet the budget") {
			t.Errorf("for %s, a run says %q", objective, last.GetReason())
		}
		if reason := f.analysis(t, "new").GetAdvice().GetReason(); reason.GetKind() != "budget-unmet" {
			t.Errorf("for %s, analyze gives the reason %v", objective, reason)
		}
	}
}

func TestANarrowMissDoesNotMoveAJobToASizeThatIsAlwaysLate(t *testing.T) {
	s, job := smoothSearch(700), amdahl(310, 600) // 385 s on 8 nodes, and 360 s on 12
	s.ScaleOuts = []uint32{4, 8, 12}
	f := searchedOn(t, s, job, 4, 8, 12)
	f.produce(t, runOn(4, 1, 0), 3, job)
	if nodes := nodesOfRuns(f.produce(t, runOn(4, 1, 355), 15, job.unsteady())); slices.Min(nodes[2:]) != 12 {
		t.Errorf("the job runs on %v nodes", nodes)
	}
}

func TestAHeldJobDoesNotStayLargerThanItsTargetNeeds(t *testing.T) {
	s := smoothSearch(1030)
	s.Objective, s.ScaleOuts = "energy", []uint32{2, 3, 4, 6, 8, 12}
	f := searchedOn(t, s, amdahl(266, 1580), s.GetScaleOuts()...)
	f.produce(t, runOn(3, 1, 0), 7, amdahl(266, 1580).unsteady())
	if nodes := nodesOfRuns(f.produce(t, runOn(3, 2, 0), 15, amdahl(266, 3160).unsteady())); nodes[14] != 6 {
		t.Errorf("the job runs on %v nodes", nodes)
	}
}

func TestASearchAcceptsNoRiskOfAJobThatHasSinceGrown(t *testing.T) {
	s := smoothSearch(325)
	s.ScaleOuts = []uint32{8, 16}
	f := searchedOn(t, s, amdahl(240, 400), 8, 16)
	f.produce(t, runOn(8, 0, 0), 5, amdahl(240, 400).unsteady())
	for _, a := range f.produce(t, runOn(8, 0, 0), 8, amdahl(240, 800)) {
		if strings.Contains(a.GetReason(), "search accepted") {
			t.Fatal(a.GetReason())
		}
	}
}

func TestCoreHoursLeaveTheirMachineTypeForABudget(t *testing.T) {
	f, s := newSlowFixture(t), smoothSearch(400)
	s.Objective, s.BudgetUsd, s.MachineTypes, s.ScaleOuts = "core-hours", 1.15, []string{"m5.8xlarge", "r5.8xlarge"}, []uint32{4, 12}
	seconds := func(c *karasuv1.Configuration) float64 {
		return 100 + map[string]float64{"m5.8xlarge": 1200, "r5.8xlarge": 1000}[c.GetMachineType()]/float64(c.GetScaleOut())
	}
	succeeded(f.Start(t.Context(), s))
	for _, name := range s.GetMachineTypes() {
		for _, n := range s.GetScaleOuts() {
			succeeded(f.Report(t.Context(), report("new", name, n, seconds(&karasuv1.Configuration{MachineType: name, ScaleOut: n}), ok)))
		}
	}
	f.produceWith(t, &karasuv1.BeginRunRequest{}, 6, func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) { return seconds(c), ok })
	if advice := f.analysisOf(t, &karasuv1.AnalyzeJobRequest{Job: "new", DeadlineSeconds: 250}).GetAdvice(); advice.GetProposed().GetMachineType() != "m5.8xlarge" {
		t.Errorf("%v: %v", advice.GetProposed(), advice.GetReason())
	}
}

func TestAJobOverItsBudgetIsOfferedAnUntriedSmallerSize(t *testing.T) {
	s := smoothSearch(0)
	s.Objective, s.BudgetUsd, s.ScaleOuts = "runtime", 1.5, []uint32{4, 8, 12}
	f := searchedOn(t, s, amdahl(300, 400), 8, 12)
	f.produce(t, runOn(8, 0, 0), 5, amdahl(300, 400).unsteady())
	f.produce(t, runOn(8, 0, 0), 10, amdahl(450, 600).unsteady())
	if first := firstOf(f.recommend(t, storedJob())); first.GetConfiguration().GetScaleOut() != 4 {
		t.Errorf("recommend names %v", first)
	}
}

func TestATrialThatWasStoppedForLosingHidesNoSize(t *testing.T) {
	f, s := newSlowFixture(t), smoothSearch(0)
	s.Objective, s.BudgetUsd, s.ScaleOuts, s.Workload.InputBytes = "runtime", 2.7, []uint32{1, 2, 4, 8}, goalInputBytes
	job := func(nodes float64) float64 { return 250 + 2100/nodes }
	succeeded(f.Start(t.Context(), s))
	succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", 8, job(8), ok)))
	succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", 4, 1.2*job(8), karasuv1.Outcome_OUTCOME_TIMEOUT)))
	succeeded(f.Suggest(t.Context(), &karasuv1.NextConfigurationRequest{Job: "new", AtLimit: true}))
	f.produce(t, runOn(8, 1, 0), 4, job)
	f.produce(t, runOn(8, 2, 0), 8, func(nodes float64) float64 { return 2 * job(nodes) })
	if first := firstOf(f.recommend(t, storedJob())); first.GetConfiguration().GetScaleOut() == 8 || first.GetProbabilityOfMeetingTarget() < 0.3 {
		t.Error(first)
	}
}

func TestAFastJobOverItsBudgetStepsBackToWhatItsTargetNeeds(t *testing.T) {
	s := smoothSearch(550)
	s.Objective, s.BudgetUsd, s.ScaleOuts = "runtime", 1.5, []uint32{4, 8, 12, 16, 32}
	f := searchedOn(t, s, amdahl(100, 2400), s.GetScaleOuts()...)
	f.produce(t, withInputs(1), 6, amdahl(100, 2400).unsteady())
	if nodes := nodesOfRuns(f.produce(t, withInputs(2), 15, amdahl(100, 4800).unsteady())); nodes[14] > 16 {
		t.Errorf("12 and 16 nodes are in time and nearer to the budget, but the job runs on %v", nodes)
	}
}

func TestARunSaysThatItsTargetReplacesAnEfficiency(t *testing.T) {
	f := newSlowFixture(t)
	f.follow(t, ladderStudy(), 10, secondsOn(scalesTo20).run)
	for _, target := range []float64{0, 2000} {
		reason := f.produce(t, &karasuv1.BeginRunRequest{TargetSeconds: target}, 1, scalesTo20)[0].GetReason()
		if strings.Contains(reason, "the target replaces") != (target > 0) {
			t.Errorf("with a target of %g s: %s", target, reason)
		}
	}
}

func TestAStatedDefaultObjectiveComesFromTheRequest(t *testing.T) {
	s, asked := smoothSearch(900), storedJob()
	s.Objective, asked.Objective = "runtime", "cost"
	if g := searchedOn(t, s, amdahl(100, 2400), 4, 8).recommend(t, asked).GetGoal(); g.GetSources()[0] != "request" {
		t.Error(g.GetText())
	}
}
