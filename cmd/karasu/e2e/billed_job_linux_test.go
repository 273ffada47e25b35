package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/report"
)

// billedPartition has eight nodes with 16 CPUs, and four GPUs if it has a model.
type billedPartition struct {
	name, model string
	// speed is in percent, and the weights are for one CPU, GiB and GPU.
	speed, cpu, gib, gpu int
}

// billedJob is a job on an imitated Slurm. It counts GPUs or nodes among several partitions, or cores within one.
type billedJob struct {
	*workplace
	unit       string
	partitions []billedPartition
	// gib is the script's memory for each unit, or for all of its cores.
	gib, inputMB int
	// isPriced makes the job a twin, whose catalog has prices in proportion to the rates.
	isPriced bool
	// hasAnyUnit is true if the job's texts need not state billing hours.
	hasAnyUnit bool
	// decisions has each size that the job was given or recommended.
	decisions []string
	// shrankAtALoss has the decisions with a job on fewer cores than the script's own that was billed more than those.
	shrankAtALoss []int
	// nights has the billing hours of each production run, and nightsBeforeEdit counts those before the latest edit.
	nights           []float64
	nightsBeforeEdit int
}

// hoursPerDollar is the proportion between a job's rates and its twin's prices.
const hoursPerDollar = 1024

var billedUnits = []string{"gpu", "node", "core"}

func drawBilledJob(seed uint64, random *rand.Rand) billedJob {
	j := billedJob{unit: billedUnits[seed%3], gib: 4 << random.IntN(3), inputMB: 4000}
	draw := func(name, model string, speed int) billedPartition {
		p := billedPartition{name: name, model: model, speed: speed + random.IntN(speed/4), cpu: 1 + random.IntN(4), gib: random.IntN(3)}
		if model != "" {
			p.gpu = speed * (1 + random.IntN(12)) / 10
		}
		return p
	}
	switch j.unit {
	case "gpu":
		j.partitions = []billedPartition{draw("volta", "v100", 200), draw("ampere", "a100", 400), draw("hopper", "h100", 700)}
	case "node":
		j.partitions = []billedPartition{draw("old", "", 100), draw("new", "", 150)}
		j.partitions[1].cpu++ // so that some weight is not 1
	default:
		j.partitions = []billedPartition{draw("main", "", 200)}
		j.partitions[0].gib++
	}
	return j
}

// rate is Slurm's billing for a size, or 0 for an unknown machine type.
func (j *billedJob) rate(machineType string, size int) float64 {
	for _, p := range j.partitions {
		switch {
		case !strings.HasPrefix(machineType, p.name):
		case j.unit == "gpu":
			return float64(size * (4*p.cpu + j.gib*p.gib + p.gpu))
		case j.unit == "node":
			return float64(size * (16*p.cpu + j.gib*p.gib))
		default:
			return float64(size*p.cpu + j.gib*p.gib)
		}
	}
	return 0
}

func (j *billedJob) install(t *testing.T, o *organisation) {
	j.workplace = newWorkplace(t, o, "")
	unbilled, _ := os.ReadFile("testdata/sbatch.sh")
	billed, err := os.ReadFile("testdata/billed_sbatch.sh")
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, j.slurm, "unbilled", string(unbilled))
	writeFile(t, j.slurm, "sbatch", string(billed))
	j.writeWeights()
	j.line("catalog slurm --infrastructure uni")
	j.writeScript()
}

// writeWeights makes Slurm show and bill those of the job's partitions.
func (j *billedJob) writeWeights() {
	t := j.t
	const mayTimeOut = `#!/bin/bash
if [[ -e ${0%/*}/busy && "${0##*/} $*" =~ $(<"${0%/*}/busy") ]]; then echo 'Socket timed out on send/recv operation' >&2; exit 1; fi
`
	weights, sinfo, scontrol := "", mayTimeOut, mayTimeOut+`echo 'ClusterName = centre'; echo "StdOut=${0%/*}/output"`+"\n"
	for _, p := range j.partitions {
		gres := "(null)"
		if p.model != "" {
			gres = "gpu:" + p.model + ":4"
		}
		weights += fmt.Sprintln(p.name, p.cpu, p.gib, p.gpu)
		if j.isPriced && j.unit == "core" { // its fixed price already has the memory, which would otherwise count twice
			p.gib = 0
		}
		sinfo += fmt.Sprintf("[[ $* == *--partition=* && $* != *--partition=%[1]s* ]] || echo '%[1]s|8|16|256000|%[2]s|1-infinite|1|NO'\n", p.name, gres)
		scontrol += fmt.Sprintf("[[ $* != *'partition %[1]s' ]] || echo 'PartitionName=%[1]s TRESBillingWeights=CPU=%d,Mem=%dG,GRES/gpu=%d'\n", p.name, p.cpu, p.gib, p.gpu)
	}
	writeFile(t, j.slurm, "weights", weights)
	writeFile(t, j.slurm, "sinfo", sinfo)
	writeFile(t, j.slurm, "scontrol", scontrol)
}

// writeScript also gives a twin the prices that follow from it.
func (j *billedJob) writeScript() {
	request, workers := fmt.Sprintf("--nodes=1 --ntasks=1 --cpus-per-task=8 --mem=%dM", 1024*j.gib), "SLURM_CPUS_PER_TASK"
	switch j.unit {
	case "gpu":
		request, workers = fmt.Sprintf("--nodes=1 --ntasks=1 --cpus-per-task=4 --gres=gpu:1 --mem-per-cpu=%dM", 256*j.gib), "SLURM_GPUS"
	case "node":
		request, workers = fmt.Sprintf("--nodes=2 --ntasks-per-node=16 --mem=%dM", 1024*j.gib), "SLURM_NNODES"
	}
	speeds, prices, fixedRate := "", "cloud,machine_type,usd_per_hour\n", j.rate(j.partitions[0].name, 0)
	for _, p := range j.partitions {
		speeds += fmt.Sprintf("%s) speed=%d ;; ", p.name, p.speed)
		prices += fmt.Sprintf("uni,%s,%g\n", p.name, (j.rate(p.name, map[string]int{"gpu": 4, "node": 1, "core": 16}[j.unit])-fixedRate)/hoursPerDollar)
	}
	writeFile(j.t, j.folder, "md.sh", fmt.Sprintf("#!/bin/bash\n#SBATCH --partition=%s --time=600 %s\ncase $SLURM_JOB_PARTITION in %s esac\necho $(($(<../input) * (10 + 90 / %s) / speed)) >$ELAPSED\n",
		j.partitions[0].name, request, speeds, workers))
	writeFile(j.t, filepath.Dir(j.folder), "input", fmt.Sprint(j.inputMB))
	if j.isPriced {
		j.stop()
		writeFile(j.t, j.home, "prices.csv", prices)
		j.configure("uni", fmt.Sprintf("[catalog]\nfile = 'prices.csv'\n[cost.uni]\ncluster_usd_per_hour = %.10f\n", fixedRate/hoursPerDollar))
		j.start()
	}
}

func (j *billedJob) search(flags string) string {
	var names []string
	for _, p := range j.partitions {
		names = append(names, p.name)
	}
	if len(names) > 1 {
		flags += " --machine-types " + strings.Join(names, ",")
	}
	if j.unit == "gpu" {
		flags += " --unit gpu --nodes 1,2,4"
	}
	return j.decide(fmt.Sprintf("search run --job md --algorithm gromacs --solo --target 25m --min-runs 4 --input %dMB %s", j.inputMB, flags))
}

func (j *billedJob) night() {
	flags := ""
	if len(j.partitions) > 1 {
		flags = " --vary-machine-type"
	}
	before := len(j.billed())
	output := j.decide(fmt.Sprintf("run --job md --input %dMB%s", j.inputMB, flags))
	for _, line := range j.billed()[before:] {
		j.nights = append(j.nights, billingHours(line))
		if want := "It cost " + report.InBillingHours.Amount(billingHours(line)); !j.isPriced && !j.hasAnyUnit && !strings.Contains(output, want) {
			j.t.Errorf("karasu run does not say %q:\n%s", want, output)
		}
	}
}
