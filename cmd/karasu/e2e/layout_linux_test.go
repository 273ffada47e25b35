package e2e

import (
	"fmt"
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

func TestARunWithAnotherLayoutDoesNotDetachAJobFromItsSearch(t *testing.T) {
	t.Parallel()
	const searched, edited, night = "--ntasks-per-node=8", "--ntasks-per-node=2 --cpus-per-task=4", "run --job md --framework mpi --algorithm gromacs" + submitMD
	const study = studyOfMD + "--nodes 1,2,4 "
	for name, c := range map[string]struct {
		before   []string
		restarts bool
		want     int
	}{
		"undone":                         {[]string{study + submitMD}, false, 4},
		"undone after a run":             {[]string{study + submitMD, night}, false, 4},
		"undone, on its earlier size":    {[]string{night, study + submitMD}, false, 2},
		"restarted":                      {[]string{study + submitMD}, true, 4},
		"restarted, on its earlier size": {[]string{night, study + submitMD}, true, 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --nodes=2 "+searched+"\necho $((300 + 8000 / SLURM_NNODES)) >$ELAPSED")
			for _, command := range c.before {
				w.types(command, "", 0)
			}
			w.editScript(searched, edited)
			for range 2 {
				w.types(night, "", 0, "md on 2xmain", "other resources than in its search")
			}
			if c.restarts {
				out, moves := w.types(study+"--restart"+submitMD, "", 0, "Result: 4x"), c.want == 4
				if strings.Contains(out, "keeps the job's own size") == moves || moves && w.agreedSize() != c.want {
					t.Errorf("the next run gets %d nodes, but the search says:\n%s", c.want, out)
				}
			} else {
				w.editScript(edited, searched)
			}
			w.types(night, "", 0, fmt.Sprintf("md on %dxmain", c.want))
		})
	}
}

func TestASearchOverPartsCountsTasksAndNoticesFixedThreads(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --nodes=2 --ntasks-per-node=8\nexport OMP_NUM_THREADS=1\necho $((300 + 8000 / SLURM_NTASKS)) >$ELAPSED")
	w.types(resumeMD+"--algorithm gromacs --machine-types main-1cpu,main-2cpu --max-runs 1"+submitMD, "", 0, "a size counts tasks", "OMP_NUM_THREADS=1")
}
