package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestASingleProcessNeverGetsASecondNodeOrTask(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ request, search, target string }{
		"threads":         {"--ntasks=1 --cpus-per-task=4", "", ""},
		"late":            {"--ntasks=1", "", " --target 30m"},
		"gpu":             {"--partition=gpu --gres=gpu:1", "", " --target 30m"},
		"searched serial": {"--ntasks=1", "search run --job md --algorithm flow", " --target 30m"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --nodes=1 "+c.request+"\necho 2400 >$ELAPSED")
			if c.search != "" {
				w.line(c.search + submitMD)
				w.submitted()
			}
			for range 5 {
				w.line("run --job md" + c.target + submitMD)
			}
			if name == "threads" { // its runs so far count nodes
				w.types("search run --job md --efficiency 70%"+submitMD, "", 0, "a size counts cores")
			}
			for _, job := range w.submitted() {
				if !strings.HasPrefix(job, "nodes=1 tasks=1 ") {
					t.Errorf("a job had %s", job)
				}
			}
		})
	}
}

func TestASearchForTheLowestCostRanksByTheBill(t *testing.T) {
	t.Parallel()
	j := &threadedJob{tariff: tariffs[2], serial: 2000, parallel: 10000, mib: 8192, minutes: 600, maxMinutes: 9999}
	j.install(t)
	j.types("search run --job md --algorithm flow"+submitMD, "", 0, "Result: 4x")
	for range 4 {
		if cores, _, _ := j.produce(); cores != 4 {
			t.Errorf("production got %d cores, although its memory pays for 4", cores)
		}
	}
	j.types("search run --job cores --algorithm flow --solo --objective core-hours"+submitMD, "", 0, "Result: 1x", "Slurm would bill")
	j.types("analyze --job cores", "", 0, "since production does not get 1x")

	claimsSaving := regexp.MustCompile(`would (save|be cheaper|be optimal)`)
	for _, command := range []string{"analyze", "recommend", "tune status"} {
		if out := j.line(command + " --job md"); claimsSaving.MatchString(out) {
			t.Errorf("karasu %s claims a saving for a dearer size:\n%s", command, out)
		}
	}
	j.askFor(1024)
	j.types(optionsOfMD, "", 0, "another size may now be billed less")
}

func TestAJobThatOutgrowsItsScriptsMemoryKeepsItsResult(t *testing.T) {
	t.Parallel()
	j := &threadedJob{tariff: tariffs[0], serial: 1200, parallel: 10000, peakMiB: 1500, mib: 1024, minutes: 600, maxMinutes: 9999}
	j.install(t)
	j.types(studyOfMD+submitMD, "", 0, "Result: 4x")
	j.setInput(100)
	j.types(productionOfMD, "", 1, "returns to 8x", "--mem=2G")
	j.askFor(2048)
	for _, want := range []int{ownCores, 4, 4} {
		announced := j.agreedSize()
		if cores, _, isLost := j.produce(); cores != want || announced != want || isLost {
			t.Errorf("the run got %d cores after %d were announced, want %d; lost: %v", cores, announced, want, isLost)
		}
	}
}

func TestASerialJobGetsAdviceOnItsRequest(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --time=1440\necho 2400 >$ELAPSED")
	w.line(productionOfMD)
	w.types("recommend --job md", "", 0, "40m of its 24h", "--time=110")
	if options := w.line(optionsOfMD); options != "" {
		t.Errorf("the job gets %s", options)
	}
}

func TestATaskOfAnArrayIsMeasuredButKeepsItsSize(t *testing.T) {
	t.Parallel()
	const task = " -- sbatch --wait --array=7 md.sh"
	j := &threadedJob{tariff: tariffs[0], serial: 1200, parallel: 10000, mib: 1024, minutes: 600, maxMinutes: 9999}
	j.install(t)
	j.types(studyOfMD+task, "", 0, "Result: 4x")
	j.submitted()
	j.types("run --job md"+task, "", 0, "run succeeded", "--time=")
	if jobs := j.submitted(); len(jobs) != 1 || !strings.Contains(jobs[0], "threads=8 ") {
		t.Errorf("the task was submitted as %q", jobs)
	}
}

func TestAllCommandsLeaveASizeThatLostARun(t *testing.T) {
	t.Parallel()
	const (
		search  = "search run --job md --infrastructure aws-ec2 --framework mpi --algorithm flow --machine-types m5.xlarge --nodes 1,2,4,8,16 "
		command = " --no-detached -- sh md.sh {nodes}"
		works   = "echo $((400 + 3200 / $1)) >$KARASU_RUNTIME_FILE"
	)
	for name, c := range map[string]struct {
		script, flags string
		losesRun      bool
		want          int
	}{
		"study":       {works, "--efficiency 70% --baseline 16xm5.xlarge", true, 16},
		"search":      {works, "--target 25m --baseline 16xm5.xlarge", true, 16},
		"no baseline": {works, "--target 25m --min-runs 5", true, 16},
		"doubt":       {"echo $(($1 < 4 ? 5 : 3600)) >$KARASU_RUNTIME_FILE", "--efficiency 70% --baseline 16xm5.xlarge", false, 16},
		"undecided":   {works, "--efficiency 70% --baseline 16xm5.xlarge --max-runs 1", false, 16},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkplace(t, newLocalHome(t, "uni", ""), c.script)
			writeFile(t, w.folder, "cluster.json", `{"spark_version": "15.4.x-scala2.12", "node_type_id": "m5.xlarge", "num_workers": 3}`)
			w.line(search + c.flags + command)
			outlets := map[string]string{
				"run --job md --dry-run" + command:                                 `md.sh (\d+)`,
				"recommend --job md --format env":                                  `KARASU_NODES=(\d+)`,
				"recommend --job md --format databricks --definition cluster.json": `"num_workers": (\d+)`,
				"analyze --job md":                                                 `for production is (\d+)x`,
			}
			if name == "doubt" { // a definition states the job's own size, so it stays as it is
				const resize = "recommend --job md --format databricks --definition cluster.json"
				delete(outlets, resize)
				w.types(resize, "", 0, `"num_workers": 3`)
			}
			if c.losesRun {
				writeFile(t, w.folder, "md.sh", "exit 1")
				w.types("run --job md"+command, "", 1, "md on 4x")
				outlets["recommend --job md --json"], outlets["recommend --job md"] = `"scale_out":\s*(\d+)`, `^Use (\d+)x`
				outlets["tune status --job md"] = `next run on (\d+)x`
			}
			for line, pattern := range outlets {
				if out := w.line(line); firstNumber(pattern, out) != c.want {
					t.Errorf("karasu %s does not name the size %d:\n%.900s", line, c.want, out)
				}
			}
		})
	}
}

func TestTheStatusNamesTheSizeOfANewVersionBeforeItsFirstRun(t *testing.T) {
	t.Parallel()
	const command = " --no-detached -- sh md.sh {nodes}"
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "echo $((400 + 3200 / $1)) >$KARASU_RUNTIME_FILE")
	w.line(cloudStudy + command)
	w.types("run --job md"+command, "", 0, "md on 4x")
	w.line("jobs set md --new-version")
	writeFile(t, w.folder, "md.sh", "echo $((60 + 2400 / $1)) >$KARASU_RUNTIME_FILE")
	w.line(cloudStudy + command)
	w.types("tune status --job md", "", 0, "next run on 16x")
	w.types("tune status", "", 0, "16xc5")
	w.types("run --job md"+command, "", 0, "md on 16x")
}

func TestACrashIsJudgedByTheCurve(t *testing.T) {
	t.Parallel()
	const (
		study   = "search run --job md --algorithm flow --efficiency 60% --unit task --nodes "
		seconds = "n=$SLURM_NTASKS; seconds=$((1100 + 8900 / n))\n"
	)
	for name, c := range map[string]struct {
		script, sizes string
		want          int
	}{
		"silent crash":      {"#SBATCH --ntasks=2\n" + seconds + "echo $((n < 8 ? seconds : 500)) >$ELAPSED", "1,2,4,8 --min-runs 4", 2},
		"truly superlinear": {"#SBATCH --ntasks=2\n" + seconds + "echo $((n < 8 ? seconds : 7760 / n)) >$ELAPSED", "1,2,4,8,16 --min-runs 5", 16},
		"harmless error":    {"#SBATCH --ntasks=8\n" + seconds + "((n == 1)) || echo 'OSError: [Errno 16] busy'; echo $seconds >$ELAPSED", "1,2,4,8", 4},
		"late crash":        {"#SBATCH --ntasks=8\n" + seconds + "((n != 4)) || echo 'OSError: [Errno 16] busy'; echo $seconds >$ELAPSED", "1,2,4,8", 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := &threadedJob{maxMinutes: 9999}
			j.install(t)
			writeFile(t, j.folder, "md.sh", "#!/bin/bash\n"+c.script)
			t.Log(j.types(study+c.sizes+submitMD, "", 0))
			for range 2 {
				j.types(productionOfMD, "", 0, fmt.Sprintf("md on %dx", c.want), "run succeeded")
			}
		})
	}
}

func TestAChainKeepsItsResultAtItsTimeLimit(t *testing.T) {
	t.Parallel()
	j := &threadedJob{tariff: tariffs[0], serial: 1200, parallel: 10000, mib: 1024, minutes: 30, maxMinutes: 9999}
	j.install(t)
	writeFile(t, j.folder, "md.sh", "#!/bin/bash\n"+j.script()+"\nfalse && scontrol requeue 7\n")
	j.types(studyOfMD+submitMD, "", 0, "Result: 4x")
	j.setInput(100)
	for range 4 {
		j.types(productionOfMD, "", 1, "md on 4x")
	}
}

func TestASizeThatRanOutOfMemoryTwiceIsNotRecommended(t *testing.T) {
	t.Parallel()
	p := startHome(t, "uni")
	table := "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s,state,start\n"
	for day, run := range []string{"4,5000,COMPLETED", "8,2700,COMPLETED", "8,300,OUT_OF_MEMORY", "8,280,OUT_OF_MEMORY"} {
		table += fmt.Sprintf("aws-ec2,mpi,wave,wave,m5.xlarge,%s,2026-12-2%dT06:00:00Z\n", run, day)
	}
	p.importTable(table)
	p.types("recommend --job wave --target 3400 --nodes 4,8,16,32 --machine-types m5.xlarge --format env", "", 0, "KARASU_NODES=16\n")
}

// Release 0.11.0 shrank a job's memory with its size after whole trials.
func TestReleasedShrunkJobIsBilledNoMore(t *testing.T) {
	withRelease(t, "0.11.0", func(t *testing.T, _ release, released *organisation) {
		j := &threadedJob{tariff: tariffs[2], serial: 1200, parallel: 10000, mib: 16384, asksPerCPU: true, minutes: 600, maxMinutes: 9999}
		j.install(t)
		j.stop()
		j.home, j.program = released.home, released.program
		j.start()
		j.line(studyOfMD + submitMD)
		_, before, _ := j.produce()
		j.upgrade()
		for range 2 {
			if cores, after, _ := j.produce(); after != before || cores != 4 {
				t.Errorf("the job has %d cores and %.2f of its own bill, and had %.2f", cores, after, before)
			}
			j.line(studyOfMD + submitMD)
		}
	})
}
