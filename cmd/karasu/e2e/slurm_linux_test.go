package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// launchers are the three ways to run md.sh. Options go in place of %s.
var launchers = map[string]string{"sbatch": "sbatch %s md.sh", "srun": "srun %s bash md.sh", "salloc": "salloc %s bash md.sh"}

// launch returns the end of a command line, from "--" on, with some options for Slurm.
type launch func(u *slurmUser, options string) string

// untilReleased keeps a job running until [slurmUser.release], for at most two minutes.
const untilReleased = "sleep 1; for i in $(seq 120); do test -e released && break; sleep 1; done"

func (u *slurmUser) release() { writeFile(u.t, u.dir, "released", "") }

// TestSlurm runs on a cluster of 16 nodes without accounting.
func TestSlurm(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "centre", 16, `MinJobAge=600
JobAcctGatherFrequency=task=2
JobAcctGatherParams=OverMemoryKill
PartitionName=small MaxNodes=4
PartitionName=wide MinNodes=4
PartitionName=debug MaxTime=1`, false)
	for program, command := range launchers {
		with := func(u *slurmUser, options string) string {
			return " -- " + fmt.Sprintf(command, "-J "+u.name+" "+options)
		}
		c.user("queue-"+program, func(t *testing.T, u *slurmUser) { testQueueWait(t, u, with) })
		c.user("cancelled-"+program, func(t *testing.T, u *slurmUser) { testCancelledByUser(t, u, with) })
		c.user("ctrlc-"+program, func(t *testing.T, u *slurmUser) { testCtrlC(t, u, with) })
		c.user("hangup-"+program, func(t *testing.T, u *slurmUser) { testHangup(t, u, with) })
		c.user("timelimit-"+program, func(_ *testing.T, u *slurmUser) {
			u.script("sleep 200")
			u.search("--nodes 1"+with(u, "--time 1")).ends(1, "timeout after 1m")
			u.hasRuns("timeout")
		})
	}
	c.user("sample", testGuidesSample)
	c.user("limit", testSizeLimits)
	c.user("killed", testKilledSupervisor)
	c.user("cannot-win", testTrialThatCannotWin)
	c.user("failures", testFailures)
	c.user("options", testOwnOptions)
	c.user("production", testProduction)
	c.user("fixed-ranks", testFixedRanks)
	c.user("outgrown", testOutgrownPartition)
	c.user("stated-size", testStatedSize)
	c.user("partitions", testSeveralPartitions)
	c.user("changed-options", testChangedOptions)
	c.user("time-limit", testTimeLimit)
	c.user("tie", testTie)
	c.user("new-version", testNewVersion)
	c.user("hidden", testHiddenSlurm)
	t.Run("peers", func(t *testing.T) { testPeersAgree(t, c) })
}

// testQueueWait has a wait beyond the target, which must neither count nor stop the trial.
func testQueueWait(t *testing.T, u *slurmUser, with launch) {
	u.script("sleep 2")
	u.search("--nodes 8 --target 12s"+with(u, "--begin=now+16")).ends(0, "is pending: BeginTime", "Result: 8xbatch")
	run := u.hasRuns("ok")[0]
	var result struct {
		Cost float64 `json:"search_cost"`
	}
	if err := json.Unmarshal([]byte(u.must("search", "run", "--json", "--job", "md", "--max-runs", "1", "--", "sbatch", "md.sh")), &result); err != nil {
		t.Fatal(err)
	}
	if want := 8 * 64 * run.Seconds / 3600; fmt.Sprintf("%.6f", result.Cost) != fmt.Sprintf("%.6f", want) {
		t.Errorf("the search cost %g core hours, want %g", result.Cost, want)
	}
}

func testCancelledByUser(_ *testing.T, u *slurmUser, with launch) {
	u.script(untilReleased)
	for _, state := range []struct{ options, news string }{{"--begin=now+600", "is pending"}, {"", "is running"}} {
		search := u.search("--nodes 2" + with(u, state.options)).awaits(state.news)
		u.slurm.must("scancel", "--name="+u.name)
		search.ends(1, "was cancelled")
	}
	u.hasRuns()
	u.release()
	u.search("--nodes 2"+with(u, "")).ends(0, "in 1 trial")
	u.hasRuns("ok")
}

func testCtrlC(t *testing.T, u *slurmUser, with launch) {
	u.script(untilReleased)
	bystander := u.slurm.must("sbatch", "--parsable", "--hold", "--job-name="+u.name, "--wrap=true")
	u.search("--nodes 2" + with(u, "")).awaits("is running").signal(syscall.SIGINT).ends(130)
	u.search("--nodes 2" + with(u, "--begin=now+600")).awaits("is pending").signal(syscall.SIGTERM).ends(143)
	u.begin("run --job md" + with(u, "-N2")).awaits("is running").signal(syscall.SIGINT).ends(130)
	u.hasJobs("CANCELLED", "CANCELLED", "CANCELLED")
	u.hasRuns()
	if left := u.queued("PENDING"); left != bystander {
		t.Errorf("the queue has %q, want only the other job, %s", left, bystander)
	}
	u.slurm.must("scancel", bystander)
}

func testHangup(_ *testing.T, u *slurmUser, with launch) {
	u.script(untilReleased, "echo 'nobody reads this any more'")
	line := "--nodes 4" + with(u, "--begin=now+8")
	u.search(line).awaits("Slurm job").signal(syscall.SIGHUP).ends(129, "stays with Slurm")
	resumed := u.search(line).awaits("is running")
	u.release()
	resumed.ends(0, "waiting for the trial on 4xbatch")
	u.hasJobs("COMPLETED")
	u.hasRuns("ok")
}

func testKilledSupervisor(_ *testing.T, u *slurmUser) {
	u.script(untilReleased)
	first := u.search("--nodes 4 -- sbatch md.sh").awaits("is running")
	first.killSupervisor()
	first.ends(1, "repeat the command to reattach")
	resumed := u.search("--nodes 4 -- sbatch md.sh").awaits("reattaching to Slurm job")
	u.release()
	resumed.ends(0)
	u.hasJobs("COMPLETED")
	u.hasRuns("ok")

	// Nobody can tell whether the process of srun has survived, so its job is cancelled and repeated.
	u.script("test -e again || { touch again; sleep 100; }; sleep 1")
	line := "search run --job held --algorithm gromacs --nodes 1 -- srun bash md.sh"
	first = u.begin(line).awaits("is running")
	first.killSupervisor()
	first.ends(1)
	u.begin(line).ends(0, "reattaching", "does not count")
	u.hasJobs("COMPLETED", "CANCELLED", "COMPLETED")
}

func testSizeLimits(t *testing.T, u *slurmUser) {
	u.script("sleep 1")
	inAllocation := *u.organisation
	inAllocation.inside = append(slices.Clone(u.inside), "SLURM_JOB_ID=5")
	inAllocation.must("catalog", "slurm")
	for partition, want := range map[string]string{"small": "[1 2 3 4]", "wide": "[4 6 8 10 12 16]", "gpu": "[1]"} {
		var status struct {
			State struct{ Candidates int }
		}
		u.query(&status, "search", "start", "--job", partition, "--infrastructure", "slurm", "--framework", "mpi", "--algorithm", "x", "--machine-types", partition)
		if status.State.Candidates != len(strings.Fields(want)) {
			t.Errorf("%s has %d candidates, want %s", partition, status.State.Candidates, want)
		}
	}
	if out := u.must("catalog", "slurm"); !regexp.MustCompile(`gpu +32 +125 +2 +1-1`).MatchString(out) {
		t.Errorf("the partition with GPUs is wrong:\n%s", out)
	}

	u.search("--nodes 2,8,24 --min-runs 3 -- sbatch -p small md.sh").ends(0, "skipping 24xsmall, because a job in the partition small can have 1 to 4 nodes", "Result: 2xsmall")
	u.hasJobs("COMPLETED")

	// Slurm accepts the first of these jobs, and would leave it pending for ever.
	other := "search run --job other --algorithm gromacs --nodes 1 -- "
	u.begin(other+"sbatch -p batch --time 5 --partition debug md.sh").ends(1, "Slurm's reason is PartitionTimeLimit")
	u.begin(other+"srun -p batch --mem 900G true").ends(1, "Slurm rejected it")
	u.begin(other+"sbatch -p none md.sh").ends(2, `no partition "none"`, "batch, debug, gpu")
	u.hasRuns("ok")
}

func testTrialThatCannotWin(_ *testing.T, u *slurmUser) {
	u.script("sleep 100")
	u.search("--nodes 2 --target 3s -- sbatch md.sh").ends(1, "timeout after")
	u.hasJobs("CANCELLED")
	u.hasRuns("timeout")
}

func testFailures(_ *testing.T, u *slurmUser) {
	// A wrong script says nothing about the size.
	u.script("no-such-program")
	u.search("--nodes 1 -- sbatch md.sh").ends(1, "did not start", "exit code 127")
	u.script("sleep 1; exit 3")
	u.search("--nodes 1 -- sbatch md.sh").ends(1, "did not start", "exit code 3")
	u.hasRuns()

	u.script("#SBATCH --mem=20M", "text=$(head -c 60000000 /dev/zero | tr '\\0' x); sleep 60")
	u.search("--nodes 1 -- sbatch md.sh").ends(1, "failed after")
	u.hasRuns("failed")

	u.script("#SBATCH --nodes=2", "sleep 1; exit 3")
	u.begin("run --job tuned -- sbatch md.sh").ends(3)
	u.hasRuns("failed", "failed")
}

func testOwnOptions(t *testing.T, u *slurmUser) {
	record := `echo $SLURM_JOB_PARTITION $SLURM_JOB_NUM_NODES $SLURM_NTASKS $(env -u SQUEUE_PARTITION squeue -h -j $SLURM_JOB_ID -o '%l %k') "$@" >seen; sleep 1`
	u.script("#SBATCH --nodes=2 --ntasks=6 # three on each", "#SBATCH -p small", "#SBATCH --wait --comment 'my project'", record)
	for i, c := range []struct{ command, want string }{
		{"sbatch -Qt5 md.sh -N1", `^small 4 12 5:00 my project -N1$`},
		{"sbatch -WN{nodes} -n {ranks} --parsable md.sh {trial}", `^small 4 256 \S+ my project \d+-\w+$`},
		{"salloc -J options --comment mine --ntasks-per-node 2 -n 2 bash md.sh", `^batch 4 8 \S+ mine karasu:\S+$`},
	} {
		u.begin(fmt.Sprintf("search run --job job%d --algorithm gromacs --nodes 4 -- %s", i, c.command)).ends(0)
		seen, _ := os.ReadFile(filepath.Join(u.dir, "seen"))
		if !regexp.MustCompile(c.want).MatchString(strings.TrimSpace(string(seen))) {
			t.Errorf("%s ran as %q, want %s", c.command, seen, c.want)
		}
	}
	u.search("--configs 1xgpu -- srun sleep 1").ends(0, "srun --nodes 1 --partition gpu sleep 1")
	u.hasRuns("ok", "ok", "ok", "ok")
}

// testProduction follows a search into production, where the script's own size no longer applies.
func testProduction(t *testing.T, u *slurmUser) {
	u.script("#SBATCH --nodes=2", "sleep $((32 / SLURM_JOB_NUM_NODES / SLURM_JOB_NUM_NODES + 2))")
	u.search("--nodes 2,8,16 --min-runs 3 --no-stoppable --target 9s -- sbatch md.sh").ends(0, "Result: 8xbatch", "sbatch --nodes 8 md.sh")
	u.begin("run --job md --dry-run -- sbatch --wait -N {nodes} md.sh").ends(0, "sbatch --wait --nodes 8 md.sh")
	u.begin("run --job md -- sbatch --wait --begin=now+12 md.sh").ends(0, "is pending")
	u.begin("tune status --job md").ends(0, "0 missed deadlines")
	var list struct{ Runs []storedRun }
	u.query(&list, "runs", "list")
	if runs := u.hasRuns(strings.Fields(strings.Repeat("ok ", max(len(list.Runs), 4)))...); runs[len(runs)-1].Configuration.ScaleOut != 8 {
		t.Errorf("production did not start on 8 nodes: %+v", runs)
	}

	options := strings.Fields(u.must("recommend", "--job", "md", "--format", "sbatch"))
	u.slurm.must(append(append([]string{"sbatch", "--wait", "--job-name=formatted"}, options...), filepath.Join(u.dir, "md.sh"))...)
	if jobs := u.slurm.ended("formatted"); len(jobs) != 1 || jobs[0].nodes != 8 || jobs[0].partition != "batch" {
		t.Errorf("%s ran as %+v", options, jobs)
	}

	u.must("predict", "sweep", "--job", "md", "--nodes", "1-16", "--svg", "md.svg")
	if chart, _ := os.ReadFile(filepath.Join(u.dir, "md.svg")); !strings.Contains(string(chart), "<polyline") && !strings.Contains(string(chart), "<path") {
		t.Errorf("the chart has no curve:\n%s", chart)
	}
}

// testTie has a job that scales perfectly, by the runtime that it states itself.
func testTie(t *testing.T, u *slurmUser) {
	u.script("echo $((32 / SLURM_JOB_NUM_NODES)) >$KARASU_RUNTIME_FILE")
	for _, baseline := range []string{"1xbatch", "2xbatch", "4xbatch"} {
		out := u.search("--nodes 1,2,4 --min-runs 3 --baseline "+baseline+" -- sbatch md.sh").ends(0, "0.569 core hours per run")
		if strings.Contains(out, "pays off after") {
			t.Errorf("a tie is reported as a saving:\n%s", out)
		}
	}
}

func testHiddenSlurm(_ *testing.T, u *slurmUser) {
	u.script("sleep 11")
	u.must("catalog", "slurm")
	u.search("--framework mpi --machine-types batch --nodes 2 -- env -u X sbatch --wait -N {nodes} md.sh").ends(0, "includes the wait in Slurm's queue", "held from publication")
	u.begin("search run --job array --algorithm x --framework mpi --machine-types batch --nodes 2 -- sbatch --wait --array=1-2 -N {nodes} md.sh").ends(0, "2xbatch, but it is in doubt", "held from publication")
}

// TestSlurmForgetsJobs has a controller that forgets a job soon after it has ended, and no accounting.
func TestSlurmForgetsJobs(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "forgetful", 3, "MinJobAge=2", false)
	c.user("unfollowed", func(_ *testing.T, u *slurmUser) {
		u.abandonUntilForgotten().ends(1, "neither squeue nor sacct knows the job")
		u.hasRuns()
	})
	c.user("requeued", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --nodelist=n2", "test -e again && exec sleep 2", "touch again; sleep 100")
		u.requeue(u.search("--nodes 1 -- sbatch md.sh")).ends(0, "was requeued", "Result: 1xbatch", "in 1 trial")
		u.hasJobs("COMPLETED", "COMPLETED")
		u.hasRuns("ok")
	})
	c.user("node-failure", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --no-requeue -p gpu", "test -e again && exec sleep 2", "touch again; sleep 100")
		search := u.search("--nodes 1 -- sbatch md.sh").awaits("is running")
		u.slurm.must("scontrol", "update", "NodeName=g1", "State=DOWN", "Reason=test")
		search.awaits("was lost with a node")
		_, _ = u.slurm.output("scontrol", "update", "NodeName=g1", "State=RESUME") // fails if the node has already returned
		search.ends(0, "in 1 trial")
		u.hasJobs("NODE_FAIL", "COMPLETED")
		u.hasRuns("ok")
	})
}

// abandonUntilForgotten loses a trial's supervisor, and resumes the search once the controller has forgotten the job.
func (u *slurmUser) abandonUntilForgotten() *background {
	u.script("#SBATCH --nodelist=n1", untilReleased)
	first := u.search("--nodes 1 -- sbatch md.sh").awaits("is running")
	first.killSupervisor()
	first.ends(1)
	u.release()
	u.slurm.await("sh", "-c", fmt.Sprintf(`test -z "$(squeue -h --states=all --name=%s)"`, u.name))
	return u.search("--nodes 1 -- sbatch md.sh")
}

func TestSlurmWithAccounting(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "accounted", 4, "MinJobAge=2\nAccountingStorageEnforce=limits,qos", true)
	c.user("unfollowed", func(_ *testing.T, u *slurmUser) {
		u.abandonUntilForgotten().ends(0, "Result: 1xbatch")
		u.hasRuns("ok")
	})
	c.user("refused", testRefusedInProduction)
	c.user("new-limit", testNewLimit)
	c.user("qos", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --qos=short --clusters=accounted --nodes=2", "sleep 1")
		u.search("--nodes 2,4 --min-runs 2 -- sbatch md.sh").ends(0, "Slurm's reason is QOSMaxNodePerJobLimit", "Result: 2xbatch")
		u.hasRuns("ok")

		// A production run must not wait for ever on a size that its script does not ask for.
		u.begin("run --job md -- sbatch md.sh").ends(0)
		u.must("tune", "pin", "--job", "md", "--nodes", "4")
		u.begin("run --job md -- sbatch md.sh").ends(0, "cannot start on that size; running it again")
		u.hasRuns("ok", "ok", "ok")
	})
}
