package e2e

import (
	"flag"
	"fmt"
	"regexp"
	"strings"
	"testing"
)

var allSlurmCases = flag.Bool("all-slurm-cases", false, "also run the Slurm cases that CI has no time for")

// spike is a command that needs some MiB for a moment, between two of Slurm's samples. See testdata/oom_notice.c.
func spike(mib int) string {
	return fmt.Sprintf(`bash -c 'sleep 1; ((SLURM_MEM_PER_NODE >= %d)) || kill -USR2 $$'`, mib)
}

// advisedOptions returns those that a command's output tells its user to try, or "".
func advisedOptions(output string) string {
	return strings.TrimPrefix(regexp.MustCompile(`try( --(mem|time)=\w+)+`).FindString(output), "try")
}

// addUsersOfAdvice needs [billedPartitions]. No case depends on how long a job takes.
func (c *slurmCluster) addUsersOfAdvice() {
	c.user("killed-step", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -n1 --mem=4G", "srun "+spike(9000))
		out := u.begin(productionOfMD).ends(1, "ran out of memory at 4G", "try --mem=8G")
		u.script("#SBATCH -n1"+advisedOptions(out), "srun "+spike(9000)+" || echo recovered")
		u.begin(productionOfMD).ends(0, "ran out of memory at 8G", "try --mem=16G")
		u.hasJobs("FAILED", "COMPLETED")
	})
	c.user("added-cores", func(_ *testing.T, u *slurmUser) {
		// Before release 24.11, Slurm raises the threads only with --ntasks-per-node.
		u.script("#SBATCH -p capped --ntasks-per-node=1 -c16 --mem=4G", "set -e; srun -n1 "+spike(400), efficientOnFour)
		u.search("--efficiency 70% --unit core --nodes 1,2,4,16"+submitMD).ends(0, "Result: 4x", "--mem=256M, the most that its cores may have")
	})
	c.user("task-of-array", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -n1 --mem=4G --time=600 --array=1-90", "sleep 2; exit $((SLURM_ARRAY_TASK_ID - 7))")
		failing := u.begin("run --job md -- sbatch --wait --array=10 md.sh")
		u.begin("run --job md -- sbatch --wait --array=7 md.sh").ends(0, "In 1 run, the job used", "of its 10h")
		failing.ends(3)
	})
	if !*allSlurmCases {
		return
	}
	c.addUnsearchedUsers()
	c.user("killed-study", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -n1 -c8 --mem=1G", "srun "+spike(3000))
		u.search("--efficiency 70%"+submitMD).ends(1, "in 1 trial", "raise its --mem", "try --mem=2G")
	})
	c.user("killed-after-probation", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -n1 -c8 --mem=1G", "sleep 1; if [ -e large ]; then srun "+spike(3000)+"; exit; fi", efficientOnFour)
		u.search("--efficiency 70% --unit core --nodes 1,4,8"+submitMD).ends(0, "Result: 4x")
		u.begin(productionOfMD).ends(0, "md on 4x")
		writeFile(u.t, u.dir, "large", "")
		u.begin(productionOfMD).ends(1, "returns to 8x")
	})
	c.user("exit-253", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH -n1 --mem=1G", "sleep 1; srun sh -c 'exit 253' || exit 3")
		if out := u.begin(productionOfMD).ends(3); strings.Contains(out, "out of memory") {
			t.Error(out)
		}
	})
	c.user("timeout", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -n1 --time=1", "srun sleep 600")
		run := u.begin(productionOfMD).awaits("is running")
		u.slurm.await("grep", "-q", "Name=timeout", "ended.txt") // Slurm looks at time limits only twice a minute
		run.awaits("ran out of time at 1m. As a guess, try --time=2.")
	})
	c.user("spare-memory", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -N1 --ntasks-per-node=16 --mem=20000", "sleep 2; test $SLURM_JOB_NUM_NODES = 1")
		for range 2 {
			u.begin("run --job md --framework mpi --algorithm flow"+submitMD).ends(0, "md on 1x")
		}
	})
	c.user("growing", func(_ *testing.T, u *slurmUser) {
		request := " --mem=64G"
		for _, mib := range []string{"100", "300", "550"} {
			u.script("#SBATCH -n1"+request, "srun "+hold(mib))
			request = advisedOptions(u.begin(productionOfMD).ends(0, "try --mem="))
		}
	})
}

func TestSlurmReportsAKillWithoutAccounting(t *testing.T) {
	if !*allSlurmCases {
		t.Skip("needs a cluster of its own; run make slurm-current")
	}
	t.Parallel()
	startSlurm(t, "forgetful", 1, "", false).user("killed-step", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -n1 --mem=4G", "srun "+spike(9000))
		u.begin(productionOfMD).ends(1, "try --mem=8G")
	})
}
