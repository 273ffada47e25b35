package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Release 0.13.0 added retractions.json, spreads, repeats, limits on core hours, advice after timeouts, and allocations.
func TestReleasedRetractionsLimitsAndAllocationsAreKept(t *testing.T) {
	sinceRelease(t, "0.13.0", testRetractionsLimitsAndAllocationsAreKept, "0.13.0", "0.15.0")
}

func studyOfSolve(job, flags string) []string {
	return strings.Fields(strings.Replace(cloudStudy, "--job md", "--job "+job, 1) + flags + " --no-detached -- sh solve.sh {nodes}")
}

var repeatedStudy, limitedStudy = studyOfSolve("repeated", "--repeats 2"), studyOfSolve("limited", "--no-stoppable --max-core-hours 9")

// limitedJobs is what a release reports of the jobs of [workplace.usesRetractionsAndLimits].
type limitedJobs struct {
	Answers     object
	Retractions string
}

func (w *workplace) usesRetractionsAndLimits() limitedJobs {
	t, o := w.t, w.daemon
	o.stop()
	o.configure("released", "[share]\npolicy = 'models'\n")
	o.start()

	for _, job := range []string{"kept", "retracted"} {
		w.importSweep(job, "m5.xlarge", 4000)
	}
	w.line("share publish")
	w.line("records export sent.karasu") // or the retraction would be needless, and be deleted
	w.line("share retract --job retracted")
	retractions, err := os.ReadFile(filepath.Join(o.home, "retractions.json"))
	if err != nil {
		t.Fatal(err)
	}

	released := o.program
	w.runsSingleProcess(released, "2")
	w.runsSingleProcess(released, "2")
	w.program = released
	writeFile(t, w.folder, "slow.sh", "#!/bin/bash\n#SBATCH --nodes=1 --time=30"+anHour)
	w.run("run", "--job", "slow", "--", "sbatch", "slow.sh")

	w.must(repeatedStudy...)
	w.run(limitedStudy...)
	w.types("search status --job limited", "", 0)
	w.line("share publish")

	want := map[string]any{}
	for _, query := range []string{"runs list", "share retract", "search list", "records list --topic aws-ec2/*/*"} {
		want[query] = w.answer(query)
	}
	delete(want["share retract"].(object), "unconfirmed_retractions") // a restored home doubts what it has sent
	user := person{organisation: o}
	user.types("runs list --job slow", "", 0, "timeout")
	user.types("runs list --job md", "", 0, "1xmain-2cpu")
	o.backUp()
	return limitedJobs{want, string(retractions)}
}

func testRetractionsLimitsAndAllocationsAreKept(t *testing.T, r release, o *organisation) {
	w := newWorkplace(t, o, "")
	writeFile(t, w.folder, "solve.sh", "echo $((600 + 2400 / $1)) >$KARASU_RUNTIME_FILE")
	check := func(was limitedJobs, name string, home *organisation) {
		for query, answer := range was.Answers {
			covers(t, name+": "+query, answer, home.answer(query), true)
		}
		if now, err := os.ReadFile(filepath.Join(home.home, "retractions.json")); err != nil || string(now) != was.Retractions {
			t.Errorf("%s: retractions.json of %s has become %s (%v)", name, r.version, now, err)
		}
		user := person{organisation: home}
		user.types("share preview", "", 0, "spread of the log runtimes")
		user.types("tune status --job slow", "", 0, "--time")
		// Neither search has anything left to run, because of its repeats and its limit.
		user.run(repeatedStudy...)
		user.run(limitedStudy...)
		covers(t, name+": runs after the searches were resumed", was.Answers["runs list"], home.answer("runs list"), true)
	}
	was := used(r, func() limitedJobs {
		was := w.usesRetractionsAndLimits()
		check(was, "released", o)
		return was
	}, o)
	o.upgradeAndRestore(func(name string, home *organisation) { check(was, name, home) })
}
