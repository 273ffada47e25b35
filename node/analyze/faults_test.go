package analyze

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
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
	} {
		l := nightly()
		l.intercept = func(_ *logWriter, event string, fields object) bool { return !lost(event, fields) }
		advice := analyzeNights(t, l, l, l).GetAdvice()
		if brief(advice) != "none lost-events" || !strings.Contains(advice.GetReason().GetText(), "eventqueue.capacity") {
			t.Errorf("without %s: %s: %s", name, brief(advice), advice.GetReason().GetText())
		}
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
