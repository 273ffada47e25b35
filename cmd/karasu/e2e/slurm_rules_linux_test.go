package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const ruledCluster = `JobSubmitPlugins=lua
NodeName=h1 NodeHostname=localhost NodeAddr=127.0.0.1 Port=17101 Sockets=1 CoresPerSocket=8 ThreadsPerCore=2 RealMemory=64000
PartitionName=smt Nodes=h1 TRESBillingWeights=CPU=1,Mem=1G
PartitionName=capped Nodes=n4 MaxMemPerCPU=4000 TRESBillingWeights=CPU=10
PartitionName=memory Nodes=n4 MaxMemPerCPU=4000 TRESBillingWeights=CPU=1,Mem=1G`

// rejects makes the site's plugin return an error for the user's jobs that meet a condition in Lua.
func (u *slurmUser) rejects(condition, code string) {
	writeFile(u.t, u.slurm.dir, u.name+".lua", fmt.Sprintf("local job = ...; if %s then return slurm.%s end", condition, code))
}

// worksOnce runs a night, and checks that the job has appended one line to the file done.
func (u *slurmUser) worksOnce(command string, texts ...string) string {
	u.t.Helper()
	done := filepath.Join(u.dir, "done")
	_ = os.Remove(done) // the first night may have none
	out := u.begin("run --job md -- "+command).ends(0, texts...)
	if text, _ := os.ReadFile(done); strings.Count(string(text), "\n") != 1 {
		u.t.Fatalf("the job has written %q:\n%s", text, out)
	}
	return out
}

// TestSlurmSiteRules has a job_submit plugin, and partitions whose bills do not follow a job's request.
func TestSlurmSiteRules(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "rules", 4, ruledCluster, false)
	c.unprivileged = true
	c.serve("slurmd", "-D", "-N", "h1")
	c.await("sh", "-c", `test "$(sinfo -h -p smt -o %t)" = idle`)
	const own, work = wholeNodes + " --nodes=4 --time=10", "sleep 2; echo $SLURM_NNODES >>done"

	c.user("longer", func(_ *testing.T, u *slurmUser) {
		u.rejects("job.min_nodes < 4 and job.time_limit > 10", "ESLURM_INVALID_TIME_LIMIT")
		u.script(own, "echo $((100 + 400 / SLURM_NNODES)) >$KARASU_RUNTIME_FILE; echo >>done", "sleep 1")
		u.search("--nodes 1,2,4 --efficiency 70% -- sbatch md.sh").ends(0, "Result: 2xbatch")
		u.worksOnce("sbatch md.sh", "Requested time limit is invalid", "md on 4xbatch")
	})
	c.user("tuned", func(t *testing.T, u *slurmUser) {
		u.rejects("job.min_nodes < 4", "ERROR")
		u.script(own, work)
		for range 4 {
			if strings.Contains(u.worksOnce("sbatch md.sh"), "Unspecified error") {
				return
			}
		}
		t.Error("the job has made no trial")
	})
	c.user("srun", func(_ *testing.T, u *slurmUser) {
		u.rejects("job.min_nodes < 4", "ERROR")
		u.script("sleep 2; test $SLURM_PROCID != 0 || echo >>done")
		const command = "srun --nodes=4 --ntasks-per-node=2 --cpus-per-task=32 bash md.sh"
		u.worksOnce(command)
		u.must("tune", "pin", "--job", "md", "--nodes", "2")
		u.worksOnce(command, "Unspecified error", "md on 4xbatch")
	})
	c.user("unconfirmed", func(t *testing.T, u *slurmUser) {
		u.script(own, work)
		u.siteCommand("sbatch", `test -e lossy || exec sbatch "$@"
sbatch "$@" >/dev/null; echo "sbatch: error: Batch job submission failed: Unexpected missing socket error" >&2; exit 1`)
		u.worksOnce("./sbatch md.sh")
		u.must("tune", "pin", "--job", "md", "--nodes", "2")
		writeFile(t, u.dir, "lossy", "")
		u.worksOnce("./sbatch md.sh", "md on 2xbatch", "run succeeded")
		u.hasJobs("COMPLETED", "COMPLETED")
	})
	// A trial on two cores gets only their memory, but production would keep all of it, and get the 16 CPUs that go with that.
	c.user("bill-production", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH --time=5 -p memory --ntasks=1 --cpus-per-task=16 --mem=62G", "sleep 2")
		if stated, billed := u.bills("core", 2); stated != 62+16 || !strings.Contains(billed, "billing=9,") {
			t.Errorf("Karasu states %g for production, and the trial had %s", stated, billed)
		}
	})
	for unit, options := range map[string]string{
		"core": "-p smt --ntasks=1 --cpus-per-task=4 --hint=nomultithread --mem-per-cpu=2G",
		"task": "-p capped --nodes=1 --ntasks-per-node=4 --mem=20000M",
	} {
		c.user("bill-"+unit, func(t *testing.T, u *slurmUser) {
			u.script("#SBATCH --time=5 "+options, "sleep 2")
			if stated, billed := u.bills(unit, 4); !strings.Contains(billed, fmt.Sprintf("billing=%g,", stated)) {
				t.Errorf("Karasu states %g, and Slurm has %s", stated, billed)
			}
		})
	}
}

// bills makes one trial, and returns the billing that Karasu states for its size, and the resources that Slurm has recorded.
func (u *slurmUser) bills(unit string, size int) (stated float64, recorded string) {
	var result struct{ Bills []struct{ Billing float64 } }
	out := u.must(strings.Fields(fmt.Sprintf("search run --job md --algorithm gromacs --no-detached --json --max-runs 1 --nodes %d --unit %s -- sbatch md.sh", size, unit))...)
	if err := json.Unmarshal([]byte(out), &result); err != nil || len(result.Bills) == 0 {
		u.t.Fatalf("%v: %s", err, out)
	}
	return result.Bills[0].Billing, u.slurm.must("squeue", "-h", "-t", "all", "-n", u.name, "-O", "tres-alloc:200") + ","
}
