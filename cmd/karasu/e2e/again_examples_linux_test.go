package e2e

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
)

var noisyEdits = flag.Uint64("noisy-edits", 2, "number of studies with 5% noise whose script is edited harmlessly")

// The two versions of the job in the guide. They are efficient up to 4 and 12 nodes.
var smallWave, largeWave = jobWork{serial: 150, parallel: 1200}, jobWork{serial: 150, parallel: 4800}

// studyEach edits the script for each work in turn, and repeats the study.
func (c *career) studyEach(works ...jobWork) {
	for _, work := range works {
		c.become(work)
		c.editScript()
		c.search("")
	}
}

// rowsOf returns those of a work for [changingJob.importTable].
func rowsOf(serial, parallel float64, suffix string) (rows string) {
	for _, size := range []int{1, 2, 4, 8, 16, 32} {
		rows += fmt.Sprintf(" %d,%.3f%s", size, serial+parallel/float64(size), suffix)
	}
	return rows
}

func (c *career) appendsFasterSweep(header, oldSuffix, newSuffix string) {
	table := header + rowsOf(150, 1200, oldSuffix)
	c.importTable(table, c.tableLabels())
	c.importTable(table+rowsOf(10, 600, newSuffix), c.tableLabels())
	c.become(jobWork{serial: 10, parallel: 600})
	c.answers(24)
	c.checkPublication()
}

// beginExample returns a job without noise that is to be studied, and that begins as [largeWave].
func beginExample(t *testing.T) *career {
	c := &career{changingJob: drawChangingJob(t, 0)}
	c.isStudy = true
	c.setNoise(0)
	c.become(largeWave)
	return c
}

// againExamples have known answers.
var againExamples = map[string]func(*career){
	"half the serial part": func(c *career) {
		c.studyEach(jobWork{serial: 200, parallel: 3600}, jobWork{serial: 100, parallel: 3600})
		c.answers(16)
	},
	"a tenth of the serial part": func(c *career) {
		c.studyEach(jobWork{serial: 400, parallel: 3600}, jobWork{serial: 40, parallel: 3600})
		c.answers(32)
	},
	"a release scales worse": func(c *career) {
		c.studyEach(jobWork{serial: 150, parallel: 5800}, jobWork{serial: 450, parallel: 5800})
		c.answers(6)
		c.checkForecast(6, 1417)
	},
	"a third version has trials": func(c *career) {
		c.studyEach(smallWave, largeWave, smallWave)
		c.answers(4)
		c.types(produceMD, "", 0, "md on 4x")
	},
	"harmless edits leave trials for a change": func(c *career) {
		c.studyEach(largeWave, largeWave, largeWave, largeWave, smallWave)
		c.answers(4)
	},
	"an argument changes the work": func(c *career) {
		for i, work := range []jobWork{largeWave, smallWave, largeWave, smallWave} {
			c.become(work)
			c.line(fmt.Sprint(c.searchLine(""), " ", i))
			c.answers(c.rightSize())
		}
	},
	"the cheapest size hides a change": func(c *career) {
		c.isStudy, c.targetSeconds = false, 3632
		c.studyEach(jobWork{serial: 200, parallel: 6000}, jobWork{serial: 450, parallel: 6000})
		if versions := c.shownVersions(); len(versions) != 2 {
			c.t.Errorf("the versions are %v", versions)
		}
	},
	"each harmless edit gets a verdict": func(c *career) {
		c.studyEach(largeWave, largeWave)
		c.editScript()
		c.types(c.searchLine(""), "", 0, "takes as long as in its earlier runs")
	},
	"a restart has a typo": func(c *career) {
		c.search("")
		c.checkRunsStay()
		c.keepsItsOutlook(func() { c.run(strings.Fields(strings.Replace(c.searchLine("--restart"), "md.sh", "nd.sh", 1))...) })
		c.searchAgain("")
	},
	"a build runs on only one node": func(c *career) {
		c.search("")
		versions := c.shownVersions()
		writeFile(c.t, c.folder, "md.sh", "test $1 = 1 || exit 1\n"+changingScript)
		c.keepsItsOutlook(func() { c.search("--restart --no-detached") })
		if shown := c.shownVersions(); !slices.Equal(shown, versions) {
			c.t.Errorf("the versions %v have become %v", versions, shown)
		}
		c.line("search stop --job md")
		c.line("jobs confirm md")
		c.answers(1)
	},
	"a sweep is appended in parts": func(c *career) {
		table := "nodes,runtime_s" + rowsOf(150, 1200, "")
		for row := range strings.FieldsSeq(rowsOf(10, 600, "")) {
			c.importTable(table, c.tableLabels())
			table += " " + row
		}
		c.importTable(table, c.tableLabels())
		c.answers(24)
	},
	"a restart keeps the earlier version": func(c *career) {
		c.search("")
		trials := c.started()
		c.become(smallWave)
		c.searchAgain("--restart")
		if versions := c.shownVersions(); len(versions) != 2 || versions[0].Runs != trials {
			c.t.Errorf("the versions are %v after %d trials of the first", versions, trials)
		}
	},
	"a restart ends on its limit": func(c *career) {
		c.search("")
		c.keepsItsOutlook(func() { c.search("--restart --max-runs 1") })
	},
	"an abandoned restart never counts": func(c *career) {
		c.search("")
		c.become(smallWave)
		c.interruptAfter(2, "--restart")
		c.line("search delete --job md")
		c.become(largeWave)
		c.checkTable()
		c.checkPublication()
	},
	"parallel trials check an edit": func(c *career) {
		c.search("")
		for _, work := range []jobWork{largeWave, smallWave} {
			c.become(work)
			c.editScript()
			c.search("--parallel 3")
			c.answers(c.rightSize())
		}
	},
	"a clear change resets a stated limit": func(c *career) {
		for _, work := range []jobWork{largeWave, smallWave, largeWave} {
			c.become(work)
			c.editScript()
			c.searchAgain("--max-runs 8")
		}
	},
	"an edit waits for a higher limit": func(c *career) {
		c.search("")
		c.become(smallWave)
		c.editScript()
		c.types(c.searchLine(fmt.Sprint("--max-runs ", c.started())), "", 0, "leaves none to measure the changed command")
		c.searchAgain("--max-runs 20")
	},
	"a stated cost limit covers all versions": func(c *career) {
		c.search("--max-cost 2 --no-stoppable")
		c.become(largeWave.times(1, 2))
		c.line("jobs set md --new-version")
		if out, errs, _ := c.run(strings.Fields(c.searchLine("--max-cost 2 --no-stoppable"))...); !strings.Contains(out, "exceed the limit of $2") || c.started() > 6 {
			c.t.Errorf("the limit has allowed %d trials:\n%s%s", c.started(), errs, out)
		}
		c.searchAgain("--max-cost 20 --no-stoppable")
	},
	"a rollback needs no trial": func(c *career) {
		c.studyEach(smallWave)
		before := c.outlook()
		c.studyEach(largeWave)
		c.become(smallWave)
		c.deployScript(1)
		c.line("jobs set md --use-version 1")
		if trials := c.searchAgain(""); trials > 0 || c.outlook() != before {
			c.t.Errorf("after %d trials, the job has\n%s instead of\n%s", trials, c.outlook(), before)
		}
		c.types("jobs set md --use-version 3", "", 2, "has no version 3")
		c.become(largeWave)
		c.deployScript(2)
		c.searchAgain("")
	},
	"production follows a rollback": func(c *career) {
		c.studyEach(smallWave, largeWave)
		c.types(produceMD, "", 0, "md on 12x")
		c.line("jobs set md --use-version 1")
		c.types(produceMD, "", 0, "md on 4x")
	},
	"production waits for a restart": func(c *career) {
		c.search("")
		c.types(produceMD, "", 0, "md on 12x")
		c.become(smallWave)
		c.interruptAfter(2, "--restart")
		c.types(produceMD, "", 0, "md on 12x")
		c.search("")
		c.types(produceMD, "", 0, "md on 4x")
	},
	"joined versions are held": func(c *career) {
		c.studyEach(smallWave, largeWave)
		c.line("jobs set md --undo-version")
		c.isSecret = true
		c.checkPublication()
	},
	"a sweep is appended":                 func(c *career) { c.appendsFasterSweep("nodes,runtime_s", "", "") },
	"a dated sweep is appended":           func(c *career) { c.appendsFasterSweep("nodes,runtime_s,date", ",2026-01-02", ",2026-02-20") },
	"a sweep is appended on the same day": func(c *career) { c.appendsFasterSweep("nodes,runtime_s,date", ",2026-01-02", ",2026-01-02") },
	"a table is replaced and restored": func(c *career) {
		for _, serial := range []float64{120, 12, 120, 100, 120} {
			c.importTable("nodes,runtime_s"+rowsOf(serial, 3600, ""), c.tableLabels()+" --replace")
			c.become(jobWork{serial: serial, parallel: 3600})
			c.answers(c.rightSize())
		}
	},
	"a short table is replaced": func(c *career) {
		c.importTable("threads,time"+rowsOf(0.3, 2, ""), "--replace")
		c.importTable("threads,time"+rowsOf(0.01, 0.7, ""), "--replace")
		c.checkForecast(16, 0.054)
	},
	"a cluster's table follows a desktop's study": func(c *career) {
		c.become(jobWork{serial: 900, parallel: 4000})
		c.line("search run --job md --efficiency 70% -- sh md.sh {nodes}")
		c.importTable("nodes,runtime_s 6,880 8,680 16,380 32,230", c.tableLabels())
		c.answers(32)
	},
	"an export keeps versions and a retraction": func(c *career) {
		c.studyEach(smallWave, largeWave)
		c.retract()
		c.moveByExport()
		c.types("jobs show md", "", 0, "Publication: retracted")
		c.line("share retract --job md --undo")
		c.line("jobs set md --use-version 1")
		c.answers(4)
		c.types("jobs show md", "", 0, "Publication: published")
	},
	"an export has the marks of 0.11.0": func(c *career) {
		const mark = ",some_runs_belong_to_an_earlier_version_of_the_job"
		table := "nodes,runtime_s,run_doubt" + rowsOf(150, 1200, mark) + rowsOf(150, 4800, ",")
		table = strings.NewReplacer(" ", "\n", mark, strings.ReplaceAll(mark, "_", " ")).Replace(table) + "\n"
		for range 2 {
			c.types("import csv - --job md "+c.tableLabels(), table, 0)
		}
		c.answers(12)
		if versions := c.shownVersions(); !slices.Equal(versions, []shownVersion{{1, 6, false}, {2, 6, true}}) {
			c.t.Errorf("the versions are %v", versions)
		}
	},
	"damaged versions are refused": func(c *career) {
		c.types("import csv - --job md "+c.tableLabels(), "nodes,runtime_s,job_later_versions\n4,100,{}\n", 1, "job_later_versions is not a list of versions")
	},
}

func TestExamplesOfMeasuringAgain(t *testing.T) {
	t.Parallel()
	for name, example := range againExamples {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			example(beginExample(t))
		})
	}
}

// TestHarmlessEditsWithNoise logs the figures of docs/benchmarks/search.md.
func TestHarmlessEditsWithNoise(t *testing.T) {
	t.Parallel()
	j := drawChangingJob(t, *againSeed)
	j.isStudy = true
	byTrials, versions := map[int]int{}, 0
	for range *noisyEdits {
		writeFile(t, j.folder, "turn", "0\n")
		j.setNoise(0.05)
		j.become(jobWork{serial: j.between(80, 600), parallel: 6000})
		j.line(j.searchLine(""))
		before := j.started()
		j.editScript()
		if out := j.types(j.searchLine(""), "", 0, "is the largest size"); strings.Contains(out, "version 2 begins") {
			versions++
		}
		byTrials[j.started()-before]++
		j.line("jobs delete md --yes")
	}
	t.Logf("edits by their number of trials: %v; %d began a version", byTrials, versions)
}

func TestASlurmJobIsMeasuredAgain(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), fmt.Sprintf(journeyScript, 8, 900, 2000, 8000))
	writeFile(t, w.slurm, "quota", "8")
	study := func(serial, parallel int, best string) {
		writeFile(t, w.folder, "md.sh", "#!/bin/bash\n"+fmt.Sprintf(journeyScript, 8, 900, serial, parallel))
		w.types(studyOfMD+submitMD, "", 0, "Result: "+best)
	}
	study(1500, 12000, "4x")
	study(1500, 24000, "8x")
	study(1500, 12000, "4x")
	const produce = "run --job md --dry-run" + submitMD
	want := w.line(produce) + w.line(optionsOfMD)
	w.line(studyOfMD + "--restart --max-runs 1" + submitMD)
	if got := w.line(produce) + w.line(optionsOfMD); got != want || !strings.Contains(got, "--nodes=4") {
		t.Errorf("an unfinished restart has changed production from\n%s to\n%s", want, got)
	}
}
