package e2e

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// noSize stands for a command that refuses to name a size.
const noSize = "none"

// jobSizes are what a home answers about a job.
type jobSizes struct {
	// Advised is that of recommend --format env, and Started that of karasu run --dry-run.
	Advised, Started string
	HasDoubt         bool
}

// sizedJob is a job whose sizes an upgrade must keep. Each has one machine type, so that no price decides.
type sizedJob struct {
	name string
	// seconds is the runtime on $1 nodes, in the shell's arithmetic.
	seconds string
	// steps are the commands that give the job its history. COMMAND stands for the job's command, and TABLE:nodes
	// for a table of its runtimes whose sizes are in the column nodes.
	steps []string
}

const (
	scalingSeconds = "60 + 4800 / $1"
	flatSeconds    = "600 + $1"
	slowingSeconds = "$1 < 16 ? 300 + 500 * $1 : 9000"
	// crashingSeconds are those of a job that hides a crash on fewer than four nodes.
	crashingSeconds = "$1 < 4 ? 5 : 60 + 4800 / $1"
	// cachedSeconds are those of a job whose first run does work that later ones find done.
	cachedSeconds = "$(test -e output && echo 100 + 900 || echo 600 + 16000; touch output) / $1"

	solverLabels      = " --infrastructure aws-ec2 --framework mpi --algorithm gromacs"
	importsTable      = "import csv TABLE:nodes --machine-type c5.xlarge" + solverLabels
	runsOnEight       = "run --baseline 8xc5.xlarge --daemon-timeout 1m COMMAND"
	runsAsAdvised     = "run --daemon-timeout 1m COMMAND"
	searchesFastest   = "search run --solo --machine-types c5.xlarge --nodes 1,2,4,8,16 --objective runtime --min-runs 5" + solverLabels
	searchOfSizes     = "search run --solo --machine-types c5.xlarge --nodes 1,2,4,8,16 --target 30m" + solverLabels
	searchesAlone     = searchOfSizes + " COMMAND"
	searchesFromEight = searchOfSizes + " --baseline 8xc5.xlarge COMMAND"
)

var sizedJobs = []sizedJob{
	{"table", scalingSeconds, []string{importsTable}},
	{"gpu-table", scalingSeconds, []string{"import csv TABLE:gpus --machine-type g5.12xlarge" + solverLabels}},
	{"flat-table", flatSeconds, []string{importsTable}},
	{"crashing-table", crashingSeconds, []string{importsTable}},
	{"confirmed-table", crashingSeconds, []string{importsTable, "jobs confirm"}},
	{"approved-table", flatSeconds, []string{importsTable, "share approve --yes"}},
	{"table-in-production", scalingSeconds, []string{importsTable, runsOnEight}},
	{"crashing-table-in-production", crashingSeconds, []string{importsTable, runsOnEight}},
	{"search", scalingSeconds, []string{searchesFromEight}},
	{"search-alone", scalingSeconds, []string{searchesAlone}},
	{"search-in-production", scalingSeconds, []string{searchesFromEight, runsAsAdvised}},
	{"short-search", scalingSeconds, []string{searchOfSizes + " --baseline 8xc5.xlarge --max-runs 2 COMMAND"}},
	{"flat-search", flatSeconds, []string{searchesFromEight}},
	{"crashing-search", crashingSeconds, []string{searchesFromEight}},
	{"crashing-search-alone", crashingSeconds, []string{searchesAlone}},
	{"confirmed-search", crashingSeconds, []string{searchesFromEight, "jobs confirm"}},
	{"cached-search", cachedSeconds, []string{
		"search run --solo --machine-types m5.xlarge --nodes 1,2,4,8,16 --target 2h --baseline 8xm5.xlarge " +
			"--infrastructure aws-ec2 --framework spark --algorithm kmeans COMMAND",
	}},
}

// waitingJobs have run in production while a doubt decided their size.
var waitingJobs = []sizedJob{
	{"table-with-a-step", crashingSeconds, []string{importsTable, runsAsAdvised}},
	{"search-with-a-step", crashingSeconds, []string{searchesAlone, runsAsAdvised}},
	{"slowing-table", slowingSeconds, []string{importsTable, runsAsAdvised}},
	{"slowest-baseline", "1000 + 250 * $1", []string{searchesFastest + " --baseline 16xc5.xlarge COMMAND", runsAsAdvised}},
	{"good-baseline", "1000 + 25 * $1", []string{searchesFastest + " --baseline 4xc5.xlarge COMMAND", runsAsAdvised}},
}

// changedSize is an answer that has changed on purpose. The changelog or the upgrade guide must name it too.
type changedSize struct {
	job string
	// upTo is the last release whose homes it concerns.
	upTo     string
	was, now jobSizes
	reason   string
}

const (
	getsAnInterimSize = "a job in doubt that has no size of its own gets an interim one"
	getsNoneAtAStep   = "at a step, a job that has never run in production gets no size"
	startsOnItsBest   = "a job without a size of its own starts on the best one on which it has completed"
	leavesABeatenSize = "the shape of a curve keeps no job on a size that another clearly beats"
)

var changedSizes = []changedSize{
	{"flat-table", "0.16.0", jobSizes{noSize, noSize, true}, jobSizes{"1xc5.xlarge", "2xc5.xlarge", true}, getsAnInterimSize},
	{"crashing-table", "0.16.0", jobSizes{noSize, noSize, true}, jobSizes{"4xc5.xlarge", "4xc5.xlarge", true}, getsAnInterimSize},
	{"crashing-search-alone", "0.16.0", jobSizes{noSize, noSize, true}, jobSizes{"4xc5.xlarge", "4xc5.xlarge", true}, getsAnInterimSize},
	{
		"cached-search", "0.16.0", jobSizes{"1xm5.xlarge", "1xm5.xlarge", false}, jobSizes{"8xm5.xlarge", "8xm5.xlarge", true},
		"the doubt first-trial returns the job to its baseline",
	},
	{
		"gpu-table", "0.16.0", jobSizes{"1xg5.12xlarge-12cpu-1gpu", noSize, false}, jobSizes{"1xg5.12xlarge", noSize, false},
		"the variables name whole nodes",
	},
	{"table", "0.17.0", jobSizes{"1xc5.xlarge", noSize, false}, jobSizes{"1xc5.xlarge", "1xc5.xlarge", false}, startsOnItsBest},
	{"confirmed-table", "0.17.0", jobSizes{"1xc5.xlarge", noSize, true}, jobSizes{"1xc5.xlarge", "1xc5.xlarge", true}, startsOnItsBest},
	{"approved-table", "0.17.0", jobSizes{"1xc5.xlarge", noSize, false}, jobSizes{"1xc5.xlarge", "1xc5.xlarge", false}, startsOnItsBest},
	{"slowing-table", "0.17.0", jobSizes{"16xc5.xlarge", "16xc5.xlarge", true}, jobSizes{"1xc5.xlarge", "1xc5.xlarge", true}, leavesABeatenSize},
	{"slowest-baseline", "0.17.0", jobSizes{"16xc5.xlarge", "16xc5.xlarge", true}, jobSizes{"1xc5.xlarge", "1xc5.xlarge", true}, leavesABeatenSize},
	{"flat-table", "0.17.0", jobSizes{"1xc5.xlarge", "2xc5.xlarge", true}, jobSizes{"1xc5.xlarge", "1xc5.xlarge", true}, startsOnItsBest},
	{"crashing-table", "0.17.0", jobSizes{"4xc5.xlarge", "4xc5.xlarge", true}, jobSizes{noSize, noSize, true}, getsNoneAtAStep},
	{"crashing-search-alone", "0.17.0", jobSizes{"4xc5.xlarge", "4xc5.xlarge", true}, jobSizes{noSize, noSize, true}, getsNoneAtAStep},
}

func TestReleasedJobsKeepTheirSizes(t *testing.T) {
	sinceRelease(t, firstWithKeptSizes, func(t *testing.T, r release, o *organisation) {
		testJobsKeepTheirSizes(t, r, o, sizedJobs)
	}, andLater(firstWithKeptSizes)...)
}

func TestReleasedJobsInDoubtLeaveOnlyABeatenSize(t *testing.T) {
	const firstWithInterimSizes = "0.17.0"
	sinceRelease(t, firstWithInterimSizes, func(t *testing.T, r release, o *organisation) {
		testJobsKeepTheirSizes(t, r, o, waitingJobs)
	}, firstWithInterimSizes)
}

func testJobsKeepTheirSizes(t *testing.T, r release, o *organisation, sizedJobs []sizedJob) {
	folder := t.TempDir()
	o.inside = []string{"env", "-C", folder}
	for _, j := range sizedJobs {
		writeFile(t, folder, j.name+".sh", "echo $(("+j.seconds+")) >$KARASU_RUNTIME_FILE\n")
	}
	was := used(r, func() map[string]jobSizes {
		o.start()
		was := map[string]jobSizes{}
		for _, j := range sizedJobs {
			j.takeSteps(o)
		}
		for _, j := range sizedJobs {
			was[j.name] = j.sizesIn(o)
		}
		o.backUp()
		return was
	}, o)
	o.upgradeAndRestore(func(name string, home *organisation) {
		for _, j := range sizedJobs {
			if got, want := j.sizesIn(home), j.expectedSizes(t, r, was[j.name]); got != want {
				t.Errorf("%s: the job %s has %+v, want %+v; if that is intended, add it to changedSizes", name, j.name, got, want)
			}
		}
	})
}

func (j sizedJob) command() string { return "--no-detached -- sh " + j.name + ".sh {nodes}" }

func (j sizedJob) takeSteps(o *organisation) {
	o.t.Helper()
	for _, step := range j.steps {
		step, runsJob := strings.CutSuffix(step, "COMMAND")
		if table := regexp.MustCompile(`TABLE:(\w+)`).FindStringSubmatch(step); table != nil {
			step = strings.Replace(step, table[0], j.writeTable(o.t, table[1]), 1)
		}
		step += " --job " + j.name
		if runsJob {
			step += " " + j.command()
		}
		o.line(step)
	}
}

// writeTable returns the path of a table with the job's runtimes on five sizes.
func (j sizedJob) writeTable(t *testing.T, sizeColumn string) string {
	t.Helper()
	script := "echo " + sizeColumn + ",runtime_s; for n in 1 2 4 8 16; do set -- $n; echo $1,$((" + j.seconds + ")); done"
	table, err := exec.CommandContext(t.Context(), "sh", "-c", script).Output()
	if err != nil {
		t.Fatal(err)
	}
	return writeFile(t, t.TempDir(), j.name+".csv", string(table))
}

func (j sizedJob) sizesIn(o *organisation) jobSizes {
	o.t.Helper()
	s := jobSizes{Advised: o.advisedSize("--job " + j.name), Started: noSize, HasDoubt: o.hasDoubt(j.name)}
	if out, _, code := o.run(strings.Fields("run --dry-run --daemon-timeout 1m --job " + j.name + " " + j.command())...); code == 0 {
		s.Started = o.sizeInVariables(out)
	}
	return s
}

// expectedSizes applies the intended changes, in their order, to what a release has answered.
func (j sizedJob) expectedSizes(t *testing.T, r release, was jobSizes) jobSizes {
	t.Helper()
	for _, c := range changedSizes {
		if concernsRelease := r.version == c.upTo || r.isBefore(c.upTo); c.job != j.name || !concernsRelease {
			continue
		}
		if was != c.was {
			t.Errorf("the job %s had %+v, and not %+v, before this change: %s", j.name, was, c.was, c.reason)
		}
		was = c.now
	}
	return was
}

// hasDoubt reports whether the advice for a job lists a doubt.
func (o *organisation) hasDoubt(job string) bool {
	o.t.Helper()
	doubts, _ := o.answer("recommend --job " + job).(object)["doubts"].([]any)
	return len(doubts) > 0
}

// advisedSize returns the size in the variables that recommend prints for some flags, as in 8xc5.xlarge.
func (o *organisation) advisedSize(flags string) string {
	o.t.Helper()
	out, _, code := o.run(strings.Fields("recommend --format env " + flags)...)
	if code != 0 {
		return noSize
	}
	return o.sizeInVariables(out)
}

func (o *organisation) sizeInVariables(out string) string {
	o.t.Helper()
	valueOf := func(name string) string {
		match := regexp.MustCompile(name + `=(\S+)`).FindStringSubmatch(out)
		if match == nil {
			o.t.Fatalf("the output has no %s:\n%s", name, out)
		}
		return match[1]
	}
	return valueOf("KARASU_NODES") + "x" + valueOf("KARASU_MACHINE_TYPE")
}
