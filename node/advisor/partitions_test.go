package advisor_test

import (
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Whatever limits a job's size, a late job ends on the largest possible one, and no command names an impossible one.
func TestALateJobGetsOnlySizesThatItsClusterCanRun(t *testing.T) {
	for _, c := range []struct {
		minNodes, maxNodes uint32
		possible           []uint32
	}{{1, 7, nil}, {1, 8, nil}, {3, 11, nil}, {1, 64, []uint32{1, 2, 3, 4, 7}}} {
		partition := catalog.Partition{Name: "batch", VCPUs: 8, MemoryGiB: 32, MinNodes: int(c.minNodes), MaxNodes: int(c.maxNodes)}
		f := world{}.open(t, func(o *advisor.Options) {
			o.Catalog = succeeded(o.Catalog.WithCluster("sinfo", catalog.Cluster{Infrastructure: "uni", Partitions: []catalog.Partition{partition}}))
		})
		stated := &karasuv1.BeginRunRequest{
			Infrastructure: "uni", Framework: "mpi", Algorithm: "gromacs", TargetSeconds: 3000,
			Baseline: &karasuv1.Configuration{MachineType: "batch", ScaleOut: 4},
		}
		largest := c.maxNodes
		if c.possible != nil {
			stated.PossibleSizes, largest = &karasuv1.PossibleSizes{MachineType: "batch", ScaleOuts: c.possible}, slices.Max(c.possible)
		}
		job := func(nodes float64) float64 { return 100 + 2400/nodes }
		nodes := nodesOfRuns(f.produce(t, stated, 8, job))
		stated.TargetSeconds = 1.04 * job(float64(largest))
		for range 10 {
			ran := nodesOfRuns(f.produce(t, stated, 1, job))[0]
			recommended, analysed := firstOf(f.recommend(t, storedJob())).GetConfiguration(), f.analysis(t, "new").GetAdvice().GetProposed()
			nodes = append(nodes, recommended.GetScaleOut(), analysed.GetScaleOut(), ran)
		}
		if last := nodes[len(nodes)-1]; job(float64(last)) > 1.1*stated.GetTargetSeconds() {
			t.Errorf("%+v: the job stays late on %v nodes", c, nodes)
		}
		if slices.Min(nodes) < c.minNodes || slices.Max(nodes) > largest {
			t.Errorf("%+v: the runs, recommend and analyze have %v nodes", c, nodes)
		}
	}
}

func TestNoSizeAboveOneThatTheSearchCouldNotStartIsUsed(t *testing.T) {
	s := smoothSearch(1500)
	s.ScaleOutsAssumed = true
	f := searchedOn(t, s, scaledJob(1), 1, 2)
	refused := []*karasuv1.Configuration{{MachineType: "m5.8xlarge", ScaleOut: 3}}
	succeeded(f.Suggest(t.Context(), &karasuv1.NextConfigurationRequest{Job: "new", AtLimit: true, Unavailable: refused}))
	nodes := nodesOfRuns(f.produce(t, runOn(2, 1, 900), 8, scaledJob(1)))
	nodes = append(nodes, firstOf(f.recommend(t, storedJob())).GetConfiguration().GetScaleOut())
	if slices.Max(nodes) > 2 {
		t.Errorf("the runs and recommend have %v nodes", nodes)
	}
	if reason := f.produce(t, runOn(2, 1, 900), 1, scaledJob(1))[0].GetReason(); !strings.Contains(reason, "3xm5.8xlarge") || !strings.Contains(reason, "tune resume") {
		t.Errorf("the refusal is not named: %s", reason)
	}
	succeeded(f.tuner(t).UpdateTuning(t.Context(), connect.NewRequest(&karasuv1.UpdateTuningRequest{Job: "new", Paused: new(false)})))
	if nodes := nodesOfRuns(f.produce(t, runOn(2, 1, 900), 6, scaledJob(1))); nodes[5] <= 2 {
		t.Errorf("after resuming, the runs have %v nodes", nodes)
	}
}

func TestALateJobUsesAnotherListedPartitionOrSaysWhyNot(t *testing.T) {
	f := world{}.open(t, func(o *advisor.Options) {
		partitions := []catalog.Partition{{Name: "single", VCPUs: 8, MemoryGiB: 32, MinNodes: 1, MaxNodes: 1}, {Name: "large", VCPUs: 8, MemoryGiB: 32, MinNodes: 3, MaxNodes: 8}}
		o.Catalog = succeeded(o.Catalog.WithCluster("sinfo", catalog.Cluster{Infrastructure: "uni", Partitions: partitions}))
	})
	s, job := smoothSearch(3000), scaledJob(1)
	s.Workload.Infrastructure, s.MachineTypes, s.ScaleOuts = "uni", nil, nil
	s.Configurations = []*karasuv1.Configuration{{MachineType: "single", ScaleOut: 1}, {MachineType: "large", ScaleOut: 4}}
	succeeded(f.Start(t.Context(), s))
	succeeded(f.Report(t.Context(), report("new", "single", 1, job(1), ok)))
	succeeded(f.Report(t.Context(), report("new", "large", 4, job(4), ok)))
	stated := &karasuv1.BeginRunRequest{Baseline: s.GetConfigurations()[0], TargetSeconds: 1200}
	if reason := f.produce(t, stated, 3, job)[2].GetReason(); !strings.Contains(reason, "4xlarge would be in time") {
		t.Error(reason)
	}
	stated.VaryMachineType = true
	if a := f.produce(t, stated, 3, job)[2]; a.GetConfiguration().GetScaleOut() != 4 || strings.Contains(a.GetReason(), "no allowed size") {
		t.Error(a)
	}
}

func TestATrialThatWasStoppedForItsCostCanStillBeInTime(t *testing.T) {
	f := searchedOn(t, smoothSearch(3000), scaledJob(1), 1, 2)
	succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", 8, 380, karasuv1.Outcome_OUTCOME_TIMEOUT)))
	succeeded(f.Suggest(t.Context(), &karasuv1.NextConfigurationRequest{Job: "new", AtLimit: true}))
	asked := &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}, Nodes: []uint32{8}}
	if p := succeeded(f.Sweep(t.Context(), asked)).GetPredictions()[0]; p.GetProbabilityOfMeetingDeadline() < 0.9 {
		t.Error(p)
	}
}

func TestAQuotaIsNotProbedOneSizeAtATime(t *testing.T) {
	for _, measured := range [][]uint32{{8, 16}, {8, 16, 24, 32, 48}} {
		const quota = 16
		s, job := smoothSearch(500), scaledJob(1)
		s.ScaleOutsAssumed = true
		f := searchedOn(t, s, job, measured...)
		tuner, refusals := f.tuner(t), 0
		var begun *karasuv1.BeginRunResponse
		for range 16 {
			r := runOn(8, 1, 225)
			r.Job, r.RunId = "new", f.Now().String()
			begun = succeeded(tuner.BeginRun(t.Context(), connect.NewRequest(r))).Msg
			nodes := float64(begun.GetConfiguration().GetScaleOut())
			ending := &karasuv1.FinishRunRequest{Run: r, RuntimeSeconds: job(nodes), Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED}
			if nodes > quota {
				ending = &karasuv1.FinishRunRequest{Run: r, NotStarted: true, Result: karasuv1.RunResult_RUN_RESULT_EXCUSED}
				refusals++
			}
			succeeded(tuner.FinishRun(t.Context(), connect.NewRequest(ending)))
		}
		if refusals > 2 || begun.GetConfiguration().GetScaleOut() != quota {
			t.Errorf("after a search on %v and %d refusals: %v", measured, refusals, begun)
		}
		caveats := strings.Join(f.recommend(t, storedJob()).GetCaveats(), "; ")
		for _, text := range []string{begun.GetReason(), caveats, f.analysis(t, "new").GetAdvice().GetReason().GetText()} {
			if !strings.Contains(text, "scheduler refused") {
				t.Errorf("the refusal is not named: %s", text)
			}
		}
	}
}

func TestAStoppedTrialIsNoFailureOfASizeThatTakesAsLong(t *testing.T) {
	s := smoothSearch(0)
	s.Objective = "runtime"
	f := searchedOn(t, s, scaledJob(1), 4)
	succeeded(f.Report(t.Context(), report("new", "m5.8xlarge", 8, 900, karasuv1.Outcome_OUTCOME_TIMEOUT)))
	repeated := report("new", "m5.8xlarge", 8, 900, ok)
	repeated.Repeat = true
	succeeded(f.Report(t.Context(), repeated))
	f.produce(t, runOn(4, 1, 9000), 3, scaledJob(1))
	asked := &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}, Nodes: []uint32{8}}
	if p := succeeded(f.Sweep(t.Context(), asked)).GetPredictions()[0]; p.GetProbabilityOfMeetingDeadline() < 0.9 {
		t.Error(p)
	}
}

func TestAdviceNamesAnotherPartitionOnlyOnRequest(t *testing.T) {
	f := world{}.open(t, func(o *advisor.Options) {
		partitions := []catalog.Partition{{Name: "batch", VCPUs: 8, MemoryGiB: 32, MinNodes: 1, MaxNodes: 2}, {Name: "fat", VCPUs: 16, MemoryGiB: 64, MinNodes: 1, MaxNodes: 8}}
		o.Catalog = succeeded(o.Catalog.WithCluster("sinfo", catalog.Cluster{Infrastructure: "uni", Partitions: partitions}))
	})
	s := smoothSearch(1500)
	s.Workload.Infrastructure, s.MachineTypes, s.MachineTypesAssumed, s.ScaleOuts = "uni", []string{"batch"}, true, nil
	succeeded(f.Start(t.Context(), s))
	succeeded(f.Report(t.Context(), report("new", "batch", 1, 2500, ok)))
	succeeded(f.Report(t.Context(), report("new", "batch", 2, 1300, ok)))
	for want, listed := range map[string][]string{"batch": nil, "fat": {"batch", "fat"}} {
		asked := storedJob()
		asked.TargetSeconds, asked.MachineTypes = 900, listed
		if c := firstOf(f.recommend(t, asked)).GetConfiguration(); c.GetMachineType() != want {
			t.Errorf("among %v, recommend names %v", listed, c)
		}
	}
}

func TestAStudyThatTheClusterEndsHasAResult(t *testing.T) {
	s := ladderStudy()
	s.MachineTypes = []string{"m5.8xlarge"}
	f := searchedOn(t, s, scaledJob(1), 1, 2)
	refused := []*karasuv1.Configuration{{MachineType: "m5.8xlarge", ScaleOut: 4}}
	succeeded(f.Suggest(t.Context(), &karasuv1.NextConfigurationRequest{Job: "new", AtLimit: true, Unavailable: refused}))
	if advice := f.analysis(t, "new").GetAdvice(); advice.GetAction() == "none" || advice.GetProposed().GetScaleOut() != 2 {
		t.Error(advice)
	}
}
