package e2e

import (
	"strings"
	"testing"
)

func TestAResultBelongsToItsLayout(t *testing.T) {
	t.Parallel()
	const onNodes, onGPUs = "\necho $((300 + 8000 / SLURM_NNODES)) >$ELAPSED", "\necho $((300 + 8000 / SLURM_GPUS)) >$ELAPSED"
	for name, c := range map[string]struct{ searched, edited, options, own string }{
		"threads":      {"--nodes=2 --ntasks-per-node=2 --cpus-per-task=4" + onNodes, "--nodes=2 --ntasks-per-node=8 --cpus-per-task=1" + onNodes, "", "nodes=2 tasks=16 "},
		"command line": {"--nodes=2 --ntasks-per-node=2 --cpus-per-task=4" + onNodes, "", "--ntasks-per-node=4 --cpus-per-task=2", "nodes=2 tasks=8 "},
		"ranks of GPU": {"--partition=gpu --ntasks=1 --gres=gpu:1 --cpus-per-task=2" + onGPUs, "--partition=gpu --ntasks=2 --gres=gpu:1 --cpus-per-task=1" + onGPUs, "", "gpus=1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH "+c.searched)
			w.line(studyOfMD + submitMD)
			if c.edited != "" {
				writeFile(t, w.folder, "md.sh", "#!/bin/bash\n#SBATCH "+c.edited+"\n")
				w.types(optionsOfMD, "", 0, "other resources than in its search")
			}
			w.submitted()
			w.types("run --job md -- sbatch "+c.options+" md.sh", "", 0, "other resources than in its search")
			if got := w.submitted(); len(got) != 1 || !strings.Contains(got[0], c.own) {
				t.Errorf("production got %q, want %s", got, c.own)
			}
		})
	}
}

func TestASearchOverPartsCountsTasksAndNoticesFixedThreads(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --nodes=2 --ntasks-per-node=8\nexport OMP_NUM_THREADS=1\necho $((300 + 8000 / SLURM_NTASKS)) >$ELAPSED")
	w.types(resumeMD+"--algorithm gromacs --machine-types main-1cpu,main-2cpu --max-runs 1"+submitMD, "", 0, "a size counts tasks", "OMP_NUM_THREADS=1")
}
