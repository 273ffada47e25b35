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

func TestRepeatingASearchMeasuresAnotherLayout(t *testing.T) {
	t.Parallel()
	// A job with several threads for each rank scales further.
	const onNodes = "\necho $((SLURM_CPUS_PER_TASK > 1 ? 300 + 8000 / SLURM_NNODES : 1500 + 4000 / SLURM_NNODES)) >$ELAPSED"
	const onGPUs = "\necho $((SLURM_CPUS_PER_TASK * SLURM_NTASKS > SLURM_GPUS ? 300 + 8000 / SLURM_GPUS : 1500 + 4000 / SLURM_GPUS)) >$ELAPSED"
	const hybrid, onGPU = "--nodes=3 --ntasks-per-node=2 --cpus-per-task=4", "--partition=gpu --ntasks=1 --gres=gpu:1 --cpus-per-task=2"
	const study = studyOfMD + "--nodes 1,2,4 "
	for name, c := range map[string]struct{ searched, edited, body, first, again, want, production string }{
		"threads on a node": {hybrid, "--nodes=3 --ntasks-per-node=8", onNodes, study, study, "2xmain", "md on 2xmain"},
		"without its flags": {hybrid, "--nodes=3 --ntasks-per-node=8", onNodes, study, resumeMD, "2xmain", "md on 2xmain"},
		"threads of a GPU":  {onGPU, "--partition=gpu --ntasks=1 --gres=gpu:1 --cpus-per-task=1", onGPUs, study + "--unit gpu", resumeMD, "2xgpu-1cpu-1gpu", "xgpu-1cpu-1gpu"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH "+c.searched+c.body)
			w.types(c.first+submitMD, "", 0, "Result: 4x")
			w.editScript(c.searched, c.edited)
			w.types(c.again+submitMD, "", 0, "so it is measured again", "Result: "+c.want)
			w.submitted()
			if out := w.line(c.again + submitMD); strings.Join(w.submitted(), "") != "" {
				t.Errorf("a further repeat has made trials:\n%s", out)
			}
			if out := w.types(productionOfMD, "", 0, c.production); strings.Contains(out, "other resources") {
				t.Errorf("production does not follow the new search:\n%s", out)
			}
		})
	}
}

func TestAnotherLayoutRenewsNoStatedLimit(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --nodes=1 --ntasks-per-node=8\necho 3600 >$ELAPSED")
	const search = studyOfMD + "--nodes 1 --max-core-hours 8" + submitMD
	w.types(search, "", 0, "8 core hours in 1 trial")
	w.editScript("--ntasks-per-node=8", "--ntasks-per-node=2 --cpus-per-task=4")
	w.types(search, "", 1, "another would exceed --max-core-hours")
}

func TestAdoptingAResultIsNoOtherLayout(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ request, adopted, flags, size string }{
		"tasks": {"--ntasks=8", "--ntasks=4", "--unit task", "SLURM_NTASKS"},
		"nodes": {"--nodes=8 --ntasks=64", "--nodes=4 --ntasks=32", "--unit node", "SLURM_NNODES"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH "+c.request+"\necho $((400 + 3200 / "+c.size+")) >$ELAPSED")
			search := studyOfMD + "--nodes 1,2,4,8 " + c.flags + submitMD
			w.types(search, "", 0, "Result: 4x")
			w.editScript(c.request, c.adopted)
			if out := w.types(search, "", 0, "Result: 4x", "earlier runs, so they still count"); strings.Contains(out, "other ranks") {
				t.Errorf("the search has begun again:\n%s", out)
			}
		})
	}
}

func TestASearchOverPartsCountsTasksAndNoticesFixedThreads(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --nodes=2 --ntasks-per-node=8\nexport OMP_NUM_THREADS=1\necho $((300 + 8000 / SLURM_NTASKS)) >$ELAPSED")
	w.types(resumeMD+"--algorithm gromacs --machine-types main-1cpu,main-2cpu --max-runs 1"+submitMD, "", 0, "a size counts tasks", "OMP_NUM_THREADS=1")
}
