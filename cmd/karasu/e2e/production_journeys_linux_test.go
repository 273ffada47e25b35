package e2e

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var (
	productionCount = flag.Uint64("production-journeys", uint64(len(hazards)), "number of generated journeys into production")
	productionSeed  = flag.Uint64("production-seed", 0, "seed of the first journey into production")
)

// hazards are what a study may overlook. Consecutive seeds take them in turn, and add others at random.
var hazards = []struct {
	name string
	add  func(*workingJob)
}{
	{"memory-peak", (*workingJob).addMemoryPeak},
	{"hidden-crash", func(j *workingJob) { j.fewestNodes = 2 + j.random.IntN(j.own-1) }},
	{"qos-limit", func(j *workingJob) { j.maxMinutes = j.minutes * (2 + j.random.IntN(4)) / 2 }},
	{"edited-script", func(j *workingJob) { j.editedBefore = 1 + j.random.IntN(2) }},
	{"harmless-error", func(j *workingJob) { j.warning = "line $$: module: command not found" }},
}

// usableMiB is the memory that a job can have of a node of the stand-in cluster.
const usableMiB = 28800

// workingJob is a batch script that completes on its own size, before and after any edit.
type workingJob struct {
	*workplace
	random *rand.Rand
	// serial and parallel are the seconds of Amdahl's law.
	serial, parallel int
	// own, minutes and nodeMiB are the script's request. maxMinutes is the limit of its quality of service.
	own, minutes, nodeMiB, maxMinutes int
	// At its end, the job is killed with less than peakMiB in all. Below fewestNodes, it crashes there with exit code 0.
	peakMiB, fewestNodes int
	// warning is printed on every size.
	warning string
	// editedBefore is the production run before which the job gets more work, or 0.
	editedBefore int
}

// TestJourneysIntoProduction checks these laws for a job that worked before its study:
//
//  1. Under karasu run, it loses at most one run, and none to a limit that Karasu could read or to a crash that a trial has shown.
//  2. It gets the study's result if it fits there.
//  3. Afterwards, it completes with the options of recommend --format.
//  4. After each run, all commands name the same size for production.
func TestJourneysIntoProduction(t *testing.T) {
	t.Parallel()
	for i := range *productionCount {
		seed := *productionSeed + i
		first := hazards[seed%uint64(len(hazards))]
		t.Run(fmt.Sprint(seed, "-", first.name), func(t *testing.T) {
			t.Parallel()
			j := drawWorkingJob(seed)
			for _, h := range hazards {
				if h.name == first.name || j.random.IntN(4) == 0 {
					h.add(j)
				}
			}
			t.Logf("%+v", *j)
			j.install(t)
			j.produce(j.study())
		})
	}
}

func drawWorkingJob(seed uint64) *workingJob {
	random := rand.New(rand.NewPCG(seed, 4))
	j := &workingJob{random: random, parallel: 10000, serial: 900 + random.IntN(3000), own: 6 + random.IntN(3), nodeMiB: 1000, maxMinutes: 9999}
	spare := []float64{1.2, 3, 6}[random.IntN(3)]
	j.minutes = int(math.Ceil(spare * j.seconds(j.own) / 60))
	return j
}

func (j *workingJob) seconds(nodes int) float64 { return float64(j.serial + j.parallel/nodes) }

func (j *workingJob) addMemoryPeak() {
	j.nodeMiB = []int{4000, 24000}[j.random.IntN(2)]
	j.peakMiB = j.own * j.nodeMiB * (6 + j.random.IntN(5)) / 10
}

// install creates the job, on a cluster that enforces its limits and keeps its output.
func (j *workingJob) install(t *testing.T) {
	j.workplace = newWorkplace(t, newLocalHome(t, "uni", ""), j.script())
	writeFile(t, j.slurm, "maxwall", strconv.Itoa(j.maxMinutes))
	writeFile(t, j.slurm, "scontrol", `#!/bin/sh
printf '%s\n' 'ClusterName = centre' 'AccountingStorageEnforce = associations,limits' "StdOut=${0%/*}/output"`)
	sacctmgr := writeFile(t, j.slurm, "sacctmgr", fmt.Sprintf("#!/bin/sh\necho 'normal||%d:00|'\n", j.maxMinutes))
	if err := os.Chmod(sacctmgr, 0o700); err != nil {
		t.Fatal(err)
	}
}

func (j *workingJob) script() string {
	return fmt.Sprintf(`#SBATCH --nodes=%d --ntasks-per-node=8 --time=%d --mem=%dM
seconds=$((%d + %d / SLURM_NNODES)) peak=%d fewest=%d; echo "%s"
if [ -n "$KARASU_SUBSTITUTE" ]; then
	echo 5 >$ELAPSED; start=${EPOCHREALTIME/./}
	for _ in {1..60}; do
		now=$EPOCHREALTIME
		echo step $(((${now/./} - start) * 100000 / seconds)) >>log; touch -d @$now log; sleep .2
	done
elif ((SLURM_NNODES * SLURM_MEM_PER_NODE < peak)); then echo $((seconds * 9 / 10)) OUT_OF_MEMORY >$ELAPSED
elif ((SLURM_NNODES < fewest)); then echo $((seconds * 6 / 10)) >$ELAPSED; echo "Fatal error: too many cells for $SLURM_NTASKS ranks"
else echo $seconds >$ELAPSED; echo finished
fi`, j.own, j.minutes, j.nodeMiB, j.serial, j.parallel, j.peakMiB, j.fewestNodes, j.warning)
}

// studied is the outcome of a study. isApplied is false if it has said that the job keeps its own size.
type studied struct {
	best      int
	isApplied bool
}

// study measures the job in whole trials, in short ones, or after importing a benchmark that omits the job's end.
func (j *workingJob) study() studied {
	flags, isWhole := "", false
	switch j.random.IntN(6) {
	case 0:
		flags = `--trial-time 6s --progress step.(\d+) --yes` + []string{"", " --work 1e11"}[j.random.IntN(2)]
	case 1, 2, 3:
		j.importBenchmark()
	default:
		isWhole = true
	}
	out := j.types(studyOfMD+flags+submitMD, "", 0)
	j.t.Log(out)
	best, _ := strconv.Atoi(regexp.MustCompile(`(?:Result:|best measured size is) (\d+)x`).FindStringSubmatch(out)[1])
	if isWhole && !j.canComplete(best) {
		j.t.Errorf("the best size is %d, whose trial crashed", best)
	}
	hasMeasuredOwn := strings.Contains(out, fmt.Sprintf(" %dxmain, ok", j.own))
	if best < j.own && !hasMeasuredOwn && !strings.Contains(out, "its limits did not allow") {
		j.t.Error("the script's own size was not measured")
	}
	isApplied := !strings.Contains(out, "keep the script's own size")
	if !isApplied && flags == "" && j.canComplete(1) {
		j.t.Error("a study without a crash is not applied")
	}
	return studied{best, isApplied}
}

func (j *workingJob) importBenchmark() {
	table := "nodes,runtime_s\n"
	for nodes := 1; nodes <= 4; nodes++ {
		table += fmt.Sprintf("%d,%.0f\n", nodes, j.seconds(nodes))
	}
	writeFile(j.t, j.folder, "md.csv", table)
	j.line("import csv md.csv")
}

// canComplete reports whether any request lets the job do its work on a size.
func (j *workingJob) canComplete(nodes int) bool {
	return nodes >= j.fewestNodes && nodes*usableMiB >= j.peakMiB
}

// edit gives the job as much more work as its quality of service allows, and perhaps a larger problem.
func (j *workingJob) edit() {
	j.minutes = min(2*j.minutes, j.maxMinutes)
	factor := min(0.9*60*float64(j.minutes)/j.seconds(j.own), 5)
	j.serial, j.parallel = int(factor*float64(j.serial)), int(factor*float64(j.parallel))
	if j.random.IntN(2) == 0 {
		j.addMemoryPeak()
	}
	writeFile(j.t, j.folder, "md.sh", "#!/bin/bash\n"+j.script()+"\n")
}

func (j *workingJob) produce(s studied) {
	const runs = 3
	lost := 0
	for run := 1; run <= runs; run++ {
		if run == j.editedBefore {
			j.edit()
			j.checkLoss(j.submitFormatted())
		}
		_, notes, _ := j.run(strings.Fields("run --job md" + submitMD)...)
		j.t.Log(notes)
		if strings.Contains(notes, "cannot start") {
			j.t.Error("Slurm has refused a request")
		}
		nodes, finished := j.latestJob()
		j.checkLoss(nodes, finished)
		if !finished {
			lost++
		}
		j.agreedSize()
	}
	if lost > 1 {
		j.t.Errorf("%d of %d runs were lost", lost, runs)
	}
	last, _ := j.latestJob()
	formatted, finished := j.submitFormatted()
	if !finished {
		j.t.Errorf("the job is lost on the %d nodes of --format", formatted)
	}
	hasTime := 1.1*float64(j.minutes)*j.seconds(s.best)/j.seconds(j.own) <= float64(j.maxMinutes)
	fits := s.isApplied && lost == 0 && hasTime && j.canComplete(s.best)
	if fits && (last != s.best || formatted != s.best) {
		j.t.Errorf("the job fits on %d nodes, but karasu run uses %d and --format %d", s.best, last, formatted)
	}
}

func (j *workingJob) checkLoss(nodes int, finished bool) {
	j.t.Helper()
	if !finished && j.canComplete(nodes) {
		j.t.Errorf("the job lacked time or memory that it could have had on %d nodes", nodes)
	}
}

func (j *workingJob) submitFormatted() (nodes int, finished bool) {
	words := slices.Concat(j.inside, strings.Fields("sbatch "+j.line(optionsOfMD)+" md.sh"))
	if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		j.t.Fatalf("%s: %v: %s", words[len(j.inside):], err, out)
	}
	return j.latestJob()
}

func (j *workingJob) latestJob() (nodes int, finished bool) {
	state, _ := os.ReadFile(filepath.Join(j.slurm, "state"))
	output, _ := os.ReadFile(filepath.Join(j.slurm, "output"))
	fields := strings.Split(string(state), "|")
	nodes, _ = strconv.Atoi(fields[3])
	return nodes, fields[1] == "COMPLETED" && strings.Contains(string(output), "finished")
}
