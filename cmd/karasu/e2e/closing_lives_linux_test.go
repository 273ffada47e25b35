package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var (
	overwritingLives = flag.Uint64("overwriting-lives", 4, "number of generated searches of a job that overwrites its output")
	overwritingSeed  = flag.Uint64("overwriting-seed", 0, "seed of the first of those searches")
)

// overwritingScript empties its output first, and then finds its size in the file sizes, with its seconds and its fate.
// The run whose number is in the file unlucky fails on any size.
const overwritingScript = `cd "$(dirname "$0")"
: >output
set -- $(grep "^$1 " sizes)
[ $(($(wc -l <runs) + 1)) != "$(cat unlucky)" ] || set -- $1 $2 fails
echo "$@" >>runs
echo $2 >"${KARASU_RUNTIME_FILE:-/dev/null}"
case $3 in
fails) exit 1 ;;
is-stopped) exit 124 ;;
crashes-unseen) exit 0 ;;
fails-at-once) rm "$KARASU_RUNTIME_FILE"; exit 3 ;;
aborts) echo "the machines are gone" >"$KARASU_ABORT_FILE"; exit 1 ;;
is-cancelled) kill -TERM $$ ;;
esac
echo whole >output
`

// fate is how a run of [overwritingScript] ends.
type fate string

const (
	completes fate = "completes"
	fails     fate = "fails"
	isStopped fate = "is-stopped"
	// crashesUnseen leaves no output, but exits with 0.
	crashesUnseen fate = "crashes-unseen"
	// failsAtOnce states no runtime, so it seems not to have started.
	failsAtOnce fate = "fails-at-once"
	aborts      fate = "aborts"
	isCancelled fate = "is-cancelled"
)

// fatedRun is a line of the files sizes and runs.
type fatedRun struct {
	nodes, seconds int
	fate           fate
}

// usd is the cost on m5.xlarge.
func (r fatedRun) usd() float64 { return 0.192 * float64(r.nodes*r.seconds) / 3600 }

// overwritingJob has real output, which each of its runs empties first.
type overwritingJob struct {
	*organisation
	name, dir string
}

// overwrites gives a home a job with some sizes. unlucky is the number of a run that fails all the same, or 0.
func (o *organisation) overwrites(name string, sizes []fatedRun, unlucky int) *overwritingJob {
	j := &overwritingJob{o, name, o.t.TempDir()}
	var table strings.Builder
	for _, size := range sizes {
		fmt.Fprintln(&table, size.nodes, size.seconds, size.fate)
	}
	for file, text := range map[string]string{"job.sh": overwritingScript, "sizes": table.String(), "unlucky": fmt.Sprint(unlucky), "runs": "", "output": "whole\n"} {
		writeFile(o.t, j.dir, file, text)
	}
	return j
}

func (j *overwritingJob) runs() (all []fatedRun) {
	text, _ := os.ReadFile(filepath.Join(j.dir, "runs")) // overwrites has written it
	for line := range strings.Lines(string(text)) {
		var r fatedRun
		_, _ = fmt.Sscan(line, &r.nodes, &r.seconds, &r.fate)
		all = append(all, r)
	}
	return all
}

func (j *overwritingJob) isWhole() bool {
	text, _ := os.ReadFile(filepath.Join(j.dir, "output")) // a missing file is not whole
	return string(text) == "whole\n"
}

// closedSearch is the answer of a search, with its exit code and its standard error.
type closedSearch struct {
	Best, Applied, Suggested string
	Trials                   int
	Cost                     float64 `json:"search_cost"`
	ClosingRun               string  `json:"closing_run"`
	IsIncomplete             bool    `json:"incomplete_output"`

	code  int
	notes string
}

// search takes further arguments for the script.
func (j *overwritingJob) search(flags string, arguments ...string) (s closedSearch) {
	line := "search run --json --solo --no-detached --infrastructure aws-ec2 --framework mpi --algorithm solver --machine-types m5.xlarge --job " + j.name + " " + flags
	var out string
	out, s.notes, s.code = j.run(slices.Concat(strings.Fields(line), []string{"--", "sh", filepath.Join(j.dir, "job.sh"), "{nodes}"}, arguments)...)
	if err := json.Unmarshal([]byte(out), &s); err != nil {
		j.t.Fatalf("%v: %s", err, s.notes)
	}
	return s
}

// drawOverwritingJob returns the sizes of a job that fails or is stopped on some of them, and the flags of its search.
func drawOverwritingJob(random *rand.Rand) (sizes []fatedRun, flags string) {
	serial, parallel := 60+random.IntN(600), 2000+random.IntN(8000)
	for _, nodes := range []int{1, 2, 4, 8, 16} {
		fates := []fate{completes, completes, completes, fails, isStopped}
		sizes = append(sizes, fatedRun{nodes, serial + parallel/nodes, fates[random.IntN(len(fates))]})
	}
	baseline := &sizes[2+random.IntN(3)]
	baseline.fate = completes
	goals := []string{"", "--objective runtime", "--efficiency 70%", fmt.Sprintf("--target %ds", serial+parallel/3)}
	runs := 2 + random.IntN(4)
	return sizes, fmt.Sprintf("--nodes 1,2,4,8,16 --baseline %dxm5.xlarge --min-runs %d --max-runs %d %s", baseline.nodes, random.IntN(runs+1), runs, goals[random.IntN(len(goals))])
}

// TestLivesOfAJobThatOverwritesItsOutput checks these laws of searches with stopped and failed trials:
//
//  1. A search with a result leaves whole output, or else fails and says so.
//  2. It makes one closing run if its last trial did not complete and its limit allows that, and otherwise none.
//  3. That run has the size that production gets. It is paid for, but is no trial.
//  4. Repeating the search runs the job only if its output is incomplete, and changes no result.
//  5. A search without a result fails. It closes on the baseline, unless that has failed in it.
func TestLivesOfAJobThatOverwritesItsOutput(t *testing.T) {
	home := startLocal(t)
	for seed := *overwritingSeed; seed < *overwritingSeed+*overwritingLives; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 124))
			sizes, flags := drawOverwritingJob(random)
			limitUSD := 50.0
			if random.IntN(4) == 0 {
				limitUSD = sizes[2].usd() * (2 + 2*random.Float64())
			}
			owner := &organisation{t: t, home: home.home, program: home.program}
			j := owner.overwrites(fmt.Sprint("job", seed), sizes, random.IntN(12))
			j.live(fmt.Sprintf("%s --max-cost %f --no-stoppable", flags, limitUSD))
		})
	}
}

func (j *overwritingJob) live(flags string) {
	t, s := j.t, j.search(flags)
	runs := j.runs()
	trials, closings := runs[:s.Trials], runs[s.Trials:]
	t.Logf("%s: the trials %v found %q", flags, trials, s.Best)
	isOwed, isForbidden := len(trials) > 0 && trials[len(trials)-1].fate != completes, strings.Contains(s.notes, "would exceed the limit on cost")
	if s.Best == "" {
		isOnBaseline := func(r fatedRun) bool { return strings.Contains(flags, fmt.Sprintf("--baseline %dx", r.nodes)) }
		isBroken := slices.ContainsFunc(trials, func(r fatedRun) bool { return isOnBaseline(r) && r.fate != completes })
		closes := len(closings) == 1 && isOnBaseline(closings[0])
		if s.code != 1 || len(closings) > 0 && !closes || closes != (isOwed && !isForbidden && !isBroken) || j.isWhole() == s.IsIncomplete {
			t.Fatalf("without a result, the search exits with %d after %v:\n%s", s.code, closings, s.notes)
		}
		return
	}
	saysSo := s.code == 1 && s.IsIncomplete && strings.Contains(s.notes, "output may be incomplete")
	if j.isWhole() != (s.code == 0) || j.isWhole() == saysSo {
		t.Fatalf("after %v, the output is whole: %t, and the search exits with %d:\n%s", runs, j.isWhole(), s.code, s.notes)
	}
	if len(closings) > 1 || len(closings) == 1 != (isOwed && !isForbidden) {
		t.Fatalf("the trials %v were followed by %v:\n%s", trials, closings, s.notes)
	}
	if len(closings) > 0 && (s.ClosingRun != s.Applied || s.Applied != fmt.Sprint(closings[0].nodes, "xm5.xlarge")) {
		t.Errorf("production gets %s, but the closing run was %v, or %q", s.Applied, closings, s.ClosingRun)
	}
	paid := 0.0
	for _, r := range runs {
		paid += r.usd()
	}
	if math.Abs(s.Cost/paid-1) > 0.01 {
		t.Errorf("%v cost $%g, but the search states $%g", runs, paid, s.Cost)
	}

	wasWhole, again := j.isWhole(), j.search(flags)
	further := j.runs()[len(runs):]
	if mayRun := !wasWhole; len(further) > 0 && !mayRun || len(further) > 1 || again.Best != s.Best || j.isWhole() != (again.code == 0) {
		t.Errorf("the repeated search ran %v, found %s and exited with %d:\n%s", further, again.Best, again.code, again.notes)
	}
}
