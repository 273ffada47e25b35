package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// gpuCluster has two nodes with four imitated GPUs for each of three types. The partition mixed has them all, and bills
// so that the A100 is the best value. In the partitions with one type each, it is far dearer than the V100.
const gpuCluster = `MinJobAge=600
AccountingStorageTRES=gres/gpu,gres/gpu:t4,gres/gpu:v100,gres/gpu:a100
NodeName=t[1-2] NodeHostname=localhost NodeAddr=127.0.0.1 Port=[17101-17102] CPUs=16 RealMemory=64000 Gres=gpu:t4:4 Features=t4
NodeName=v[1-2] NodeHostname=localhost NodeAddr=127.0.0.1 Port=[17103-17104] CPUs=16 RealMemory=64000 Gres=gpu:v100:4
NodeName=a[1-2] NodeHostname=localhost NodeAddr=127.0.0.1 Port=[17105-17106] CPUs=16 RealMemory=64000 Gres=gpu:a100:4
PartitionName=mixed Nodes=t[1-2],v[1-2],a[1-2] TRESBillingWeights=GRES/gpu:t4=10,GRES/gpu:v100=15,GRES/gpu:a100=20
PartitionName=p-t4 Nodes=t[1-2] TRESBillingWeights=GRES/gpu=10
PartitionName=p-v100 Nodes=v[1-2] TRESBillingWeights=GRES/gpu=10
PartitionName=p-a100 Nodes=a[1-2] TRESBillingWeights=GRES/gpu=80`

// torchrun takes 80 minutes on one T4, half of that on a V100 and a quarter on an A100. It logs the GPUs that it had.
const torchrun = `#!/bin/bash
case $SLURMD_NODENAME in t*) model=t4 speed=1 ;; v*) model=v100 speed=2 ;; a*) model=a100 speed=4 ;; esac
gpus=$((SLURM_GPUS_ON_NODE * SLURM_JOB_NUM_NODES))
echo "$SLURM_JOB_PARTITION ${gpus}x$model $KARASU_MACHINE_TYPE" >>"$SLURM_SUBMIT_DIR/got.txt"
[ -z "$KARASU_RUNTIME_FILE" ] || echo $(((480 + 4320 / gpus) / speed)) >"$KARASU_RUNTIME_FILE"
`

func startGPUCluster(t *testing.T) *slurmCluster {
	c := startSlurm(t, "gpus", 1, gpuCluster, true)
	c.unprivileged = true
	var devices string
	for _, gpuType := range []string{"t4", "v100", "a100"} {
		for _, file := range []string{"null", "zero", "full", "urandom"} {
			devices += fmt.Sprintf("NodeName=%c[1-2] Name=gpu Type=%s File=/dev/%s\n", gpuType[0], gpuType, file)
		}
	}
	writeFile(t, c.dir, "gres.conf", devices)
	c.must("chmod", "a+rx", writeFile(t, c.dir, "bin/torchrun", torchrun))
	for _, node := range strings.Fields("t1 t2 v1 v2 a1 a2") {
		c.serve("slurmd", "-D", "-N", node)
	}
	c.await("sh", "-c", `test "$(sinfo -h -p mixed -o '%D %t')" = '6 idle'`)
	return c
}

// gpusGot returns the partition, the GPUs and KARASU_MACHINE_TYPE of each of the user's jobs.
func (u *slurmUser) gpusGot() (jobs [][]string) {
	text, _ := os.ReadFile(filepath.Join(u.dir, "got.txt")) // it is missing until a job has run
	for line := range strings.Lines(string(text)) {
		jobs = append(jobs, append(strings.Fields(line), ""))
	}
	return jobs
}

func (u *slurmUser) lastGot(partition, gpus string) {
	u.t.Helper()
	if jobs := u.gpusGot(); len(jobs) == 0 || jobs[len(jobs)-1][0] != partition || jobs[len(jobs)-1][1] != gpus {
		u.t.Errorf("the jobs got %q, want %s in %s last", jobs, gpus, partition)
	}
}

func (u *slurmUser) hasConfigurations(want ...string) {
	u.t.Helper()
	var list struct{ Runs []storedRun }
	u.query(&list, "runs", "list")
	var got []string
	for _, r := range list.Runs {
		got = append(got, fmt.Sprintf("%dx%s", r.Configuration.ScaleOut, r.Configuration.MachineType))
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		u.t.Errorf("the runs have the sizes %q, want %q", got, want)
	}
}

// offers makes the user's next jobs get one type of GPU, as if others had taken the rest. Karasu does not read the option.
func (u *slurmUser) offers(gpuType string) {
	others := slices.DeleteFunc([]string{"t[1-2]", "v[1-2]", "a[1-2]"}, func(nodes string) bool { return nodes[0] == gpuType[0] })
	u.slurm.must("chmod", "a+r", writeFile(u.t, u.dir, "taken.txt", strings.Join(others, ",")))
	u.siteCommand("sbatch", `exec sbatch --exclude="$(cat taken.txt)" "$@"`)
}

// followGPUGuide runs the script and the commands of the guide, with other machine types.
func (u *slurmUser) followGPUGuide(machineTypes, request, partition, gpus string) {
	examples := examplesOf(readPage(u.t, "docs/guides/gpu.md"))
	script := strings.NewReplacer("--partition=gpu", "--partition=mixed", "--gres=gpu:1", request).Replace(examples[0].commands)
	u.slurm.must("chmod", "a+r", writeFile(u.t, u.dir, "train.sh", script))
	search := strings.NewReplacer("karasu ", "", "\\\n", "", "gpu.t4,gpu.v100,gpu.a100", machineTypes).Replace(examples[1].commands)
	u.t.Log(u.begin(search).ends(0, "a size counts GPUs", "lowest bill", "ranked by Slurm's bill", "Result: "+gpus[:2], "BILLING HOURS"))
	for _, job := range u.gpusGot() {
		if job[2] != job[0] {
			u.t.Errorf("a trial in %s had the KARASU_MACHINE_TYPE %s", job[0], job[2])
		}
	}
	trials := len(u.gpusGot())
	if u.begin(search).ends(0, "Result: "+gpus[:2]); len(u.gpusGot()) != trials {
		u.t.Errorf("repeating the search has made further trials: %q", u.gpusGot())
	}
	u.begin("recommend --job bert").ends(0, "lowest bill")
	options := u.must("recommend", "--job", "bert", "--format", "sbatch")
	u.slurm.must(slices.Concat(u.inside, strings.Fields("sbatch --wait "+options+" train.sh"))...)
	u.lastGot(partition, gpus)
	run, _, _ := strings.Cut(strings.TrimPrefix(examples[2].commands, "karasu "), "\n")
	for range 2 {
		u.t.Log(u.begin(run).ends(0, "run succeeded"))
		u.lastGot(partition, gpus)
	}
}

// TestSlurmComparesGPUs has jobs choose among three types of GPU, or leave that to Slurm.
func TestSlurmComparesGPUs(t *testing.T) {
	t.Parallel()
	c := startGPUCluster(t)
	const oneGPU, onNodes = "#SBATCH -p mixed --ntasks=1 --cpus-per-task=4 --gres=gpu:1", "#SBATCH -p mixed --nodes=1 --ntasks-per-node=4 --cpus-per-task=4 --gres=gpu:4"
	c.findSizesThatFit()
	c.user("types", func(_ *testing.T, u *slurmUser) {
		u.followGPUGuide("mixed.t4,mixed.v100,mixed.a100", "--gres=gpu:1", "mixed", "2xa100")
	})
	c.user("partitions", func(_ *testing.T, u *slurmUser) {
		u.followGPUGuide("p-t4,p-v100,p-a100", "--gpus=t4:1", "p-v100", "4xv100")
	})
	c.user("bill", func(t *testing.T, u *slurmUser) {
		// The A100 takes half the core hours of the V100, and is billed four times as much for a run. The T4 is billed twice as much.
		u.script(strings.Replace(onNodes, "mixed", "p-t4", 1), "torchrun")
		output := u.search("--target 1h --machine-types p-t4,p-v100,p-a100 --nodes 1 --min-runs 3 -- sbatch md.sh").
			ends(0, "Result: 1xp-v100", "Against 1xp-t4 at 17.3 billing hours", "saves 8.67 billing hours (50%)", "pays off after")
		output += u.must("search", "status", "--job", "md")
		if strings.Contains(output, "measured better") {
			t.Errorf("the dearer size is said to have measured better:\n%s", output)
		}
		u.begin("recommend --job md --target 50m --format sbatch").ends(0, "--partition=p-v100", "ranked by Slurm's bill")
		u.begin("recommend --job md --target 10m --format sbatch").ends(0, "--partition=p-a100")
		u.begin("recommend --job md --target 50m --objective core-hours --format sbatch").ends(0, "--partition=p-a100")
	})
	c.user("bill-in-production", func(t *testing.T, u *slurmUser) {
		u.script(strings.Replace(oneGPU, "mixed", "p-v100", 1), "case $SLURMD_NODENAME in a*) seconds=6 ;; *) seconds=12 ;; esac", statesSeconds)
		u.search("--machine-types p-v100,p-a100 --unit gpu --nodes 1 --min-runs 2 --no-stoppable -- sbatch md.sh").ends(0, "Result: 1xp-v100", "p-a100-4cpu-1gpu, ok")
		for range 2 {
			u.begin("run --job md --target 5m -- sbatch --wait md.sh").ends(0, "md on 1xp-v100")
		}
		u.begin("recommend --job md --format sbatch").ends(0, "--partition=p-v100")
		output := u.must("recommend", "--job", "md") + u.must("analyze", "--job", "md")
		if t.Log(output); strings.Contains(output, "Use 1xp-a100") || strings.Contains(output, "would be optimal") {
			t.Error("the advice prefers the dearer model")
		}
	})
	c.user("names", func(_ *testing.T, u *slurmUser) {
		u.script(oneGPU, "torchrun")
		u.begin("catalog slurm").ends(0, "mixed.a100", "the A100 GPUs of mixed")
		u.search("--machine-types t4,a100 -- sbatch --gres=gpu:{machine_type}:1 md.sh").ends(2, "mixed.a100 or ")
		u.search("--machine-types p-t4-4cpu-1gpu,p-a100-4cpu-1gpu --unit gpu --max-runs 1 -- sbatch md.sh").ends(0, "a size counts GPUs", "-4cpu-1gpu, ok")
		u.search("--machine-types p-t4,p-a100 --unit gpu --max-runs 2 -- sbatch md.sh").ends(0, "resuming after 1 trial")
		u.search("--max-runs 2 -- sbatch md.sh").ends(0, "resuming after", "ranked by Slurm's bill")
	})
	c.user("own-type", func(_ *testing.T, u *slurmUser) {
		u.script(strings.Replace(oneGPU, "gpu:1", "gpu:v100:1", 1), "torchrun")
		u.search("--efficiency 70% --min-runs 3 -- sbatch md.sh").ends(0, "Result: 4xmixed.v100-4cpu-1gpu")
		u.hasConfigurations("1xmixed.v100-4cpu-1gpu", "2xmixed.v100-4cpu-1gpu", "4xmixed.v100-4cpu-1gpu")
		u.script(strings.Replace(oneGPU, "gpu:1", "gpu:t4:1", 1), "torchrun")
		u.begin("run --job md -- sbatch md.sh").ends(0, "md on 1xmixed.t4-4cpu-1gpu")
		u.lastGot("mixed", "1xt4")
	})
	c.user("any-type", func(t *testing.T, u *slurmUser) {
		u.script(oneGPU, "torchrun")
		u.offers("a100")
		u.search("--nodes 1,2 --unit gpu --min-runs 1 --max-runs 1 -- ./sbatch md.sh").ends(0, "continues on that machine type")
		u.offers("t4")
		const comparison = "--restart --machine-types mixed.a100,mixed.t4,mixed.v100"
		output := u.search("--min-runs 2 -- ./sbatch md.sh").ends(0, "counts for that machine type", "different models of GPU", comparison)
		if strings.Contains(output, "has claimed") {
			t.Errorf("the trial has kept its claim:\n%s", output)
		}
		got := u.gpusGot()
		u.hasConfigurations(got[0][1][:2]+"mixed.a100-4cpu-1gpu", got[1][1][:2]+"mixed.t4-4cpu-1gpu")
		u.search(comparison+" --max-runs 2 -- sbatch md.sh").ends(0, "ranked by Slurm's bill", "Result: ")
	})
	c.user("production", func(t *testing.T, u *slurmUser) {
		u.script(onNodes, "torchrun")
		const run = "run --job md --framework mpi --algorithm openmm -- ./sbatch "
		u.offers("a100")
		u.begin(run+"md.sh").ends(0, "run succeeded")
		u.begin(run+"md.sh").ends(0, "md on 1xmixed.a100")
		u.offers("t4")
		for range 3 {
			u.begin(run+"--nodes=2 md.sh").ends(0, "run succeeded")
		}
		u.begin(run+"--nodes=2 md.sh").ends(0, "md on 2xmixed.t4", "different models of GPU")
		u.hasConfigurations("1xmixed.a100", "1xmixed.a100", "2xmixed.t4", "2xmixed.t4", "2xmixed.t4", "2xmixed.t4")
		if got := u.gpusGot(); got[5][2] != "mixed" {
			t.Errorf("KARASU_MACHINE_TYPE is no partition: %q", got)
		}
	})
	c.user("sacct", func(_ *testing.T, u *slurmUser) {
		u.script(onNodes, "sleep 2")
		for _, gpuType := range []string{"a100", "v100"} {
			u.slurm.must(slices.Concat(u.inside, []string{"sbatch", "--wait", "--gres=gpu:" + gpuType + ":4", "md.sh"})...)
		}
		u.slurm.await("sh", "-c", `test "$(sacct -anX --name=sacct -o State | grep -c COMPLETED)" = 2`)
		rows := u.slurm.must("sacct", "-aXP", "--name=sacct", "--format=JobID,JobName,Partition,State,Start,Elapsed,NNodes,NCPUS,AllocTRES,DerivedExitCode")
		u.slurm.must("chmod", "a+r", writeFile(u.t, u.dir, "sacct.txt", rows+"\n"))
		u.must("catalog", "slurm")
		u.begin("import csv sacct.txt --infrastructure slurm --framework mpi --algorithm openmm --map Partition=machine_type").ends(0, "Imported 2 runs")
		u.hasConfigurations("1xmixed.a100", "1xmixed.v100")
	})
	c.user("sacct-parts", func(t *testing.T, u *slurmUser) {
		u.script(oneGPU, "torchrun; sleep $((8 / SLURM_GPUS_ON_NODE))")
		for _, gpus := range []int{1, 2, 4} {
			u.slurm.must(slices.Concat(u.inside, []string{"sbatch", fmt.Sprint("--gres=gpu:v100:", gpus), fmt.Sprint("--cpus-per-task=", 4*gpus), "md.sh"})...)
		}
		u.slurm.await("sh", "-c", `test "$(sacct -anX --name=sacct-parts -o State | grep -c COMPLETED)" = 3`)
		rows := u.slurm.must("sacct", "-aXP", "--name=sacct-parts", "--format=JobID,JobName,Partition,State,Start,Elapsed,NNodes,NCPUS,AllocTRES,DerivedExitCode")
		u.slurm.must("chmod", "a+r", writeFile(u.t, u.dir, "sacct.txt", rows+"\n"))
		u.must("catalog", "slurm")
		u.begin("import csv sacct.txt --infrastructure slurm --framework pytorch --algorithm bert --map Partition=machine_type").ends(0, "Imported 3 runs")
		u.hasConfigurations("1xmixed.v100-4cpu-1gpu", "2xmixed.v100-4cpu-1gpu", "4xmixed.v100-4cpu-1gpu")
		// A dump does not show the tasks, so only the GPUs per node of the latest run have options.
		printed := 0
		for _, gpus := range []string{"1", "2", "4"} {
			options := u.must("recommend", "--job", "sacct-parts", "--nodes", gpus, "--format", "sbatch")
			if strings.TrimSpace(options) == "" {
				continue
			}
			printed++
			u.slurm.must(slices.Concat(u.inside, strings.Fields("sbatch --wait "+options+" md.sh"))...)
			u.lastGot("mixed", gpus+"xv100")
		}
		if printed != 1 {
			t.Errorf("%d sizes have options, want 1", printed)
		}
	})
}
