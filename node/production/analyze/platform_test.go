package analyze

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func service(name string) edit { return func(e *model.Execution) { e.Cluster.Platform = name } }

func memory(heap, overhead float64) edit {
	return func(e *model.Execution) {
		e.Cluster.ExecutorMemory = model.MemoryRequest{HeapBytes: heap * gib, OverheadBytes: overhead * gib}
		e.Cluster.ExecutorMemoryBytes = e.Cluster.ExecutorMemory.TotalBytes()
	}
}

func shuffles(size float64) edit {
	return func(e *model.Execution) {
		e.Tasks.ShuffleWriteBytes, e.Graph.Stages[0].ShuffleWriteBytes = size*gib, size*gib
	}
}

// then adds a stage that reads the first one's shuffle, after a pause.
func then(pause float64, tasks int, seconds float64) edit {
	return func(e *model.Execution) {
		start, work := e.RuntimeSeconds()+pause, float64(tasks)*seconds
		e.Graph.Stages = append(e.Graph.Stages, model.Stage{ID: 4, Parents: []int{3}, Outcome: model.OK, Tasks: tasks, Finished: tasks,
			TaskSeconds: work, MaxTaskSeconds: seconds, StartSeconds: start, EndSeconds: start + seconds, ShuffleReadBytes: 1e9})
		e.End, e.Tasks.Seconds = e.Start.Add(time.Duration(start+seconds)*time.Second), e.Tasks.Seconds+work
		e.Cluster.CoreSeconds = 4 * float64(e.Cluster.MaxExecutors) * e.RuntimeSeconds()
		for i := range e.Executors {
			e.Executors[i].RemovedSeconds = e.RuntimeSeconds()
		}
	}
}

// steps is all that the advice tells the user to do.
func steps(a *karasuv1.SizingAdvice) string {
	return strings.TrimSpace(a.GetClusterChange().GetText() + " " + strings.ReplaceAll(report.ConfFlags(a.GetSettings()), "--conf spark.", ""))
}

func TestAdviceFitsThePlatform(t *testing.T) {
	serverless := func(edits ...edit) []edit { return append(edits, service("emr-serverless"), memory(14, 1.4)) }
	clusterMode := func(e *model.Execution) { e.Cluster.MachineType, e.DriverContainerBytes = "m5.xlarge", 8.8*gib }
	for name, c := range map[string]struct {
		job  synthetic
		want string
	}{
		"Glue":                        {oversized(service("glue")), "Set the job's NumberOfWorkers to 5, which includes the driver."},
		"Glue memory":                 {oversized(service("glue"), heapOOM, fails), "Change the job's WorkerType to one with more memory, such as R.1X or G.2X in place of G.1X."},
		"Glue's heap is fixed":        {busy(service("glue"), peak(2)), ""},
		"30 GB on four cores":         {oversized(serverless(heapOOM, fails)...), "executor.memory=27g executor.memoryOverhead=2792m"},
		"already at the limit":        {oversized(heapOOM, fails, service("emr-serverless"), memory(27, 2.7)), "Use workers with more memory per core, or split the data into more partitions."},
		"at least 8 GB on four cores": {busy(peak(1), service("emr-serverless"), memory(10, 1)), "executor.memory=7g executor.memoryOverhead=1g"},
		"20 GB disks":                 {oversized(serverless(shuffles(120))...), "executor.instances=8"},
		"larger disks":                {oversized(serverless(shuffles(120), func(e *model.Execution) { e.DiskBytes = 100 * gib })...), "executor.instances=4"},
		"two serverless executors":    {oversized(service("dataproc-serverless")).on(4), "executor.instances=2"},
		"room for the driver": {synthetic{executors: 3, tasks: 4, edits: []edit{service("emr"), memory(9, 1.2), clusterMode}},
			"Resize the cluster to 2 workers. Keep one more for the driver, which does not fit beside an executor. executor.instances=2"},
		// EMR gives YARN 23,424 MiB of this type, which is less than three quarters.
		"what a node grants": {oversized(heapOOM, fails, service("emr"), memory(14, 1.4), func(e *model.Execution) { e.Cluster.MachineType = "r6g.xlarge" }),
			"executor.memory=20g executor.memoryOverhead=2085m"},
		"merged executors": {oversized(service("emr"), conf("spark.executor.cores", "2"), func(e *model.Execution) { e.Executors[0].Cores = 2 }),
			"executor.instances=8 yarn.heterogeneousExecutors.enabled=false"},
		"resource profiles": {oversized(func(e *model.Execution) { e.Executors[0].Cores = 2 }), ""},
		"too many stages":   {oversized(func(e *model.Execution) { e.Quality.Truncated = true }), ""},
	} {
		if a := analyzeRuns(t, nil, c.job).GetAdvice(); steps(a) != c.want {
			t.Errorf("%s: got %q (%s), want %q", name, steps(a), brief(a), c.want)
		}
	}
}

// timed adds what summaries of older releases lack: the task times, and which stages shuffle and cache.
func (s synthetic) timed() synthetic {
	s.edits = append(slices.Clone(s.edits), func(e *model.Execution) {
		for i := range e.Graph.Stages {
			stage := &e.Graph.Stages[i]
			stage.TaskGroups = []model.TaskGroup{{Tasks: stage.Tasks, Seconds: stage.MaxTaskSeconds, Last: stage.Tasks - 1}}
			e.Tasks.ShuffleWriteBytes += stage.ShuffleReadBytes
			if e.Caches {
				stage.Cache = model.DataCache
			}
		}
		e.Graph.Stages[0].ShuffleWriteBytes = e.Tasks.ShuffleWriteBytes
	})
	return s
}

func TestIdleExecutorsAreReleased(t *testing.T) {
	const enable = "dynamicAllocation.enabled=true dynamicAllocation.minExecutors=1 dynamicAllocation.maxExecutors=16"
	tail, withService := then(0, 1, 1500), conf("spark.shuffle.service.enabled", "true")
	named := func(name string) edit { return func(e *model.Execution) { e.Name = name } }
	session := []edit{conf("spark.karasu.job", "orders"), then(20000, 64, 100)}
	for name, c := range map[string]struct {
		job          synthetic
		action, want string
	}{
		"a long last task":        {busy(tail, withService), "autoscale", enable},
		"EMR has the service":     {busy(tail, service("emr")), "autoscale", enable + " shuffle.service.enabled=true"},
		"shuffle files hold them": {busy(tail), "shrink", "executor.instances=11"},
		"a high minimum":          {busy(tail, withService, dynamic, conf("spark.dynamicAllocation.minExecutors", "16")), "autoscale", "dynamicAllocation.minExecutors=1"},
		"cached data holds them":  {busy(tail, withService, caches), "shrink", "executor.instances=11"},
		"barrier":                 {busy(tail, withService, func(e *model.Execution) { e.BarrierTasks = 64 }), "keep", ""},
		"a server": {busy(append(session, named("Thrift JDBC/ODBC Server"))...), "autoscale",
			enable + " dynamicAllocation.shuffleTracking.enabled=true dynamicAllocation.shuffleTracking.timeout=60s"},
		"a session that caches": {busy(append(session, named("livy-session-7"), caches)...), "idle-timeout", "Set livy.server.session.timeout to 30 minutes."},
		"a server that caches":  {busy(append(session, named("Thrift JDBC/ODBC Server"), caches)...), "shrink", "executor.instances=12"},
	} {
		if a := analyzeRuns(t, nil, c.job.timed()).GetAdvice(); a.GetAction() != c.action || steps(a) != c.want {
			t.Errorf("%s: got %s %q, want %s %q", name, a.GetAction(), steps(a), c.action, c.want)
		}
	}
	// 16 executors for 2,000 s and the idle timeout, then one until 3,500 s.
	j := analyzeRuns(t, nil, busy(tail, withService, conf("spark.executor.instances", "16")).timed())
	a, want := j.GetAdvice(), 1-(16*2060+1440)/(16*3500.0)
	if got := a.GetReason().GetFigures()[0]; math.Abs(got-want) > 0.005 || a.GetAlternative().GetAction() != "shrink" ||
		a.GetAlternative().GetSavingUsd() >= a.GetSavingUsd() || math.Abs(a.GetBacktest().GetProjectedUsd()-a.GetProposed().GetCostUsd()) > 1e-6 {
		t.Errorf("want %.3f of the executor time released: %v", want, a)
	}
	// Fewer workers and waiting for them must not each use up the allowed slowdown of 1.5.
	for tasks := 64; tasks <= 256; tasks += 32 {
		for _, seconds := range []float64{50, 150, 300} {
			notebook := synthetic{executors: 16, tasks: tasks, edits: []edit{databricks, conf("spark.karasu.job", "orders"), named("PySparkShell"), then(20000, 32, seconds)}}
			j := analyzeRuns(t, nil, notebook.timed())
			if before, after := j.GetRuntimeSeconds()-20000, j.GetAdvice().GetProposed().GetRuntimeSeconds()-20000; after > 1.5*before+1 {
				t.Errorf("queries take %.0f s instead of %.0f: %s", after, before, steps(j.GetAdvice()))
			}
		}
	}
	if a := analyzeRuns(t, &karasuv1.AnalyzeJobRequest{DeadlineSeconds: 3900}, busy(withService, then(3000, 64, 100)).timed()).GetAdvice(); a.GetAction() == "autoscale" {
		t.Errorf("the job is late, and would wait for executors too: %v", a)
	}
}

func TestLongestStages(t *testing.T) {
	stages := analyzeRuns(t, nil, busy(then(0, 20, 600))).GetLongestStages()
	if len(stages) != 2 || stages[0].GetText() != "Stage 3 takes 33m20s and 91% of the task time, in 1,280 tasks." {
		t.Errorf("longest stages: %v", stages)
	}
}

func TestFailuresAreExplained(t *testing.T) {
	full := func(e *model.Execution) { e.Failure, e.Graph.Stages[0].Outcome = "a full disk", model.Failed }
	j := analyzeRuns(t, nil, busy(), busy(fails), busy(fails, full), busy(fails, full))
	warning, causes := j.GetAdvice().GetWarnings(), j.GetFailures()
	if i := slices.IndexFunc(warning, func(f *karasuv1.AnalysisFinding) bool { return f.GetKind() == "failing" }); i < 0 ||
		warning[i].GetText() != "The last 3 runs failed. Cause: a full disk in stage 3. Use more workers or larger disks." {
		t.Errorf("warnings: %v", warning)
	}
	if len(causes) != 2 || causes[0].GetFigures()[0] != 2 || !strings.Contains(causes[1].GetText(), "driver's log") {
		t.Errorf("causes: %v", causes)
	}
	if got := brief(analyzeRuns(t, nil, busy(conf("spark.executor.instances", "40"))).GetAdvice()); got != "keep no-saving granted-less" {
		t.Errorf("a busy queue: %s", got)
	}
}

func TestUnfinishedRunsMayBeThePeak(t *testing.T) {
	full := func(e *model.Execution) { e.Failure = "a full disk" }
	long := synthetic{executors: 16, tasks: 1280, edits: []edit{fails}}
	for name, c := range map[string]struct {
		bad  synthetic
		want string
	}{
		"a full disk":        {oversized(fails, full), "keep unfinished-bound"},
		"cancelled, at last": {long, "keep unfinished-bound lost-work"},
		"an early failure":   {oversized(fails), "shrink cheapest executor.instances=4"},
	} {
		if got := brief(analyzeRuns(t, nil, oversized(), c.bad, oversized()).GetAdvice()); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
	server := func(e *model.Execution) { e.MainClass = "org.apache.spark.sql.hive.thriftserver.HiveThriftServer2" }
	if got := brief(analyzeRuns(t, nil, oversized(server, conf("spark.executor.resource.gpu.amount", "1"))).GetAdvice()); !strings.Contains(got, "interactive gpu-unpriced") {
		t.Errorf("a named server with GPUs: %s", got)
	}
}
