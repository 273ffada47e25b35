package slurm

import (
	"strings"
	"testing"
)

func TestWhichStepsFailAJob(t *testing.T) {
	const (
		early, atEnd, later = "2026-01-02T03:00:02", "2026-01-02T03:01:00", "2026-01-02T03:01:30"
		solver              = "7.1|00:00:58|8|1|0:0|||COMPLETED|" + atEnd
	)
	for name, c := range map[string]struct {
		steps         []string
		derived, want int
	}{
		"a killed monitor":                {[]string{"7.0|00:01:00|1|1|0:9|||CANCELLED|" + atEnd, solver}, 137, 0},
		"a step that is killed early":     {[]string{"7.0|00:00:02|8|1|0:9|||CANCELLED|" + early, solver}, 137, 137},
		"a failed monitor":                {[]string{"7.0|00:01:00|1|1|1:0|||FAILED|" + atEnd, solver}, 1, 1},
		"a server that ends with a job":   {[]string{"7.0|00:01:00|4|4|0:15|||CANCELLED|" + atEnd}, 143, 0},
		"a server that ignores SIGTERM":   {[]string{"7.0|00:01:30|4|4|0:9|||CANCELLED|" + later}, 137, 0},
		"a server that its script stops":  {[]string{"7.0|00:00:59|4|4|0:9|||CANCELLED by 1000|" + atEnd}, 137, 0},
		"a killed program":                {[]string{"7.0|00:01:00|4|4|0:9|||CANCELLED|" + atEnd}, 137, 137},
		"a kill without an exit code":     {[]string{"7.0|00:01:00|4|4||||CANCELLED|" + atEnd}, 0, 137},
		"a monitor without one":           {[]string{"7.0|00:01:00|1|1||||CANCELLED|" + atEnd, solver}, 0, 0},
		"a server without one":            {[]string{"7.0|00:01:30|4|4||||CANCELLED|" + later}, 0, 0},
		"a terminated server without one": {[]string{"7.0|00:01:00|4|4||||CANCELLED|" + atEnd}, 143, 0},
		"a program terminated early":      {[]string{"7.0|00:00:02|4|4|0:15|||CANCELLED|" + early}, 143, 143},
		"a crash under the step manager":  {[]string{"7.0|00:01:00|4|4|3:0|||FAILED|" + later}, 0, 3},
		"a monitor that exits with 137":   {[]string{"7.0|00:01:00|1|1|137:0|||FAILED|" + atEnd, solver}, 137, 0},
		"a server that exits with 143":    {[]string{"7.0|00:01:00|4|4|143:0|||FAILED|" + atEnd}, 143, 0},
		"a program that exits with 137":   {[]string{"7.0|00:01:00|4|4|137:0|||FAILED|" + atEnd}, 137, 137},
		"a server that exits cleanly":     {[]string{"7.0|00:01:00|4|4|0:0|||CANCELLED|" + atEnd}, 0, 0},
		"a kill with the exit code 0":     {[]string{"7.0|00:00:02|4|4|0:0|||CANCELLED|" + early}, 0, 137},
		"SIGTERM at an unknown time":      {[]string{"7.0|00:01:00|4|4|0:15|||CANCELLED|Unknown"}, 143, 143},
		"a server without a known end":    {[]string{"7.0|00:01:30|4|4|0:9|||CANCELLED|Unknown"}, 137, 0},
		"a crash without accounting":      {nil, 3, 3},
		"a server without accounting":     {nil, 143, 0},
	} {
		var r Record
		job := []string{"7|00:01:00||1|0:0|||COMPLETED|" + atEnd, "7.batch|00:01:00|1|1|0:0|||COMPLETED|" + atEnd}
		var lines []string
		for _, line := range append(job, c.steps...) {
			lines = append(lines, line+"|||")
		}
		r.addSteps(parseSteps(lines), Status{ElapsedSeconds: 60, StepExitCode: c.derived})
		if hasSolver := len(c.steps) == 2; r.FailedStepCode != c.want || hasSolver != (r.Tasks == 8) {
			t.Errorf("%s: got %+v, want the exit code %d", name, r, c.want)
		}
	}
}

func TestTheKillsOfAStandInCountAsCompleted(t *testing.T) {
	var r Record
	steps := parseSteps([]string{"7|00:01:00||1|0:0|||COMPLETED||||", "7.0|00:00:58|8|1|0:9|||CANCELLED||||"})
	forgiveKills(steps)
	if r.addSteps(steps, Status{ElapsedSeconds: 60}); r.FailedStepCode != 0 || r.Tasks != 8 {
		t.Errorf("got %+v", r)
	}
}

func TestARequeueIsFoundInAccounting(t *testing.T) {
	for attempts, want := range map[string]bool{"COMPLETED": false, "REQUEUED COMPLETED": true, "FAILED COMPLETED": false} {
		job := Job{Client: answering(t, map[string]string{"sacct": `printf '%s\n' ` + attempts}), ID: "7"}
		if got := job.wasRequeued(t.Context(), nil); got != want {
			t.Errorf("%s: got %t", attempts, got)
		}
	}
}

func TestUsageCountsEachStepOnce(t *testing.T) {
	var r Record
	r.addSteps(parseSteps([]string{
		"7|02:00:00||1|0:0|1-00:01:02||COMPLETED||||",
		"7.batch|02:00:00|1|1|0:0|01:02.345|cpu=00:01:02,gres/gpumem=0,gres/gpuutil=0|COMPLETED||||",
		"7.0|01:58:00|1|1|0:0|1-00:00:00|cpu=1-00:00:00,fs/disk=17,gres/gpumem=9G,gres/gpuutil=350,mem=12K|COMPLETED||||",
	}), Status{ElapsedSeconds: 7200})
	if r.CPUSeconds != 86462 || r.BusyGPUs != 3.5 || r.Tasks != 1 {
		t.Errorf("got %+v", r)
	}
}

func TestTheUtilisationOfAMDsGPUsIsUnrecorded(t *testing.T) {
	for model, want := range map[string]float64{"": 0.9, "a100": 0.9, "minimal_1g.10gb": 0.9, "mi250x": 0, "amd_mi355x": 0, "MI50": 0, "v520": 0} {
		r := Record{GPUModel: model}
		r.addSteps(parseSteps([]string{"7.0|01:58:00|1|1|0:0|01:00|gres/gpuutil=90|COMPLETED||||"}), Status{ElapsedSeconds: 7200})
		if r.BusyGPUs != want {
			t.Errorf("%q: %g GPUs are busy, want %g", model, r.BusyGPUs, want)
		}
	}
}

func TestANodesPeakIsTheSumOfItsSteps(t *testing.T) {
	for nodes, want := range map[string]int{"n1 n2 n3": 210, "n2 n2 n3": 400, "n[1-2] n[2-3] n4": 400, "n1 ? n3": 610} {
		lines := []string{"7|00:01:00||4|0:0|||COMPLETED||||n[1-4]", "7.batch|00:01:00|1|1|0:0||mem=10M|COMPLETED|||10M|n1"}
		for list := range strings.FieldsSeq(nodes) {
			lines = append(lines, "7.0|00:01:00|1|1|0:0||mem=200M|COMPLETED|||200M|"+list)
		}
		if got := peakMiB(parseSteps(lines)); got != want {
			t.Errorf("steps on %s: got %d MiB, want %d", nodes, got, want)
		}
	}
}

func TestAKillForMemoryIsSeenWithoutAccounting(t *testing.T) {
	for code, want := range map[string]bool{"0:125": true, "253": true, "253:0": false, "64768": false, "0:9": false} {
		status, _ := parseStatus("FAILED|01:00|1|batch|n1|1:0|None|" + code + "|cpu=1|normal|lab|")
		var r Record
		if r.addSteps(nil, status); r.StepLackedMemory != want {
			t.Errorf("%s: got %+v", code, r)
		}
	}
}
