package e2e

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var (
	crashingLives = flag.Uint64("crashing-lives", 4, "number of generated lives of a job that crashes without an exit code")
	crashingSeed  = flag.Uint64("crashing-seed", 0, "seed of the first of those lives")
)

// drawCrashingJob returns the sizes of a job that crashes unseen below or above some size, its own size, and the flags of its search.
func drawCrashingJob(random *rand.Rand) (sizes []fatedRun, own int, flags string) {
	serial, parallel, startUp := 300+random.IntN(600), 8000+random.IntN(20000), 10+random.IntN(50)
	own = 4 << random.IntN(2)
	crashesBelow, crashesAbove := 2<<random.IntN(2), 16
	if needsFixedRanks := random.IntN(4) == 0; needsFixedRanks {
		crashesBelow, crashesAbove = 1, own
	}
	for _, nodes := range []int{1, 2, 4, 8, 16} {
		size := fatedRun{nodes, serial + parallel/nodes, completes}
		if nodes < crashesBelow || nodes > crashesAbove {
			size.seconds, size.fate = startUp+random.IntN(2)*startUp/nodes, crashesUnseen
		}
		sizes = append(sizes, size)
	}
	goals := []string{"", "--objective runtime", "--efficiency 70%", fmt.Sprintf("--target %ds", serial+parallel/3)}
	return sizes, own, fmt.Sprintf("--nodes 1,2,4,8,16 --baseline %dxm5.xlarge --no-stoppable %s", own, goals[random.IntN(len(goals))])
}

// looksTrue reports whether some runs could be those of a sound job: they have no size that works, or its crashes
// are no faster on fewer nodes, and not far better than linear on more.
func looksTrue(runs []fatedRun) bool {
	contradict := func(crash, whole fatedRun) bool {
		isFarFaster := crash.nodes < whole.nodes && 3*crash.seconds <= whole.seconds
		isSuperlinear := crash.nodes > whole.nodes && 4*crash.seconds*crash.nodes < whole.seconds*whole.nodes
		return crash.fate == crashesUnseen && whole.fate == completes && (isFarFaster || isSuperlinear)
	}
	return !slices.ContainsFunc(runs, func(crash fatedRun) bool {
		return slices.ContainsFunc(runs, func(whole fatedRun) bool { return contradict(crash, whole) })
	})
}

// TestLivesOfAJobThatCrashesUnseen checks that no command gives production a size on which the job crashes, unless its
// runtimes look like a true curve. A search in doubt also leaves whole output, and states no saving.
func TestLivesOfAJobThatCrashesUnseen(t *testing.T) {
	home := startLocal(t)
	for seed := *crashingSeed; seed < *crashingSeed+*crashingLives; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			sizes, own, flags := drawCrashingJob(rand.New(rand.NewPCG(seed, 125)))
			owner := &organisation{t: t, home: home.home, program: home.program}
			j := owner.overwrites(fmt.Sprint("job", seed), sizes, 0)
			s := j.search(flags)
			t.Logf("%s: after %v, the search names %q and suggests %q", flags, j.runs(), s.Best, s.Suggested)
			if isInDoubt := s.Suggested != ""; isInDoubt && (!j.isWhole() || s.Best != fmt.Sprint(own, "xm5.xlarge")) {
				t.Errorf("the search is in doubt, but its output is whole: %t\n%s", j.isWhole(), s.notes)
			}
			if looksTrue(j.runs()) {
				return
			}
			variables, _, _ := j.run("recommend", "--job", j.name, "--format", "env")
			command, _, _ := j.run("run", "--job", j.name, "--dry-run", "--", "sh", filepath.Join(j.dir, "job.sh"), "{nodes}")
			for _, size := range sizes {
				isNamed := s.Best == fmt.Sprint(size.nodes, "xm5.xlarge") || strings.Contains(variables, fmt.Sprintf("KARASU_NODES=%d\n", size.nodes)) ||
					strings.HasSuffix(command, fmt.Sprintf(" %d\n", size.nodes))
				if isNamed && size.fate == crashesUnseen {
					t.Errorf("production gets %d nodes:\n%s%s", size.nodes, variables, command)
				}
			}
			if variables == "" || command == "" {
				t.Errorf("production has lost its own size: %q, %q", variables, command)
			}
		})
	}
}

// A crash on the smallest size makes a job seem too cheap for a second trial.
func TestASingleTrialThatCrashesUnseenIsNoResult(t *testing.T) {
	home := startLocal(t)
	for name, c := range map[string]struct {
		onOne, onFour fatedRun
		best          string
		isInDoubt     bool
	}{
		"one-crash":   {fatedRun{1, 20, crashesUnseen}, fatedRun{4, 5500, completes}, "", true},
		"two-crashes": {fatedRun{1, 20, crashesUnseen}, fatedRun{4, 20, crashesUnseen}, "1xm5.xlarge", true},
		"short-job":   {fatedRun{1, 20, completes}, fatedRun{4, 9, completes}, "1xm5.xlarge", false},
	} {
		j := home.overwrites(name, []fatedRun{c.onOne, c.onFour}, 0)
		if s := j.search("--nodes 1,4"); s.Best != c.best || (s.Suggested != "") != c.isInDoubt {
			t.Errorf("%s: after %v, the search names %q\n%s", name, j.runs(), s.Best, s.notes)
		}
	}
}
