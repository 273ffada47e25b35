package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// TestSlurmRecords checks that steps, limits and partitions are read as Slurm means them.
func TestSlurmRecords(t *testing.T) {
	t.Parallel()
	settings := "MinJobAge=600\nAccountingStorageEnforce=limits,qos\nPartitionName=capped\nPartitionName=whole Nodes=g1 OverSubscribe=EXCLUSIVE"
	if slurmRelease() >= "24.05" {
		settings += "\nSlurmctldParameters=enable_stepmgr\nPrologFlags=Contain"
	}
	c := startSlurm(t, "records", 4, settings, true)
	for _, line := range []string{
		"add qos large MaxTRESPerUser=cpu=256 Flags=OverPartQOS", "add qos part MaxTRESPerUser=cpu=64",
		"add account faculty GrpTRES=node=2", "add account group parent=faculty",
		"modify user root set qos=normal,large", "add user root account=group",
	} {
		c.must(strings.Fields("sacctmgr --immediate " + line)...)
	}
	c.await("sbatch", "--test-only", "--account=group", "--wrap=true")
	c.await("scontrol", "update", "PartitionName=capped", "QOS=part")
	testAllowances(c)

	for name, body := range map[string]string{
		"servers": "srun sleep 600 &\nsleep 4",
		"stopped": "srun sleep 600 &\nsleep 4; kill %1; wait; true",
	} {
		c.user(name, func(_ *testing.T, u *slurmUser) {
			u.script(wholeNodes+" --nodes=4", body)
			u.search("--nodes 4 -- sbatch md.sh").ends(0, "Result: 4xbatch,")
			u.begin("run --job md -- sbatch md.sh").ends(0, "run succeeded")
			u.hasRuns("ok", "ok")
		})
	}
	c.user("killed", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes, "srun sh -c 'sleep 3; kill -KILL $$'; true")
		u.search("--nodes 1 -- sbatch md.sh").ends(1, "failed with exit code 137")
	})
	c.user("crashed", func(_ *testing.T, u *slurmUser) { // under the step manager, only accounting has its exit code
		u.script(wholeNodes, "srun sh -c 'sleep 2; exit 3'; date")
		u.search("--nodes 1 -- sbatch md.sh").ends(1, "failed with exit code 3")
	})
	c.user("account", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes+" --account=group", statesRuntime("SLURM_NNODES"))
		u.search(allAtOnce).ends(0, "it alone exceeds the limit", "Result: 2xbatch,")
	})
	c.user("override", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes+" --partition=capped --qos=large", untilReleased, statesRuntime("SLURM_NNODES"))
		u.slurm.must(append(u.inside, "KARASU_RUNTIME_FILE=/dev/null", "sbatch", "--nodes=4", "md.sh")...)
		search := u.search(allAtOnce).awaits("4xcapped: Slurm job").awaits("is pending: QOSMaxCpuPerUser")
		u.release()
		search.ends(0, "Result: 4xcapped,")
		u.hasJobs("COMPLETED", "COMPLETED", "COMPLETED", "COMPLETED")
	})
	c.user("whole", func(_ *testing.T, u *slurmUser) {
		u.must("catalog", "slurm")
		u.slurm.must("grep", "-q", "exclusive = true", u.home+"/clusters.toml")
	})
	c.user("outage", testControllerOutage)
	c.user("requeued", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes+" --nodes=1 --requeue", `test -n "$SLURM_RESTART_COUNT" && exec sleep 2`, "sleep 100")
		u.requeue(u.begin("run --job md -- sbatch md.sh")).ends(0, "was requeued")
		u.begin("export").ends(0, "restarted")
	})
}

// requeue restarts the job of a command once it runs.
func (u *slurmUser) requeue(command *background) *background {
	command.awaits("is running")
	id := u.queued("RUNNING")
	u.slurm.must("scontrol", "requeue", id)
	u.slurm.await("sh", "-c", fmt.Sprintf(`test "$(squeue -h -j %s -o %%T)" = PENDING`, id))
	u.slurm.must("scontrol", "update", "JobId="+id, "StartTime=now+2") // Slurm would wait two minutes, and rejects a restart within a second
	return command
}

// testControllerOutage has an sbatch that fails to reach the controller when a file exists, and then deletes that.
func testControllerOutage(t *testing.T, u *slurmUser) {
	u.script(wholeNodes+" --nodes=1", "test $SLURM_NNODES != 1 || touch outage", statesRuntime("SLURM_NNODES"))
	u.siteCommand("sbatch", `rm outage 2>/dev/null || exec sbatch "$@"
echo "sbatch: error: Batch job submission failed: Unable to contact slurm controller (connect failure)" >&2; exit 1`)
	u.search("--nodes 1,4 --min-runs 2 --efficiency 70% -- ./sbatch md.sh").ends(0, "Unable to contact", "Result: 4xbatch,")

	u.slurm.must(append(u.inside, "touch", "outage")...)
	u.begin("run --job md -- ./sbatch md.sh").ends(0, "md on 4xbatch", "md on 1xbatch")
	if out := u.begin("run --job md -- ./sbatch md.sh").ends(0, "md on 4xbatch"); strings.Contains(out, "refused") {
		t.Errorf("the outage counts as a refusal:\n%s", out)
	}
}
