package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// TestSlurmKeepsScriptsWorking has scripts that use Karasu's variables and formats unattended.
func TestSlurmKeepsScriptsWorking(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "scripts", 8, "MinJobAge=600", false)
	c.unprivileged = true
	const (
		halfNode      = "#SBATCH --nodes=1 --ntasks-per-node=2 --cpus-per-task=16"
		scalesByTasks = "echo $((100 + 16000 / SLURM_NTASKS)) >$KARASU_RUNTIME_FILE"
		// The names are put together, because a script that mentions KARASU_NODES is sized in nodes.
		logsVariables = "echo $SLURM_NNODES $SLURM_JOB_PARTITION $SLURM_NTASKS = $(for v in NODES MACHINE_TYPE UNITS; do printenv KARASU_$v; done) >>seen"
	)
	c.user("inferred", func(t *testing.T, u *slurmUser) {
		u.script(halfNode, scalesByTasks, logsVariables)
		u.search(plainStudy).ends(0, "Result: 32xbatch-16cpu,")
		u.printsFormat("env", "KARASU_NODES=8\nKARASU_MACHINE_TYPE=batch\nKARASU_UNITS=32")
		u.begin("run --job md -- sbatch md.sh").ends(0)
		for line := range strings.SplitSeq(u.slurm.must("cat", u.dir+"/seen"), "\n") {
			if got, told, _ := strings.Cut(line, " = "); got != told {
				t.Errorf("the job got %s, and its variables said %s", got, told)
			}
		}
	})
	c.user("chosen", func(_ *testing.T, u *slurmUser) {
		u.script(halfNode, "test $KARASU_NODES = $SLURM_NTASKS || exit 1", scalesByTasks)
		u.search("--unit task "+plainStudy).ends(0, "Result: 32xbatch-16cpu,")
		u.printsFormat("env", "KARASU_NODES=32\nKARASU_MACHINE_TYPE=batch-16cpu\nKARASU_UNITS=32")
	})
	c.user("ranks", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --nodes=1 --ntasks-per-node=4", "srun -n $((KARASU_NODES * 4)) true || exit 1", scalesByTasks)
		u.search(plainStudy).ends(0, "a size counts nodes", "Result: 8xbatch-4cpu,")
		u.printsFormat("env", "KARASU_NODES=8\nKARASU_MACHINE_TYPE=batch\nKARASU_UNITS=8")
	})
	c.user("dated", func(t *testing.T, u *slurmUser) {
		u.script(wholeNodes+" --nodes=2", "echo $((100 + 4000 / SLURM_NNODES)) >$KARASU_RUNTIME_FILE")
		for night := 1; night <= 4; night++ { // the second measures the changed command again
			answer := "Result: "
			if night > 2 { // a counter is an edit, and the limit leaves no trial to check it
				answer = "The result for the earlier command was "
			}
			u.search(fmt.Sprintf("--max-runs %d %s out-day%[1]d", night, plainStudy)).ends(0, fmt.Sprintf("in %d trial", night), answer)
		}
		u.printsFormat("sbatch", "--nodes=8 --partition=batch")
		u.begin("run --job md --dry-run -- sbatch md.sh").ends(0, "md on 8xbatch")
		if records := u.status().OwnRecords; records > 0 {
			t.Errorf("the study published %d records", records)
		}
	})
	c.user("small", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes+" --nodes=8", "echo $((560 + 40 / SLURM_NNODES + 10 * SLURM_NNODES)) >$KARASU_RUNTIME_FILE")
		u.search("--nodes 1,2,4,8 --min-runs 4 "+plainStudy).ends(0, "sbatch --nodes 1 md.sh", "in doubt")
		u.begin("recommend --job md --format sbatch").ends(0, "warning: The runs of md are in doubt")
		u.getsNodes(1) // its own size is no faster
	})
	c.user("unfinished", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes+" --ntasks=8", statesRuntime("SLURM_NNODES"))
		u.search("--max-runs 1 "+plainStudy).ends(0, "own size, 4xbatch, because the job's study is unfinished")
		u.getsNodes(4)
	})
}

// printsFormat checks the standard output of a format for the job md.
func (u *slurmUser) printsFormat(format, want string) {
	u.t.Helper()
	if got := u.must("recommend", "--job", "md", "--format", format); got != want+"\n" {
		u.t.Errorf("--format %s printed %q, want %q", format, got, want)
	}
}

// getsNodes checks that a format and karasu run give the job md the same size, and that both print some texts.
func (u *slurmUser) getsNodes(n int, texts ...string) {
	u.t.Helper()
	u.begin("recommend --job md --format sbatch").ends(0, append(texts, fmt.Sprintf("--nodes=%d ", n))...)
	u.begin("run --job md --dry-run -- sbatch md.sh").ends(0, append(texts, fmt.Sprintf("md on %dx", n))...)
}
