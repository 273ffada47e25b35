package e2e

import (
	"strings"
	"testing"
)

// trainer has a batch per worker, so a step takes equally long on any size. Its arguments are the
// format of a line, and --nproc_per_node with the number of workers. Its log has exact times, like that of solver.
const trainer = `import os, sys, time
workers, due = int(sys.argv[3]), time.time() + 1
total = 40 // workers
for step in range(100000):
    due += 0.2
    time.sleep(max(0, due - time.time()))
    with open("train.log", "a") as log:
        print(sys.argv[1].format(step=step, epoch=step // total, batch=step % total, total=total), file=log)
    os.utime("train.log", (due, due))
`

func (u *slurmUser) trainingScript(directives, format, workers string) {
	u.slurm.must("chmod", "a+r", writeFile(u.t, u.dir, "train.py", trainer))
	u.shortScript("#SBATCH -p gpu "+directives, "python3 train.py '"+format+"' --nproc_per_node "+workers)
}

func (u *slurmUser) trainingStudy(flags string) *background {
	return u.begin("search run --job md --framework pytorch --algorithm bert --efficiency 70% --trial-time 10s " + flags + " -- sbatch md.sh")
}

// TestSlurmShortTrialsCountWork studies jobs whose lines of progress are no measure of their work.
func TestSlurmShortTrialsCountWork(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "training", 4, "MinJobAge=600", false)
	c.unprivileged = true
	const oneProcess, withTotal = "--ntasks=1 --gres=gpu:2 --cpus-per-task=2", "Epoch {epoch}: {batch}/{total}"
	c.user("epochs", func(t *testing.T, u *slurmUser) {
		u.trainingScript(oneProcess, withTotal, "$SLURM_GPUS_ON_NODE")
		out := u.trainingStudy("").ends(0, `the counter is "epoch n/N"`, "Result: 2x", "speed-up of 2.00", "accuracy")
		if strings.Contains(out, "more than one GPU") {
			t.Errorf("the totals show that both GPUs were used:\n%s", out)
		}
		u.trainingStudy("--work 6000").ends(0, "gpu, 20m", "in 2 trials")
		u.begin("recommend --job md --format sbatch").ends(0, "--gres=gpu:2")
		u.begin("elastic plan --job md --format sbatch").ends(1, "karasu recommend --job md")
	})
	c.user("steps", func(_ *testing.T, u *slurmUser) {
		u.trainingScript(oneProcess, "step {step}", "$SLURM_GPUS_ON_NODE")
		u.trainingStudy("").ends(0, "add --step-grows")
		u.begin("recommend --job md --format sbatch").ends(0, "--gres=gpu:2", "the size in its script")
		u.trainingStudy("--step-grows").ends(0, "Result: 2x", "speed-up of 2.00", "in 3 trials")
	})
	c.user("idle", func(_ *testing.T, u *slurmUser) {
		u.shortScript("#SBATCH -p gpu --ntasks=1 --gres=gpu:1", "python3 solver.py 0.2")
		u.trainingStudy("").ends(0, "GPUs may be idle")
		u.trainingStudy("--step-grows").ends(0, "speed-up of 2.00", "nothing shows that they work together", "held from publication")
		u.begin("recommend --job md --format sbatch").ends(0, "--gres=gpu:1")
		u.begin("run --job md --dry-run -- sbatch md.sh").ends(0, "md on 1xgpu")
		u.must("share", "approve", "--job", "md", "--yes")
		u.begin("recommend --job md --format sbatch").ends(0, "--gres=gpu:2")
		u.trainingStudy("").ends(0, "GPU hours")
	})
	c.user("one-node", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -p gpu --nodes=1 --ntasks-per-node=2 --gres=gpu:2", statesRuntime("SLURM_GPUS_ON_NODE"))
		u.siteCommand("sbatch", `exec sbatch "$@"`)
		u.siteCommand("sinfo", `sinfo "$@" | sed 's/^gpu|1|/gpu|4|/'`) // as if there were further nodes
		u.search("--efficiency 70% -- ./sbatch md.sh").ends(0, "a size counts GPUs", "over 2 sizes", "Result: 2xgpu-")
	})
	c.user("fixed", func(_ *testing.T, u *slurmUser) {
		u.trainingScript("--gpus-per-node=2", withTotal, "2")
		u.trainingStudy("--unit node --max-runs 1").ends(0, "--unit gpu", "md.sh, line 3", "--nproc_per_node $SLURM_GPUS_ON_NODE\nEND")
	})
	c.user("silent", func(_ *testing.T, u *slurmUser) {
		u.shortScript(wholeNodes, "sleep 600")
		u.trainingStudy("").ends(1, "no progress was found")
		u.begin("recommend --job md --format sbatch").ends(0, "--nodes=1 ", "the size in its script")
	})
	c.user("silent-search", func(_ *testing.T, u *slurmUser) {
		u.shortScript(wholeNodes+" --nodes=2", "sleep 600")
		u.search("--trial-time 5s -- sbatch md.sh").ends(1, "no progress was found")
		u.begin("recommend --job md --format sbatch").ends(0, "--nodes=2 ", "the size in its script")
	})
	c.user("ranks", func(t *testing.T, u *slurmUser) {
		u.shortScript(wholeNodes+" --nodes=2", "python3 solver.py '(0.14 + 0.06 / n) / n'") // as if each node printed every step
		u.search("--trial-time 10s --progress step --efficiency 70% --nodes 1,2,4 --min-runs 3 --parallel 3 -- sbatch md.sh").ends(0, "if every rank printed them")
		u.begin("recommend --job md --format sbatch").ends(0, "--nodes=2 ")
		if records := u.status().OwnRecords; records > 0 {
			t.Errorf("the study published %d records", records)
		}
	})
	c.user("slow", func(_ *testing.T, u *slurmUser) {
		u.shortScript(wholeNodes+" --nodes=4", "python3 solver.py '4 if n == 1 else 0.4 / n'")
		u.search(shortStudy+"--nodes 1,2,4 -- sbatch md.sh").ends(0, "1xbatch has no speed", "Result: 4xbatch")
	})
	c.user("full", func(_ *testing.T, u *slurmUser) {
		u.shortScript(wholeNodes, "srun -N1 -n1 cp solver.py /dev/full")
		u.search(shortStudy+"-- sbatch md.sh").ends(1, "No space left on device", "nothing was recorded")
	})
}
