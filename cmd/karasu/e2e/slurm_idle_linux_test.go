package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// pythonPool waits some seconds for a pool, and then computes. Its start method is the default since Python 3.14, which the
// cluster may not have.
const pythonPool = `
import multiprocessing, os, time
def compute(seconds):
    end = time.monotonic() + seconds
    while time.monotonic() < end: pass
if __name__ == "__main__":
    if seconds := %d:
        with multiprocessing.get_context("forkserver").Pool(8, os.nice, [19]) as pool:
            pool.map(compute, [seconds] * 8, 1)
    compute(%d)
`

// TestSlurmIdleCores needs two cores to itself, because accounting measures real CPU time.
const columnsOfRequest = "JobID,JobName,State,Start,Elapsed,Timelimit,NNodes,NCPUS,AllocTRES,ExitCode,NTasks,TotalCPU,MaxRSS"

var advisedRequest = lazyregexp.New(`--(mem|time|cpus-per-task)=\w+`)

// importsAccounting imports the user's jobs, once Slurm has accounted for a number of completed ones.
func (u *slurmUser) importsAccounting(jobs int) {
	u.t.Helper()
	sacct := "sacct -P --allusers --starttime=now-1hour --name=" + u.name + " -o " + columnsOfRequest
	u.slurm.await("sh", "-c", fmt.Sprintf(`test "$(%s -X | grep -c COMPLETED)" = %d`, sacct, jobs))
	u.slurm.must("chmod", "a+r", writeFile(u.t, u.dir, "tasks.txt", u.slurm.must(strings.Fields(sacct)...)))
	u.begin("import csv tasks.txt").ends(0)
}

func TestSlurmIdleCores(t *testing.T) {
	if !*allSlurmCases {
		t.Skip("needs an idle machine; run make slurm-current")
	}
	c := startSlurm(t, "idle", 2, "MinJobAge=600", true)
	const computes = `while ((SECONDS < 12)); do :; done`
	c.user("serial", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH --cpus-per-task=16", computes)
		if out := u.search("--efficiency 70% -- sbatch md.sh").ends(0, "BUSY CORES", "Result: 1xbatch-1cpu", "more do not help"); strings.Contains(out, "in doubt") {
			t.Errorf("the study is in doubt:\n%s", out)
		}
		u.begin("run --job md --dry-run -- sbatch md.sh").ends(0, "md on 1xbatch-1cpu")
	})
	c.user("unseen", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --cpus-per-task=16", "sleep 12")
		u.search("--efficiency 70% -- sbatch md.sh").ends(0, "in doubt")
		u.begin("run --job md --dry-run -- sbatch md.sh").ends(0, "md on 16xbatch-1cpu")
	})
	// Slurm misses the workers of a pool, unless a sample has seen them. These end before the first one.
	for name, poolSeconds := range map[string]int{"pool": 24, "no-pool": 0} {
		c.user(name, func(t *testing.T, u *slurmUser) {
			writeFile(t, u.dir, "job.py", fmt.Sprintf(pythonPool, poolSeconds, 62-poolSeconds))
			u.script("#SBATCH --cpus-per-task=8", "python3 job.py")
			out := ""
			for range 3 {
				out = u.begin(productionOfMD).ends(0)
			}
			if isToldToShrink := strings.Contains(out, "CPUs busy"); isToldToShrink != (poolSeconds == 0) {
				t.Errorf("the advice is wrong:\n%s", out)
			}
			want := advisedRequest.FindAllString(u.must("tune", "status", "--job", "md"), -1)
			u.must("jobs", "delete", "md", "--yes")
			u.importsAccounting(3)
			if got := advisedRequest.FindAllString(u.must("recommend", "--job", u.name), -1); len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("the dump advises %q, and karasu run %q", got, want)
			}
		})
	}
	c.user("array", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --array=1-10 --time=600", "sleep 1")
		u.begin(productionOfMD).ends(0, "sacct -P -j JOBID -o "+columnsOfRequest+" >tasks.txt; karasu import csv tasks.txt; karasu recommend --job JOBNAME")
		u.importsAccounting(10)
		u.begin("recommend --job "+u.name).ends(0, "n 10 tasks, the job used at most", "--time=31")
	})
	c.user("filled", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --cpus-per-task=64", "sleep 1")
		u.search("--efficiency 70% --max-runs 1 -- sbatch md.sh").ends(0, "a size counts cores")
	})
}
