package advisor_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// communicating is a job that gets slower again beyond some size.
func communicating(inputs, secondsPerNode float64) secondsOn {
	return func(nodes float64) float64 { return 100 + inputs*8000/nodes + secondsPerNode*nodes }
}

// searchedOn has a trial on each of some sizes. They bind production only if they are listed.
func searchedOn(t *testing.T, s *karasuv1.SearchSettings, job secondsOn, nodes ...uint32) fixture {
	t.Helper()
	f := newSlowFixture(t)
	s.Workload.InputBytes = goalInputBytes
	succeeded(f.Start(t.Context(), s))
	for _, n := range nodes {
		succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", n, job(float64(n)), ok)))
	}
	succeeded(f.Suggest(t.Context(), &karasuv1.NextConfigurationRequest{Job: "new", AtLimit: true}))
	return f
}

func runOn(nodes uint32, inputs, target float64) *karasuv1.BeginRunRequest {
	baseline := &karasuv1.Configuration{MachineType: "m5.8xlarge", ScaleOut: nodes}
	return &karasuv1.BeginRunRequest{Baseline: baseline, InputBytes: inputs * goalInputBytes, TargetSeconds: target}
}

// Whatever its baseline, and however its input and target change, a late job ends up near the fastest size that it has measured.
func TestALateJobFindsItsFastestMeasuredSize(t *testing.T) {
	sizes := []uint32{4, 8, 16, 32}
	for seed := range uint64(15) {
		random := rand.New(rand.NewPCG(seed, 7))
		communication, baseline := []float64{0, 10, 25, 60, 150}[seed%5], sizes[random.IntN(len(sizes))]
		s := smoothSearch(0)
		s.ScaleOuts = sizes
		f := searchedOn(t, s, communicating(1, communication), sizes...)
		for _, inputs := range []float64{1, 2, 4} {
			job := communicating(inputs, communication)
			target := math.Round(job(16) * (0.6 + random.Float64()))
			answers := f.produce(t, runOn(baseline, inputs, target), 10, job.unsteady())
			nodes := nodesOfRuns(answers)
			// More input favours larger sizes, which no run has shown yet.
			searched := communicating(1, communication)
			fastest := slices.MinFunc(sizes, func(a, b uint32) int { return cmp.Compare(searched(float64(a)), searched(float64(b))) })
			limit := max(1.1*target, 1.25*job(float64(fastest)))
			if min(job(float64(nodes[8])), job(float64(nodes[9]))) > limit {
				t.Errorf("seed %d: from %d nodes, with %g inputs and a target of %g s, the job runs on %v instead of %d: %s",
					seed, baseline, inputs, target, nodes, fastest, answers[9].GetReason())
				break
			}
		}
	}
}

func TestAJobThatGotSlowerOnMoreNodesGrowsNoFurther(t *testing.T) {
	for _, target := range []float64{1100, 1300, 1400, 1500} { // 11 nodes take 1,270 s, and 32 take 1,630 s
		s, job := smoothSearch(0), communicating(1, 40)
		s.ScaleOuts = nil
		f := searchedOn(t, s, job, 2, 24, 32)
		f.produce(t, runOn(32, 1, 0), 15, job.unsteady())
		if nodes := nodesOfRuns(f.produce(t, runOn(32, 1, target), 15, job.unsteady())); slices.Max(nodes) > 32 {
			t.Errorf("with a target of %g s, the job runs on %v", target, nodes)
		}
	}
}

func TestATargetThatNoTrialMetIsFollowedOrNamed(t *testing.T) {
	job := communicating(1, 40)
	task := runOn(32, 1, 0)
	task.ClearTarget, task.SearchTarget = true, true
	for _, request := range []*karasuv1.BeginRunRequest{runOn(32, 1, 0), task} {
		for _, a := range searchedOn(t, smoothSearch(900), job, 8, 16, 32).produce(t, request, 4, job) {
			if a.GetTargetSeconds() != 900 {
				t.Errorf("a job that starts after its search gets %v", a)
			}
		}
	}
	f := newSlowFixture(t)
	f.searchAll(t, 0, job, 8)
	f.produce(t, runOn(8, 1, 0), 2, job)
	if err := f.Delete(t.Context(), "new"); err != nil {
		t.Fatal(err)
	}
	f.searchAll(t, 900, job, 16, 32)
	if a := f.produce(t, runOn(8, 1, 0), 1, job)[0]; a.GetTargetSeconds() == 900 || !strings.Contains(a.GetReason(), "target of 15m0s does not apply") {
		t.Errorf("a job that was already tuned gets %v", a)
	}
}

func TestAHeldJobIsPricedForItsPresentInput(t *testing.T) {
	for _, inputs := range []float64{1.5, 2, 4} {
		s := smoothSearch(0)
		s.Objective, s.BudgetUsd, s.ScaleOuts = "runtime", 4.5, []uint32{7, 8, 32}
		f := searchedOn(t, s, communicating(1, 0), 7, 8, 32)
		f.produce(t, runOn(8, inputs, 0), 12, communicating(inputs, 0))
		if first := firstOf(f.recommend(t, storedJob())); first.GetCostUsd() < 4.5 || first.GetProbabilityOfMeetingTarget() > 0.5 {
			t.Errorf("with %g inputs, recommend forecasts %v", inputs, first)
		}
		if reason := f.analysis(t, "new").GetAdvice().GetReason(); reason.GetKind() != "budget-unmet" {
			t.Errorf("with %g inputs, analyze gives the reason %v", inputs, reason)
		}
	}
}

func TestAnExcuseDoesNotHideTheCostOfALargerSize(t *testing.T) {
	s, job := smoothSearch(0), communicating(1, 300) // 4 nodes take 3,300 s, and 8 take 3,500 s
	s.ScaleOuts = []uint32{4, 8}
	f := searchedOn(t, s, job, 4)
	f.produce(t, runOn(4, 1, 3200), 6, job)
	runs := succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus().GetHistory()
	at := slices.IndexFunc(runs, func(r *karasuv1.TunedRun) bool { return r.GetVerdict() == "excused" })
	if at < 0 || math.Abs(runs[at].GetBaselineCostUsd()/runs[0].GetCostUsd()-1) > 0.01 {
		t.Errorf("run %d should be compared with the first: %v", at, runs)
	}
}

func TestALateTrialOfALateJobInformsAdvice(t *testing.T) {
	s, job := smoothSearch(0), communicating(1, 25) // 32 nodes take 1,150 s, and any more take longer
	s.Objective, s.ScaleOuts = "runtime", nil
	f := searchedOn(t, s, job, 32)
	f.produce(t, runOn(32, 1, 0), 8, job.unsteady())
	nodes := nodesOfRuns(f.produce(t, runOn(32, 1, 1040), 6, job.unsteady()))
	if named := f.nodesNamed(t, 0); nodes[0] <= 32 || slices.Max(named[:]) >= nodes[0] {
		t.Errorf("after runs on %v nodes, the commands name %v", nodes, named)
	}
}

func TestDriftDoesNotReturnAJobToAHopelessBaseline(t *testing.T) {
	s := smoothSearch(0)
	s.ScaleOuts = []uint32{4, 32}
	f := searchedOn(t, s, communicating(1, 0), 4, 32)
	f.produce(t, runOn(4, 1, 0), 6, communicating(1, 0))
	f.produce(t, runOn(4, 1, 600), 8, communicating(1, 0))
	for _, work := range []float64{0.5, 1.3} {
		if nodes := nodesOfRuns(f.produce(t, runOn(4, 1, 600), 8, communicating(work, 0))); slices.Min(nodes) != 32 {
			t.Errorf("with %g times the work, the job runs on %v", work, nodes)
		}
	}
}

func TestSpendingOnATargetDoesNotBlockTheSizeThatMeetsIt(t *testing.T) {
	s, job := smoothSearch(0), communicating(1, 10) // the sizes take 1,180, 890 and 670 s
	s.ScaleOuts = []uint32{8, 12, 32}
	f := searchedOn(t, s, job, 8, 12)
	f.produce(t, runOn(8, 1, 1000), 25, job)
	answers := f.produce(t, runOn(8, 1, 840), 4, job)
	if nodes := nodesOfRuns(answers); nodes[3] != 32 {
		t.Errorf("the job runs on %v: %s", nodes, answers[3].GetReason())
	}
}

func TestTheRangeOfAnExtraCostCoversAnInputThatTheBaselineNeverHad(t *testing.T) {
	const usdPerNodeSecond = 1.536 / 3600
	for _, inputs := range []float64{1.8, 2.5} {
		s, job := smoothSearch(0), communicating(inputs, 5)
		s.ScaleOuts = []uint32{6, 8, 32}
		f := searchedOn(t, s, communicating(1, 5), 6, 8)
		f.produce(t, runOn(8, 1, 1300), 6, communicating(1, 5))
		saved := 0.0
		for _, n := range nodesOfRuns(f.produce(t, runOn(8, inputs, 1300), 10, job)) {
			saved += usdPerNodeSecond * (8*job(8) - float64(n)*job(float64(n)))
		}
		stated := succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus().GetSavings()
		if saved >= 0 || math.Abs(stated.GetSavedUsd()-saved) > stated.GetMarginUsd() {
			t.Errorf("with %g inputs, tuning saved $%.2f, and states %v", inputs, saved, stated)
		}
	}
}

func TestALateJobReachesAnySizeThatItsUserListed(t *testing.T) {
	on := func(machineType string, nodes uint32) *karasuv1.Configuration {
		return &karasuv1.Configuration{MachineType: machineType, ScaleOut: nodes}
	}
	for _, large := range []*karasuv1.Configuration{on("m5.8xlarge", 20), on("r5.8xlarge", 14), on("r5.8xlarge", 20)} {
		s, job := smoothSearch(2500), communicating(1, 0) // 6 nodes take 1,430 s, and 14 take 670 s
		s.MachineTypes, s.ScaleOuts = nil, nil
		s.Configurations = []*karasuv1.Configuration{on("m5.8xlarge", 4), on("m5.8xlarge", 6), large}
		f := searchedOn(t, s, job, 4, 6)
		f.produce(t, &karasuv1.BeginRunRequest{VaryMachineType: true}, 6, job.unsteady())
		named := f.nodesNamed(t, 950)[0]
		nodes := nodesOfRuns(f.produce(t, &karasuv1.BeginRunRequest{VaryMachineType: true, TargetSeconds: 950}, 4, job.unsteady()))
		if named != large.GetScaleOut() || nodes[3] != named {
			t.Errorf("with %v, recommend names %d nodes, and the job runs on %v", large, named, nodes)
		}
	}
}

func TestNoSavingIsStatedAgainstABaselineThatWasLeftInASlowSpell(t *testing.T) {
	s := smoothSearch(0)
	s.ScaleOuts = []uint32{8, 16}
	f, usual, slow := searchedOn(t, s, communicating(1, 10), 8), communicating(1, 10), communicating(1.7, 10)
	f.produce(t, runOn(8, 1, 0), 6, usual)
	f.produce(t, runOn(8, 1, 0), 4, slow)
	nodes := nodesOfRuns(f.produce(t, runOn(8, 1, 1600), 5, usual))
	if stated := f.savings(t); nodes[4] != 16 || stated.GetSavedUsd() > 0 {
		t.Errorf("after runs on %v nodes, tuning states %v", nodes, stated)
	}
	if nodes = nodesOfRuns(f.produce(t, runOn(8, 1, 1600), 5, usual)); nodes[4] != 8 {
		t.Errorf("the baseline is in time again, but the job runs on %v", nodes)
	}
}

func TestAnUnmetBudgetIsNoReasonForADearerSize(t *testing.T) {
	s, job := smoothSearch(0), secondsOn(func(nodes float64) float64 { return 500 + 8000/nodes })
	s.BudgetUsd, s.ScaleOuts = 5, nil // 16 nodes cost $6.83, and 10 cost $5.55
	f := searchedOn(t, s, job, 2, 8)
	settled := nodesOfRuns(f.produce(t, runOn(16, 1, 0), 15, job))[14]
	if named := f.nodesNamed(t, 0); settled >= 16 || max(named[0], named[1]) > settled {
		t.Errorf("the job runs on %d nodes, and the commands name %v", settled, named)
	}
}

func TestAnEfficiencyNamesTheInputOfItsStudy(t *testing.T) {
	s := smoothSearch(0)
	s.MinEfficiency, s.ScaleOuts = 0.7, []uint32{1, 8, 32}
	f := searchedOn(t, s, communicating(1, 10), 1, 8, 32)
	reason := f.produce(t, runOn(8, 0.25, 0), 3, communicating(0.25, 10))[2].GetReason()
	for _, text := range []string{reason, f.recommend(t, storedJob()).GetGoal().GetText()} {
		if !strings.Contains(text, fmt.Sprintf("as studied with %g GB of input", goalInputBytes/1e9)) {
			t.Errorf("the goal is described as %q", text)
		}
	}
}
