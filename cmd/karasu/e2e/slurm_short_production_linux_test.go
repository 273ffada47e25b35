package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const oneShortTrial = shortTrial + "--nodes 2 "

// outsideFolder creates a folder beside the job's, with an owner and a checkpoint.
func (u *slurmUser) outsideFolder(name, owner string) string {
	path := filepath.Join(filepath.Dir(u.dir), name)
	u.slurm.must("sh", "-ec", `umask 022; mkdir -p "$0/checkpoint-9"; chown -R "$1" "$0"`, path, owner)
	return path
}

// workIn moves the user's job to another folder.
func (u *slurmUser) workIn(dir string) {
	u.slurm.must("install", "-d", "-o", "nobody", dir)
	u.dir, u.inside = dir, append(u.inside, "env", "-C", dir)
}

// TestSlurmShortTrialsBesideProduction has the circumstances in which a study could disturb the real job, or be stopped by it.
func TestSlurmShortTrialsBesideProduction(t *testing.T) {
	t.Parallel()
	prolog := writeFile(t, t.TempDir(), "prolog", "#!/bin/sh\ntest \"$SLURM_JOB_PARTITION\" != checked || /bin/sleep 40\n")
	if err := os.Chmod(prolog, 0o700); err != nil {
		t.Fatal(err)
	}
	c := startSlurm(t, "beside", 2, "MinJobAge=600\nBatchStartTimeout=300\nEnforcePartLimits=ALL\nProlog="+prolog+
		"\nPartitionName=checked Nodes=g1\nPartitionName=minute Nodes=n[1-2] MaxTime=1 OverSubscribe=FORCE:32", false)
	c.unprivileged = true
	c.user("settings", func(t *testing.T, u *slurmUser) {
		u.siteCommand("train.sh", "cat settings.json")
		u.slurm.must("chmod", "a+r", writeFile(t, u.dir, "settings.json", `{"output_dir": "`+u.outsideFolder("run", "nobody")+`"}`))
		u.shortScript("./train.sh", amdahl)
		u.search(oneShortTrial+"-- sbatch md.sh").ends(1, "settings.json, line 1", "--yes")
		u.hasJobs()
	})
	c.user("read-only", func(_ *testing.T, u *slurmUser) {
		u.shortScript("ls "+u.outsideFolder("corpus", "root"), amdahl)
		u.search(oneShortTrial+"-- sbatch md.sh").ends(0, "Result: 2x")
	})
	c.user("way-back", func(t *testing.T, u *slurmUser) {
		helper := writeFile(t, u.outsideFolder("bin", "nobody"), "run.sh", "cd "+u.dir+"\n"+amdahl)
		u.slurm.must("chown", "nobody", helper)
		u.shortScript("sh " + helper)
		u.search(oneShortTrial+"--yes -- sbatch md.sh").ends(1, "would change the real folder", "run.sh, line 1")
	})
	c.user("variables", func(_ *testing.T, u *slurmUser) {
		u.inside = append(u.inside, "CASE="+u.dir)
		isUntouched := u.shortScript(`test "$script $interval" = "in.melt 5000" || exit 3`, `touch "$CASE/a" "$1/b" || exit 4`, amdahl)
		u.search(oneShortTrial+"--yes -- sbatch --export=ALL,script=in.melt,interval=5000 md.sh "+u.dir).ends(0, "Result: 2x")
		isUntouched()
	})
	c.user("singleton", func(_ *testing.T, u *slurmUser) {
		u.shortScript("#SBATCH --dependency=singleton --job-name=singleton", `test $SLURM_JOB_NAME = singleton || exit 3`, amdahl)
		production := u.slurm.must("sbatch", "--parsable", "--uid=nobody", "--hold", "--job-name=singleton", "--wrap=true")
		defer u.slurm.must("scancel", strings.TrimSpace(production))
		u.search(oneShortTrial+"-- sbatch md.sh").ends(0, "Result: 2x")
	})
	c.user("array", func(_ *testing.T, u *slurmUser) {
		u.shortScript("#SBATCH --array=3-10%1", `test $SLURM_ARRAY_TASK_ID = 3 || exit 3`, amdahl)
		u.search("-- sbatch md.sh").ends(2, "a job array has no single runtime")
		u.search(oneShortTrial+"-- sbatch md.sh").ends(0, "Result: 2x")
		u.hasJobs("CANCELLED")
	})
	c.user("percent", func(_ *testing.T, u *slurmUser) {
		u.workIn(filepath.Join(u.dir, "water_5%NaCl"))
		u.shortScript(amdahl)
		u.search(oneShortTrial+"-- sbatch md.sh").ends(0, "Result: 2x")
	})
	c.user("elsewhere", func(_ *testing.T, u *slurmUser) {
		u.shortScript(amdahl)
		u.slurm.must("chmod", "go-w", filepath.Dir(u.dir))
		u.search(oneShortTrial+"-- sbatch md.sh").ends(1, "--copy-dir")
		u.search(oneShortTrial+"--copy-dir trials --no-copy solver.py -- sbatch md.sh").ends(0, "Result: 2x", "changes the real ones:\n  solver.py")
	})
	c.user("buffered", func(_ *testing.T, u *slurmUser) {
		u.shortScript(`for i in $(seq 300); do echo "line $i"; sleep 0.2; done | sed s/line/step/`)
		u.search(oneShortTrial+"-- sbatch md.sh").ends(0, "seconds per step")
	})
	c.user("prolog", func(t *testing.T, u *slurmUser) {
		isUntouched := u.shortScript("#SBATCH --partition=checked --time=1", "trap 'touch ../"+filepath.Base(u.dir)+"/trap' TERM", amdahl+" & wait")
		u.search(shortTrial+"--trial-time 1m --nodes 1 --yes -- sbatch md.sh").ends(0, "seconds per step")
		if jobs := u.slurm.ended(u.name); len(jobs) != 1 || jobs[0].seconds > 65 {
			t.Errorf("the trial must end within its minute: %+v", jobs)
		}
		isUntouched()
	})
	c.user("partition-limit", func(_ *testing.T, u *slurmUser) {
		u.shortScript("#SBATCH --partition=minute --time=1", amdahl)
		u.search(oneShortTrial+"-- sbatch md.sh").ends(0, "Result: 2x")
	})
}
