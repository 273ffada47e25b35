package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

// billedCluster adds nodes for each of three models of GPU, and partitions that bill the same CPU nodes in different ways.
const billedCluster = `MinJobAge=600
AccountingStorageTRES=gres/gpu,gres/gpu:v100,gres/gpu:a100,gres/gpu:h100
NodeName=v1 NodeHostname=localhost NodeAddr=127.0.0.1 Port=17101 CPUs=16 RealMemory=64000 Gres=gpu:v100:4
NodeName=v2 NodeHostname=localhost NodeAddr=127.0.0.1 Port=17104 CPUs=16 RealMemory=64000 Gres=gpu:v100:4
NodeName=a1 NodeHostname=localhost NodeAddr=127.0.0.1 Port=17102 CPUs=16 RealMemory=64000 Gres=gpu:a100:4
NodeName=h1 NodeHostname=localhost NodeAddr=127.0.0.1 Port=17103 CPUs=16 RealMemory=64000 Gres=gpu:h100:4
PartitionName=vary Nodes=v1,a1,h1 TRESBillingWeights=GRES/gpu:v100=15,GRES/gpu:a100=60,GRES/gpu:h100=300
PartitionName=flat Nodes=v1,a1,h1
PartitionName=pair Nodes=v1,v2
PartitionName=mem Nodes=n4 TRESBillingWeights=CPU=1,Mem=0.25G
PartitionName=cores Nodes=n4 TRESBillingWeights=CPU=1,Mem=0.25G SelectTypeParameters=CR_Core
PartitionName=old Nodes=n[1-3] TRESBillingWeights=CPU=1
PartitionName=new Nodes=n[1-3] TRESBillingWeights=CPU=4`

// billedProgram ends at once, and leaves the seconds that it would have taken for billedSqueue. It logs them with its billing.
const billedProgram = `#!/bin/bash
case $SLURM_JOB_PARTITION,$SLURMD_NODENAME in *,v*) speed=20 ;; *,a*) speed=40 ;; *,h*) speed=70 ;; new,*) speed=15 ;; *) speed=10 ;; esac
workers=$((${SLURM_GPUS_ON_NODE:-$SLURM_CPUS_ON_NODE} * SLURM_JOB_NUM_NODES))
seconds=$(($(cat input 2>/dev/null || echo 4800) * (1000 + 9000 / workers) / speed / 1000))
echo "$seconds" >"${SLURM_CONF%/*}/elapsed/$SLURM_JOB_ID"
echo "$SLURM_JOB_PARTITION $workers $seconds $(scontrol show job "$SLURM_JOB_ID" | grep -oP 'billing=\K\d+' | tail -1)" >>billed.txt
`

const billedSqueue = `#!/bin/bash
set -o pipefail; t=$(cat "${SLURM_CONF%/*}/elapsed/$(echo "$*" | grep -oP -- '--jobs=\K[0-9]+')" 2>/dev/null)
PATH=${PATH#*:} squeue "$@" | awk -F'|' -v OFS='|' -v t="$t" 't && $2 == "COMPLETED" { $3 = sprintf("%d:%02d:%02d", t / 3600, t / 60 % 60, t % 60) } 1'
`

func startBilledCluster(t *testing.T) *slurmCluster {
	c := startSlurm(t, "billed", 4, billedCluster, true)
	c.unprivileged = true
	var devices string
	nodes := []string{"v1", "v2", "a1", "h1"}
	for _, node := range nodes {
		for _, file := range []string{"null", "zero", "full", "urandom"} {
			devices += fmt.Sprintf("NodeName=%s Name=gpu Type=%c100 File=/dev/%s\n", node, node[0], file)
		}
	}
	writeFile(t, c.dir, "gres.conf", devices)
	c.must("mkdir", "-m", "777", "elapsed")
	c.must("chmod", "a+rx", writeFile(t, c.dir, "bin/torchrun", billedProgram), writeFile(t, c.dir, "bin/squeue", billedSqueue))
	c.must("ln", "bin/torchrun", "bin/solve")
	for _, node := range nodes {
		c.serve("slurmd", "-D", "-N", node)
	}
	c.await("sh", "-c", `test "$(sinfo -h -p vary,pair -o '%D %t')" = '4 idle'`)
	return c
}

// billedRun is a job as Slurm has billed it.
type billedRun struct {
	partition        string
	workers, seconds int
	hours            float64
}

func (u *slurmUser) lastBilled() (r billedRun) {
	text, _ := os.ReadFile(filepath.Join(u.dir, "billed.txt")) // a missing one fails below
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	if _, err := fmt.Sscan(lines[len(lines)-1], &r.partition, &r.workers, &r.seconds, &r.hours); err != nil {
		u.t.Fatalf("%v in %q", err, text)
	}
	r.hours *= float64(r.seconds) / 3600
	return r
}

type billedForecast struct {
	Configuration struct {
		MachineType string `json:"machine_type"`
		ScaleOut    int    `json:"scale_out"`
	}
	Low  float64 `json:"runtime_low_seconds"`
	High float64 `json:"runtime_high_seconds"`
}

// recommends checks the beginning of the first size, and returns its forecast.
func (u *slurmUser) recommends(flags, want string) billedForecast {
	u.t.Helper()
	var answer struct{ Predictions []billedForecast }
	u.query(&answer, strings.Fields("recommend --job md "+flags)...)
	first := answer.Predictions[0]
	if got := fmt.Sprintf("%dx%s", first.Configuration.ScaleOut, first.Configuration.MachineType); !strings.HasPrefix(got, want) {
		u.t.Errorf("recommend %s names %s, want %s", flags, got, want)
	}
	return first
}

func (u *slurmUser) night(flags string, texts ...string) billedRun {
	u.t.Helper()
	u.t.Log(u.begin("run --job md "+flags+submitMD).ends(0, texts...))
	return u.lastBilled()
}

func (u *slurmUser) setInput(megabytes int) {
	u.slurm.must("chmod", "a+r", writeFile(u.t, u.dir, "input", fmt.Sprint(megabytes)))
}

// TestSlurmBillRanksEveryCommand has jobs whose core hours would mislead. With its usual input, the job on GPUs is
// billed 13 hours on four V100s, 38 on four A100s with a larger one, and 57 on an H100.
func TestSlurmBillRanksEveryCommand(t *testing.T) {
	t.Parallel()
	c := startBilledCluster(t)
	const (
		oneGPU    = "#SBATCH -p vary --gres=gpu:1 --ntasks=1 --cpus-per-task=4 --time=120"
		models    = "--target 15m --machine-types vary.v100,vary.a100,vary.h100 --min-runs 9 "
		cheapest  = "4xvary.v100"
		muchInUse = "#SBATCH -p mem --ntasks=1 --cpus-per-task=16 --mem=200G --time=120"
	)
	c.user("partitions", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH -p old --nodes=2 --ntasks-per-node=64 --time=120", "solve")
		u.search("--target 15m --machine-types old,new --min-runs 3"+submitMD).ends(0, "Result: 1xold", "billing hours")
		if run := u.night("--vary-machine-type"); run.partition != "old" || run.hours > 10 {
			t.Errorf("production got %+v", run)
		}
		u.begin("tune status --job md").ends(0, fmt.Sprintf("%.3g billing hours", u.lastBilled().hours))
	})
	c.user("edited-layout", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH -p old --nodes=1 --ntasks-per-node=2 --cpus-per-task=4 --time=120", "solve")
		u.search("--efficiency 30% --unit node"+submitMD).ends(0, "Result: 3xold")
		u.script("#SBATCH -p old --nodes=1 --ntasks-per-node=8 --cpus-per-task=1 --time=120", "solve")
		u.begin(optionsOfMD).ends(0, "--nodes=1", "warning", "--restart")
		if run := u.night("", "warning", "--restart"); run.workers != 8 {
			t.Errorf("the edited script got %+v", run)
		}
		u.search("--efficiency 30% --unit node"+submitMD).ends(0, "it is measured again", "Result: 3xold")
		if output := u.begin(optionsOfMD).ends(0, "--nodes=3"); strings.Contains(output, "other resources") {
			t.Errorf("the measured layout is still warned of:\n%s", output)
		}
	})
	if !*allSlurmCases {
		return
	}
	c.user("busy", func(t *testing.T, u *slurmUser) {
		u.script(oneGPU, "torchrun")
		u.search(models+submitMD).ends(0, "Result: "+cheapest)
		u.siteCommand("sbatch", `exec sbatch "$@"`)
		u.siteCommand("scontrol", `case "$*" in *'show partition vary') echo 'Socket timed out on send/recv operation' >&2; exit 1 ;; esac; exec scontrol "$@"`)
		u.search(models+"-- ./sbatch md.sh").ends(0, "Result: "+cheapest, "earlier rates")
		u.recommends("", cheapest)
		if run := u.night(""); run.hours > 15 {
			t.Errorf("production got %+v", run)
		}
	})
	c.user("restart", func(_ *testing.T, u *slurmUser) {
		u.script(oneGPU, "torchrun")
		u.search(models + submitMD).ends(0)
		u.script(oneGPU, "sleep 60")
		again := u.search(models + "--restart" + submitMD).awaits("trial 1 of")
		u.recommends("--target 16m", cheapest)
		again.signal(syscall.SIGINT).ends(130)
		u.recommends("--target 16m", cheapest)
	})
	c.user("memory", func(t *testing.T, u *slurmUser) {
		u.script(muchInUse, "solve")
		u.search("--target 60m --min-runs 4"+submitMD).ends(0, "Result: 16xmem-1cpu")
		u.recommends("--target 59m", "16xmem-1cpu")
		u.night("")
		u.script(strings.Replace(muchInUse, "200G", "1G", 1), "solve")
		for range 7 {
			u.night("")
		}
		if run := u.lastBilled(); run.workers >= 16 {
			t.Errorf("with little memory, the job still has %+v", run)
		}
	})
	c.user("unallocated-memory", func(t *testing.T, u *slurmUser) {
		u.script(strings.Replace(muchInUse, "-p mem", "-p cores", 1), "solve")
		u.search("--unit core --nodes 1,4,16 --min-runs 3"+submitMD).ends(0, "Result: 1xcores-1cpu, 1h20m0s and 1.33 core hours")
		if run := u.lastBilled(); run.hours > 1.001*float64(run.workers*run.seconds)/3600 {
			t.Errorf("Slurm has billed more than the cores: %+v", run)
		}
	})
	c.user("idle-gpus", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH -p flat --nodes=1 --ntasks-per-node=16 --time=120", "solve")
		if output := u.search("--efficiency 30% --unit node --nodes 1,2"+submitMD).ends(0, "CORE HOURS"); strings.Contains(output, "GPU hours") {
			t.Errorf("a job without GPUs is stated in GPU hours:\n%s", output)
		}
	})
	c.user("whole-gpu-nodes", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH -p pair --nodes=1 --ntasks-per-node=16 --gres=gpu:4 --time=120", "solve")
		output := u.search("--efficiency 30% --unit node --nodes 1,2"+submitMD).ends(0, "Against the script's own size")
		if strings.Contains(output, "GPU hours") == strings.Contains(output, "core hours") {
			t.Errorf("the study does not have one unit:\n%s", output)
		}
	})
	c.user("tuning", func(t *testing.T, u *slurmUser) {
		u.script(oneGPU, "torchrun")
		u.search(models + "--input 4800MB" + submitMD).ends(0)
		for night, megabytes := range []int{4800, 4800, 7000, 7000, 7000, 7000, 7000, 7000, 7000, 7000} {
			u.setInput(megabytes)
			if run := u.night(fmt.Sprintf("--input %dMB --vary-machine-type", megabytes)); night >= 7 && (run.hours > 45 || run.seconds > 900) {
				t.Errorf("night %d got %+v", night+1, run)
			}
		}
	})
	c.user("outgrown", func(_ *testing.T, u *slurmUser) {
		u.script(oneGPU, "torchrun")
		u.search("--target 15m --machine-types vary.v100 --input 4800MB" + submitMD).ends(0)
		u.setInput(9000)
		for range 3 {
			u.night("--input 9000MB")
		}
		const remedy = "--restart --target 15m0s --input 9000MB"
		u.night("--input 9000MB", remedy)
		for _, command := range []string{"recommend --input 9000MB", "predict sweep --input 9000MB", "analyze", "tune status"} {
			u.begin(command+" --job md").ends(0, remedy)
		}
		u.search(remedy+" --machine-types vary.v100,vary.a100"+submitMD).ends(0, "Result: 4xvary.a100")
	})
	c.user("words", func(t *testing.T, u *slurmUser) {
		u.script(oneGPU, "torchrun")
		output := u.search(models + submitMD).ends(0)
		output += u.begin("run --job md" + submitMD).ends(0)
		for _, command := range []string{"search status", "recommend", "predict sweep", "tune status", "analyze"} {
			output += u.begin(command + " --job md").ends(0)
		}
		if found := regexp.MustCompile(`(?i).*(lowest|\d) core hours.*`).FindAllString(output, -1); found != nil {
			t.Errorf("a job that is ranked by its bill has %q", found)
		}
	})
	c.user("objective", func(_ *testing.T, u *slurmUser) {
		u.script(oneGPU, "torchrun")
		u.search(models + submitMD).ends(0)
		u.recommends("--objective core-hours", "1xvary.h100")
	})
	c.user("noise", func(t *testing.T, u *slurmUser) {
		u.script(oneGPU, "torchrun")
		u.search(models + submitMD).ends(0)
		before := u.recommends("", cheapest)
		u.night("")
		if after := u.recommends("", cheapest); after.High-after.Low > before.High-before.Low {
			t.Errorf("a run that agrees with %+v has widened it to %+v", before, after)
		}
	})
	c.user("unweighted", func(_ *testing.T, u *slurmUser) {
		u.script(strings.Replace(oneGPU, "vary", "flat", 1), "torchrun")
		u.search("--machine-types flat.v100,flat.h100 --max-runs 1"+submitMD).ends(0, "taken to cost the same")
	})
	const parts = "--machine-types old-1cpu,old-2cpu,old-4cpu "
	c.user("false-doubt", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH -p old --nodes=2 --ntasks-per-node=4 --cpus-per-task=2 --time=120", "solve")
		if output := u.search("--configs 4xold-4cpu,8xold-1cpu --min-runs 2" + submitMD).ends(0); strings.Contains(output, "Slurm gave a trial") {
			t.Errorf("Slurm is blamed for Karasu's own request:\n%s", output)
		}
	})
	c.user("unit-of-parts", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -p old --nodes=2 --ntasks-per-node=8 --cpus-per-task=1 --time=120", "solve")
		u.search("--configs 16xold-1cpu,8xold-2cpu"+submitMD).ends(0, "a size counts tasks")
	})
	c.user("fixed-threads", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -p old --nodes=2 --ntasks-per-node=8 --time=120", "export OMP_NUM_THREADS=1", "solve")
		u.search(parts+"--max-runs 1"+submitMD).ends(0, "OMP_NUM_THREADS=1")
	})
}
