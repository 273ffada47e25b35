package e2e

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// studySeconds is a scaling model by nodes, of a job that gains from the caches of a second node.
// Within 16 seconds, its cheapest size is 2 nodes. The largest with an efficiency of 75% is 4 nodes.
var studySeconds = map[int]float64{1: 30, 2: 10, 4: 7, 8: 6}

// testPeersAgree gives two organisations one scaling model, and waits of several times the runtime. The
// waits favour small jobs for one of them, and large jobs for the other.
func testPeersAgree(t *testing.T, c *slurmCluster) {
	t.Parallel()
	third := c.newUser(t, "third")
	third.configure("third", "")
	third.start()
	third.script("#SBATCH --ntasks-per-node=2", fmt.Sprint("sleep ", studySeconds[1])) // a single process would get no second node
	ownRun := third.search("--nodes 1 --solo -- sbatch md.sh")                         // it gives the peers' relative runtimes a scale
	waits := map[string]string{"first": "12 + 6 * n", "second": "12 + 48 / n"}
	var users []*slurmUser
	var searches []*background
	for name, wait := range waits {
		u := c.newUser(t, name)
		u.configure(name, third.bootstrap())
		u.start()
		u.script(fmt.Sprintf("seconds=([1]=%g [2]=%g [4]=%g [8]=%g)", studySeconds[1], studySeconds[2], studySeconds[4], studySeconds[8]), "sleep ${seconds[$SLURM_JOB_NUM_NODES]}")
		// This stands for the site's queue: the command that Karasu runs delays each job by its size.
		queue := writeFile(t, u.dir, "sbatch", fmt.Sprintf("#!/bin/sh\nn=$2\nexec sbatch --begin=now+$((%s)) \"$@\"\n", wait))
		if err := os.Chmod(queue, 0o700); err != nil {
			t.Fatal(err)
		}
		users = append(users, u)
		searches = append(searches, u.search("--efficiency 75% --nodes 1,2,4,8 --min-runs 4 --max-runs 4 --parallel 4 --solo -- ./sbatch md.sh"))
	}
	for i, u := range users {
		searches[i].ends(0, "is pending", "Result: 4xbatch")
		u.hasRuns("ok", "ok", "ok", "ok")
		u.must("share", "publish")
		checkPublishedCurve(t, u)
	}

	third.eventually("both studies arrive", func() bool { return third.status().ReceivedRecords >= 4 })
	ownRun.ends(0)
	third.must("search", "delete", "--job", "md")
	const recommend, right = "recommend --job md --nodes 1,2,4,8 --target 16s --format sbatch", "--nodes=2 --partition=batch"
	t.Log(third.begin(recommend).ends(0, right))
	if alone := third.begin(recommend+" --solo").ends(0, "--nodes="); strings.Contains(alone, right) {
		t.Errorf("the answer does not depend on the peers:\n%s", alone)
	}
}

// checkPublishedCurve compares the published speed-ups with the true ones. The noise is the two seconds
// that starting a job and rounding can add to it.
func checkPublishedCurve(t *testing.T, u *slurmUser) {
	var preview struct {
		Records []struct {
			Summary struct {
				Configurations []struct {
					Nodes      int     `json:"scale_out"`
					LogRuntime float64 `json:"log_runtime"`
				}
			}
		}
	}
	u.query(&preview, "share", "preview")
	published := map[int]float64{}
	for _, record := range preview.Records {
		for _, point := range record.Summary.Configurations {
			published[point.Nodes] = math.Exp(point.LogRuntime)
		}
	}
	for nodes, seconds := range studySeconds {
		const noise, rounding = 2, 1.03
		speedUp := published[1] / published[nodes]
		lowest, highest := studySeconds[1]/(seconds+noise)/rounding, (studySeconds[1]+noise)/seconds*rounding
		if !(lowest <= speedUp && speedUp <= highest) {
			t.Errorf("%s publishes a speed-up of %.2f on %d nodes, want %.2f to %.2f", u.name, speedUp, nodes, lowest, highest)
		}
		t.Logf("%s: speed-up on %d nodes %.2f, true %.2f", u.name, nodes, speedUp, studySeconds[1]/seconds)
	}
}

// TestSlurmRunsGromacs runs the guide's command after a plain init. Its nodes share the processors of this
// machine, so there are only two, and no other test runs meanwhile.
func TestSlurmRunsGromacs(t *testing.T) {
	u := startSlurm(t, "lab", 2, "", false).newUser(t, "gromacs")
	u.start()
	writeFile(t, u.dir, "topol.top", "#include \"oplsaa.ff/forcefield.itp\"\n#include \"oplsaa.ff/spce.itp\"\n[ system ]\nWater\n[ molecules ]\n")
	writeFile(t, u.dir, "md.mdp", "integrator = md\ndt = 0.001\nnsteps = 1500\ncoulombtype = reaction-field\nrcoulomb = 0.8\nrvdw = 0.8\n")
	u.slurm.must("sh", "-ec", `cd "$0"; gmx -quiet solvate -cs spc216.gro -box 4 -o water.gro -p topol.top; gmx -quiet grompp -f md.mdp -c water.gro -o md.tpr`, u.dir)
	u.script("#SBATCH --ntasks-per-node=1", openMPI,
		"srun --mpi=pmix gmx_mpi mdrun -s md.tpr -ntomp 1 -pin off -deffnm run-$SLURM_JOB_ID")
	t.Log(u.begin("search run --job md --algorithm gromacs -- sbatch md.sh").ends(0, "Result: "))
	u.begin("run --job md -- sbatch --nodes 2 md.sh").ends(0, "run succeeded") // the search may have stopped that size

	largest := 0
	for _, job := range u.slurm.ended(u.name) {
		log, _ := os.ReadFile(filepath.Join(u.dir, "run-"+job.id+".log"))
		ranks := fmt.Sprintf("Using %d MPI process", job.nodes)
		if job.state == "COMPLETED" && strings.Contains(string(log), ranks) && strings.Contains(string(log), "Finished mdrun") {
			largest = max(largest, job.nodes)
		}
	}
	t.Run("cores", func(t *testing.T) { studyGromacsOnCores(t, u) })
	if largest < 2 {
		t.Errorf("GROMACS did not complete on several nodes: %+v\n%s", u.slurm.ended(u.name), u.slurm.must("sh", "-c", `tail -n 25 "$0"/slurm-*.out`, u.dir))
	}
}

// studyGromacsOnCores follows the guide with threads instead of ranks, and submits the options that it prints.
func studyGromacsOnCores(t *testing.T, prepared *slurmUser) {
	shared := *prepared.slurm
	shared.unprivileged = true
	u := shared.newUser(t, "threads")
	u.start()
	u.slurm.must("install", "-m", "644", filepath.Join(prepared.dir, "md.tpr"), u.dir)
	u.script("#SBATCH --ntasks=1 --cpus-per-task=2", "gmx mdrun -s md.tpr -ntmpi 1 -ntomp $SLURM_CPUS_PER_TASK -pin off -deffnm run-$SLURM_JOB_ID")
	out := u.search("--efficiency 70% --unit core --nodes 1,2 --min-runs 2 -- sbatch md.sh").ends(0, "1xbatch-1cpu, ok", "2xbatch-1cpu, ok")
	t.Log(out)
	if strings.Contains(out, "are in doubt") { // on a busy machine, two threads may be no faster
		u.must("share", "approve", "--job", "md", "--yes")
	}
	options := u.must("recommend", "--job", "md", "--format", "sbatch")
	u.slurm.must(slices.Concat(u.inside, strings.Fields("sbatch --wait "+options+" md.sh"))...)

	var threads []string
	for _, job := range u.slurm.ended(u.name) {
		log, _ := os.ReadFile(filepath.Join(u.dir, "run-"+job.id+".log"))
		if m := regexp.MustCompile(`(?s)Using (\d+) OpenMP thread.*Finished mdrun`).FindSubmatch(log); m != nil {
			threads = append(threads, string(m[1]))
		}
	}
	if len(threads) < 3 || threads[0]+threads[1] != "12" || !strings.Contains(options, "--cpus-per-task="+threads[len(threads)-1]+" ") {
		t.Errorf("GROMACS ran with %q threads, and the options are %s", threads, options)
	}
}
