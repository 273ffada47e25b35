package analyze

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

const gib = 1 << 30

var firstDay = time.Date(2026, 10, 1, 2, 0, 0, 0, time.UTC)

// synthetic is an application on YARN with executors of 4 cores and one stage of 100 s tasks.
type synthetic struct {
	executors, tasks       int
	heapGiB, driverSeconds float64
	edits                  []edit
}

type edit func(*model.Execution)

func oversized(edits ...edit) synthetic { return synthetic{executors: 16, tasks: 8, edits: edits} }
func busy(edits ...edit) synthetic      { return synthetic{executors: 16, tasks: 1280, edits: edits} }

func (s synthetic) heap(size float64) synthetic { s.heapGiB = size; return s }
func (s synthetic) on(executors int) synthetic  { s.executors = executors; return s }

func (s synthetic) execution(n int) *model.Execution {
	seconds := s.driverSeconds + 100*math.Ceil(float64(s.tasks)/float64(4*s.executors))
	work, start := 100*float64(s.tasks), firstDay.AddDate(0, 0, n)
	memory := model.MemoryRequest{HeapBytes: cmp.Or(s.heapGiB, 16) * gib, OverheadBytes: 4 * gib}
	e := &model.Execution{
		Origin: fmt.Sprint("spark/app/", n), Framework: "spark", Name: "orders", Outcome: model.OK, Jobs: 1, InputBytes: 1e10,
		Start: start, End: start.Add(time.Duration(seconds) * time.Second), Properties: map[string]string{},
		Cluster: model.Cluster{Manager: "yarn", Hosts: s.executors, MaxExecutors: s.executors, ExecutorCores: 4,
			ExecutorMemory: memory, ExecutorMemoryBytes: memory.TotalBytes(), CoreSeconds: 4 * float64(s.executors) * seconds},
		Executors: slices.Repeat([]model.Executor{{Cores: 4, RemovedSeconds: seconds}}, s.executors),
		Tasks:     model.TaskTotals{Count: s.tasks, Seconds: work, RunSeconds: work},
		Graph: &model.StageGraph{Stages: []model.Stage{{ID: 3, Outcome: model.OK, Tasks: s.tasks, Finished: s.tasks,
			TaskSeconds: work, MaxTaskSeconds: 100, StartSeconds: s.driverSeconds, EndSeconds: seconds}}},
	}
	for _, change := range s.edits {
		change(e)
	}
	return e
}

func fails(e *model.Execution)   { e.Outcome = model.Failed }
func heapOOM(e *model.Execution) { e.OOM.Heap = 1 }
func caches(e *model.Execution)  { e.Caches = true }
func dynamic(e *model.Execution) { e.Cluster.DynamicAllocation = true }
func slowGC(e *model.Execution)  { e.Tasks.GCSeconds = 0.3 * e.Tasks.RunSeconds }
func spills(e *model.Execution)  { e.Tasks.SpillDiskBytes, e.Graph.Stages[0].SpillDiskBytes = 5e9, 5e9 }
func databricks(e *model.Execution) {
	e.Cluster.Platform, e.Cluster.MachineType = "databricks-aws", "r5.xlarge"
}
func peak(size float64) edit      { return func(e *model.Execution) { e.PeakMemory.HeapBytes = size * gib } }
func manager(name string) edit    { return func(e *model.Execution) { e.Cluster.Manager = name } }
func conf(key, value string) edit { return func(e *model.Execution) { e.Properties[key] = value } }

func analyzeRuns(t *testing.T, request *karasuv1.AnalyzeJobRequest, past ...synthetic) *karasuv1.JobAnalysis {
	t.Helper()
	o, runs := LogOptions{Rules: naming.Automatic(), Catalog: catalog.Builtin()}, inMemory{}
	for i, s := range past {
		e := s.execution(i)
		r, err := o.name(e)
		if err != nil {
			t.Fatal(err)
		}
		runs["orders"] = append(runs["orders"], &history.Run{Run: r, Log: sparklog.Examine(e)})
	}
	request = cmp.Or(request, &karasuv1.AnalyzeJobRequest{})
	request.Job = "orders"
	j, err := newService(runs, o.Catalog, nil).Job(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	return j
}

// brief is the action, the kinds of its findings and the settings.
func brief(a *karasuv1.SizingAdvice) string {
	words := []string{a.GetAction(), a.GetReason().GetKind(), a.GetClusterChange().GetKind()}
	for _, f := range a.GetWarnings() {
		words = append(words, f.GetKind())
	}
	words = append(words, strings.ReplaceAll(report.ConfFlags(a.GetSettings()), "--conf spark.", ""))
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

func TestAdvice(t *testing.T) {
	check := func(name, want string, history ...synthetic) {
		t.Helper()
		advice := analyzeRuns(t, nil, history...).GetAdvice()
		if got := brief(advice); got != want || strings.Contains(advice.GetReason().GetText(), "{") {
			t.Errorf("%s: got %q (%s), want %q", name, got, advice.GetReason().GetText(), want)
		}
	}
	check("idle", "shrink cheapest executor.instances=4", oversized())
	check("busy", "keep no-saving", busy())
	check("one executor", "keep smallest", busy().on(1).heap(64))
	check("standalone", "shrink cheapest cores.max=16 executor.cores=4", oversized(manager("standalone")))
	check("databricks", "shrink cheapest databricks-workers", oversized(databricks))
	check("autoscaling", "shrink cheapest databricks-autoscale", oversized(databricks, dynamic))
	check("dynamic", "shrink cheapest dynamicAllocation.minExecutors=2 dynamicAllocation.maxExecutors=4 executor.instances=4",
		oversized(dynamic, conf(platform.KeyMinExecutors, "10"), conf(platform.KeyInstances, "16")))
	check("a quiet day is no trial", "keep no-saving", oversized(dynamic).on(2), busy(dynamic))
	check("the busiest day decides", "keep no-saving", busy(), oversized())
	check("cache", "shrink cheapest cache-risk executor.instances=8", oversized(caches))
	check("full cache", "keep memory-bound", oversized(caches, func(e *model.Execution) { e.PeakMemory.StorageBytes = 8 * gib }))
	check("spill", "shrink cheapest spill-risk executor.instances=8", oversized(spills))
	check("failed trial", "shrink cheapest latest-failed executor.instances=12", oversized(), oversized(fails, heapOOM).on(8))
	check("costly trial", "grow harmful-change executor.instances=16", busy(), synthetic{executors: 12, tasks: 4800})
	check("cliff after a long history", "grow harmful-change executor.instances=16",
		append(slices.Repeat([]synthetic{busy()}, 25), synthetic{executors: 8, tasks: 3200})...)
	check("local", "none local-mode", oversized(manager("local")))
	check("streaming", "none streaming", oversized(func(e *model.Execution) { e.Class = model.ClassStreaming }))
	check("dropped task events", "none lost-events", oversized(func(e *model.Execution) { e.Graph.Stages[0].Tasks = 900 }))
	check("only failures", "none no-success", oversized(fails))

	check("spare heap", "reduce-memory memory-spare executor.memory=8g executor.memoryOverhead=4g", busy(peak(2)))
	check("highest peak decides", "keep no-saving", busy(peak(13)), busy(peak(2)))
	check("spare heap but spill", "keep no-saving", busy(peak(2), spills))
	check("spare heap but Python", "keep no-saving", busy(peak(2), func(e *model.Execution) { e.RunsPython = true }))
	check("spare heap on nodes", "keep no-saving", busy(peak(2), databricks))
	check("one change at a time", "shrink cheapest executor.instances=4", oversized(peak(2)))
	check("fatal OOM", "add-memory heap-oom must-fit executor.memory=32g", oversized(heapOOM, fails))
	check("survived OOM", "add-memory heap-oom must-fit executor.memory=24g", oversized(heapOOM))
	check("container kill", "add-memory container-oom must-fit executor.memoryOverhead=8g", busy(func(e *model.Execution) { e.OOM.Container = 2 }))
	check("OOM on databricks", "add-memory heap-oom larger-workers", busy(heapOOM, databricks))
	check("OOM after a cut", "add-memory heap-oom must-fit latest-failed executor.memory=16g", busy(), busy(heapOOM, fails).heap(10))
	check("OOM that was fixed", "keep no-saving", busy(heapOOM, fails).heap(8), busy(peak(2)))
	monthEnd := func(peakDay synthetic) []synthetic {
		return append([]synthetic{peakDay}, slices.Repeat([]synthetic{busy(peak(3))}, 85)...)
	}
	check("an old memory peak", "keep no-saving", monthEnd(busy(peak(14.5)))...)
	check("an old OOM", "add-memory heap-oom must-fit executor.memory=32g", monthEnd(busy(heapOOM, fails))...)
	threeStages := busy(func(e *model.Execution) {
		e.Graph.Stages = append(e.Graph.Stages, model.Stage{ID: 4, Outcome: model.OK}, model.Stage{ID: 5, Outcome: model.OK})
	})
	check("the driver died", "keep no-saving incomplete", threeStages, threeStages, oversized().on(4))
	barrier := func(tasks int) edit { return func(e *model.Execution) { e.BarrierTasks = tasks } }
	check("a wide barrier", "keep barrier", oversized(barrier(64)))
	check("a narrow barrier", "shrink cheapest executor.instances=8", oversized(barrier(30)))
	check("busy GPUs", "keep no-saving gpu-unpriced", oversized(conf("spark.executor.resource.gpu.amount", "1"), conf("spark.task.resource.gpu.amount", "1")).on(8))
	check("GPU memory", "none gpu-oom", oversized(func(e *model.Execution) { e.OOM.GPU = 1 }))
	check("off-heap", "add-memory container-oom must-fit memory.offHeap.size=4g",
		oversized(fails, func(e *model.Execution) { e.OOM.OffHeap, e.Cluster.ExecutorMemory.OffHeapBytes = 1, 2*gib }))
	check("-Xms", "keep no-saving", busy(peak(2), func(e *model.Execution) { e.InitialHeapBytes = 16 * gib }))
	check("before Spark 2.3", "add-memory container-oom must-fit yarn.executor.memoryOverhead=8192",
		busy(func(e *model.Execution) { e.OOM.Container, e.Version = 2, "2.2.1" }))
	check("Spark 2.3", "add-memory container-oom must-fit executor.memoryOverhead=8g",
		busy(func(e *model.Execution) { e.OOM.Container, e.Version = 2, "2.3.0" }))
	check("overhead factor", "add-memory heap-oom must-fit executor.memory=32g executor.memoryOverhead=8g",
		oversized(heapOOM, fails, conf("spark.executor.memoryOverheadFactor", "0.25")))
	check("SQL server", "shrink cheapest interactive executor.instances=4", oversized(conf(naming.PropertyJob, "orders"), func(e *model.Execution) { e.Name = "Thrift JDBC/ODBC Server" }))
	check("costly retries", "keep no-saving lost-work", busy(), busy(fails), busy())
	check("GC", "add-memory gc must-fit executor.memory=24g", busy(slowGC))
	check("GC on an ample heap", "keep memory-bound", oversized(slowGC).heap(40))
}

func TestWhatIf(t *testing.T) {
	for _, c := range []struct {
		job             synthetic
		deadline, input float64
		want            string
	}{
		{busy(), 1300, 0, "grow deadline executor.instances=32"},
		{busy(), 60, 0, "none deadline-unmet"},
		{busy(dynamic), 1300, 0, "none deadline-unmet"},
		{oversized(), 125, 0, "shrink deadline executor.instances=8"},
		{oversized(peak(2)), 0, 1e11, "none no-stages input-extrapolated"},
	} {
		j := analyzeRuns(t, &karasuv1.AnalyzeJobRequest{DeadlineSeconds: c.deadline, InputBytes: c.input}, c.job)
		if got := brief(j.GetAdvice()); got != c.want {
			t.Errorf("deadline %g, input %g: got %q, want %q", c.deadline, c.input, got, c.want)
		}
	}
}

func TestFollowingAdviceSettlesWithinTheSlowdown(t *testing.T) {
	history := []synthetic{{executors: 64, tasks: 512, driverSeconds: 900}}
	history[0].edits = []edit{func(e *model.Execution) { e.Version = "2.4.8" }} // no dynamic allocation without a shuffle service
	first := analyzeRuns(t, nil, history...)
	j := first
	for range 6 {
		history = append(history, history[0].on(int(j.GetAdvice().GetProposed().GetScaleOut())))
		j = analyzeRuns(t, nil, history...)
	}
	if report.ProposesChange(j) || j.GetRuntimeSeconds() > 1.5*first.GetRuntimeSeconds() || j.GetCostUsd() > 0.7*first.GetCostUsd() {
		t.Errorf("after %v: %s, %g s, $%g", history, brief(j.GetAdvice()), j.GetRuntimeSeconds(), j.GetCostUsd())
	}
	if got := j.GetMonthlyCostUsd() / j.GetCostUsd(); math.Abs(got-730.0/24) > 0.1 || math.Abs(j.GetRunsPerMonth()-730.0/24) > 1e-9 || first.MonthlyCostUsd != nil {
		t.Errorf("%g runs per month of a daily job; after one run: %v", got, first.MonthlyCostUsd)
	}
}

func TestDynamicAllocationIsCostedByTimeHeld(t *testing.T) {
	j := analyzeRuns(t, nil, oversized(dynamic, func(e *model.Execution) {
		for i := 2; i < 16; i++ {
			e.Executors[i].Removed, e.Executors[i].RemovedSeconds = true, 50
		}
		e.Cluster.CoreSeconds = 4 * 900
	}))
	// 900 executor-seconds now; a maximum of 4 leaves 4 x 50 + 2 x 50.
	saving := 600.0 / 3600 * (4*0.033 + 20*0.00375)
	if math.Abs(j.GetVcpuHours()-1) > 1e-6 || math.Abs(j.GetAdvice().GetSavingUsd()-saving) > 1e-6 {
		t.Errorf("%g vCPU-hours and $%g saved, want 1 and $%g", j.GetVcpuHours(), j.GetAdvice().GetSavingUsd(), saving)
	}
}

func TestLimits(t *testing.T) {
	s := oversized(spills, func(e *model.Execution) { e.Tasks.Seconds, e.Graph.Stages[0].TaskSeconds = 170, 170 }, slowGC)
	s.driverSeconds = 100
	var got []string
	for _, f := range analyzeRuns(t, nil, s.timed()).GetLimits() {
		got = append(got, f.GetText())
	}
	want := []string{
		"The busiest run spent 50% of its time (1m40s) outside stages: start-up, planning or driver code.",
		"Task slots are idle 99% of the time (peak: 64 slots).",
		"Stage 3 is skewed: its longest task takes 1m40s, the others 10s on average. As a separate change: check the host and the calls that the task makes. It read no more than the others, so it is a straggler.",
		"Stage 3 spills 5.0 GB to disk in 8 tasks. As a separate change: create its input in about 16 partitions.",
		"Garbage collection takes 30% of task time.",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	if got := analyzeRuns(t, nil, busy()).GetLimits(); len(got) > 0 {
		t.Errorf("a well-sized job: %v", got)
	}
}

func TestOnlyATargetLimitsSingleRuns(t *testing.T) {
	if text := analyzeRuns(t, nil, oversized()).GetAdvice().GetReason().GetText(); !strings.Contains(text, "median runtime") {
		t.Errorf("the default limit is stated as a deadline: %s", text)
	}
	a := analyzeRuns(t, &karasuv1.AnalyzeJobRequest{DeadlineSeconds: 150}, oversized()).GetAdvice()
	if a.GetReason().GetKind() != string(report.FindingDeadline) || a.GetProposed().GetRuntimeHighSeconds() > 150 {
		t.Errorf("want an interval within the target: %v", a)
	}
}

func TestEveryLoggedInputGetsAdvice(t *testing.T) {
	largerButLighter := synthetic{executors: 16, tasks: 7, edits: []edit{func(e *model.Execution) { e.InputBytes = 2e10 }}}
	for input, want := range map[float64]string{1e10: report.ActionShrink, 2e10: report.ActionShrink, 3e10: report.ActionShrink, 3.1e10: report.ActionNone} {
		advice := analyzeRuns(t, &karasuv1.AnalyzeJobRequest{InputBytes: input}, oversized(), largerButLighter).GetAdvice()
		if advice.GetAction() != want {
			t.Errorf("input %g: got %s, want %s", input, brief(advice), want)
		}
	}
}
