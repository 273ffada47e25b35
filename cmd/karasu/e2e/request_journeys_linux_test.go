package e2e

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// tariff is a site's rule for its bill.
type tariff struct {
	name string
	// partition and cluster are what scontrol shows of it.
	partition, cluster string
	rate               func(cpus, mib int) int
}

var tariffs = []tariff{
	{"free-memory", "", "", func(cpus, _ int) int { return cpus }},
	{"summed", "TRESBillingWeights=CPU=1,Mem=0.5G", "", func(cpus, mib int) int { return cpus + mib/2048 }},
	{"max-tres", "TRESBillingWeights=CPU=1,Mem=0.5G", "PriorityFlags = MAX_TRES", func(cpus, mib int) int { return max(cpus, mib/2048) }},
	{"added-cpus", "MaxMemPerCPU=2048", "", func(cpus, mib int) int { return max(cpus, (mib+2047)/2048) }},
}

// threadedJob is one process on 8 cores, all of whose inputs complete with its script's request.
type threadedJob struct {
	*workplace
	tariff
	// serial and parallel are the seconds of Amdahl's law, and peakMiB is the memory, for the largest input.
	serial, parallel, peakMiB int
	// mib and minutes are the script's request, and maxMinutes is the partition's limit.
	mib, minutes, maxMinutes int
	asksPerCPU               bool
}

const ownCores = 8

// TestJourneysOfARequest checks these laws for a single process with varying inputs, under several rules of billing:
//
//  1. It never gets a second node or task.
//  2. After each event, all commands name the same size for production.
//  3. No run is billed more than it would be on the script's own size, and a stated change of the bill is true.
//  4. It loses at most one run, and none if the site allows it the script's memory and share of time.
//  5. It shrinks if its memory is free or small, and after the edit that its study has named.
func TestJourneysOfARequest(t *testing.T) {
	t.Parallel()
	for i := range *productionCount {
		seed := *productionSeed + i
		rule := tariffs[seed%uint64(len(tariffs))]
		t.Run(fmt.Sprint(seed, "-", rule.name), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 5))
			j := &threadedJob{tariff: rule, parallel: 10000, serial: 900 + random.IntN(3000), asksPerCPU: random.IntN(2) == 0}
			j.mib = []int{1024, 8192, 16384, 16384}[random.IntN(4)]
			j.peakMiB = j.mib * []int{1, 9}[random.IntN(2)] / 10
			j.minutes = int(1.2 * j.seconds(ownCores) / 60)
			j.maxMinutes = []int{j.minutes, 9999, 9999}[random.IntN(3)]
			t.Logf("%+v", *j)
			j.install(t)
			j.journey(random)
		})
	}
}

func (j *threadedJob) seconds(cores int) float64 { return float64(j.serial + j.parallel/cores) }

func (j *threadedJob) install(t *testing.T) {
	j.workplace = newWorkplace(t, newLocalHome(t, "uni", ""), j.script())
	writeFile(t, j.slurm, "maxwall", strconv.Itoa(j.maxMinutes))
	writeFile(t, j.slurm, "scontrol", fmt.Sprintf(`#!/bin/sh
printf '%%s\n' 'ClusterName = centre' '%s' 'PartitionName=main MaxTime=%d:00 %s' "StdOut=${0%%/*}/output"`, j.cluster, j.maxMinutes, j.partition))
	j.setInput(10)
}

func (j *threadedJob) script() string {
	memory := fmt.Sprintf("--mem=%dM", j.mib)
	if j.asksPerCPU {
		memory = fmt.Sprintf("--mem-per-cpu=%dM", j.mib/ownCores)
	}
	return fmt.Sprintf(`#SBATCH --nodes=1 --ntasks=1 --cpus-per-task=%d --time=%d %s
percent=$(<../percent); seconds=$(((%d + %d / SLURM_CPUS_PER_TASK) * percent / 100))
if ((SLURM_MEM_PER_NODE < %d * percent / 100)); then echo $((seconds / 2)) OUT_OF_MEMORY; else echo $seconds; fi >$ELAPSED`,
		ownCores, j.minutes, memory, j.serial, j.parallel, j.peakMiB)
}

// askFor edits the script's memory.
func (j *threadedJob) askFor(mib int) {
	j.mib, j.asksPerCPU = mib, false
	writeFile(j.t, j.folder, "md.sh", "#!/bin/bash\n"+j.script()+"\n")
}

// setInput gives the next runs a percentage of the largest input.
func (j *threadedJob) setInput(percent int) {
	writeFile(j.t, filepath.Dir(j.folder), "percent", strconv.Itoa(percent))
}

// produce makes a run. It returns its cores, and its bill over that on the script's own size.
func (j *threadedJob) produce() (cores int, billedRatio float64, isLost bool) {
	j.submitted()
	_, notes, code := j.run(strings.Fields(productionOfMD)...)
	j.t.Log(notes)
	jobs := j.submitted()
	if _, err := fmt.Sscanf(jobs[0], "nodes=1 tasks=1 threads=%d", &cores); err != nil || len(jobs) > 1 {
		j.t.Fatalf("a single process was submitted as %q", jobs)
	}
	text, _ := os.ReadFile(filepath.Join(j.slurm, "memory"))
	mib, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return cores, float64(j.rate(cores, mib)) * j.seconds(cores) / (float64(j.rate(ownCores, j.mib)) * j.seconds(ownCores)), code != 0
}

func (j *threadedJob) journey(random *rand.Rand) {
	var study struct {
		Best    string
		OwnSize struct {
			BilledRatio float64 `json:"billed_ratio"`
		} `json:"own_size"`
	}
	if err := json.Unmarshal([]byte(j.line(studyOfMD+"--json"+submitMD)), &study); err != nil {
		j.t.Fatal(err)
	}
	best := firstNumber(`(\d+)x`, study.Best)
	lost := 0
	for run, percent := range []int{10, []int{10, 100}[random.IntN(2)], 100, 10, 100} {
		announced := j.agreedSize()
		j.setInput(percent)
		cores, billedRatio, isLost := j.produce()
		const rounding = 0.01 // of the trials' whole seconds
		switch isCheap := j.name == "free-memory" || j.mib < 2048; {
		case cores != announced:
			j.t.Errorf("the run got %d cores instead of %d", cores, announced)
		case billedRatio > 1+rounding:
			j.t.Errorf("%d cores are billed %.2f times as much as the script's own", cores, billedRatio)
		case cores == best && math.Abs(billedRatio-study.OwnSize.BilledRatio) > rounding:
			j.t.Errorf("the study stated %.2f times the bill, which is %.2f", study.OwnSize.BilledRatio, billedRatio)
		case run == 0 && isCheap && cores != best:
			j.t.Errorf("memory costs nothing, but the job has %d cores instead of %d", cores, best)
		}
		if isLost {
			lost++
		}
	}
	siteLimitsIt := j.maxMinutes == j.minutes || j.name == "added-cpus" && j.asksPerCPU
	if lost > 1 || lost > 0 && !siteLimitsIt {
		j.t.Errorf("%d runs were lost", lost)
	}
	if j.agreedSize() != best && lost == 0 {
		j.followAdvice(best)
	}
}

// followAdvice puts the --mem into the script with which the study's result is said to pay.
func (j *threadedJob) followAdvice(best int) {
	notes := j.types(optionsOfMD, "", 0, "it pays once the script asks for")
	j.askFor(firstNumber(`for --mem=(\d+)M`, notes) + 1024*firstNumber(`for --mem=(\d+)G`, notes))
	j.setInput(10)
	formatted := firstNumber(`--cpus-per-task=(\d+)`, j.line(optionsOfMD))
	if cores, billedRatio, _ := j.produce(); cores != best || formatted != best || billedRatio > 1.01 {
		j.t.Errorf("after the edit, the job has %d cores, or %d with --format, and %.2f times the bill; the result is %d", cores, formatted, billedRatio, best)
	}
	j.agreedSize()
}

// firstNumber returns the group of a pattern's first match, or 0.
func firstNumber(pattern, text string) (n int) {
	if m := regexp.MustCompile(pattern).FindStringSubmatch(text); m != nil {
		n, _ = strconv.Atoi(m[1])
	}
	return n
}

// agreedSize returns the size of the next run of the Slurm job md, and checks that all commands name it.
func (w *workplace) agreedSize() int {
	w.t.Helper()
	const production = `"production":\s*\{[^}]*"scale_out":\s*(\d+)`
	size := firstNumber(`KARASU_UNITS=(\d+)`, w.line("run --job md --dry-run"+submitMD))
	for command, pattern := range map[string]string{
		"recommend --job md --format env": `KARASU_UNITS=(\d+)`,
		"recommend --job md --json":       production,
		"analyze --job md --json":         production,
		"search status --job md --json":   production,
		"tune status --job md":            `next run on (\d+)x`,
	} {
		out, notes, _ := w.run(strings.Fields(command)...)
		if got := firstNumber(pattern, out); got != size && !strings.Contains(notes, "is not tuned") {
			w.t.Errorf("karasu %s names the size %d, and karasu run %d: %s", command, got, size, notes)
		}
	}
	return size
}
