package advisor_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// The law: a size that Karasu chose for a job's first run neither outlasts its reason nor yields a saving.

// searchedOnTwo returns a job whose search has found 2 nodes, and has otherwise measured only 24.
func searchedOnTwo(t *testing.T, objective string) fixture {
	t.Helper()
	s := smoothSearch(1200)
	s.Objective, s.ScaleOuts = objective, nil
	return searchedOn(t, s, amdahl(600, 800), 2, 24)
}

func withInputs(inputs float64) *karasuv1.BeginRunRequest {
	return &karasuv1.BeginRunRequest{InputBytes: inputs * goalInputBytes}
}

func (f fixture) checkNoSaving(t *testing.T) {
	t.Helper()
	status := succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus()
	if status.GetSavings().GetSavedUsd() > 0 || status.GetExpectedSaving() > 0 {
		t.Errorf("tuning expects to save %.2f, and states %v", status.GetExpectedSaving(), status.GetSavings())
	}
}

func TestAnEnlargedStartEndsWithItsReason(t *testing.T) {
	for name, requests := range map[string][2]*karasuv1.BeginRunRequest{
		"less input":      {withInputs(1.5), withInputs(1)},
		"a looser target": {{TargetSeconds: 800}, {TargetSeconds: 1200}},
		"no target":       {{TargetSeconds: 800}, {ClearTarget: true}},
	} {
		for _, objective := range []string{"cost", "energy"} {
			f := searchedOnTwo(t, objective)
			first := nodesOfRuns(f.produce(t, requests[0], 1, amdahl(600, 1200)))
			nodes := nodesOfRuns(f.produce(t, requests[1], 12, amdahl(600, 800)))
			if first[0] != 24 || slices.Max(nodes) > 2 {
				t.Errorf("%s, %s: the job runs on %v and then on %v nodes", objective, name, first, nodes)
			}
			f.checkNoSaving(t)
		}
	}
}

func TestAnEnlargedStartShrinksWithoutASaving(t *testing.T) {
	for _, objective := range []string{"cost", "energy", "cost,runtime"} {
		f := searchedOnTwo(t, objective)
		nodes := nodesOfRuns(f.produce(t, withInputs(2), 15, amdahl(600, 1600)))
		if nodes[0] != 24 || slices.Contains(nodes[1:], 24) || slices.Max(nodes[8:]) > 6 {
			t.Errorf("%s: a job that needs 3 nodes runs on %v", objective, nodes)
		}
		f.checkNoSaving(t)
	}
}

func TestARunThatStatesNothingKeepsAnEnlargedStart(t *testing.T) {
	for _, first := range []*karasuv1.BeginRunRequest{withInputs(2), {TargetSeconds: 800}} {
		f := searchedOnTwo(t, "cost")
		f.produce(t, first, 1, amdahl(600, 1600))
		if next := f.firstProductionRun(t, "new"); next.GetBaseline().GetScaleOut() != 24 {
			t.Errorf("after %v: %v", first, next)
		}
	}
}

func TestTheFirstRunMayNeedAnotherMachineType(t *testing.T) {
	f, s := newSlowFixture(t), smoothSearch(800)
	s.MachineTypes, s.ScaleOuts, s.Workload.InputBytes = []string{"m5.xlarge", "m5.2xlarge"}, []uint32{6}, goalInputBytes
	succeeded(f.Start(t.Context(), s))
	succeeded(f.Report(t.Context(), report("new", "m5.xlarge", 6, 600, ok)))
	succeeded(f.Report(t.Context(), report("new", "m5.2xlarge", 6, 370, ok)))
	for varies, want := range map[bool]string{false: "m5.xlarge", true: "m5.2xlarge"} {
		first := f.begin(t, &karasuv1.BeginRunRequest{Job: "new", DryRun: true, InputBytes: 2 * goalInputBytes, VaryMachineType: varies})
		if first.GetConfiguration().GetMachineType() != want {
			t.Errorf("the first run gets %v, want %s", first.GetConfiguration(), want)
		}
	}
}

// searchedAfterImport returns a job with earlier runs on 8xr5.2xlarge, whose search has found 4xc5.xlarge.
func searchedAfterImport(t *testing.T, objective string) fixture {
	t.Helper()
	s := smoothSearch(700)
	s.Objective, s.Workload.Framework, s.Workload.InputBytes = objective, "spark", goalInputBytes
	s.MachineTypes, s.ScaleOuts = []string{"c5.xlarge", "r5.2xlarge"}, []uint32{2, 4, 8, 16}
	runs := (&table{job: "new"}).ok("8xr5.2xlarge", 240, 245, 236, 241, 238, 243).runs
	for i := range runs {
		runs[i].Workload = succeeded(wire.ToWorkload(s.GetWorkload()))
	}
	f := world{runs: runs}.open(t)
	succeeded(f.Start(t.Context(), s))
	succeeded(f.Report(t.Context(), report("new", "c5.xlarge", 2, 970, ok)))
	succeeded(f.Report(t.Context(), report("new", "c5.xlarge", 4, 540, ok)))
	return f
}

func onEitherType(work float64) func(int, *karasuv1.Configuration) (float64, karasuv1.Outcome) {
	return func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
		nodes, speed := float64(c.GetScaleOut()), map[string]float64{"c5.xlarge": 1.15, "r5.2xlarge": 2}[c.GetMachineType()]
		return 100 + work/(speed*nodes) + 2*nodes, ok
	}
}

func TestAnEnlargedStartUsesEarlierRunsAndReturnsToItsType(t *testing.T) {
	for _, objective := range []string{"cost", "core-hours"} {
		f, r := searchedAfterImport(t, objective), withInputs(2)
		r.VaryMachineType = true
		var sizes []string
		for _, a := range f.produceWith(t, r, 10, onEitherType(4000)) {
			sizes = append(sizes, fmt.Sprint(a.GetConfiguration().GetScaleOut(), "x", a.GetConfiguration().GetMachineType()))
		}
		if sizes[0] != "8xr5.2xlarge" || slices.Contains(sizes, "16xr5.2xlarge") || !strings.HasSuffix(sizes[9], "c5.xlarge") {
			t.Errorf("%s: the job runs on %v", objective, sizes)
		}
	}
}

func TestAnalyzeConsidersTheListedSizesOfTheSearchsType(t *testing.T) {
	asked := &karasuv1.AnalyzeJobRequest{Job: "new", InputBytes: 1.5 * goalInputBytes}
	advice := searchedAfterImport(t, "cost").analysisOf(t, asked).GetAdvice()
	if size := advice.GetProposed(); size.GetMachineType() != "c5.xlarge" || size.GetScaleOut() != 8 {
		t.Errorf("analyze proposes %v: %v", size, advice.GetReason())
	}
}

func TestMoreInputThanInTheSearchIsNoSlowDay(t *testing.T) {
	s := smoothSearch(700)
	s.ScaleOuts = []uint32{4, 16}
	f := searchedOn(t, s, amdahl(20, 2000), 4)
	if nodes := nodesOfRuns(f.produce(t, withInputs(2), 6, amdahl(20, 4000))); slices.Contains(nodes[1:], 4) {
		t.Errorf("4 nodes are always late, but the job runs on %v", nodes)
	}
}

func TestAHeldJobStepsBackToTheSearchsType(t *testing.T) {
	f, r := searchedAfterImport(t, "energy"), withInputs(1)
	r.VaryMachineType = true
	f.produceWith(t, r, 3, onEitherType(2000))
	r.TargetSeconds = 400
	if last := f.produceWith(t, r, 10, onEitherType(2000))[9]; last.GetConfiguration().GetMachineType() != "c5.xlarge" {
		t.Errorf("the job stays on %v: %s", last.GetConfiguration(), last.GetReason())
	}
}
