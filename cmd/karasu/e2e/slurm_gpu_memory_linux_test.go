package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// needsGPUMemory is a program that fails on GPUs with fewer GiB than its argument. The V100s have 32, like many that
// Slurm calls v100. It leaves its runtime for the squeue of [slurmUser.imitatesRuntimes].
const needsGPUMemory = `case $SLURMD_NODENAME in t*) gib=16 speed=1 ;; v*) gib=32 speed=2 ;; a*) gib=40 speed=4 ;; esac
[ "$1" -le $gib ] || { sleep 11; echo "torch.OutOfMemoryError: CUDA out of memory." >&2; exit 1; }
echo $(((480 + 4320 / (SLURM_GPUS_ON_NODE * SLURM_JOB_NUM_NODES)) / speed)) >"seconds-$SLURM_JOB_ID"
sleep 2`

// imitatesRuntimes makes squeue show the seconds that a job has left in a file.
func (u *slurmUser) imitatesRuntimes() {
	u.siteCommand("squeue", `seconds=$(cat "`+u.dir+`/seconds-$(echo "$*" | grep -oP -- '--jobs=\K[0-9]+')" 2>/dev/null)
rows=$(PATH=${PATH#*:} squeue "$@") || exit
[ -z "$rows" ] || echo "$rows" | awk -F'|' -v OFS='|' -v t="$seconds" 't && $2 == "COMPLETED" { $3 = sprintf("%d:%02d:%02d", t / 3600, t / 60 % 60, t % 60) } 1'`)
	u.inside = append(u.inside, "sh", "-c", `PATH=$0:$PATH exec env "$@"`, u.dir)
}

func (u *slurmUser) needsGPUMemory(request string, gib int) {
	u.siteCommand("train", needsGPUMemory)
	u.script("#SBATCH --ntasks=1 --cpus-per-task=4 --time=120 "+request, fmt.Sprint("./train ", gib))
}

// findSizesThatFit has jobs that lack memory on some of the cluster's GPUs.
func (c *slurmCluster) findSizesThatFit() {
	const models = "--machine-types p-t4,p-v100,p-a100 --unit gpu "
	c.user("memory", func(_ *testing.T, u *slurmUser) {
		u.imitatesRuntimes()
		u.needsGPUMemory("-p p-t4 --gres=gpu:1", 20)
		u.search("--machine-types p-t4 --unit gpu --nodes 1,4 -- sbatch md.sh").ends(1, "no answer")
		u.must("search", "delete", "--job", "md")
		u.search(models+"--nodes 1 -- sbatch md.sh").ends(0, "Result: 1xp-v100")
	})
	c.user("outgrown", func(t *testing.T, u *slurmUser) {
		u.imitatesRuntimes()
		u.needsGPUMemory("-p p-a100 --gres=gpu:1", 10)
		search := models + "--target 15m -- sbatch md.sh"
		u.search(search).ends(0, "Result: 4xp-v100")
		const run = "run --job md -- sbatch md.sh"
		for range 2 {
			u.begin(run).ends(0, "md on 4xp-v100")
		}
		u.needsGPUMemory("-p p-a100 --gres=gpu:1", 35)
		u.begin(run).ends(1, "run failed")
		u.begin(run).ends(0, "md on 1xp-a100")
		if out := u.search(search).ends(0, "Result: "); !strings.Contains(out, "Result: 2xp-a100") && !strings.Contains(out, "Result: 4xp-a100") {
			t.Errorf("the result does not fit:\n%s", out)
		}
	})
}
