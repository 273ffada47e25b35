package e2e

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// worksOnlyOnEight returns the sizes of a job that has one fate on all but its own size, and another there.
func worksOnlyOnEight(elsewhere, own fate) []fatedRun {
	return []fatedRun{{1, 3600, elsewhere}, {2, 3600, elsewhere}, {4, 3600, elsewhere}, {8, 3600, own}}
}

// types runs a command with the job's name and script, and checks its exit code and its output.
func (j *overwritingJob) types(line string, code int, texts ...string) string {
	j.t.Helper()
	return person{organisation: j.organisation}.types(line+" --job "+j.name+" -- sh "+filepath.Join(j.dir, "job.sh")+" {nodes}", "", code, texts...)
}

const (
	searchOfSolver = "search run --solo --infrastructure aws-ec2 --framework mpi --algorithm solver "
	// belowEight leaves out the job's own size, so that only a closing run has it.
	belowEight = searchOfSolver + "--machine-types m5.xlarge --nodes 1,2,4 --baseline 8xm5.xlarge --efficiency 70% "
)

func TestASearchWithoutAResultClosesOnTheOwnSize(t *testing.T) {
	o := startLocal(t)
	for _, elsewhere := range []fate{fails, isStopped, failsAtOnce} {
		j := o.overwrites(string(elsewhere), worksOnlyOnEight(elsewhere, completes), 0)
		if j.types(belowEight, 1, "closing run: 8xm5.xlarge"); !j.isWhole() {
			t.Errorf("the output is incomplete after %v", j.runs())
		}
	}

	// The job's own size may be known only from production.
	j := o.overwrites("tuned", []fatedRun{{8, 3600, completes}, {16, 3600, fails}, {32, 3600, fails}}, 0)
	j.types("run --baseline 8xm5.xlarge --infrastructure aws-ec2 --framework mpi --algorithm solver --no-detached", 0)
	if j.types(searchOfSolver+"--machine-types m5.xlarge --nodes 16,32 --min-runs 1", 1, "closing run: 8xm5.xlarge"); !j.isWhole() {
		t.Errorf("the output is incomplete after %v", j.runs())
	}

	j = o.overwrites("sizeless", worksOnlyOnEight(fails, completes), 0)
	j.types(searchOfSolver+"--machine-types m5.xlarge --nodes 1,2", 1, "output may be incomplete", "state one with --baseline")
}

func TestABrokenJobGetsNoClosingRun(t *testing.T) {
	o := startLocal(t)
	for _, everywhere := range []fate{fails, isStopped} {
		j := o.overwrites(string(everywhere), worksOnlyOnEight(everywhere, everywhere), 0)
		s := j.search("--nodes 4,8 --baseline 8xm5.xlarge --min-runs 2")
		if s.code != 1 || s.Trials != len(j.runs()) || !s.IsIncomplete || !strings.Contains(s.notes, "not completed on its own size, 8xm5.xlarge") {
			t.Errorf("after %v: %+v", j.runs(), s)
		}
	}

	// A closing run that has failed is not made again.
	j := o.overwrites("untried", worksOnlyOnEight(fails, fails), 0)
	j.types(belowEight+"--max-runs 1", 1, "the closing run on 8xm5.xlarge did not complete")
	if j.types(belowEight+"--max-runs 1", 1, "not completed on its own size"); len(j.runs()) != 2 {
		t.Errorf("the job has run as %v", j.runs())
	}
}

func TestASearchThatSomebodyEndsGetsNoClosingRun(t *testing.T) {
	o := startLocal(t)
	for end, message := range map[fate]string{aborts: "has ended the search", isCancelled: "was ended from outside"} {
		j := o.overwrites(string(end), worksOnlyOnEight(end, completes), 0)
		if j.types(belowEight, 1, message, "output may be incomplete"); len(j.runs()) != 1 {
			t.Errorf("the job has run as %v", j.runs())
		}
	}

	j := &overwritingJob{organisation: o, dir: t.TempDir()}
	script := writeFile(t, j.dir, "job.sh", `cd "$(dirname "$0")"; echo $1 >>runs; echo "has started"; exec sleep 100`)
	search := skyUser{organisation: o}.start(strings.Fields(belowEight + "--job interrupted -- sh " + script + " {nodes}"))
	if search.awaits("has started").signal(syscall.SIGINT).ends(130, "output may be incomplete"); len(j.runs()) != 1 {
		t.Errorf("the job has run as %v", j.runs())
	}
}

// A run on eight of these machines costs $24 and the trials $42, so that the closing run ends beyond $50.
const dearSearch = searchOfSolver + "--machine-types c5.9xlarge --nodes 2,4,8 --baseline 8xc5.9xlarge --min-runs 3 "

var failsBelowEight = []fatedRun{{2, 7200, fails}, {4, 7200, fails}, {8, 7200, completes}}

func TestOnlyAStatedLimitForbidsTheClosingRun(t *testing.T) {
	o := startLocal(t)
	j := o.overwrites("default", failsBelowEight, 0)
	if j.types(dearSearch, 0, "closing run: 8xc5.9xlarge"); !j.isWhole() {
		t.Errorf("the output is incomplete after %v", j.runs())
	}

	// A whole run in production ends the need, and one that fails does not.
	j = o.overwrites("stated", failsBelowEight, 0)
	const limited = dearSearch + "--max-cost 50 --no-stoppable"
	nights := 0
	night := func(outcome string) {
		nights++ // a row with the start of another would correct it
		row := "stated,c5.9xlarge,8,6900," + outcome + "," + time.Now().Add(time.Duration(nights)*time.Second).Format(time.RFC3339)
		table := writeFile(t, j.dir, "night.csv", "job,machine_type,nodes,runtime_s,outcome,start\n"+row+"\n")
		o.must("import", "csv", table, "--infrastructure", "aws-ec2", "--framework", "mpi", "--algorithm", "solver")
	}
	j.types(limited, 1, "would exceed the limit on cost")
	night("failed")
	j.types(limited, 1, "would exceed the limit on cost")
	night("ok")
	runs := len(j.runs())
	if out := j.types(limited, 0); len(j.runs()) != runs || strings.Contains(out, "incomplete") {
		t.Errorf("after %v:\n%s", j.runs(), out)
	}
}

func TestTheDefaultLimitStopsNoTrial(t *testing.T) {
	t.Parallel()
	o := newLocalHome(t, "lab", "[catalog]\nfile = 'machines.csv'\n")
	// Twenty of these machines cost $50 a second.
	writeFile(t, o.home, "machines.csv", "cloud,machine_type,vcpus,memory_gib,usd_per_hour\nlab,big,8,32,9000\n")
	o.start()
	j := &overwritingJob{o, "dear", t.TempDir()}
	writeFile(t, j.dir, "job.sh", `cd "$(dirname "$0")"; : >output; sleep 3; echo whole >output`)
	if out := j.types("search run --infrastructure lab --framework mpi --algorithm solver --configs 20xbig --stoppable --no-detached", 0); !j.isWhole() {
		t.Errorf("the output is incomplete:\n%s", out)
	}
}

func TestTheStatusShowsThatNoTrialCouldStart(t *testing.T) {
	o := startLocal(t)
	j, user := o.overwrites("broken", worksOnlyOnEight(failsAtOnce, failsAtOnce), 0), person{organisation: o}
	const search, failure = searchOfSolver + "--machine-types m5.xlarge --nodes 2", "the search could start no trial, because its job failed with exit code 3 on 2xm5.xlarge"
	j.types(search, 1, "exit code 3")
	o.stop()
	o.start()
	user.types("search status --job broken", "", 0, "Failed: "+failure)
	user.types("search list", "", 0, "broken: "+failure)
	var status struct{ State struct{ Problem string } }
	if o.query(&status, "search", "status", "--job", "broken"); !strings.HasPrefix(status.State.Problem, failure) {
		t.Errorf("the JSON has %+v", status)
	}

	writeFile(t, j.dir, "sizes", "2 3600 completes\n")
	j.types(search, 0)
	if out := user.types("search status --job broken", "", 0); strings.Contains(out, "Failed") {
		t.Errorf("the corrected search has the status:\n%s", out)
	}
}
