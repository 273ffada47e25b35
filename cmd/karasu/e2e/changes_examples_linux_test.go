package e2e

import (
	"math"
	"strconv"
	"strings"
	"testing"
)

// changeExamples have known answers. Their jobs have no noise, and take 80 + 4800/n seconds unless they say otherwise.
var changeExamples = map[string]func(*changingJob){
	"production follows a slower version": func(j *changingJob) {
		j.isStudy, j.targetSeconds = false, 1800
		j.become(jobWork{serial: 120, parallel: 5760})
		j.search("")
		j.types(produceMD, "", 0, "md on 4x")
		j.become(jobWork{serial: 360, parallel: 16800})
		j.search("--restart")
		j.answers(16)
		j.types(produceMD, "", 0, "md on 16x")
	},
	"a history gives way to a slower version": func(j *changingJob) {
		j.isStudy, j.targetSeconds = false, 1800
		j.importSizes(j.tableLabels(), true, 4, 8, 4, 4, 16, 4, 4, 4)
		j.line(produceMD)
		j.become(jobWork{serial: 360, parallel: 16800})
		j.search("--restart")
		j.checkForecast(4, 4560)
		j.types(produceMD, "", 0, "md on 16x")
	},
	"production follows a second dataset": func(j *changingJob) {
		j.isStudy, j.targetSeconds = false, 1800
		j.importSizes(j.tableLabels()+" --dataset small", true, 4, 8, 16, 4)
		j.become(jobWork{serial: 360, parallel: 16800})
		j.search("--dataset large")
		j.line(produceMD)
		j.answers(16)
		j.types("jobs set md --make-current --dataset small", "", 0, `Current workload: aws-ec2/mpi/gromacs, dataset "small"`)
		j.checkForecast(4, 1280)
	},
	"a study checks a surprising table": func(j *changingJob) {
		j.become(jobWork{serial: 20, parallel: 1200})
		j.importSizes(j.tableLabels(), false, 1, 2, 4)
		j.become(jobWork{serial: 80, parallel: 4800})
		j.search("")
		j.answers(24)
	},
	"a later table begins a version": func(j *changingJob) {
		j.importTable("nodes,runtime_s,start 1,1350,2026-01-01 2,750,2026-01-02 4,450,2026-01-03 8,300,2026-01-04", j.tableLabels())
		j.importSizes(j.tableLabels(), true, 1, 2, 4, 8, 16, 24, 32)
		j.answers(24)
		j.types("runs list --job md --json", "", 0, "earlier-version")
		j.types("jobs set md --undo-version --json", "", 0, `"reason": ""`)
		j.types("jobs set md --undo-version", "", 2, "only one version")
	},
	"a table has two inputs": func(j *changingJob) {
		j.importTable("nodes,runtime_s,input_bytes 1,1220,1GB 2,620,1GB 4,320,1GB 8,680,4GB 16,380,4GB 24,280,4GB 32,230,4GB", j.tableLabels())
		j.types("recommend --job md --efficiency 70% --input 4GB", "", 0, " 32xm5.xlarge")
		j.answers(32)
		j.noise = 0.01
		j.checkPublication()
	},
	"weak scaling is held": func(j *changingJob) {
		j.importTable("nodes,runtime_s,input_bytes 1,1282,1GB 2,1284,2GB 4,1288,4GB 8,1296,8GB 16,1312,16GB", j.tableLabels())
		j.isSecret = true
		j.checkPublication()
	},
	"ranks and then nodes": func(j *changingJob) {
		j.importTable("ranks,runtime_s 1,19280 2,9680 4,4880 8,2480 16,1280", "")
		j.types("run --job md --target 30m --baseline 16xrank --dry-run -- echo -N {nodes} -n {ranks}", "", 0, "counts ranks, so {nodes} is")
		j.search("")
		j.checkForecast(24, 280)
	},
	"a cluster's table follows a laptop's": func(j *changingJob) {
		writeFile(j.t, j.folder, "laptop.csv", "nodes,runtime_s\n1,1200\n2,620\n4,330\n8,325\n")
		j.line("import csv laptop.csv --job md")
		j.importSizes(j.tableLabels(), false, 1, 2, 4, 8, 16, 24, 32)
		j.answers(24)
		j.types("jobs set md --restore-labels", "", 0, "Other workload: unlabelled,")
		j.types("import csv md.csv --job md "+j.tableLabels(), "", 0, "Imported 0 runs")
		j.types("jobs show md", "", 0, "Other workload: unlabelled,")
		j.answers(24)
	},
	"a bare table is measured again": func(j *changingJob) {
		writeFile(j.t, j.folder, "md.csv", "nodes,runtime_s\n1,1200\n2,620\n4,330\n")
		j.line("import csv md.csv")
		writeFile(j.t, j.folder, "md.csv", "nodes,runtime_s\n1,4880\n2,2480\n4,1280\n")
		j.line("import csv md.csv --replace")
		j.checkForecast(4, 1280)
	},
	"a search that never started returns its labels": func(j *changingJob) {
		j.importSizes("", false, 1, 2, 4)
		before := j.line("export --job md")
		j.run(strings.Fields("search run --job md --efficiency 70% --machine-types m5.xlarge " + j.labels() + " -- ./missing {nodes}")...)
		j.line("search delete --job md")
		j.types("export --job md", "", 0, before)
	},
	"a restart gives labels": func(j *changingJob) {
		j.line("search run --job md --efficiency 70% -- sh md.sh {ranks}")
		j.types("search run --job md --efficiency 70% --restart --machine-types m5.xlarge "+j.labels()+" -- sh md.sh {ranks}", "", 0, "Result: 6xm5.xlarge")
	},
	"an edit that changes nothing keeps the runs and their records": func(j *changingJob) {
		j.search("")
		j.editScript()
		j.types("search run --job md -- sh md.sh {nodes}", "", 0, "so they still count", "Result: 24x")
		j.types("jobs show md", "", 0, "Publication: published")
	},
	"workloads stay apart": func(j *changingJob) {
		j.search("")
		j.line("search delete --job md")
		j.infrastructure, j.machineType = "gcp-gce", "n2-standard-4"
		j.search("")
		j.search("--restart")
		j.types("jobs set md --infrastructure aws-ec2 --machine-type m5.xlarge", "", 2, "--make-current")
		j.line("jobs set md --make-current --infrastructure aws-ec2")
		j.types(produceMD, "", 0, "md on 1xm5.xlarge", "the best size on which it has completed")
	},
	"a stated version keeps a searched job running": func(j *changingJob) {
		j.search("")
		j.line("jobs set md --new-version")
		for _, question := range []string{"recommend", "predict", "analyze"} {
			j.types(question+" --job md", "", 0, "new version has no run yet")
		}
		j.answers(24)
		j.types(produceMD, "", 0, "md on 32x", "largest tried size")
		j.types("export --job md", "", 0, "job_later_versions")
	},
	"an extended study keeps its reference in a new version": func(j *changingJob) {
		j.search("--nodes 1,2,4,8")
		j.search("--nodes 16,24")
		j.become(jobWork{serial: 1600, parallel: 12000})
		j.editScript()
		j.search("--nodes 16,24")
		j.answers(4)
	},
	"a moved table is not stored twice": func(j *changingJob) {
		j.importSizes(j.tableLabels(), true, 4, 4, 8)
		for _, change := range []string{"--machine-type r5.xlarge", "--name water"} {
			j.line("jobs set md " + change)
			j.types("import csv md.csv --job md "+j.tableLabels(), "", 0, "Imported 0 runs")
		}
	},
	"deleted runs use up no trial": func(j *changingJob) {
		j.search("--max-runs 2")
		j.line("runs delete --job md --yes")
		j.search("--max-runs 2")
	},
	"a refused change changes nothing": func(j *changingJob) {
		j.search("")
		j.line("search start --job other " + j.labels())
		before := j.line("jobs show md --json")
		for _, flags := range []string{"--name other", "--name new --infrastructure gcp-gce", "--algorithm a/b", "--new-version --since 2099-01-01", "--make-current --dataset none"} {
			if _, _, code := j.run(strings.Fields("jobs set md " + flags)...); code == 0 {
				j.t.Errorf("%s was accepted", flags)
			}
			j.types("jobs show md --json", "", 0, before)
		}
	},
	"answers state the target and the age": func(j *changingJob) {
		j.importTable("nodes,runtime_s,start 4,1280,2024-01-01 4,1290,2024-01-02 4,1270,2024-01-03", j.tableLabels())
		j.types("recommend --job md", "", 0, "last ran on 2024-01-03")
		j.line("search start --job md --target 10m")
		j.types("predict --job md --nodes 4", "", 0, "10m0s (<1% likely")
	},
	"a record that never left leaves no trace": func(j *changingJob) {
		j.importSizes(j.tableLabels(), false, 1, 2, 4)
		j.line("share publish")
		j.retract()
		j.algorithm = "wrf"
		j.line("import csv md.csv --job weather " + j.tableLabels())
		hub := j.joinNewHub()
		hub.awaitCurves(1, 1, 2, 4)
		if known := hub.line("records list --json") + hub.line("topics --all --json"); strings.Contains(known, "gromacs") {
			j.t.Errorf("the hub knows of the retracted job:\n%s", known)
		}
	},
	"deleting its job retracts a recovered study": func(j *changingJob) {
		hub := j.recoverStudy()
		j.importSizes(j.tableLabels(), true, 8)
		j.line("jobs delete md --yes")
		hub.awaitCurves(0)
	},
	"later runs do not erase a recovered study": func(j *changingJob) {
		hub := j.recoverStudy()
		j.importSizes(j.tableLabels(), true, 8)
		j.line("share publish")
		var stored struct{ Runs []struct{ ID string } }
		j.query(&stored, "runs", "list")
		j.line("runs delete --id " + stored.Runs[0].ID)
		j.line("share publish")
		j.types("share retract", "", 0, "recovered from peers")
		j.importSizes(j.tableLabels(), true, 8, 8, 8)
		j.types("share publish --json", "", 0, `"shared": 0`)
		j.awaitCurves(1, 1, 2, 4, 8)
		j.importSizes(j.tableLabels(), false, 1, 2, 4, 16)
		j.line("share publish")
		hub.awaitCurves(1, 1, 2, 4, 8, 16)
	},
}

const produceMD = "run --job md -- sh md.sh {nodes}"

func TestExamplesOfChanges(t *testing.T) {
	t.Parallel()
	for name, example := range changeExamples {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := drawChangingJob(t, 0)
			j.isStudy = true
			j.setNoise(0)
			j.become(jobWork{serial: 80, parallel: 4800})
			example(j)
		})
	}
}

// importTable takes lines that are separated by spaces.
func (j *changingJob) importTable(lines, flags string) {
	writeFile(j.t, j.folder, "md.csv", strings.ReplaceAll(lines, " ", "\n")+"\n")
	j.line("import csv md.csv --job md " + flags)
}

func (j *changingJob) answers(want int) {
	j.t.Helper()
	if size, _ := j.answer(); size != want {
		j.t.Errorf("the answer is %d nodes, want %d", size, want)
	}
}

func (j *changingJob) checkForecast(size int, seconds float64) {
	j.t.Helper()
	var answer struct {
		Prediction struct {
			Seconds float64 `json:"runtime_seconds"`
		}
	}
	j.query(&answer, "predict", "--job", j.name, "--nodes", strconv.Itoa(size))
	if got := answer.Prediction.Seconds; math.Abs(got/seconds-1) > 0.1 {
		j.t.Errorf("%d nodes are forecast to take %.0f s, want %.0f s", size, got, seconds)
	}
}

// recoverStudy restores a backup from before a study, and returns the hub that has returned the study.
func (j *changingJob) recoverStudy() *organisation {
	hub := j.joinNewHub()
	j.line("backup early.tar.gz")
	j.importSizes(j.tableLabels(), false, 1, 2, 4, 8)
	hub.awaitCurves(1, 1, 2, 4, 8)
	j.stop()
	j.home += "-restored"
	j.line("restore early.tar.gz")
	j.start()
	j.awaitCurves(1, 1, 2, 4, 8)
	j.line("share resume --yes")
	return hub
}

func (j *changingJob) joinNewHub() *organisation {
	hub := newLocalHome(j.t, "hub", `subscribe = ["*/*/*"]`)
	hub.start()
	j.stop()
	j.configure("uni", hub.bootstrap())
	j.start()
	return hub
}

func TestASearchOutdatesTheHistoryOfASmallerInput(t *testing.T) {
	t.Parallel()
	j := drawChangingJob(t, 1267)
	j.getLargerInput()
	j.checkPublication()
}
