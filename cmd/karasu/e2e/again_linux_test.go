package e2e

import (
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var (
	againCount = flag.Uint64("again", 4, "number of generated journeys in which a job is measured again and again")
	againSeed  = flag.Uint64("again-seed", 1, "seed of the first of them")
)

// sweptSizes are those of a table, and are among the candidates of a study.
var sweptSizes = []int{1, 2, 4, 6, 8, 12, 16, 24, 32}

// career is a job that changes several times.
type career struct {
	*changingJob
	// deployed are the earlier states of a searched job that can be rolled back to.
	deployed []deployment
	// results is the text of the results file of a job that is not searched.
	results string
	// stored has the ID of every run that the job has had.
	stored []string
}

type deployment struct {
	work                  jobWork
	script, version, size int
}

type careerStep struct {
	name string
	take func(*career)
}

var searchSteps = []careerStep{
	{"edit", (*career).editWork},
	{"edit", (*career).editWork},
	{"harmless edit", (*career).editHarmlessly},
	{"new build", (*career).rebuild},
	{"interrupted restart", (*career).interruptRestart},
	{"broken build", (*career).breakBuild},
	{"rollback", (*career).rollBack},
	{"export", (*career).moveAndRestart},
}

var tableSteps = []careerStep{
	{"append", (*career).appendSweep},
	{"append in parts", (*career).appendInParts},
	{"repeat", (*career).appendRepeats},
	{"overwrite", (*career).overwriteResults},
	{"a row stays equal", (*career).keepFirstRow},
	{"export", (*career).moveByExport},
}

// TestMeasuringAgain makes two to five changes in a row, with default limits. After each, the laws of
// [TestGeneratedChanges] must hold, and these:
//
//  1. Only a deletion or a correction removes a run.
//  2. Until a new search has a result, answers, production and peers keep what they had.
//  3. Without noise, an unchanged command costs a study no trial, a harmless edit at most three, and a change at most
//     three more than in an empty home.
func TestMeasuringAgain(t *testing.T) {
	t.Parallel()
	for i := range *againCount {
		seed := *againSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			c, steps := beginCareer(t, seed)
			for range 2 + c.random.IntN(4) {
				step := steps[c.random.IntN(len(steps))]
				t.Log("step:", step.name)
				step.take(c)
				c.checkRunsStay()
				c.checkPublication()
				if t.Failed() {
					t.Fatal("a law was broken by the step:", step.name)
				}
			}
		})
	}
}

func beginCareer(t *testing.T, seed uint64) (*career, []careerStep) {
	c := &career{changingJob: drawChangingJob(t, seed)}
	c.setNoise([]float64{0, 0, 0.02}[c.random.IntN(3)])
	kind := c.random.IntN(6)
	c.isStudy = kind > 0
	work := jobWork{serial: c.between(80, 300), parallel: 6000, communication: c.between(0.5, 5)}
	if c.isStudy {
		scale := []float64{1e-4, 1e-3, 0.05, 1, 3}[c.random.IntN(5)]
		work = jobWork{serial: scale * work.serial, parallel: scale * work.parallel, communication: scale * work.communication}
	}
	c.versions = nil
	c.become(work)
	steps := searchSteps
	if hasTable := kind > 3; hasTable {
		steps = tableSteps
		c.overwriteResults()
	} else {
		c.search("")
	}
	if c.random.IntN(6) == 0 {
		c.retract()
	}
	c.checkRunsStay()
	return c, steps
}

// change multiplies or divides one part of the work by 1.1 to 10. The job still scales, meets its target and is
// affordable afterwards, and its two largest sizes change by at least a factor.
func (c *career) change(visibleFactor float64) {
	for range 1000 {
		work := c.work()
		part := []*float64{&work.serial, &work.parallel, &work.communication}[c.random.IntN(3)]
		*part *= math.Pow(1.1*math.Pow(10/1.1, c.random.Float64()), float64(2*c.random.IntN(2)-1))
		isVisible := func(size int) bool {
			return math.Abs(math.Log(work.seconds(size)/c.work().seconds(size))) >= math.Log(visibleFactor)
		}
		isFeasible := c.isStudy || work.seconds(8) < 0.8*float64(c.targetSeconds)
		isInRange := work.seconds(1) < 10*3600 && work.seconds(32) > 0.005
		if work.efficiency(4) > 0.6 && isFeasible && isInRange && isVisible(24) && isVisible(32) {
			c.become(work)
			return
		}
	}
	c.t.Fatalf("no change of %+v was found", c.work())
}

func (c *career) isExact() bool { return c.isStudy && c.noise == 0 }

// searchAgain checks the answer of a search, and returns its number of trials.
func (c *career) searchAgain(flags string) (trials int) {
	before := c.started()
	c.search(flags)
	trials = c.started() - before
	if !c.isExact() {
		c.checkAnswer()
		return trials
	}
	size := c.checkedSize()
	// An empty home needs a reference and a further size, and a third if the result lies between two.
	fewest := 2
	if size > 1 {
		fewest = 3
	}
	if size == c.rightSize() && trials <= fewest+3 {
		return trials
	}
	fresh := *c.changingJob
	fresh.enterEmptyHome(c.t, c.work())
	fresh.search("")
	if control, _ := fresh.answer(); size != control || trials > fresh.started()+3 {
		c.t.Errorf("the answer is %d nodes after %d trials, but %d after %d in an empty home", size, trials, control, fresh.started())
	}
	return trials
}

func (c *career) rightSize() (right int) {
	for _, size := range sweptSizes {
		if c.work().efficiency(size) >= 0.7 {
			right = size
		}
	}
	return right
}

// checkedSize returns the recommended size, whose forecast must be today's runtime.
func (c *career) checkedSize() int {
	size, forecast := c.answer()
	if truth := c.work().seconds(size); math.Abs(math.Log(forecast/truth)) > 0.08+3*c.noise {
		c.t.Errorf("%d nodes are forecast to take %g s, but take %g s", size, forecast, truth)
	}
	return size
}

type shownVersion struct {
	Number, Runs int
	Current      bool
}

func (j *changingJob) shownVersions() []shownVersion {
	var shown struct {
		Workloads []struct{ Versions []shownVersion }
	}
	j.query(&shown, "jobs", "show", j.name)
	return shown.Workloads[0].Versions
}

// remember notes the present state. A version can hold several that differ by a few percent, and stands for the last.
func (c *career) remember() {
	version := 1 + slices.IndexFunc(c.shownVersions(), func(v shownVersion) bool { return v.Current })
	size, _ := c.answer()
	c.deployed = slices.DeleteFunc(c.deployed, func(d deployment) bool { return d.version == version })
	c.deployed = append(c.deployed, deployment{c.work(), c.script, version, size})
}

func (c *career) editWork() {
	c.remember()
	c.change(1)
	c.editScript()
	c.searchAgain("")
}

func (c *career) editHarmlessly() {
	c.editScript()
	if trials := c.searchAgain(""); c.isExact() && trials > 3 {
		c.t.Errorf("a harmless edit has cost %d trials", trials)
	}
	before := c.started()
	c.search("")
	if trials := c.started() - before; trials > 0 {
		c.t.Errorf("an unchanged command has cost %d trials", trials)
	}
}

func (c *career) rebuild() {
	c.remember()
	c.change(1)
	c.searchAgain("--restart")
}

// outlook describes what the user, production and peers get.
func (j *changingJob) outlook() string {
	size, _ := j.answer()
	command, _, code := j.run(strings.Fields("run --job md --dry-run -- sh md.sh {nodes}")...)
	return fmt.Sprintf("advice %d, production %q with exit code %d, records %v", size, command, code, j.published())
}

func (c *career) keepsItsOutlook(attempt func()) {
	before := c.outlook()
	attempt()
	c.checkRunsStay()
	if after := c.outlook(); after != before {
		c.t.Errorf("an unfinished search has changed\n%s to\n%s", before, after)
	}
}

// interruptAfter presses Ctrl-C during a search, once some trials have ended.
func (j *changingJob) interruptAfter(trials int, flags string) {
	writeFile(j.t, j.folder, fmt.Sprint("interrupt-", j.started()+trials), "")
	inside := j.inside
	j.inside = append(slices.Clone(inside), "sh", "-c", `echo $$ >command.pid; exec "$@"`, "sh")
	out := j.types(j.searchLine(flags), "", 130)
	if strings.Contains(out, "omit --restart and repeat the command") != strings.Contains(flags, "--restart") {
		j.t.Errorf("the advice does not resume a search with the flags %q:\n%s", flags, out)
	}
	j.inside = inside
}

func (c *career) interruptRestart() {
	c.remember()
	c.change(1)
	completed := 0
	if c.isStudy { // another search may conclude after one trial
		completed = 1
	}
	c.keepsItsOutlook(func() { c.interruptAfter(completed, "--restart") })
	c.searchAgain([]string{"", "--restart"}[c.random.IntN(2)])
}

func (c *career) breakBuild() {
	working, flags := c.script, "--restart"
	if isInScript := c.random.IntN(2) == 0; isInScript {
		c.editScript()
		flags = ""
	} else {
		c.remember()
	}
	writeFile(c.t, c.folder, "broken", "")
	c.keepsItsOutlook(func() { c.run(strings.Fields(c.searchLine(flags))...) })
	if err := os.Remove(filepath.Join(c.folder, "broken")); err != nil {
		c.t.Fatal(err)
	}
	c.deployScript(working)
	c.searchAgain(flags)
}

// rollBack returns to an earlier state, and either says so or searches again.
func (c *career) rollBack() {
	if len(c.deployed) == 0 {
		c.editWork()
	}
	c.remember()
	earlier := c.deployed[c.random.IntN(max(len(c.deployed)-1, 1))]
	c.become(earlier.work)
	if c.random.IntN(3) == 0 {
		c.editScript()
		c.searchAgain("")
		return
	}
	c.deployScript(earlier.script)
	c.line(fmt.Sprint("jobs set md --use-version ", earlier.version))
	if c.isExact() {
		c.answers(earlier.size)
	}
	c.checkAnswer()
	c.searchAgain("")
}

func (c *career) moveByExport() {
	format := []string{"csv", "jsonl"}[c.random.IntN(2)]
	table, versions := c.line("export --format "+format), c.shownVersions()
	c.stop()
	c.enterEmptyHome(c.t, c.work())
	c.deployScript(c.script)
	c.types("import "+strings.TrimSuffix(format, "l")+" -", table, 0)
	if moved := c.shownVersions(); !slices.Equal(moved, versions) {
		c.t.Errorf("the versions %v have become %v", versions, moved)
	}
	if c.isStudy {
		c.checkTable()
	}
}

// moveAndRestart measures the job in its new home, which does not know the commands of its trials.
func (c *career) moveAndRestart() {
	c.moveByExport()
	c.checkPublication()
	c.deployed = nil
	c.searchAgain("--restart")
}

// sweep returns rows for all sizes. No two measurements are exactly equal.
func (c *career) sweep() (rows string) {
	for _, size := range sweptSizes {
		rows += fmt.Sprintf("%d,%.7f\n", size, c.work().seconds(size)*c.noiseFactor()*c.between(0.998, 1.002))
	}
	return rows
}

func (c *career) importResults(flags string) {
	c.importFile(flags)
	c.checkTable()
}

func (c *career) importFile(flags string) {
	writeFile(c.t, c.folder, "md.csv", c.results)
	c.t.Log(c.types("import csv md.csv --job md "+c.tableLabels()+" "+flags, "", 0))
}

func (c *career) checkTable() {
	size, margin := c.checkedSize(), 0.01+3*c.noise
	isBetter := func(other int) bool { return other > size && c.work().efficiency(other) > 0.7+margin }
	if c.work().efficiency(size) < 0.7-margin || slices.ContainsFunc(sweptSizes, isBetter) {
		c.t.Errorf("the answer is %d nodes, want %d", size, c.rightSize())
	}
}

// appendSweep makes a change that noise cannot explain, because appending does not say that the job has changed.
func (c *career) appendSweep() {
	c.change(1.4)
	c.results += c.sweep()
	c.importResults("")
}

// appendInParts imports a sweep while it is running.
func (c *career) appendInParts() {
	c.change(1.4)
	for part := range slices.Chunk(slices.Collect(strings.Lines(c.sweep())), 1+c.random.IntN(4)) {
		c.results += strings.Join(part, "")
		c.importFile("")
	}
	c.checkTable()
}

func (c *career) appendRepeats() {
	before := len(c.shownVersions())
	c.results += c.sweep()
	c.importResults("")
	if len(c.shownVersions()) > before {
		c.t.Error("repeats have begun a version")
	}
}

func (c *career) overwriteResults() {
	c.change(1)
	c.results = "nodes,runtime_s\n" + c.sweep()
	c.importResults("--replace")
}

// keepFirstRow changes how the job scales, but not its row for one node. Both versions must have that row.
func (c *career) keepFirstRow() {
	work := c.work()
	moved := 0.6 * work.seconds(24)
	if isMostlySerial := work.serial > moved; isMostlySerial {
		moved = -0.8 * work.serial
	}
	work.serial += moved
	work.parallel -= moved
	c.become(work)
	lines := slices.Collect(strings.Lines(c.results))
	_, largerSizes, _ := strings.Cut(c.sweep(), "\n")
	flags := ""
	if overwrites := c.random.IntN(2) == 0; overwrites {
		c.results, flags = lines[0], "--replace"
	}
	c.results += lines[len(lines)-len(sweptSizes)] + largerSizes
	want := c.shownVersions()
	want[len(want)-1].Current = false
	want = append(want, shownVersion{Number: len(want) + 1, Runs: len(sweptSizes), Current: true})
	if announces := c.random.IntN(2) == 0; announces {
		c.line("jobs set md --new-version")
	}
	c.importResults(flags)
	if got := c.shownVersions(); !slices.Equal(got, want) {
		c.t.Errorf("the versions are %v, want %v", got, want)
	}
}

func (c *career) checkRunsStay() {
	var listed struct{ Runs []struct{ ID string } }
	c.query(&listed, "runs", "list", "--job", c.name, "--limit", "1000")
	var ids []string
	for _, r := range listed.Runs {
		ids = append(ids, r.ID)
	}
	if lost := slices.DeleteFunc(c.stored, func(id string) bool { return slices.Contains(ids, id) }); len(lost) > 0 {
		c.t.Errorf("%d runs were removed", len(lost))
	}
	c.stored = ids
}
