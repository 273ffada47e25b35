package e2e

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// billedPartitions charge a core for each 256 MiB, so that jobs can stay small.
const billedPartitions = `AccountingStorageTRES=gres/gpu
JobAcctGatherFrequency=task=1
JobAcctGatherParams=OverMemoryKill
PartitionName=billed TRESBillingWeights=CPU=1,Mem=4G
PartitionName=capped MaxMemPerCPU=256
PartitionName=both MaxMemPerCPU=300 TRESBillingWeights=CPU=1.5,Mem=0.007,Node=2
PartitionName=billedgpu Nodes=g1 TRESBillingWeights=CPU=1,Mem=4G,GRES/gpu=10
`

// hold is a command that keeps some MiB for three seconds.
func hold(mib string) string {
	return `python3 -Sc "import os, time; rank = int(os.getenv('SLURM_PROCID')); kept = b'x' * ((` + mib + `) << 20); time.sleep(3)"`
}

// efficientOnFour makes a job efficient on up to 4 cores.
const efficientOnFour = `awk "BEGIN { print 0.33 + 2.67 / $SLURM_CPUS_PER_TASK }" >"${KARASU_RUNTIME_FILE:-/dev/null}"`

// TestSlurmRequests runs on a cluster that samples, limits and bills memory.
func TestSlurmRequests(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "billing", 2, billedPartitions+"PriorityFlags=MAX_TRES", true)
	c.unprivileged = true
	for _, partition := range []string{"billed", "capped"} {
		c.user(partition, func(t *testing.T, u *slurmUser) { testLowerBill(t, u, partition) })
	}
	c.user("too-little", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --cpus-per-task=4 --mem=64", hold("200"))
		u.search("--efficiency 70%"+submitMD).ends(1, "in 1 trial", "raise its --mem", "try --mem=128M")
		u.begin(productionOfMD).ends(137, "try --mem=128M")
	})
	c.user("array", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH --cpus-per-task=8 --array=1-3 --output=%N-%A-%a.out", "sleep 3; echo $SLURM_CPUS_PER_TASK >cores-$SLURM_ARRAY_TASK_ID", efficientOnFour, "echo 'ValueError: harmless'")
		u.search("--efficiency 70% --unit core --nodes 1,4,8 -- sbatch --array=7 md.sh").ends(0, "Result: 4x", "but printed: ValueError")
		u.slurm.must(slices.Concat(u.inside, strings.Fields("sbatch --wait "+u.line(optionsOfMD)+" md.sh"))...)
		if got := u.slurm.must("sh", "-c", "cat "+u.dir+"/cores-[123]"); got != "4\n4\n4" {
			t.Errorf("the tasks had these cores: %q", got)
		}
	})
	for name, job := range map[string]struct {
		request, body string
		peakMiB       int
	}{
		"serial":     {"", hold("100"), 100},
		"at-once":    {"-N1 -n2", "for i in 1 2; do srun --overlap -n1 " + hold("100") + " & done; wait", 200},
		"two-nodes":  {"-N2 --ntasks-per-node=1", "for i in 1 2; do srun -N1 -n1 -w n$i " + hold("100") + " & done; wait", 100},
		"in-turn":    {"-N1 -n2", "for i in 1 2; do srun -n1 " + hold("100") + "; done", 100},
		"first-rank": {"-N2 --ntasks-per-node=2", "srun " + hold("1 if rank else 200"), 201},
	} {
		c.user("peak-"+name, func(t *testing.T, u *slurmUser) {
			u.script("#SBATCH --mem=4G --time=600 "+job.request, job.body)
			u.begin(productionOfMD).ends(0, "In 1 run, the job used at most", "--time=31")
			if got := firstNumber(`"peak_mib":\s*(\d+)`, u.line("tune status --job md --json")); got < job.peakMiB || got > job.peakMiB+90 {
				t.Errorf("the peak is %d MiB, want a little over %d", got, job.peakMiB)
			}
		})
	}
	c.user("bills", testComputedBills)
	c.addUsersOfAdvice()
}

// testLowerBill follows the advice for a job that asks for far more memory than it uses.
func testLowerBill(t *testing.T, u *slurmUser, partition string) {
	request := "#SBATCH --nodes=1 --cpus-per-task=16 --time=600 --partition=" + partition
	u.script(request+" --mem=4G", hold("100"), efficientOnFour)
	out := u.search("--efficiency 70% --unit core --nodes 1,4,16"+submitMD).ends(0, "Result: 4x", "Slurm bills 2.01 times as much", "of its 4G")
	u.begin(productionOfMD).ends(0, "md on 16x")
	u.script(request+" "+regexp.MustCompile(`try (--mem=\w+ --time=\d+)`).FindStringSubmatch(out)[1], hold("100"), efficientOnFour)
	out = u.begin(productionOfMD).ends(0, "md on 4x")
	if got := u.billing(firstNumber(`batch job (\d+)`, out)); got != 4 {
		t.Errorf("Slurm bills %d, want 4", got)
	}
}

// billing waits until a job has completed, and returns the rate that Slurm has recorded.
func (u *slurmUser) billing(id int) int {
	job := fmt.Sprint("--jobs=", id)
	u.slurm.await("sh", "-c", "sacct -nXP -o State "+job+" | grep COMPLETED")
	return firstNumber(`billing=(\d+)`, u.slurm.must("sacct", "-nXP", "-o", "AllocTRES", job))
}

func TestSlurmSummedWeights(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "summing", 2, billedPartitions+"PriorityType=priority/multifactor", true)
	c.unprivileged = true
	c.user("bills", testComputedBills)
}

// testComputedBills runs a test of package handover, which this one cannot import, on the cluster.
func testComputedBills(t *testing.T, u *slurmUser) {
	program := filepath.Join(u.dir, "handover.test")
	if out, err := exec.Command("go", "test", "-c", "-o", program, "../../../node/production/handover").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	out := u.slurm.must(slices.Concat(u.inside, []string{program, "-test.v", "-test.run=^TestTheComputedBillIsSlurms$", fmt.Sprint("-requests=", *billedRequests)})...)
	if !strings.Contains(out, "--- PASS") {
		t.Error(out)
	}
}

var billedRequests = flag.Int("billed-requests", 4, "number of generated requests in each partition whose bill is compared with Slurm's")
