package e2e

import (
	"regexp"
	"strings"
	"testing"
)

func testFixedRanks(_ *testing.T, u *slurmUser) {
	u.script("#SBATCH --nodes=2", "sleep 12; test $SLURM_JOB_NUM_NODES = 2")
	u.search("--target 30s --max-runs 2 -- sbatch md.sh").ends(0, "Best: 2xbatch")
}

// testOutgrownPartition has a target that only more nodes than the partition allows would meet.
func testOutgrownPartition(t *testing.T, u *slurmUser) {
	u.script("#SBATCH --nodes=2 -p small", "sleep $((24 / SLURM_JOB_NUM_NODES))")
	u.search("--target 18s --min-runs 4 --no-stoppable -- sbatch md.sh").ends(0)
	u.begin("run --job md -- sbatch md.sh").ends(0)
	for range 2 {
		u.begin("run --job md --target 5s -- sbatch md.sh").ends(0, "md on 4xsmall")
	}
	if options := u.must("recommend", "--job", "md", "--format", "sbatch"); !strings.Contains(options, "--nodes=4 ") {
		t.Errorf("recommend prints %s", options)
	}
}

// testStatedSize runs the printed production command of a search whose command line has a size.
func testStatedSize(t *testing.T, u *slurmUser) {
	u.script("sleep 1")
	out := u.search("--nodes 4 -- sbatch -N 2 md.sh").ends(0)
	printed := regexp.MustCompile(`karasu (run --job .*)`).FindStringSubmatch(out)
	if printed == nil {
		t.Fatalf("no production command is printed:\n%s", out)
	}
	u.begin(printed[1]).ends(0, "md on 4xbatch")
}
