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
	journeyCount = flag.Uint64("journeys", uint64(len(journeyStarts)), "number of generated journeys")
	journeySeed  = flag.Uint64("journey-seed", 13, "seed of the first generated journey")
)

// journeyStarts are what a user has done before the study. Consecutive seeds take them in turn.
var journeyStarts = []struct {
	name string
	take func(*journey)
}{
	{"nothing", func(*journey) {}},
	{"bare-table", func(j *journey) { j.importCurve("") }},
	{"labelled-table", func(j *journey) {
		j.importCurve(" --job md --infrastructure slurm --framework mpi --algorithm gromacs --machine-type main")
	}},
	{"history", (*journey).importHistory},
	{"unfinished-study", (*journey).abandonStudy},
	{"short-study", (*journey).chooseShortTrials},
}

// journey is a job with a known curve, whose user follows what Karasu prints.
type journey struct {
	*workplace
	random *rand.Rand
	// serial and parallel are the seconds of Amdahl's law.
	serial, parallel int
	// own and quota are numbers of nodes.
	own, quota, limitMinutes int
	// shortFlags is "" for whole trials.
	shortFlags string
	// seeksCheapest is true for an ordinary search instead of a study.
	seeksCheapest bool
	// isPrivate is true if the job has runs that its user has not confirmed.
	isPrivate bool
	// omitsLabels is true if the search continues such runs without naming the job's program.
	omitsLabels bool
}

// TestGeneratedJourneys checks these laws, from a job's first command to its production and publication:
//
//  1. A printed command runs, and does what was said.
//  2. A study finds the right size, whichever true runs were imported before it.
//  3. recommend, --format and karasu run name the same size or say why not, and the job finishes on it.
//  4. Runs that nobody has confirmed are not published.
func TestGeneratedJourneys(t *testing.T) {
	t.Parallel()
	for i := range *journeyCount {
		runJourney(t, *journeySeed+i)
	}
}

func TestJourneysAtTheirLimits(t *testing.T) {
	t.Parallel()
	const (
		repeatUnderQuota      = 2009
		importBeyondTimeLimit = 3062
		historyAtQuota        = 3231
	)
	for _, seed := range []uint64{repeatUnderQuota, importBeyondTimeLimit, historyAtQuota} {
		runJourney(t, seed)
	}
}

func runJourney(t *testing.T, seed uint64) {
	start := journeyStarts[seed%uint64(len(journeyStarts))]
	t.Run(fmt.Sprint(seed, "-", start.name), func(t *testing.T) {
		t.Parallel()
		j := drawJourney(t, seed)
		start.take(j)
		result := j.types(j.search()+j.shortFlags+submitMD, "", 0)
		best := j.sizeIn(result, `Result: (\d+)x`)
		if !j.seeksCheapest {
			j.checkAnswer(best, result)
		}
		steps := []func(){
			func() { j.submit(j.find(result, `To run the job on it:\n  (.*)`), best) },
			func() { j.submitFormatted(best) },
			func() { j.find(j.line("recommend --job md"), fmt.Sprintf(`(Use|Keep) %dx`, best)) },
			func() { j.types("run --job md"+submitMD, "", 0, fmt.Sprintf("md on %dx", best)) },
			func() { j.types(resumeMD+submitMD, "", 0, fmt.Sprintf("Result: %dx", best)) },
			j.publish,
		}
		for _, at := range j.random.Perm(len(steps)) {
			steps[at]()
		}
	})
}

func TestOneTrialTellsAQuotaFromAWrongCommand(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), fmt.Sprintf(journeyScript, 4, 600, 600, 20000))
	writeFile(t, w.folder, "md.csv", "nodes,runtime_s\n1,20600\n2,10600\n4,5600\n")
	w.line("import csv md.csv")
	writeFile(t, w.slurm, "quota", "0")
	w.types(studyOfMD+submitMD, "", 1, "correct the command")
	writeFile(t, w.slurm, "quota", "6")
	w.types(studyOfMD+submitMD, "", 0, "did not start on 8xmain", "Result: 6xmain")
}

// journeyScript takes the nodes, the limit, and the serial and parallel seconds. A run has 10^11 steps.
const journeyScript = `#SBATCH --nodes=%d --ntasks-per-node=8 --time=%d
seconds=$((%d + %d / SLURM_NNODES))
if [ -z "$KARASU_SUBSTITUTE" ]; then echo $seconds >$ELAPSED; exit; fi
echo 5 >$ELAPSED; start=$(date +%%s%%3N)
for _ in $(seq 60); do
	now=$(date +%%s%%3N)
	echo step $(((now - start) * 100000000 / seconds)) >>log; touch -d @${now%%???}.${now: -3} log; sleep .2
done`

func drawJourney(t *testing.T, seed uint64) *journey {
	random := rand.New(rand.NewPCG(seed, 98))
	j := &journey{random: random, parallel: 20000, serial: 200 + random.IntN(6000), own: []int{2, 4, 8, 8}[random.IntN(4)]}
	j.quota = max(j.own, 4+4*random.IntN(2))
	spare := []float64{1.1, 1.1, 3, 10}[random.IntN(4)]
	j.limitMinutes = int(math.Ceil(spare * j.seconds(j.own) / 60))
	t.Logf("%d + %d/n seconds, on %d of at most %d nodes, within %d minutes", j.serial, j.parallel, j.own, j.quota, j.limitMinutes)

	j.workplace = newWorkplace(t, newLocalHome(t, "uni", ""), fmt.Sprintf(journeyScript, j.own, j.limitMinutes, j.serial, j.parallel))
	writeFile(t, j.slurm, "quota", strconv.Itoa(j.quota))
	return j
}

func (j *journey) seconds(nodes int) float64 { return float64(j.serial + j.parallel/nodes) }

func (j *journey) find(text, pattern string) string {
	j.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if match == nil {
		j.t.Fatalf("%s is not in:\n%s", pattern, text)
	}
	return match[1]
}

func (j *journey) sizeIn(text, pattern string) int {
	j.t.Helper()
	n, _ := strconv.Atoi(j.find(text, pattern)) // it has only digits
	return n
}

func (j *journey) importCurve(labels string) {
	table := "nodes,runtime_s\n"
	for _, nodes := range []int{1, 2, 4}[:2+j.random.IntN(2)] {
		table += fmt.Sprintf("%d,%.0f\n", nodes, j.seconds(nodes))
	}
	j.importRows(table, labels)
}

func (j *journey) importHistory() {
	table := "start,nodes,runtime_s\n"
	for day := 1; day <= 9; day++ {
		table += fmt.Sprintf("2026-01-0%dT02:00:00Z,%d,%.0f\n", day, j.own, j.seconds(j.own)*(1+0.01*j.random.NormFloat64()))
	}
	j.importRows(table, "")
}

func (j *journey) importRows(table, labels string) {
	j.isPrivate = labels == ""
	if !j.isPrivate {
		j.line("catalog slurm")
	}
	j.omitsLabels = j.isPrivate && j.random.IntN(2) == 0
	writeFile(j.t, j.folder, "md.csv", table)
	for line := range strings.Lines(j.line("import csv md.csv" + labels)) {
		if next, isHint := strings.CutPrefix(line, "Next: karasu "); isHint {
			j.line(next)
		}
	}
}

func (j *journey) abandonStudy() {
	j.run(strings.Fields(studyOfMD + "--max-runs 1" + submitMD)...) // its only trial may reach the time limit
	j.types(optionsOfMD, "", 0, "the size in its script")
	j.submitFormatted(j.own)
	j.types("run --job md --dry-run"+submitMD, "", 0, fmt.Sprintf("md on %dx", j.own))
}

func (j *journey) chooseShortTrials() {
	j.shortFlags = `--trial-time 6s --progress step.(\d+) --yes`
	if j.random.IntN(2) == 0 {
		j.shortFlags += " --work 1e11"
	}
	j.seeksCheapest = j.random.IntN(3) == 0
}

func (j *journey) search() string {
	if j.seeksCheapest {
		j.t.Log("the goal is the cheapest size")
		return "search run --job md --algorithm gromacs "
	}
	if j.omitsLabels {
		return "search run --job md --efficiency 70% "
	}
	return studyOfMD
}

// checkAnswer allows for noise, and for the gaps between a study's sizes.
func (j *journey) checkAnswer(best int, result string) {
	reference := best // the smallest size that has completed
	if strings.Contains(result, "SPEED-UP") {
		reference = j.sizeIn(result, `SPEED-UP.*\n(\d+)x`)
	}
	efficiency := func(n int) float64 { return j.seconds(reference) * float64(reference) / (j.seconds(n) * float64(n)) }
	isTooSmall := 2*best <= j.quota && efficiency(2*best) > 0.75
	if efficiency(best) < 0.65 || isTooSmall {
		j.t.Errorf("%d nodes have an efficiency of %.2f, and twice as many %.2f:\n%s", best, efficiency(best), efficiency(2*best), result)
	}
}

func (j *journey) submitFormatted(nodes int) {
	j.submit("sbatch "+strings.TrimSpace(j.line(optionsOfMD))+" md.sh", nodes)
}

// submit runs a line in a shell, and checks that its job completes on a size.
func (j *journey) submit(line string, nodes int) {
	j.t.Helper()
	words := slices.Concat(j.inside, []string{"sh", "-c", line})
	out, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	state, _ := os.ReadFile(filepath.Join(j.slurm, "state"))
	if err != nil || !regexp.MustCompile(fmt.Sprintf(`COMPLETED\|[^|]*\|%d\|`, nodes)).Match(state) {
		j.t.Errorf("%s must complete on %d nodes, but ended as %s(%v: %s)", line, nodes, state, err, out)
	}
}

func (j *journey) publish() {
	j.line("share publish")
	if records := j.status().OwnRecords; j.isPrivate && records > 0 {
		j.t.Errorf("%d records of an unconfirmed table are published", records)
	}
}
