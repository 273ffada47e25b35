package e2e

import (
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// slurmStandIns keep one job in files. It completes at once, unless it is held or deferred.
var slurmStandIns = map[string]string{
	"sbatch": `n=$(echo " $*" | grep -oE ' --nodes [0-9]+' | tail -n 1 | tr -dc 0-9); echo "$*" >>submitted
		case "$*" in *--hold*|*--begin*) echo "1|PENDING|0:00|$n|main||0|BeginTime|";; *) echo "1|COMPLETED|10:00|$n|main|n1|0|None|";; esac >state; echo 7`,
	"squeue": "cat state", "sinfo": `echo "main*|32|64|256000|(null)|1-infinite"`, "scontrol": "echo ClusterName = centre", "scancel": ":", "sacct": ":",
}

// useSlurmStandIns returns their folder, and a function that returns and forgets the options of each submission.
func (o *organisation) useSlurmStandIns() (dir string, submitted func() []string) {
	dir = o.t.TempDir()
	for name, text := range slurmStandIns {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\ncd '"+dir+"'\n"+text+"\n"), 0o700); err != nil {
			o.t.Fatal(err)
		}
	}
	o.inside = []string{"env", "PATH=" + dir + ":" + os.Getenv("PATH")}
	return dir, func() []string {
		text, _ := os.ReadFile(filepath.Join(dir, "submitted"))
		_ = os.Remove(filepath.Join(dir, "submitted"))
		return strings.Split(strings.TrimSpace(string(text)), "\n")
	}
}

func (o *organisation) line(words string) string {
	o.t.Helper()
	return o.must(strings.Fields(words)...)
}

func TestReleasedSlurmStudy(t *testing.T) { sinceRelease(t, "0.6.0", testQueuedStudy) }

// testQueuedStudy upgrades a home with a cluster, a finished study, a job per unit of work, consents and a queued trial.
func testQueuedStudy(t *testing.T, _ release, o *organisation) {
	const queued = "search run --job queued --algorithm gromacs --nodes 2 -- sbatch --begin=tomorrow --wrap true"
	dir, submitted := o.useSlurmStandIns()
	o.configure("released", "[share]\naccelerators = true\nall_methods = true\n")
	o.start()
	o.line("search run --job flat --algorithm gromacs --efficiency 70% --nodes 1,2,4 --min-runs 3 -- sbatch --wrap true")
	const rates = "infrastructure,framework,algorithm,job,machine_type,nodes,ns/day\nslurm,mpi,namd,md,main,1,10\nslurm,mpi,namd,md,main,2,19\n"
	o.importTable(rates)
	o.line("share publish")
	state := func() object {
		study := o.answer("search status --job flat").(object)["state"].(object)
		return object{
			"runs": o.answer("runs list"), "goal": study["settings"], "result": study["incumbent"].(object)["configuration"],
			"policy": o.answer("share preview").(object)["policy"],
		}
	}
	want := state()

	submitted()
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // under nohup, the search would inherit an ignored signal
	search, notes := exec.Command(o.inside[0], slices.Concat(o.inside[1:], []string{o.program, "--home", o.home}, strings.Fields(queued))...), new(safeBuffer)
	search.Stderr, search.WaitDelay = notes, time.Second
	if err := search.Start(); err != nil {
		t.Fatal(err)
	}
	o.eventually("the trial is pending", func() bool { return strings.Contains(notes.String(), "is pending") })
	_, _ = search.Process.Signal(syscall.SIGHUP), search.Wait()
	o.upgrade()
	o.importTable(rates)
	o.line("share publish")
	covers(t, "upgraded", want, state(), true)
	if own := o.status().OwnRecords; own > 0 { // release 0.6.0 has published the flat curve
		t.Errorf("%d records are published", own)
	}
	if out, _, _ := o.run("doctor"); !regexp.MustCompile(`are held: .*flat`).MatchString(out) {
		t.Errorf("doctor must name the flat curve:\n%s", out)
	}
	if err := os.WriteFile(filepath.Join(dir, "state"), []byte("1|COMPLETED|10:00|2|main|n1|0|None|\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, jobs := o.line(queued), submitted(); !strings.Contains(out, "Result: 2xmain") || len(jobs) != 1 {
		t.Errorf("the queued trial was submitted as %q, and gave:\n%s", jobs, out)
	}
}
