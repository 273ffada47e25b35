package runtable_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

func TestAnImportedJobEndsAsItsSteps(t *testing.T) {
	for _, c := range []struct {
		job, step, state string
		want             model.Outcome
		lackedMemory     bool
	}{
		{"FAILED", "0", "OUT_OF_MEMORY", model.Failed, true},
		{"COMPLETED", "0", "OUT_OF_MEMORY", model.Failed, true},
		{"TIMEOUT", "0", "OUT_OF_MEMORY", model.Failed, true},
		{"FAILED", "0", "TIMEOUT", model.Timeout, false},
		{"TIMEOUT", "0", "FAILED", model.Timeout, false},
		{"COMPLETED", "0", "FAILED", model.Failed, false},
		{"COMPLETED", "0", "CANCELLED", model.OK, false},
		{"COMPLETED", "extern", "OUT_OF_MEMORY", model.OK, false},
	} {
		text := fmt.Sprintf("JobID|State|Elapsed|NNodes\n7|%s|00:10:00|2\n7.batch|COMPLETED|00:10:00|1\n7.%s|%s|00:09:00|2\n8|COMPLETED|00:06:00|4\n", c.job, c.step, c.state)
		g := readGuessing(t, text, runtable.Options{})
		if len(g.runs) != 2 || g.runs[0].Outcome != c.want || g.runs[0].LackedMemory != c.lackedMemory || g.runs[1].Outcome != model.OK {
			t.Errorf("%+v: got %+v, %v", c, g.runs, g.err)
		}
		if isFromStep := g.runs[0].Allocation.Steps == model.StepFailed; c.job == "COMPLETED" && isFromStep != (c.want != model.OK) {
			t.Errorf("%+v: a stored success would take this outcome: %t", c, isFromStep)
		}
	}
	for code, want := range map[string]bool{"0:125": true, "253:0": false, "125:0": false} {
		if r := validRuns(t, "JobID|State|Elapsed|NNodes|DerivedExitCode\n7|FAILED|00:10:00|2|"+code)[0]; r.LackedMemory != want {
			t.Errorf("%s: got %+v", code, r)
		}
	}
}

func TestAppendedCallsOfSacctAreOneTable(t *testing.T) {
	for _, call := range []string{
		"JobID|AllocCPUS|Elapsed|State\n50%d|%[1]d|00:%d:00|COMPLETED\n",
		"JobID AllocCPUS  Elapsed     State\n----- --------- -------- ---------\n50%d           %[1]d 00:%d:00 COMPLETED\n",
	} {
		text := fmt.Sprintf(call, 2, 48) + fmt.Sprintf(call, 4, 28) + fmt.Sprintf(call, 8, 18)
		if g := readGuessing(t, text, runtable.Options{}); len(g.runs) != 3 || g.err != nil {
			t.Errorf("%s: got %d runs and %v", text, len(g.runs), g.err)
		}
	}
}

func TestTheRemedyForADumpOfSacctWorks(t *testing.T) {
	for _, dump := range []string{
		"JobID|JobName|Elapsed|State\n501|md|00:48:00|COMPLETED\n502|md|00:28:00|COMPLETED\n",
		"JobID|JobName|AllocCPUS|State|ExitCode\n501|md|2|COMPLETED|0:0\n502|md|4|COMPLETED|0:0\n",
		`{"meta":{"Slurm":{"release":"22.05.8"}},"errors":[],"jobs":[{"name":"md","allocation_nodes":2,"time":{"elapsed":900}}]}`,
	} {
		refusal := fmt.Sprint(readGuessing(t, dump, runtable.Options{}).err)
		before, columns, found := strings.Cut(refusal, "--format=")
		if !found || strings.Contains(before, "COLUMN=UNIT") {
			t.Errorf("%s: got %s", dump, refusal)
			continue
		}
		// The advised export of a study of threads, all of whose jobs have one node.
		header := strings.ReplaceAll(columns, ",", "|") + "\n"
		export := header
		for _, cpus := range []int{2, 4, 8} {
			export += strings.NewReplacer("JobID", fmt.Sprint(500+cpus), "JobName", "md", "Partition", "batch", "State", "COMPLETED", "DerivedExitCode", "0:0",
				"Start", fmt.Sprintf("2026-03-0%dT16:00:00", cpus), "Elapsed", fmt.Sprintf("00:%d:00", 8+80/cpus), "NNodes", "1", "NCPUS", fmt.Sprint(cpus)).Replace(header)
		}
		if g := readGuessing(t, export, runtable.Options{}); len(g.runs) != 3 || g.runs[2].Allocation.CPUs != 8 {
			t.Errorf("%s: got %+v and %v", export, g.runs, g.err)
		}
	}
}

func TestAKilledStepIsNoSeriesOfItsOwn(t *testing.T) {
	g := readGuessing(t, `JobID|State|Elapsed|NNodes|DerivedExitCode
1|COMPLETED|00:40:00|2|0:0
2|COMPLETED|00:22:00|4|0:0
3|COMPLETED|00:13:00|8|0:0
4|COMPLETED|00:01:00|2|0:125
5|COMPLETED|00:01:00|4|0:125`, runtable.Options{})
	if len(g.runs) != 5 || len(g.held) > 0 {
		t.Errorf("got %d runs, and these notes: %s", len(g.runs), g.notes)
	}
}

func TestAKilledStepIsNoSuccessUnlessItWasAMonitorOrAServer(t *testing.T) {
	const job = "JobID|State|ExitCode|Start|Elapsed|NNodes\n7|COMPLETED|0:0|2026-03-01T10:00:00|00:10:00|2\n"
	step := func(state, exitCode, elapsed string) string {
		return fmt.Sprintf("7.0|%s|%s|2026-03-01T10:00:00|00:%s|2\n", state, exitCode, elapsed)
	}
	for name, c := range map[string]struct {
		steps string
		want  model.StepEnding
	}{
		"a killed program":       {step("CANCELLED", "0:9", "09:50"), model.StepFailed},
		"a segmentation fault":   {step("CANCELLED", "0:11", "10:00"), model.StepFailed},
		"no exit code":           {step("CANCELLED", "", "04:00"), model.StepFailed},
		"a short step":           {step("CANCELLED", "0:9", "01:00") + step("COMPLETED", "0:0", "08:00"), model.StepFailed},
		"a monitor":              {step("CANCELLED", "0:9", "09:50") + step("COMPLETED", "0:0", "09:40"), model.StepExcused},
		"a cancelled server":     {step("CANCELLED by 1000", "0:9", "09:00"), model.StepExcused},
		"a server that is left":  {step("CANCELLED", "0:9", "10:03"), model.StepExcused},
		"a terminated server":    {step("CANCELLED", "0:15", "10:00"), model.StepExcused},
		"an exit with 143":       {step("FAILED", "143:0", "10:00"), model.StepExcused},
		"an early exit with 143": {step("FAILED", "143:0", "04:00"), model.StepFailed},
		"the exit code 0":        {step("CANCELLED", "0:0", "04:00"), model.StepFailed},
		"no killed step":         {step("COMPLETED", "0:0", "09:50"), 0},
	} {
		if r := validRuns(t, job+c.steps)[0]; r.Allocation.Steps != c.want || (r.Outcome == model.Failed) != (c.want == model.StepFailed) {
			t.Errorf("%s: got %s with %s", name, r.Outcome, r.Allocation)
		}
	}
}

func TestPartsOfAJobAreNoRuns(t *testing.T) {
	if runs := validRuns(t, "JobID|State|Elapsed|NNodes\n200+0|COMPLETED|00:10:00|6\n200+1|COMPLETED|00:10:00|2\n200+1.0|COMPLETED|00:10:00|2\n202|COMPLETED|00:09:00|4\n"); len(runs) != 1 {
		t.Errorf("the components of a job are runs: %+v", runs)
	}
	const cut = "JobID          NNodes    Elapsed\n------------ -------- ----------\n31004201_12         2   00:10:00\n31004201_12+        1   00:10:00\n"
	if g := readGuessing(t, cut, runtable.Options{}); !strings.Contains(fmt.Sprint(g.err), "only the start of its JobID") {
		t.Errorf("a step whose ID is cut gives %+v and %v", g.runs, g.err)
	}
}

func TestEachCommandOfAScanIsOneJob(t *testing.T) {
	var results []string
	for _, threads := range []int{1, 2, 4, 8} {
		for name, seconds := range map[string]int{"new": 5 + 100/threads, "old": 120 + 280/threads} {
			results = append(results, fmt.Sprintf(`{"command": "./%s -t %d -r 4", "mean": %d.5, "parameters": {"threads": "%[2]d"}}`, name, threads, seconds))
		}
	}
	runs := map[string]int{}
	g := readGuessing(t, `{"results": [`+strings.Join(results, ",")+"]}", runtable.Options{Defaults: map[string]string{"job": "scan"}})
	for _, r := range g.runs {
		runs[r.Workload.Job]++
	}
	if len(runs) != 2 || runs["scan-command-./new_-t_n_-r_4"] != 4 {
		t.Errorf("got the jobs %v and the error %v", runs, g.err)
	}
}
