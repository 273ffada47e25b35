package analyze

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// nightly keeps its 10 executors busy.
func nightly() eventLog {
	stage := loggedStage{tasks: 200, seconds: 60, input: 10, pause: 10}
	return eventLog{executors: 10, conf: "executor.instances=10", stages: []loggedStage{stage, stage, stage}}
}

func analyzeNights(t *testing.T, logs ...eventLog) *karasuv1.JobAnalysis {
	t.Helper()
	var executions []*model.Execution
	for day, l := range logs {
		executions = append(executions, l.execution(t, day))
	}
	return analyzeExecution(t, executions...)
}

// starved waits ten minutes for its first executor, and is then stopped.
func starved(conf string) eventLog {
	l := eventLog{conf: conf, stages: []loggedStage{{}}, tailSeconds: 600}
	l.intercept = func(_ *logWriter, event string, _ object) bool {
		return !slices.Contains([]string{"TaskEnd", "StageCompleted", "JobEnd"}, event)
	}
	return l
}

func TestAJobWithoutAnExecutorHasFailed(t *testing.T) {
	tooLarge := starved("executor.instances=10 executor.memory=60g")
	j := analyzeNights(t, slices.Concat(slices.Repeat([]eventLog{nightly()}, 8), slices.Repeat([]eventLog{tooLarge}, 3))...)
	advice := j.GetAdvice()
	if got := brief(advice); !strings.HasPrefix(got, "undo harmful-change") || !strings.Contains(got, "executor.memory=8g") {
		t.Errorf("advice: %s", got)
	}
	if !strings.Contains(fmt.Sprint(advice.GetWarnings()), "no executor") {
		t.Errorf("no warning names the cause: %v", advice.GetWarnings())
	}
	if change := j.GetFollowUps()[0]; change.GetFailedRuns() != 3 || change.GetSavedUsd() < -0.1 {
		t.Errorf("want three failures that paid for no executor: %s", change.GetText())
	}
}

func TestAJobWithoutAnExecutorHasTheSizeThatItRequested(t *testing.T) {
	rules := naming.Automatic().WithResources(catalog.Builtin().ResourcesOf)
	for _, c := range []struct{ conf, machineType, want string }{
		{"executor.instances=10", "", "10xexec-4c-9g"},
		{"", "", "2xexec-4c-9g"},
		{"executor.instances=10", "m5.4xlarge", "3xm5.4xlarge"},
		{"master=spark://m:7077 cores.max=24", "", "6xexec-4c-8g"},
		{"dynamicAllocation.enabled=true dynamicAllocation.minExecutors=3 dynamicAllocation.maxExecutors=50", "", "3xexec-4c-9g"},
		{"master=spark://m:7077 executor.cores=", "", "got no executor"},
		// The command that labelled the application has stored its failure.
		{"executor.instances=10 karasu.job=orders karasu.run=abc", "", "got no executor"},
	} {
		run, err := rules.Run(*starved(c.conf).execution(t, 0), naming.Hints{Infrastructure: "aws-emr", MachineType: c.machineType}, nil)
		if got := fmt.Sprint(run.Configuration, err); !strings.Contains(got, c.want) || err == nil && run.Outcome != model.Failed {
			t.Errorf("%s: %s, %s; want %s", c.conf, got, run.Outcome, c.want)
		}
	}
}

func TestAReplacedExecutorDoesNotEnlargeTheSize(t *testing.T) {
	replaced := nightly()
	replaced.intercept = func(w *logWriter, event string, fields object) bool {
		if event != "JobStart" || fields["Job ID"] != 2 {
			return true
		}
		for x := range 3 {
			w.write("ExecutorAdded", object{"Timestamp": w.now - 5000, "Executor ID": fmt.Sprint(10 + x), "Executor Info": object{"Host": fmt.Sprint("spare-", x), "Total Cores": 4}})
			w.write("ExecutorRemoved", object{"Timestamp": w.now, "Executor ID": fmt.Sprint(x), "Removed Reason": "Executor decommission"})
		}
		return true
	}
	j := analyzeNights(t, slices.Concat(slices.Repeat([]eventLog{nightly()}, 11), slices.Repeat([]eventLog{replaced}, 3))...)
	if got, c := brief(j.GetAdvice()), replaced.execution(t, 0).Cluster; got != "keep no-saving" || c.MaxExecutors != 10 || c.Hosts != 10 {
		t.Errorf("%s, for %d executors on %d hosts", got, c.MaxExecutors, c.Hosts)
	}
}

func TestAnExecutorWhoseRemovalIsLostDoesNotEnlargeTheSize(t *testing.T) {
	for name, c := range map[string]struct{ everyNthTask, want int }{"replaced": {1, 10}, "requested in code": {20, 11}} {
		l := nightly()
		l.intercept = func(w *logWriter, event string, fields object) bool {
			if event == "JobStart" && fields["Job ID"] == 2 {
				w.write("ExecutorAdded", object{"Timestamp": w.now - 5000, "Executor ID": "10", "Executor Info": object{"Host": "spare", "Total Cores": 4}})
			}
			if task, _ := fields["Task Info"].(object); fields["Stage ID"] == 2 && task["Executor ID"] == "0" && task["Index"].(int)%c.everyNthTask == 0 {
				task["Executor ID"], task["Host"] = "10", "spare"
			}
			return true
		}
		if got := l.execution(t, 0).Cluster; got.MaxExecutors != c.want || got.Hosts != c.want {
			t.Errorf("%s: %d executors on %d hosts, want %d", name, got.MaxExecutors, got.Hosts, c.want)
		}
	}
}

func TestApplicationsThatRanNoJobAppearInTheirJobsAnswer(t *testing.T) {
	for exitCode, want := range map[int]string{0: "3 applications ran no Spark job", 1: "the last 3 runs failed"} {
		jobless := eventLog{conf: "executor.instances=10", tailSeconds: 600}
		jobless.intercept = func(_ *logWriter, event string, fields object) bool {
			if event == "ApplicationEnd" {
				fields["ExitCode"] = exitCode
			}
			return true
		}
		dir := t.TempDir()
		for day, l := range []eventLog{nightly(), jobless, nightly(), nightly(), jobless, jobless, jobless} {
			must(t, os.WriteFile(filepath.Join(dir, fmt.Sprint("application_", day)), l.written(t, day).text, 0o600))
		}
		s, _, err := ReadLogs(t.Context(), []string{dir}, LogOptions{})
		must(t, err)
		j, err := s.Job(t.Context(), &karasuv1.AnalyzeJobRequest{Job: "orders"})
		must(t, err)
		if got := printed(j); !strings.Contains(strings.ToLower(got), strings.ToLower(want)) {
			t.Errorf("exit code %d: want %q in\n%s", exitCode, want, got)
		}
	}
}

func printed(j *karasuv1.JobAnalysis) string {
	var out bytes.Buffer
	report.PrintJobAnalysis(&out, j)
	return out.String()
}

func TestNowIsTheSizeOnWhichTheJobFails(t *testing.T) {
	fewer := starved("executor.instances=5")
	text := printed(analyzeNights(t, nightly(), nightly(), nightly(), nightly(), fewer, fewer, fewer))
	for _, want := range []string{"\nNow:       5xexec-4c-9g: failed\n", "\nBefore:    10xexec-4c-9g: ", "4  before\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("want %q in\n%s", want, text)
		}
	}
}

func TestNoUndoLowersAHeapThatHasRunOut(t *testing.T) {
	heap := func(size string) func(*model.Execution) { return conf(platform.KeyMemory, size) }
	worked, ranOut := busy(heap("8g")).heap(8), busy(heap("16g"), heapOOM, fails).heap(16)
	for want, later := range map[string]synthetic{
		"add-memory heap-oom must-fit failing executor.memory=32g": ranOut,
		"undo harmful-change": ranOut.with(conf("spark.sql.shuffle.partitions", "8")),
	} {
		j := analyzeRuns(t, nil, slices.Concat(times(4, worked), times(2, later))...)
		if got := brief(j.GetAdvice()); !strings.HasPrefix(got, want) || strings.Contains(got, "executor.memory=8g") {
			t.Errorf("advice: %s, want %s", got, want)
		}
		if text := printed(j); !strings.Contains(text, "x"+j.GetHistory()[5].GetMachineType()+": failed\n") {
			t.Errorf("the larger heap is not the present one:\n%s", text)
		}
	}
}

func TestALogThatLostEventsGivesNoAdvice(t *testing.T) {
	ofStage := func(fields object) any {
		if info, has := fields["Stage Info"].(object); has {
			return info["Stage ID"]
		}
		return fields["Stage ID"]
	}
	for name, lost := range map[string]func(event string, fields object) bool{
		"the last tasks and the end of a stage": func(event string, fields object) bool {
			isLateTask := event == "TaskEnd" && fields["Task Info"].(object)["Index"].(int) >= 40
			return ofStage(fields) == 1 && (isLateTask || event == "StageCompleted")
		},
		"a whole job":          func(_ string, fields object) bool { return ofStage(fields) == 1 || fields["Job ID"] == 1 },
		"the first job":        func(_ string, fields object) bool { return ofStage(fields) == 0 || fields["Job ID"] == 0 },
		"the tasks of a stage": func(event string, fields object) bool { return ofStage(fields) == 1 && event == "TaskEnd" },
		"the last job's end":   func(event string, fields object) bool { return event == "JobEnd" && fields["Job ID"] == 2 },
		"a third of the tasks": func(event string, fields object) bool {
			return event == "TaskEnd" && fields["Task Info"].(object)["Index"].(int)%3 == 0
		},
	} {
		l := nightly()
		l.intercept = func(_ *logWriter, event string, fields object) bool { return !lost(event, fields) }
		if e := l.execution(t, 0); e.Outcome != model.OK || e.InputBytes != 0 {
			t.Errorf("without %s: %s with %g bytes of input", name, e.Outcome, e.InputBytes)
		}
		larger := nightly()
		larger.executors, larger.conf = 20, "executor.instances=20"
		for _, earlier := range []eventLog{l, nightly(), larger} {
			j := analyzeNights(t, earlier, earlier, earlier, earlier, earlier, l, l, l)
			advice := j.GetAdvice()
			if brief(advice) != "none lost-events" || !strings.Contains(advice.GetReason().GetText(), "eventqueue.capacity") {
				t.Errorf("without %s: %s: %s", name, brief(advice), advice.GetReason().GetText())
			}
			if len(j.GetScaling()) > 0 || strings.Contains(followUps(j), "input changed") {
				t.Errorf("without %s: a curve of %d points, and the changes %s", name, len(j.GetScaling()), followUps(j))
			}
		}
	}
}

func TestLostTasksUnderstateNeitherInputNorCPU(t *testing.T) {
	l := nightly()
	l.stages[1].input, l.stages[2].input = 0, 0
	l.intercept = func(_ *logWriter, event string, fields object) bool {
		if event != "TaskEnd" {
			return true
		}
		fields["Task Metrics"].(object)["Executor CPU Time"] = int64(50e9)
		return fields["Stage ID"] != 0 || fields["Task Info"].(object)["Index"].(int)%4 != 0
	}
	if e := l.execution(t, 0); e.InputBytes != 0 || e.Metrics.CPU != nil {
		t.Errorf("%g bytes of input, and the CPU use %v", e.InputBytes, e.Metrics.CPU)
	}
}

func TestLaterRunsOverturnAVerdict(t *testing.T) {
	setting := conf("spark.sql.shuffle.partitions", "400")
	usual, slow, fast := staged(8, 600, 500), staged(8, 1260, 1050), staged(8, 300, 250)
	for name, c := range map[string]struct {
		spell, later []synthetic
		want         string
	}{
		"a slow spell":                     {times(5, slow.with(setting)), times(8, usual.with(setting)), "unclear"},
		"a fast spell":                     {times(5, fast.with(setting)), times(8, usual.with(setting)), "unclear"},
		"a slow spell on a smaller heap":   {times(5, slow.heap(8)), times(8, usual.heap(8)), "cheaper"},
		"a saving that has lasted longer":  {times(20, fast.with(setting)), times(6, usual.with(setting)), "cheaper"},
		"a drift to a third level of cost": {times(5, fast.with(setting)), times(8, slow.with(setting)), "cheaper"},
	} {
		j := analyzeRuns(t, nil, slices.Concat(times(6, usual), c.spell, c.later)...)
		if got := j.GetFollowUps()[0]; got.GetCause() != "settings" || got.GetVerdict() != c.want {
			t.Errorf("%s: %s, want %s:\n%s", name, got.GetVerdict(), c.want, followUps(j))
		}
	}
}

func TestNoAdviceRepeatsAHeapThatHasRunOut(t *testing.T) {
	advisedGiB := func(heaps ...int) (advised int) {
		var runs []synthetic
		for _, size := range heaps {
			runs = append(runs, busy(heapOOM, fails).heap(float64(size)))
		}
		for _, s := range analyzeRuns(t, nil, runs...).GetAdvice().GetSettings() {
			if s.GetKey() == platform.KeyMemory {
				_, _ = fmt.Sscanf(s.GetValue(), "%dg", &advised)
			}
		}
		return advised
	}
	if got := advisedGiB(8, 8, 16, 8, 18, 16, 8); got != 36 {
		t.Errorf("advised %dg after 18g ran out, want 36g", got)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		heaps := make([]int, 1+random.IntN(5))
		for i := range heaps {
			heaps[i] = 4 + random.IntN(66)
		}
		if got := advisedGiB(heaps...); got != 0 && got <= slices.Max(heaps) {
			t.Errorf("advised %dg after %v ran out", got, heaps)
		}
	}
}
