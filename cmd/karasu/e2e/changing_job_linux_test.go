package e2e

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// jobWork is the work of one version of a job, in seconds.
type jobWork struct {
	serial, parallel float64
	// communication is added for each node after the first.
	communication float64
	// cores is the size beyond which it gets no faster, or 0.
	cores int
}

func (a jobWork) seconds(size int) float64 {
	return a.serial + a.parallel/float64(min(size, cmp.Or(a.cores, size))) + a.communication*float64(size-1)
}

func (a jobWork) efficiency(size int) float64 {
	return a.seconds(1) / (a.seconds(size) * float64(size))
}

func (a jobWork) times(serial, parallel float64) jobWork {
	return jobWork{serial: a.serial * serial, parallel: a.parallel * parallel}
}

// changingScript reads its work from another file, as a script that starts a program does not show the program's version.
const changingScript = `read serial parallel communication cores <work
read turn <turn; echo $((turn + 1)) >turn
[ -e broken ] && { echo 0.01 >$KARASU_RUNTIME_FILE; exit 1; }
[ -e interrupt-$turn ] && { kill -INT $(cat command.pid); exec sleep 20; }
seconds="$serial + $parallel / $(($1 < cores ? $1 : cores)) + $communication * ($1 - 1)"
read factors <noise; set -- $factors; shift $turn
awk "BEGIN { printf \"%.6f\", ($seconds) * $1 / 1000 }" >$KARASU_RUNTIME_FILE
`

// changingJob is a job with known curves, in a home of its own.
type changingJob struct {
	person
	folder string
	random *rand.Rand

	name, infrastructure, algorithm, machineType string
	// gigabytes is 0 if the user states no input.
	gigabytes int
	// versions ends with the present one.
	versions []jobWork
	noise    float64
	// isStudy is false if the goal is the cheapest size within targetSeconds.
	isStudy       bool
	targetSeconds int
	// isSecret is true once nothing of the job may be published.
	isSecret bool
	// script is the number of the edit that is deployed.
	edits, script int
}

func drawChangingJob(t *testing.T, seed uint64) *changingJob {
	j := &changingJob{random: rand.New(rand.NewPCG(seed, 103)), name: "md", infrastructure: "aws-ec2", algorithm: "gromacs", machineType: "m5.xlarge"}
	j.isStudy, j.targetSeconds, j.noise = j.random.IntN(2) == 0, int(j.between(2800, 4000)), 0.02
	j.enterEmptyHome(t, jobWork{serial: j.between(80, 300), parallel: 6000})
	return j
}

func (j *changingJob) enterEmptyHome(t *testing.T, work jobWork) {
	j.person, j.folder = person{organisation: newLocalHome(t, "uni", "")}, t.TempDir()
	j.inside = []string{"env", "-C", j.folder}
	j.start()
	writeFile(t, j.folder, "md.sh", changingScript)
	writeFile(t, j.folder, "turn", "0\n")
	j.setNoise(j.noise)
	j.become(work)
}

func (j *changingJob) between(low, high float64) float64 { return low + (high-low)*j.random.Float64() }

func (j *changingJob) noiseFactor() float64 { return math.Exp(j.noise * j.random.NormFloat64()) }

func (j *changingJob) setNoise(deviation float64) {
	j.noise = deviation
	var thousandths []string
	for range 150 {
		thousandths = append(thousandths, fmt.Sprintf("%.0f", 1000*j.noiseFactor()))
	}
	writeFile(j.t, j.folder, "noise", strings.Join(thousandths, " ")+"\n")
}

func (j *changingJob) work() jobWork { return j.versions[len(j.versions)-1] }

func (j *changingJob) become(work jobWork) {
	j.t.Logf("the work is %+v", work)
	j.versions = append(j.versions, work)
	writeFile(j.t, j.folder, "work", fmt.Sprintf("%g %g %g %d\n", work.serial, work.parallel, work.communication, cmp.Or(work.cores, math.MaxInt16)))
}

func (j *changingJob) editScript() {
	j.edits++
	j.deployScript(j.edits)
}

// deployScript writes the script as it was after some edits.
func (j *changingJob) deployScript(edits int) {
	j.script = edits
	writeFile(j.t, j.folder, "md.sh", changingScript+strings.Repeat("true\n", edits))
}

// started returns how often the job has been started.
func (j *changingJob) started() int {
	text, _ := os.ReadFile(filepath.Join(j.folder, "turn"))
	n, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		j.t.Fatal(err)
	}
	return n
}

func (j *changingJob) labels() string {
	return "--infrastructure " + j.infrastructure + " --framework mpi --algorithm " + j.algorithm
}

func (j *changingJob) tableLabels() string { return j.labels() + " --machine-type " + j.machineType }

func (j *changingJob) goal() string {
	if j.isStudy {
		return "--efficiency 70%"
	}
	return fmt.Sprintf("--target %ds", j.targetSeconds)
}

// live gives the job a past: a search, a table of benchmarks or a history of production.
func (j *changingJob) live() (wasSearched bool) {
	defer j.mayRetract()
	switch j.random.IntN(4) {
	case 0:
		j.importSizes(j.tableLabels(), false, 1, 2, 4, 8, 16)
	case 1:
		j.importSizes(j.tableLabels(), true, 8, 8, 4, 8, 4, 4, 4, 4)
	default:
		if out := j.search(""); strings.Contains(out, "is measured again") {
			j.t.Errorf("a first search has made a check")
		}
		return true
	}
	return false
}

func (j *changingJob) importSizes(labels string, isDated bool, sizes ...int) {
	header, rows := "nodes,runtime_s", ""
	if isDated {
		header += ",start"
	}
	if j.gigabytes > 0 {
		header += ",input_bytes"
	}
	for i, n := range sizes {
		rows += fmt.Sprintf("\n%d,%.0f", n, j.work().seconds(n)*j.noiseFactor())
		if isDated {
			rows += "," + time.Now().UTC().AddDate(0, 0, i-len(sizes)).Format(time.RFC3339)
		}
		if j.gigabytes > 0 {
			rows += fmt.Sprintf(",%dGB", j.gigabytes)
		}
	}
	j.t.Log(header + rows)
	writeFile(j.t, j.folder, "md.csv", header+rows+"\n")
	j.line("import csv md.csv --job md " + labels)
}

func (j *changingJob) mayRetract() {
	if j.random.IntN(3) == 0 {
		j.retract()
	}
}

func (j *changingJob) retract() {
	j.isSecret = true
	j.line("share retract --job " + j.name)
}

func (j *changingJob) searchLine(flags string) string {
	if j.gigabytes > 0 {
		flags += fmt.Sprintf(" --input %dGB", j.gigabytes)
	}
	return fmt.Sprintf("search run --job %s %s --machine-types %s %s %s -- sh md.sh {nodes}", j.name, j.labels(), j.machineType, j.goal(), flags)
}

func (j *changingJob) search(flags string) string {
	line := j.searchLine(flags)
	out := j.types(line, "", 0)
	j.t.Logf("%s\n%s", line, out)
	if checks := strings.Count(out, "is measured again"); checks > 3 {
		j.t.Errorf("the check took %d trials", checks)
	}
	return out
}

// answer returns the recommended size and its forecast.
func (j *changingJob) answer() (size int, seconds float64) {
	var advice struct {
		Predictions []struct {
			Configuration struct {
				Size int `json:"scale_out"`
			}
			Seconds float64 `json:"runtime_seconds"`
		}
	}
	j.query(&advice, strings.Fields("recommend --job "+j.name+" --machine-types "+j.machineType+" "+j.goal())...)
	if len(advice.Predictions) == 0 {
		j.t.Fatal("no size is recommended")
	}
	return advice.Predictions[0].Configuration.Size, advice.Predictions[0].Seconds
}

// regret is 0 for a size that meets the goal, beyond the noise and the gaps between candidates.
func (j *changingJob) regret(size int) float64 {
	const largest = 32
	work := j.work()
	if j.isStudy {
		if 2*size <= largest && work.efficiency(2*size) > 0.75 {
			return work.efficiency(2*size) - 0.75
		}
		return max(0.65-work.efficiency(size), 0)
	}
	target, excess := float64(j.targetSeconds), 0.0
	for n := 1; n < size; n++ {
		if work.seconds(n) < 0.85*target {
			excess = max(excess, work.efficiency(n)/work.efficiency(size)-1.15)
		}
	}
	return max(excess, work.seconds(size)/target-1.04)
}

func (j *changingJob) checkAnswer() {
	size, forecast := j.answer()
	if truth := j.work().seconds(size); math.Abs(math.Log(forecast/truth)) > 0.2 {
		j.t.Errorf("%d nodes are forecast to take %.0f s, but take %.0f s", size, forecast, truth)
	}
	if j.regret(size) == 0 {
		return
	}
	fresh := *j
	fresh.enterEmptyHome(j.t, j.work())
	fresh.search("")
	if control, _ := fresh.answer(); j.regret(size) > j.regret(control)+2*j.noise {
		j.t.Errorf("the answer is %d nodes, but %d in an empty home", size, control)
	}
}

func (j *changingJob) keepsItsAnswer(change func()) {
	size, _ := j.answer()
	runs := j.status().Runs
	change()
	if after, _ := j.answer(); after != size || j.status().Runs != runs {
		j.t.Errorf("%d nodes from %d runs have become %d from %d", size, runs, after, j.status().Runs)
	}
}

func (j *changingJob) hasNoJob(name string) {
	for _, list := range []string{"jobs", "search list", "tune status"} {
		if strings.Contains(j.line(list+" --json"), strconv.Quote(name)) {
			j.t.Errorf("karasu %s still has %s", list, name)
		}
	}
}

type previewedCurve struct {
	Record  struct{ Topic, Key string }
	Summary struct {
		Configurations []struct {
			Size       int     `json:"scale_out"`
			LogRuntime float64 `json:"log_runtime"`
		}
	}
}

func (j *changingJob) published() []previewedCurve {
	var preview struct{ Records []previewedCurve }
	j.query(&preview, "share", "preview")
	return preview.Records
}

func (j *changingJob) checkPublication() {
	for _, r := range j.published() {
		isCurveOf := func(work jobWork) bool {
			low, high := math.Inf(1), math.Inf(-1)
			for _, point := range r.Summary.Configurations {
				offset := point.LogRuntime - math.Log(work.seconds(point.Size))
				low, high = min(low, offset), max(high, offset)
			}
			return high-low < max(7*j.noise, 0.05) && work.cores == 0
		}
		if j.isSecret || !strings.HasSuffix(r.Record.Topic, "/"+j.algorithm) {
			j.t.Errorf("%v must not be published", r)
		} else if !slices.ContainsFunc(j.versions, isCurveOf) {
			j.t.Errorf("%v is the curve of no version", r)
		}
	}
}
