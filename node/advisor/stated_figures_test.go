package advisor_test

import (
	"math"
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestASlowRunIsNotCreditedWithATimeThatTheBaselineNeverTook(t *testing.T) {
	for _, slow := range []float64{1250, 1300, 1400} {
		s := smoothSearch(700)
		s.ScaleOuts = []uint32{1, 4}
		job := inTurn(map[float64][]float64{4: {600}, 1: {1200, 1200, 1200, slow}})
		f := searchedOn(t, s, job, 4, 1)
		f.produce(t, runOn(4, 1, 0), 4, job)
		f.produce(t, runOn(4, 1, 2000), 11, job)
		status := succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus()
		want := 15 * status.GetHistory()[0].GetCostUsd()
		if got := status.GetSavings(); got.GetSavedUsd() <= 0 || math.Abs(got.GetBaselineCostUsd()/want-1) > 1e-3 {
			t.Errorf("with slow runs of %g s, the baseline would have cost $%.2f, but: %v", slow, want, got)
		}
	}
}

func TestABacktestAgreesWithTheRunsOfTheSameSizeAndInput(t *testing.T) {
	job := func(inputs float64) secondsOn {
		return func(nodes float64) float64 { return inputs * (220 + 1320/nodes) }
	}
	s := smoothSearch(700)
	s.ScaleOuts = []uint32{2, 4, 8, 16}
	f := searchedOn(t, s, job(1), 2, 4)
	f.produce(t, runOn(4, 2, 0), 8, job(2))
	f.produce(t, runOn(4, 1, 0), 7, job(1))
	asked := storedJob()
	asked.ScaleOuts = []uint32{4}
	if text := f.recommend(t, asked).GetBacktest().GetText(); !strings.Contains(text, "would take 18m20s") {
		t.Error(text)
	}
}

func TestAStoppedSizeIsNotForecastFarBelowItsStop(t *testing.T) {
	for _, stop := range []float64{800, 1500, 3000} {
		s := smoothSearch(0)
		s.Objective = "runtime"
		f := searchedOn(t, s, inTurn(map[float64][]float64{2: {600}, 4: {600}, 8: {700}}), 4, 2, 8)
		succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", 1, stop, karasuv1.Outcome_OUTCOME_TIMEOUT)))
		asked := &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}, Nodes: []uint32{1}}
		if p := succeeded(f.Sweep(t.Context(), asked)).GetPredictions()[0]; p.GetRuntimeSeconds() < 0.999*stop || p.GetRuntimeLowSeconds() < 0.85*stop {
			t.Errorf("after a stop at %g s: %v", stop, p)
		}
	}
}

func TestALateJobSaysWhyItChangesItsSize(t *testing.T) {
	s := smoothSearch(0)
	s.Objective, s.ScaleOuts = "runtime", []uint32{2, 4, 8}
	before := inTurn(map[float64][]float64{2: {600}, 4: {590, 600, 500, 600}, 8: {700}})
	f := searchedOn(t, s, before, 4, 2, 8)
	f.produce(t, runOn(4, 0, 0), 4, before)
	answers := f.produce(t, runOn(4, 0, 900), 8, inTurn(map[float64][]float64{2: {1150}, 4: {1100}, 8: {1500}}))
	nodes, moves := nodesOfRuns(answers), 0
	for i := 1; i < len(nodes); i++ {
		if nodes[i] == nodes[i-1] {
			continue
		}
		moves++
		if reason := answers[i].GetReason(); strings.HasPrefix(reason, "no allowed size") {
			t.Errorf("run %d of %v: %s", i, nodes, reason)
		}
	}
	if moves == 0 {
		t.Errorf("the job runs on %v nodes", nodes)
	}
}

func TestALargerTrialIsComparedWithTheBaselineRunsAroundIt(t *testing.T) {
	s := smoothSearch(1000)
	s.ScaleOuts = []uint32{2, 4}
	before := inTurn(map[float64][]float64{2: {750, 800}, 4: {820}})
	f := searchedOn(t, s, before, 2)
	f.produce(t, runOn(2, 0, 0), 4, before)
	for range 6 {
		f.produce(t, runOn(2, 0, 0), 1, inTurn(map[float64][]float64{2: {1550}, 4: {1640}}))
		runs := succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus().GetHistory()[4:]
		for _, r := range runs[:len(runs)-1] {
			if r.BaselineCostUsd != nil && r.GetBaselineCostUsd() < 0.9*runs[0].GetCostUsd() {
				t.Fatalf("the baseline costs $%.2f, but: %v", runs[0].GetCostUsd(), r)
			}
		}
	}
}

func TestAdviceSaysThatItCoversAnEarlierInput(t *testing.T) {
	f := searchedOn(t, smoothSearch(700), amdahl(100, 3200), 6, 12)
	f.produce(t, withInputs(1), 4, amdahl(100, 3200))
	f.produce(t, withInputs(2), 15, amdahl(100, 6400))
	f.produce(t, withInputs(1), 8, amdahl(100, 3200))
	if caveats := f.recommend(t, storedJob()).GetCaveats(); !strings.Contains(strings.Join(caveats, "; "), "up to 2.0 times the present input") {
		t.Errorf("recommend notes %q", caveats)
	}
	if reason := f.analysis(t, "new").GetAdvice().GetReason().GetText(); !strings.Contains(reason, "may take 19m") {
		t.Errorf("the earlier input takes over 19 minutes on the current size: %s", reason)
	}
}

func TestAMeasuredSpeedUpLimitsTheForecastOfLargerSizes(t *testing.T) {
	f := searchedOn(t, smoothSearch(0), inTurn(map[float64][]float64{2: {2000}, 8: {700}, 16: {690}}), 2, 8, 16)
	f.produce(t, runOn(8, 1, 0), 1, amdahl(700, 0))
	asked := &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}, Nodes: []uint32{32}}
	if p := succeeded(f.Sweep(t.Context(), asked)).GetPredictions()[0]; p.GetRuntimeSeconds() < 670 {
		t.Errorf("8 nodes take 700 s and 16 take 690 s, but the forecast is %v", p)
	}
}

func TestPastSavingsDoNotMoveWithALaterInput(t *testing.T) {
	s := smoothSearch(900)
	s.ScaleOuts = []uint32{4, 16}
	f := searchedOn(t, s, amdahl(300, 1600), 4, 16)
	saved := func() float64 {
		return succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus().GetSavings().GetSavedUsd()
	}
	run := func(night int, inputs float64) {
		inputs *= [...]float64{0.94, 1.05, 1.03, 0.97, 1.08, 0.92, 1}[night%7]
		f.produce(t, runOn(16, inputs, 0), 1, amdahl(300, 1600*inputs))
	}
	for night := range 15 {
		run(night, 1)
	}
	before := saved()
	for night := range 12 {
		if run(night, 2); before <= 0 || saved() < 0.9*before || saved() > 1.1*before {
			t.Errorf("after %d runs with twice the input, the saving is $%.2f instead of $%.2f", night+1, saved(), before)
		}
	}
}
