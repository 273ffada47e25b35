package e2e

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// solver is a program that sleeps through its steps. Its argument is a step's seconds on the script's size n, which may depend
// on the step. It gives its log the time at which each step was due, so that a busy machine does not change its speed.
const solver = `import os, sys, time
n, due = int(os.environ.get("N", os.environ["SLURM_JOB_NUM_NODES"])), time.time() + 1
if os.environ.get("SLURM_PROCID", "0") != "0":
    time.sleep(600)
for step in range(1, 100000):
    due += eval(sys.argv[1])
    time.sleep(max(0, due - time.time()))
    with open("md.log", "a") as log:
        log.write(f"step {step}\n")
    os.utime("md.log", (due, due))
`

const (
	// amdahl has an efficiency of 93, 81, 71 and 64% on 2, 4, 6 and 8 nodes. On 4 nodes, a step takes 0.124 s.
	amdahl     = "python3 solver.py '0.4 * (0.08 + 0.92 / n)'"
	shortTrial = `--trial-time 10s --progress step.(\d+) `
	shortStudy = shortTrial + "--efficiency 75% "
	threeSizes = "--nodes 1,4,8 --min-runs 3 --parallel 3 "
)

// shortScript writes md.sh and the solver, and returns a check that the folder has not changed and that no copy is left.
func (u *slurmUser) shortScript(lines ...string) (isUntouched func()) {
	u.slurm.must("chmod", "a+r", writeFile(u.t, u.dir, "solver.py", solver))
	u.slurm.must("chmod", "a+rwx", filepath.Dir(u.dir))
	u.script(lines...)
	content := func() string {
		return u.slurm.must("sh", "-c", `cd "$0" && find . -printf '%p %y %m %l\n' | sort && find . -type f -exec sha256sum {} + | sort`, u.dir)
	}
	before := content()
	return func() {
		u.t.Helper()
		if after := content(); after != before {
			u.t.Errorf("the folder has changed from\n%s\nto\n%s", before, after)
		}
		copies, _ := filepath.Glob(u.dir + ".karasu-*")
		snapshots, _ := filepath.Glob(u.dir + ".karasu/snapshot*")
		if len(copies)+len(snapshots) > 0 {
			u.t.Errorf("left behind: %s %s", copies, snapshots)
		}
	}
}

// TestSlurmShortTrials runs studies of jobs that would take days, as users without privileges.
func TestSlurmShortTrials(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "short", 8, "MinJobAge=600\nPartitionName=hour MaxTime=60", true)
	c.unprivileged = true
	c.user("life", testShortStudyIntoProduction)
	c.user("day", testCostOfADayLongJob)
	c.user("target", func(_ *testing.T, u *slurmUser) {
		u.shortScript(wholeNodes, amdahl)
		u.search(shortStudy + threeSizes + "-- sbatch md.sh").ends(0)
		u.search("--work 30000 --target 50m -- sbatch md.sh").ends(0, "over 3 sizes", "Result: 8xbatch, 39m", "in 3 trials")
		rows := u.slurm.must("sacct", "-aXP", "--name="+u.name, "--format=JobID,JobName,Partition,State,Start,Elapsed,NNodes,NCPUS,DerivedExitCode")
		if strings.Count(rows, "|CANCELLED") != 3 {
			u.t.Errorf("an import would take the trials for whole runs:\n%s", rows)
		}
		u.begin("run --job md --dry-run -- sbatch md.sh").ends(0, "md on 8xbatch")
		if fleet := u.must("analyze"); strings.Contains(fleet, "Spend") {
			u.t.Errorf("extrapolated runtimes count as spend:\n%s", fleet)
		}
	})
	c.user("time-limit", testShrunkJobFinishes)
	c.user("longest-limit", func(_ *testing.T, u *slurmUser) {
		u.shortScript(wholeNodes+" --nodes=8 --partition=hour", amdahl)
		u.search(shortStudy+threeSizes+"-- sbatch md.sh").ends(0, "Result: 4xhour", "To run the job on 8xhour")
		u.getsNodes(8, "longest time limit, 1h")
		u.search("--work 900000 -- sbatch md.sh").ends(0, "sbatch --nodes 4 --mem-per-cpu 100M md.sh") // it always runs to its limit
		u.getsNodes(4)
	})
	c.user("hidden-crash", func(_ *testing.T, u *slurmUser) {
		u.shortScript(wholeNodes+" --nodes=2", "if [ $SLURM_NNODES = 1 ]; then sleep 2; echo ERROR: out of memory; exit 1; else "+amdahl+"; fi | tee log")
		u.search(shortStudy+"--nodes 1,2 -- sbatch md.sh").ends(0, "the job printed: ERROR: out of memory", "Result: 2xbatch")
	})
	c.user("terminal", func(_ *testing.T, u *slurmUser) { // tqdm draws nothing on a terminal without rows
		u.shortScript("srun python3 solver.py '0.2 if not os.isatty(1) or os.get_terminal_size().lines else 600'")
		u.search(shortTrial+"--nodes 1 -- sbatch md.sh").ends(0, "seconds per step")
	})
	c.user("pattern", testCorrectedPattern)
	c.user("interrupts", testInterruptedShortTrials)
	c.user("drift", func(t *testing.T, u *slurmUser) {
		// One node never gets beyond the slow steps, and the larger sizes pass them while they warm up. Each trial
		// thus has one speed, however late a busy machine starts the solver.
		isUntouched := u.shortScript(wholeNodes, "python3 solver.py '(0.2 if step <= 50 else 0.17) / n'")
		u.search(shortStudy+"--nodes 1,4,8 --min-runs 3 -- sbatch md.sh").ends(0, "on the same steps", "speed changes as it runs", "8xbatch, ok")
		if records := u.status().OwnRecords; records > 0 {
			t.Errorf("the study published %d records", records)
		}
		isUntouched()
	})
	c.user("cores", func(_ *testing.T, u *slurmUser) { // it has a time limit of its own
		isUntouched := u.shortScript("#SBATCH -c2 --export=NONE", "export N=$SLURM_CPUS_PER_TASK", "timeout 8 "+amdahl, "echo done")
		u.search(shortStudy+threeSizes+"--unit core -- sbatch md.sh").ends(0, "Result: 4xbatch-1cpu,", "efficiency of 81%")
		isUntouched()
	})
	c.user("gpus", func(_ *testing.T, u *slurmUser) {
		u.shortScript("#SBATCH -p gpu --gres=gpu:1 --ntasks=1", "export N=$SLURM_GPUS_ON_NODE", amdahl)
		u.search(shortStudy+"-- sbatch md.sh").ends(0, "Result: 2xgpu-1cpu-1gpu,", "efficiency of 93%")
	})
	c.user("fixed", func(_ *testing.T, u *slurmUser) {
		u.shortScript(wholeNodes, "N=1 srun -N1 -n2 "+amdahl)
		u.search(shortStudy+"-- sbatch md.sh").ends(0, "longest step has 2 tasks on any size")
	})
	c.user("stages", func(_ *testing.T, u *slurmUser) {
		u.shortScript(wholeNodes, "test $SLURM_NNODES = 1 || { mkdir run; cp solver.py run; cd run; }", amdahl)
		u.search(shortStudy+threeSizes+"-- sbatch md.sh").ends(0, "measured different stages", "but it is in doubt")
	})
	c.user("hang", func(_ *testing.T, u *slurmUser) {
		u.shortScript(wholeNodes, "python3 solver.py '600 if n == 4 and step > 30 else 0.4 * (0.08 + 0.92 / n)'")
		u.search(shortStudy+"--nodes 1,2,4 --min-runs 3 --parallel 3 -- sbatch md.sh").ends(0, "its progress stopped", "Result: 2xbatch,")
		u.begin("recommend --job md --format sbatch").ends(0, "--nodes=2 ")
	})
	c.user("crash", func(_ *testing.T, u *slurmUser) {
		isUntouched := u.shortScript(wholeNodes+" --nodes=1", "echo no such input >&2; exit 3")
		u.search(shortStudy+"-- sbatch md.sh").ends(1, "exit code 3", "the job printed: no such input", "see "+u.dir+".karasu/size-1-")
		u.slurm.must("grep", "-r", "no such input", "--include=*.err", u.dir+".karasu")
		isUntouched()
	})
}

// testShrunkJobFinishes has a job that takes 43 seconds on its own 8 nodes, and 68 on the best 4.
func testShrunkJobFinishes(t *testing.T, u *slurmUser) {
	u.shortScript(wholeNodes+" --nodes=8 --time=1", "python3 solver.py '0.4 * (0.08 + 0.92 / n) if step <= 550 else sys.exit()'")
	u.search(shortStudy+threeSizes+"-- sbatch md.sh").ends(0, "--time 2", "own size, 8xbatch, the best one takes 1.59 times as long")
	u.getsNodes(4, "--time=2")
	u.search("--work 550 -- sbatch md.sh").ends(0, "Result: 4xbatch, 1m8s")
	u.printsFormat("sbatch", "--nodes=4 --partition=batch --time=2 --mem-per-cpu=100M")
	u.begin("run --job md --dry-run -- sbatch --time=1 md.sh").ends(0, "md on 8xbatch")
	u.begin("run --job md -- sbatch md.sh").ends(0, "md on 4xbatch")
	jobs := u.slurm.ended(u.name)
	if got := u.slurm.must("squeue", "-h", "--states=all", "-j", jobs[len(jobs)-1].id, "-o", "%T %l"); got != "COMPLETED 2:00" {
		t.Errorf("production's state and limit are %s", got)
	}
	u.getsNodes(4, "--time=2")
}

func testShortStudyIntoProduction(t *testing.T, u *slurmUser) {
	isUntouched := u.shortScript(wholeNodes+" --nodes=2 --time=24:00:00", `test "$1" = quick && exec sleep 3`, "srun "+amdahl)
	u.search(shortTrial+"--target 1h -- sbatch md.sh").ends(2, "need --work")
	// The power of ten depends on which of the parallel trials ends first.
	u.search(shortStudy+threeSizes+"-- sbatch md.sh").ends(0, "a trial can take 10s", "Result: 4xbatch,", "0,000 steps", "efficiency of 81%", "ready for peers")
	isUntouched()
	u.begin("search status --job md --svg "+u.dir+".svg").ends(0, "for a fixed number of steps")
	u.begin("recommend --job md --target 1h").ends(2, "with --work")
	u.begin("predict --job md").ends(0, "for a fixed number of steps")
	u.begin("analyze --job md --target 10h").ends(0, "Keep as is", "no target applies")
	if preview := u.must("share", "preview", "--json"); !strings.Contains(preview, `"log_runtime"`) || strings.Contains(preview, `"absolute": true`) {
		t.Errorf("peers must get relative runtimes:\n%s", preview)
	}

	for range 4 {
		u.begin("run --job md -- sbatch md.sh quick").ends(0, "md on 4xbatch")
		u.begin("recommend --job md --format sbatch").ends(0, "--nodes=4 --partition=batch", "81%")
	}
	var list struct {
		Runs []struct {
			Trial    bool
			Workload struct{ Dataset string }
		}
	}
	u.query(&list, "runs", "list")
	for _, r := range list.Runs {
		if isPerStep := r.Workload.Dataset != ""; isPerStep != r.Trial {
			t.Errorf("production and trials are mixed: %+v", list.Runs)
		}
	}

	// The same trials give the runtime of a real run, and a command without the flags makes no whole trial.
	u.search("--work 30000 -- sbatch md.sh").ends(0, "Result: 4xbatch, 1h2m", "in 3 trials")
	u.search("-- sbatch md.sh").ends(0, "extrapolated to 30,000 steps")
	u.search("--trial-time 20s -- sbatch md.sh").ends(2, "trials took 10s")
	u.search("--restart -- sbatch md.sh").ends(1, "in the real folder")
	if jobs := u.slurm.ended(u.name); len(jobs) != 3+4 {
		t.Errorf("want three trials and four production runs: %+v", jobs)
	}
}

// testCostOfADayLongJob has a clock that is 90 times as fast, so that 10 seconds stand for 15 minutes, and 7,742 steps for a day on 4 nodes.
func testCostOfADayLongJob(t *testing.T, u *slurmUser) {
	u.shortScript(wholeNodes+" --nodes=4", amdahl)
	out := u.search("--json " + shortStudy + "--work 7742 -- sbatch md.sh").ends(0)
	var result struct {
		Best       string
		Trials     int
		BestCost   float64 `json:"best_cost"`
		SearchCost float64 `json:"search_cost"`
	}
	_, object, _ := strings.Cut(out, "\n{")
	if err := json.Unmarshal([]byte("{"+object), &result); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	charged := 0.0
	for _, job := range u.slurm.ended(u.name) {
		charged += 64 * float64(job.nodes) * job.seconds / 3600
	}
	if day := 4 * 64 * 960.0 / 3600; result.Best != "4xbatch" || math.Abs(result.BestCost/day-1) > 0.05 || math.Abs(result.SearchCost-charged) > 1e-6 {
		t.Errorf("got %+v, want 4 nodes at %.1f core hours, and a cost of %.2f:\n%s", result, day, charged, out)
	}
	t.Logf("%d trials cost %.1f%% of one run on the best size", result.Trials, 100*result.SearchCost/result.BestCost)
}

func testCorrectedPattern(_ *testing.T, u *slurmUser) {
	isUntouched := u.shortScript(wholeNodes, amdahl)
	u.search("--trial-time 10s -- sbatch --export=ALL,CASE="+filepath.Dir(u.dir)+" md.sh").ends(1, "variable: CASE=")
	u.search("--trial-time 10s -- srun true").ends(2, "sbatch")
	u.search("--trial-time 10s --nodes 4 -- sbatch md.sh").ends(1, "no progress was found", "--progress")
	u.search(`--progress (step).\d+ -- sbatch md.sh`).ends(1, `matched "step", which is no number`)
	u.hasJobs("CANCELLED")
	u.search(`--progress step.(\d+) -- sbatch md.sh`).ends(0, "Result: 4xbatch,", "in 1 trial")
	u.hasJobs("CANCELLED")
	isUntouched()
}

func testInterruptedShortTrials(t *testing.T, u *slurmUser) {
	isUntouched := u.shortScript(wholeNodes, fmt.Sprintf("trap 'echo x >../%s/state' EXIT TERM", filepath.Base(u.dir)), "srun "+amdahl+" & wait")
	search := func(flags string) *background { return u.search(shortStudy + "--yes --nodes 4 " + flags + " md.sh") }
	running := search("--trial-time 100s -- sbatch").awaits("is running")
	u.slurm.await("sh", "-c", `test -e "$0".karasu-*/md.log`, u.dir)
	running.signal(syscall.SIGINT).ends(130)
	search("-- sbatch --begin=now+600").awaits("is pending").signal(syscall.SIGINT).ends(130)
	isUntouched()

	// The job is measured while none of Karasu's processes is left.
	queued := search("-- sbatch --begin=now+8").awaits("is pending")
	queued.signalSupervisor(syscall.SIGTERM)
	queued.signal(syscall.SIGTERM)
	time.Sleep(200 * time.Millisecond) // so that the signals arrive in this order
	queued.signal(syscall.SIGHUP).ends(129, "stays with Slurm")
	if !slowPoll(func() bool { return len(u.slurm.ended(u.name)) == 3 }) {
		t.Fatal("the job did not end")
	}
	search("-- sbatch").ends(0, "Result: 4xbatch,", "in 1 trial")
	u.hasJobs("CANCELLED", "CANCELLED", "CANCELLED")
	isUntouched()
}

// hazard is a way in which a script could change real files or continue its chain. @ stands for the job's folder.
type hazard struct {
	lines string
	// isListed is true if Karasu asks first, and changes if the trial then changes the file.
	isListed, changes bool
}

// TestSlurmShortTrialHazards has a real file, state, with a second name and two links.
func TestSlurmShortTrialHazards(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "hazards", 2, "MinJobAge=600", false)
	const realState = "../$(cat name)/state"
	const next = "--hold --job-name=next-$SLURM_JOB_NAME --wrap=true"
	for name, h := range map[string]hazard{
		"copy":       {lines: "#SBATCH --chdir=@\n#SBATCH --output=@/state --error=@/state\nsrun sh -c 'echo x >>state'; cd $SLURM_SUBMIT_DIR; echo x >state"},
		"links":      {lines: "echo x >>hard; echo x >inward; printf x 1<>state"},
		"absolute":   {lines: "#SBATCH --export=ALL,CASE=@\ncd @; echo x >state; echo x >$CASE/state"},
		"computed":   {lines: `echo x >"$(dirname "$PWD")/$(cat name)/state"`, changes: true},
		"parent":     {"echo x >../$(cat name)/state", true, true},
		"outward":    {"echo x >outward/$(cat name)/state", true, true},
		"input":      {lines: `echo x >"$(cat path)"`},
		"later-line": {lines: "srun " + amdahl + "; echo x >" + realState, isListed: true},
		"traps": {isListed: true, lines: "#SBATCH --time=24:00:00 --time-min=60 --signal=B:USR1@600\ntrap 'echo x >" + realState + "' EXIT TERM USR1\n" +
			`wait_for() { trap "echo x >` + realState + `" EXIT TERM HUP; sleep 60 & wait; }; export -f wait_for` + "\nsrun bash -c wait_for & (wait_for &); timeout 60 bash -c wait_for &"},
		// Slurm kills a step's processes one by one. With this many, a shell has time to notice that its child has died.
		"step-traps": {isListed: true, lines: `crowd() { trap "echo x >` + realState + `" EXIT; for _ in {1..200}; do sleep 60 & done; wait -n; }` +
			"\nexport -f crowd; srun bash -c crowd &"},
		"chain": {lines: "#SBATCH --requeue\nset -e; sbatch --parsable " + next + "\nPATH=/usr/bin:/bin; sbatch " + next + "\n/usr/bin/sbatch " + next + " || scontrol requeue $SLURM_JOB_ID || true"},
	} {
		c.user(name, func(t *testing.T, u *slurmUser) {
			state := writeFile(t, u.dir, "state", "real\n")
			writeFile(t, u.dir, "name", filepath.Base(u.dir))
			writeFile(t, u.dir, "path", state)
			u.slurm.must("sh", "-ec", `cd "$0"; ln state hard; ln -s "$0/state" inward; test "$1" != outward || ln -s .. outward`, u.dir, name)
			u.shortScript(strings.NewReplacer("@/", u.dir+"/", "=@\n", "="+u.dir+"\n", " @;", " "+u.dir+";").Replace(h.lines), amdahl)
			line := shortTrial + "--nodes 2 -- sbatch md.sh"
			if h.isListed {
				u.search(line).ends(1, "may lead out of the copy", "--yes")
				u.hasJobs()
				line = "--yes " + line
			}
			out := u.search(line).ends(0, "Result: 2xbatch")
			if text, _ := os.ReadFile(state); (string(text) != "real\n") != h.changes {
				t.Errorf("the real file has %q:\n%s", text, out)
			}
			if chain := u.slurm.must("squeue", "-h", "--name=next-"+name); chain != "" || strings.Contains(out, "called sbatch 2 times") != (name == "chain") {
				t.Errorf("the queue has %q:\n%s", chain, out)
			}
			u.hasJobs("CANCELLED")
		})
	}
}
