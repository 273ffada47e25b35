package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestSlurmProductionScripts has ordinary studies of scripts that were not shortened.
func TestSlurmProductionScripts(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "production", 8, "MinJobAge=600", false)
	c.user("never-ends", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --nodes=4 --time=5", "timeout 12 sleep 100")
		u.search(plainStudy).ends(1, "a trial can take 5m0s, which is 5.33 core hours on 1xbatch", "reached a time limit after", "--trial-time 5m --restart --")
		u.hasSizes(1, 4)
		u.search(shortStudy+"-- sbatch md.sh").ends(2, "--restart")
	})
	c.user("all-at-once", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH --nodes=4 --time=1", "sleep 200")
		u.search(allAtOnce).ends(1, "reached its time limit of 1m0s on 4xbatch")
		u.must("share", "publish")
		if records := u.status().OwnRecords; records > 0 {
			t.Errorf("the study published %d records", records)
		}
	})
	c.user("too-long", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --nodes=4", "timeout 18 sleep $((2 + 40 / SLURM_NNODES))")
		u.search("--nodes 1,2,4,8 "+plainStudy).ends(0, "Result: 8xbatch")
		u.hasSizes(1, 4, 8)
	})
	c.user("stated", func(_ *testing.T, u *slurmUser) {
		u.script("sleep 2", "echo 9000 >$KARASU_RUNTIME_FILE")
		out := u.search("--json --nodes 2 -- sbatch md.sh").ends(0)
		if want := fmt.Sprintf(`"search_cost": %.3f`, 2*64*u.slurm.ended(u.name)[0].seconds/3600); !strings.Contains(out, want[:len(want)-1]) {
			u.t.Errorf("want %s:\n%s", want, out)
		}
	})
	slurmLeavesJobsWhole(c)
	c.user("follow-up", func(t *testing.T, u *slurmUser) {
		u.script(statesRuntime("SLURM_NNODES"), "sleep 1; sbatch --hold --job-name=next --wrap=true")
		out := u.search(allAtOnce).ends(0, "came from the nodes of the trial", "submitted 3 Slurm jobs")
		_, line, _ := strings.Cut(out, "\n  scancel ")
		line, _, _ = strings.Cut(line, "\n")
		named, queued := strings.Fields(line), strings.Fields(u.slurm.must("squeue", "-h", "--name=next", "-o", "%i"))
		if !slices.Equal(slices.Sorted(slices.Values(named)), slices.Sorted(slices.Values(queued))) {
			t.Errorf("the jobs %s are named, but the queue has %s", named, queued)
		}
	})
}

// hasSizes checks the nodes of all jobs that the user has submitted.
func (u *slurmUser) hasSizes(want ...int) {
	u.t.Helper()
	var got []int
	for _, job := range u.slurm.ended(u.name) {
		got = append(got, job.nodes)
	}
	if !slices.Equal(got, want) {
		u.t.Errorf("the jobs had %v nodes, want %v", got, want)
	}
}
