package e2e

import (
	"regexp"
	"strings"
	"testing"
)

func testFixedRanks(_ *testing.T, u *slurmUser) {
	u.script("#SBATCH --nodes=2", "sleep 12; test $SLURM_JOB_NUM_NODES = 2")
	u.search("--target 30s --max-runs 2 -- sbatch md.sh").ends(0, "Result: 2xbatch")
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

func testSeveralPartitions(t *testing.T, u *slurmUser) {
	u.script("#SBATCH -N1 -n2 -p small", "sleep $((24 / SLURM_NTASKS))")
	u.search("--target 8s --configs 1xsmall,4xwide --min-runs 2 -- sbatch md.sh").ends(0, "karasu run --job md --vary-machine-type -- ")
	u.begin("run --job md --vary-machine-type -- sbatch md.sh").ends(0, "md on 4xwide")
	u.begin("tune status --job md").ends(0, "0 missed deadlines")
	if options := u.must("recommend", "--job", "md", "--format", "sbatch"); !strings.Contains(options, "--nodes=4 --ntasks=8 --partition=wide") {
		t.Errorf("recommend prints %s", options)
	}
}

// testRefusedInProduction has a late job whose quality of service forbids every larger size, which its search has not found out.
func testRefusedInProduction(t *testing.T, u *slurmUser) {
	u.script("#SBATCH --qos=short -n2 -c64", "sleep $((12 / SLURM_NTASKS))")
	u.search("--unit task --max-runs 1 -- sbatch md.sh").ends(0)
	var out strings.Builder
	for range 7 {
		out.WriteString(u.begin("run --job md --target 5s -- sbatch -n2 md.sh").ends(0))
	}
	if refusals := strings.Count(out.String(), "running it again"); refusals < 1 || refusals > 2 {
		t.Errorf("two larger sizes were refused %d times:\n%s", refusals, out.String())
	}
}

// testNewLimit forbids both the size that tuning has chosen and the search's result.
func testNewLimit(_ *testing.T, u *slurmUser) {
	u.script("#SBATCH --nodes=1", "sleep 1")
	u.search("--nodes 3 -- sbatch md.sh").ends(0)
	u.begin("run --job md -- sbatch md.sh").ends(0, "md on 3xbatch")
	u.must("tune", "pin", "--job", "md", "--nodes", "4")
	u.begin("run --job md -- sbatch --qos=short md.sh").ends(0, "md on 4xbatch", "md on 3xbatch", "md on 1xbatch")
	u.begin("run --job md --dry-run -- sbatch --qos=short md.sh").ends(0, "md on 1xbatch")
}

// testChangedOptions departs from the searched command in several ways, and returns to it after each.
func testChangedOptions(_ *testing.T, u *slurmUser) {
	// Slurm's whole seconds could make one size seem twice as slow, which would rule it out.
	u.script("#SBATCH -n2", "sleep 1; echo 1 >$KARASU_RUNTIME_FILE")
	u.search("--unit task --nodes 4 --objective runtime -- sbatch md.sh").ends(0, "Result: 4xbatch")
	for _, c := range []struct{ options, want string }{{"-p gpu", "md on 2xgpu"}, {"-n3", "md on 3xbatch"}, {"-c2", "md on 2xbatch-2cpu"}} {
		u.begin("run --job md -- sbatch "+c.options+" md.sh").ends(0, c.want)
		u.begin("run --job md -- sbatch md.sh").ends(0, "md on 4xbatch")
	}
	u.begin("run --job md --dry-run -- sbatch -p debug md.sh").ends(0, "md on 4xbatch", "sbatch -p debug ")
	u.begin("run --job md -- sbatch -p small md.sh").ends(0, "md on 2xsmall")
	u.begin("recommend --job md --nodes 4 --format sbatch").ends(0, "the job's latest run had small")
	u.begin("recommend --job md --nodes 4").ends(0, "the job's latest run had small")
}

// testTimeLimit has a job that outgrows the result of its search: first by its forecast, and then unforeseen.
func testTimeLimit(_ *testing.T, u *slurmUser) {
	u.script("#SBATCH --nodes=1 --ntasks-per-node=2 --time=1", "sleep $((${1:-20} / SLURM_JOB_NUM_NODES))")
	u.search("--nodes 1,4 --input 1GB --max-runs 1 -- sbatch md.sh").ends(0, "Result: 1xbatch")
	u.begin("run --job md --input 5GB --dry-run -- sbatch md.sh").ends(0, "md on 4xbatch", "time limit of 1m0s")
	u.begin("run --job md --input 1GB -- sbatch md.sh 200").ends(143, "md on 1xbatch", "TIMEOUT")
	u.begin("tune status --job md").ends(0, "1 failure")
	u.begin("run --job md --input 1GB --dry-run -- sbatch md.sh").ends(0, "md on 4xbatch", "ran out of time")
}
