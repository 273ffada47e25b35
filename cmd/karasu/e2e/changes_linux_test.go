package e2e

import (
	"flag"
	"fmt"
	"regexp"
	"strings"
	"testing"
)

var (
	changeCount = flag.Uint64("changes", uint64(len(jobChanges)), "number of generated journeys in which a job changes")
	changeSeed  = flag.Uint64("change-seed", 1, "seed of the first of them")
)

// jobChanges are what happens to a job that has been sized. Consecutive seeds take them in turn.
var jobChanges = []struct {
	name string
	take func(*changingJob)
}{
	{"slower", func(j *changingJob) { j.getVersion(j.between(1.7, 4)) }},
	{"faster", func(j *changingJob) { j.getVersion(1 / j.between(1.7, 4)) }},
	{"input", (*changingJob).getLargerInput},
	{"laptop", (*changingJob).leaveLaptop},
	{"cloud", (*changingJob).moveToSecondCloud},
	{"label", (*changingJob).correctLabel},
	{"more-sizes", (*changingJob).extendStudy},
	{"rename", (*changingJob).rename},
	{"series", (*changingJob).splitIntoSeries},
	{"reuse", (*changingJob).reuseName},
	{"unchanged", (*changingJob).stayNoisy},
}

// TestGeneratedChanges checks these laws:
//
//  1. After a change and a new search, the answer is as good as in an empty home, beyond the noise.
//  2. A published curve has only measurements of equal work.
//  3. No operation publishes retracted runs, or carries an approval to another program.
//  4. A first search makes no check, and a check takes at most three trials.
func TestGeneratedChanges(t *testing.T) {
	t.Parallel()
	for i := range *changeCount {
		seed := *changeSeed + i
		change := jobChanges[seed%uint64(len(jobChanges))]
		t.Run(fmt.Sprint(seed, "-", change.name), func(t *testing.T) {
			t.Parallel()
			j := drawChangingJob(t, seed)
			change.take(j)
			j.checkPublication()
		})
	}
}

func (j *changingJob) getVersion(factor float64) {
	wasSearched := j.live()
	j.become(j.work().times(factor*j.between(0.8, 1.25), factor))
	switch way := j.random.IntN(3); {
	case !wasSearched || way == 0:
		j.search("--restart")
	case way == 1:
		j.editScript()
		j.search("")
	default:
		j.editScript()
		j.line("search delete --job md")
		j.search("")
	}
	j.checkAnswer()
}

func (j *changingJob) getLargerInput() {
	j.gigabytes = 1
	j.live()
	j.run("search", "delete", "--job", j.name) // it may have none
	j.gigabytes = 3 + j.random.IntN(6)
	j.become(j.work().times(1, float64(j.gigabytes)))
	j.search("")
	j.checkAnswer()
}

func (j *changingJob) leaveLaptop() {
	cluster := jobWork{serial: j.between(40, 120), parallel: 6000}
	laptop := cluster
	if j.random.IntN(2) == 0 {
		laptop = cluster.times(0.5, 0.5)
	}
	laptop.cores = 2 + 2*j.random.IntN(2)
	j.isStudy = true
	j.become(laptop)
	if j.random.IntN(2) == 0 {
		j.importSizes("", false, 1, 2, 4, 8)
	} else {
		j.line("search run --job md --efficiency 70% -- sh md.sh {nodes}")
		j.line("search delete --job md")
	}
	j.become(cluster)
	j.search("")
	j.checkAnswer()
	j.run("share", "approve", "--job", j.name, "--yes") // it may need no approval
}

func (j *changingJob) moveToSecondCloud() {
	j.live()
	j.run("search", "delete", "--job", j.name)
	j.infrastructure, j.machineType = "gcp-gce", "n2-standard-4"
	j.become(j.work().times(1, j.between(0.4, 3)))
	j.search("")
	j.checkAnswer()
	j.types("run --job md --dry-run -- sh md.sh {nodes}", "", 0, "x"+j.machineType)
}

func (j *changingJob) correctLabel() {
	j.algorithm = "gromcas"
	if j.random.IntN(2) == 0 {
		j.live()
		j.algorithm = "gromacs"
		j.keepsItsAnswer(func() { j.line("jobs set md --algorithm gromacs") })
		return
	}
	j.importSizes(j.tableLabels(), false, 1, 2, 4, 8)
	j.mayRetract()
	j.algorithm = "gromacs"
	j.keepsItsAnswer(func() { j.line("import csv md.csv --job md --replace " + j.tableLabels()) })
}

func (j *changingJob) extendStudy() {
	j.isStudy = true
	j.become(jobWork{serial: j.between(60, 350), parallel: 6000})
	printed := regexp.MustCompile(`further it scales:\n  karasu (.*)`).FindStringSubmatch(j.search("--nodes 1,2,4,6"))
	if printed == nil {
		j.t.Fatal("the study does not say how to extend it")
	}
	j.types(strings.ReplaceAll(printed[1], "'", ""), "", 0, "over 1x"+j.machineType)
	j.checkAnswer()
}

func (j *changingJob) rename() {
	j.live()
	before := j.published()
	j.keepsItsAnswer(func() {
		j.line("jobs set md --name water")
		j.name = "water"
	})
	if after := j.published(); fmt.Sprint(before) != fmt.Sprint(after) {
		j.t.Errorf("the rename has changed the records from %v to %v", before, after)
	}
	j.hasNoJob("md")
}

func (j *changingJob) splitIntoSeries() {
	table := "nodes,runtime_s,mesh\n"
	for _, n := range []int{1, 2, 4, 8} {
		table += fmt.Sprintf("%d,%.0f,pipe\n%[1]d,%.0[3]f,wing\n", n, j.work().seconds(n), 1.1*j.work().seconds(n))
	}
	writeFile(j.t, j.folder, "md.csv", table)
	j.line("import csv md.csv --job md " + j.tableLabels())
	j.retract()
	j.line("import csv md.csv --job md --series mesh --replace " + j.tableLabels())
}

func (j *changingJob) reuseName() {
	script := writeFile(j.t, j.t.TempDir(), "nightly.sh", "seconds=1.$1; "+statesSeconds)
	produce := func() {
		for range 3 {
			j.line("run --job md --baseline 4xm5.xlarge " + j.labels() + " -- sh " + script + " {nodes}")
		}
	}
	produce()
	j.line("share approve --job md --yes")
	if len(j.published()) == 0 {
		j.t.Fatal("the approved job is not published")
	}
	if j.random.IntN(2) == 0 {
		j.line("jobs delete md --yes")
	} else {
		j.line("runs delete --job md --yes")
		j.line("tune forget --job md")
	}
	j.hasNoJob("md")
	j.algorithm, j.isSecret = "fraud", true
	j.become(j.work().times(3, 3))
	produce()
}

// stayNoisy only reports a false version, since a few are allowed. Package versions tests their rate.
func (j *changingJob) stayNoisy() {
	j.setNoise(0.1)
	if wasSearched := j.live(); wasSearched {
		j.editScript()
		j.search("")
	} else {
		j.search("--restart")
	}
	if strings.Contains(j.line("jobs show md --json"), `"number": 2`) {
		j.t.Log("false version")
	}
}

func TestAJobChangesAtASite(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), fmt.Sprintf(journeyScript, 4, 900, 2000, 8000)).atSite()
	writeFile(t, w.slurm, "quota", "8")
	w.types(studyOfMD+submitMD, "", 0, "Result: 3x")
	writeFile(t, w.folder, "md.sh", "#!/bin/bash\n"+fmt.Sprintf(journeyScript, 4, 900, 1000, 40000))
	w.types(studyOfMD+submitMD, "", 0, "version 2 begins", "Result: 8x")
	w.types("jobs set md --name water", "", 0, "water,", "instead of")
	w.elsewhere().types("run --job water"+submitMD, "", 0, "water on 8x")

	colleague := w.daemon.siteUser("bob")
	for _, line := range []string{"jobs show water", "jobs set water --new-version", "jobs delete water --yes"} {
		if out, errs, code := colleague.run(strings.Fields(line)...); code == 0 || !strings.Contains(errs, "unknown job") {
			t.Errorf("%s reaches another user's job:\n%s%s", line, out, errs)
		}
	}
	w.types("jobs delete water --yes", "", 0, "Deleted job water")
	if s := w.daemon.status(); s.Runs+s.OwnRecords > 0 {
		t.Errorf("the site still has %d runs and %d records", s.Runs, s.OwnRecords)
	}
}

// testNewVersion runs on real Slurm.
func testNewVersion(_ *testing.T, u *slurmUser) {
	const study = "--efficiency 70% --nodes 1,2 -- sbatch md.sh"
	u.script("seconds=$((5 + 6 / SLURM_JOB_NUM_NODES))", statesSeconds)
	u.search(study).ends(0)
	u.script("seconds=$((44 / SLURM_JOB_NUM_NODES))", statesSeconds)
	u.search(study).ends(0, "version 2 begins", "Result: 2xbatch")
	u.begin("run --job md --dry-run -- sbatch md.sh").ends(0, "md on 2xbatch")
}
