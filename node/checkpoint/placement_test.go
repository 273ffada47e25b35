package checkpoint_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	trustFlag = "--conf spark.karasu.trustRunKey=true"
	// poolSite names the stages that adaptive execution starts.
	poolSite = "$anonfun$withThreadLocalCaptured$1 at CompletableFuture.java:1768"
	alsStack = "org.apache.spark.rdd.RDD.flatMap(RDD.scala:486)\norg.apache.spark.ml.recommendation.ALS$.computeFactors(ALS.scala:1782)\n"
)

func restart() *karasuv1.CheckpointGoal {
	return &karasuv1.CheckpointGoal{Objective: checkpoint.Restart, FailuresPerHour: new(10.0)}
}

// query is [chain] as one PySpark query, after an edit of each stage.
func query(n int, edit func(s *model.Stage)) model.Execution {
	e := chain(n, 1)
	e.Language, e.Cluster.ExecutorCores = "python", 64
	for i := range e.Graph.Stages {
		s := &e.Graph.Stages[i]
		s.Name, s.Query, s.ShuffleKeys = poolSite, 0, fmt.Sprint("key", i)
		edit(s)
	}
	return e
}

// earlyWrite is [twoParts] in Python, with a first part that writes a destination.
func earlyWrite(destination string) model.Execution {
	e := twoParts(1)
	e.Language = "python"
	for i := range e.Graph.Stages {
		e.Graph.Stages[i].Name, e.Graph.Stages[i].Query = poolSite, min(i/2, 1)
	}
	e.Graph.Stages[1].Writes, e.Graph.Stages[1].OutputBytes = destination, 1e6
	return e
}

func stepsOf(m *karasuv1.AdviseCheckpointResponse, action string) []*karasuv1.CheckpointStep {
	return slices.DeleteFunc(slices.Clone(m.GetCode().GetSteps()), func(s *karasuv1.CheckpointStep) bool { return s.GetAction() != action })
}

func TestSkippedWriteNamesItsDestination(t *testing.T) {
	for destination, want := range map[string]string{
		"s3://lake/users": `"s3://lake/users"`, "mart.users": `"mart.users"`, "": "destination", `s3://lake/"+x+"`: "destination",
	} {
		skips := stepsOf(advise(t, over(t, earlyWrite(destination)), app("app-1"), restart()), "skip")
		if len(skips) != 1 || !strings.HasPrefix(skips[0].GetSnippet(), `checkpoints.output("stage-1", `+want+",") {
			t.Errorf("%q: steps %v, want the destination %s", destination, skips, want)
		}
	}
}

func TestWriteWithoutFilesIsNotSkipped(t *testing.T) {
	jdbc := earlyWrite("")
	jdbc.Graph.Stages[1].OutputBytes, jdbc.Graph.Stages[1].OutputRecords = 0, 1000
	if skips := stepsOf(advise(t, over(t, jdbc), app("app-1"), restart()), "skip"); len(skips) > 0 {
		t.Errorf("steps %v, although nothing can check the result", skips)
	}
}

func TestSavingHoldsUnderThePrintedFlags(t *testing.T) {
	plain := query(1, func(*model.Stage) {})
	script := plain
	script.Language = "sql"
	for _, tt := range []struct {
		name      string
		run       model.Execution
		condition string
	}{
		{"checked plan", plain, ""},
		{"write", earlyWrite("mart.users"), trustFlag},
		{"RDD", chain(1, 1), trustFlag},
		{"UDF", query(1, func(s *model.Stage) { s.Operators = []string{"BatchEvalPython"} }), trustFlag},
		{"SQL", script, "deleting the DROP TABLE before each checkpoint"},
	} {
		m := advise(t, over(t, tt.run), app("app-1"), restart())
		if _, condition, _ := strings.Cut(m.GetVerdict(), "requires "); !m.GetWorthwhile() || condition != tt.condition {
			t.Errorf("%s: verdict %q, want the condition %q", tt.name, m.GetVerdict(), tt.condition)
		}
		flags, _, _ := strings.Cut(m.GetCode().GetSetup(), "\n")
		if !strings.Contains(flags, "spark.karasu.runKey=") || strings.Contains(flags, trustFlag) != (tt.condition == trustFlag) {
			t.Errorf("%s: flags %q", tt.name, flags)
		}
	}
}

// TestNoStepIsInsideALibrary marks random stages as a library's, in each way that a log shows it.
func TestNoStepIsInsideALibrary(t *testing.T) {
	marks := []func(s *model.Stage){
		func(s *model.Stage) { s.Name, s.Details = "flatMap at ALS.scala:1782", alsStack },
		func(s *model.Stage) { s.Name, s.CallSite = "map at Vendor.scala:7", "Job.scala:3" },
		func(s *model.Stage) {
			s.Name, s.QueryName, s.CallSite = poolSite, "collect at StringIndexer.scala:204", "Job.scala:3"
		},
	}
	random := rand.New(rand.NewPCG(1, 2))
	var runs []model.Execution
	inside := map[[2]int]bool{}
	for n := 1; n <= 20; n++ {
		e := chain(n, 1)
		for i := range e.Graph.Stages {
			if random.IntN(2) == 0 {
				marks[random.IntN(len(marks))](&e.Graph.Stages[i])
				inside[[2]int{n, i}] = true
			}
		}
		runs = append(runs, e)
	}
	a, offered := over(t, runs...), 0
	for i, e := range runs {
		for _, objective := range []string{checkpoint.Restart, checkpoint.Storage, checkpoint.Peak, checkpoint.Mix} {
			goal := wide()
			goal.Objective = objective
			for _, id := range persisted(advise(t, a, app(e.ApplicationID), goal)) {
				offered++
				if inside[[2]int{i + 1, int(id)}] {
					t.Errorf("%s, %s: stage %d is inside a library", e.ApplicationID, objective, id)
				}
			}
		}
	}
	if offered < len(runs) {
		t.Errorf("only %d checkpoints were offered", offered)
	}
}

func TestLibrarysInputIsTheUsers(t *testing.T) {
	fit := query(1, func(s *model.Stage) {
		s.QueryName = "rdd at ALS.scala:779"
		if s.ID > 1 {
			s.Name, s.Details, s.Query, s.QueryName, s.ShuffleWriteBytes = "flatMap at ALS.scala:1782", alsStack, -1, "", 1e6
		}
	})
	m := advise(t, over(t, fit), app("app-1"), restart())
	steps := stepsOf(m, "persist")
	if len(steps) != 1 || !strings.HasPrefix(steps[0].GetHow(), "In the DataFrame that the job passes to a library") {
		t.Errorf("steps %v", steps)
	}
	if !strings.Contains(m.GetVerdict(), "which takes 60% of the stages' time; to keep a fitted model") {
		t.Error(m.GetVerdict())
	}
	saved := &fit.Graph.Stages[3]
	saved.Name, saved.OutputBytes = "karasu step model", 1e6
	if verdict := advise(t, over(t, fit), app("app-1"), restart()).GetVerdict(); strings.Contains(verdict, "fitted model") {
		t.Errorf("the job already keeps its model: %s", verdict)
	}
}

func TestUsersCodeInAPipelineIsTheUsers(t *testing.T) {
	e := chain(1, 1)
	s := &e.Graph.Stages[1]
	s.CallSite = "Job.scala:11"
	s.Details = "org.apache.spark.rdd.RDD.map(RDD.scala:1)\nacme.Job.transform(Job.scala:11)\norg.apache.spark.ml.Pipeline.fit(Pipeline.scala:1)"
	if got := persisted(advise(t, over(t, e), app("app-1"), nil)); !slices.Equal(got, []uint32{1}) {
		t.Errorf("persist %v, want stage 1", got)
	}
}

// TestLoopNamesItsIteration makes stage 2 the place to cut.
func TestLoopNamesItsIteration(t *testing.T) {
	for _, tt := range []struct {
		name      string
		edit      func(s *model.Stage)
		iteration int
	}{
		{"aggregation after a scan with the same keys", func(s *model.Stage) { s.ShuffleKeys, s.Combined = "page", true }, 2},
		{"RDD", func(s *model.Stage) { s.Name, s.Query = "reduceByKey at rank.py:9", -1 }, 3},
		{"independent queries", func(s *model.Stage) {
			s.ShuffleKeys, s.CallSite, s.Query, s.Parents = "page", "rank.py:9", s.ID/2, nil
			if s.ID%2 == 1 {
				s.ShuffleKeys, s.Parents, s.ShuffleWriteBytes = "", []int{s.ID - 1}, 0
			}
		}, 2},
		{"no loop", func(*model.Stage) {}, 0},
	} {
		e := query(1, tt.edit)
		e.Graph.Stages[2].ShuffleWriteBytes = 1e6
		goal := restart()
		goal.Never = []string{"0", "1", "3"}
		steps := stepsOf(advise(t, over(t, e), app("app-1"), goal), "persist")
		if len(steps) != 1 {
			t.Fatalf("%s: steps %v", tt.name, steps)
		}
		inText := strings.Contains(steps[0].GetHow(), fmt.Sprintf("only in iteration %d,", tt.iteration))
		inCode := strings.HasPrefix(steps[0].GetSnippet(), fmt.Sprintf("if iteration == %d:", tt.iteration))
		if isLoop := tt.iteration > 0; inText != isLoop || inCode != isLoop {
			t.Errorf("%s: %v, want iteration %d", tt.name, steps[0], tt.iteration)
		}
	}
}

// TestAppliedAdviceIsNotRepeated: the first part of the job is a step of the generated code. Only
// the long second part may get another.
func TestAppliedAdviceIsNotRepeated(t *testing.T) {
	named := earlyWrite("mart.users")
	named.Graph.Stages[0].Name, named.Graph.Stages[1].Name = "karasu step stage-9", "karasu step stage-9"
	table := earlyWrite("spark_catalog.default.karasu_parts_f08e1a_9_20260301")
	table.Language = "sql"
	for name, tt := range map[string]struct {
		run      model.Execution
		outdated bool
	}{
		"named stages":    {named, false},
		"SQL table":       {table, false},
		"earlier release": {earlyWrite("file:/store/parts_f08e1a/run-2026-03-01/stage-9"), true},
	} {
		a, goal := over(t, tt.run), restart()
		further := advise(t, a, app("app-1"), goal)
		if steps := further.GetCode().GetSteps(); len(steps) != 1 || steps[0].GetStage() != 3 {
			t.Errorf("%s: steps %v, want only stage 3", name, steps)
		}
		goal.Never = []string{"2", "3"}
		none := advise(t, a, app("app-1"), goal)
		if none.GetWorthwhile() || none.GetCode() != nil {
			t.Errorf("%s: steps %v, want none", name, none.GetCode().GetSteps())
		}
		for _, verdict := range []string{further.GetVerdict(), none.GetVerdict()} {
			recognised := strings.HasPrefix(verdict, "the job already has checkpoint code (stage-9)")
			if !recognised || strings.Contains(verdict, "0.4.0") != tt.outdated {
				t.Errorf("%s: %s", name, verdict)
			}
		}
	}
}

func TestCheckpointIsNotCheckpointed(t *testing.T) {
	retry := query(1, func(*model.Stage) {})
	first := &retry.Graph.Stages[0]
	first.Reads, first.ShuffleWriteBytes = []string{"file:/store/nightly_f08e1a/run-1/stage-9"}, 1e6
	goal := restart()
	goal.Never = []string{"1", "2", "3"}
	if got := persisted(advise(t, over(t, retry), app("app-1"), goal)); len(got) > 0 {
		t.Errorf("persist %v, which only shuffles a checkpoint", got)
	}
}

func TestCleanupFlagIsOfferedWhereSparkHasIt(t *testing.T) {
	for version, want := range map[string]bool{"": false, "3.5.3": false, "4.0.1": false, "4.1.0-amzn-0": true, "5.0.0": true} {
		dataFrames, rdds := query(1, func(*model.Stage) {}), chain(2, 1)
		dataFrames.Version, rdds.Version = version, version
		a := over(t, dataFrames, rdds)
		offered := func(id string) bool {
			return strings.Contains(stepsOf(advise(t, a, app(id), wide()), "release")[0].GetHow(), "fileCleanup.enabled=true")
		}
		if offered("app-1") != want || offered("app-2") {
			t.Errorf("Spark %q: offered for DataFrames %t and for RDDs %t, want %t and false", version, offered("app-1"), offered("app-2"), want)
		}
	}
}
