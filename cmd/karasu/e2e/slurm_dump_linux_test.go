package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// A job that sleeps would take too long, so the test writes runtimes into the dump. All else is as sacct prints it.
var elapsedInDump = lazyregexp.New(`\|00:00:\d\d\|`)

// dumpsJobs submits the script md.sh once with each set of options, and imports the dump as the guide does.
func (u *slurmUser) dumpsJobs(directives string, submissions ...string) {
	u.t.Helper()
	u.script(directives, `echo "$SLURM_NTASKS $((SLURM_GPUS_ON_NODE * SLURM_JOB_NUM_NODES))" >had.txt`)
	for _, options := range submissions {
		u.submits(options)
	}
	const format = "--format=JobID,JobName,Partition,State,Start,Elapsed,NNodes,NCPUS,AllocTRES,DerivedExitCode"
	sacct := "sacct --allocations --duplicates --parsable2 --allusers --starttime=now-1hour --name=" + u.name + " " + format
	u.slurm.await("sh", "-c", fmt.Sprintf(`test "$(%s | grep -c COMPLETED)" = %d`, sacct, len(submissions)))
	minutes := 96
	dump := elapsedInDump.ReplaceAllStringFunc(u.slurm.must(strings.Fields(sacct)...), func(string) string {
		minutes = minutes * 6 / 10
		return fmt.Sprintf("|00:%02d:00|", minutes)
	})
	u.slurm.must("chmod", "a+r", writeFile(u.t, u.dir, "md.txt", dump))
	u.begin("catalog slurm").ends(0)
	u.begin("import csv md.txt --job md --infrastructure slurm --framework mpi --algorithm gromacs --map Partition=machine_type").ends(0)
}

// submits runs md.sh, and returns the numbers of its ranks and GPUs.
func (u *slurmUser) submits(options string) string {
	u.t.Helper()
	u.slurm.must(slices.Concat(u.inside, strings.Fields("sbatch --wait "+options+" md.sh"))...)
	had, err := os.ReadFile(filepath.Join(u.dir, "had.txt"))
	if err != nil {
		u.t.Fatal(err)
	}
	return strings.TrimSpace(string(had))
}

// adviceGets checks the options that are printed for a size, and the ranks and GPUs that the script gets with them.
func (u *slurmUser) adviceGets(size, wantOptions, want string) {
	u.t.Helper()
	count, machineType, _ := strings.Cut(size, "x")
	options := strings.TrimSpace(u.must("recommend", "--job", "md", "--nodes", count, "--machine-types", machineType, "--format", "sbatch"))
	if got := u.submits(options); options != wantOptions || got != want {
		u.t.Errorf("the size %s has the options %q, and gets the ranks and GPUs %q; want %q and %q", size, options, got, wantOptions, want)
	}
}

func TestSlurmDumpsGiveTheSizesAndKeepTheLayout(t *testing.T) {
	t.Parallel()
	c := startGPUCluster(t)
	c.user("nodes", func(_ *testing.T, u *slurmUser) {
		u.dumpsJobs("#SBATCH -p p-t4 --ntasks-per-node=16 --gres=gpu:4", "--nodes=1", "--nodes=2")
		u.hasConfigurations("1xp-t4", "2xp-t4")
		u.adviceGets("2xp-t4", "--nodes=2 --partition=p-t4", "32 8")
	})
	c.user("recorded", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -p p-v100 --ntasks=2", "sleep 2")
		u.begin("run --job nightly" + submitMD).ends(0)
		dump := u.slurm.must("sacct", "--parsable2", "--allusers", "--starttime=now-1hour", "--name="+u.name, "--format=JobID,Partition,State,Start,Elapsed,NNodes,NCPUS")
		u.slurm.must("chmod", "a+r", writeFile(u.t, u.dir, "md.txt", dump))
		u.begin("import csv md.txt --job md").ends(0, "Imported 0 runs of 1 workload; 1 already stored")
	})
	c.user("tasks", func(_ *testing.T, u *slurmUser) {
		u.dumpsJobs("#SBATCH -p p-v100 --ntasks=24", "--ntasks=6", "--ntasks=12", "")
		u.hasConfigurations("6xp-v100-1cpu", "12xp-v100-1cpu", "24xp-v100-1cpu")
		u.adviceGets("12xp-v100-1cpu", "", "24 0")
	})
	c.user("cores", func(_ *testing.T, u *slurmUser) {
		u.dumpsJobs("#SBATCH -p p-v100 --ntasks=1 --cpus-per-task=4", "--cpus-per-task=2", "")
		u.hasConfigurations("2xp-v100-1cpu", "4xp-v100-1cpu")
		u.adviceGets("4xp-v100-1cpu", "--nodes=1 --partition=p-v100", "1 0")
	})
	c.user("gpus", func(_ *testing.T, u *slurmUser) {
		u.dumpsJobs("#SBATCH -p mixed --ntasks-per-node=8 --gres=gpu:a100:2", "--nodes=1", "--nodes=2")
		u.hasConfigurations("2xmixed.a100-4cpu-1gpu", "4xmixed.a100-4cpu-1gpu")
		u.adviceGets("4xmixed.a100-4cpu-1gpu", "--nodes=2 --gres=gpu:a100:2 --partition=mixed", "16 4")
		u.adviceGets("2xmixed.a100-4cpu-1gpu", "--nodes=1 --gres=gpu:a100:2 --partition=mixed", "8 2")
	})
}
