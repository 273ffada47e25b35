package e2e

import (
	"strings"
	"testing"
)

// TestSlurmIdleCores needs a core to itself, because accounting measures real CPU time.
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
	c.user("filled", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --cpus-per-task=64", "sleep 1")
		u.search("--efficiency 70% --max-runs 1 -- sbatch md.sh").ends(0, "a size counts cores")
	})
}
