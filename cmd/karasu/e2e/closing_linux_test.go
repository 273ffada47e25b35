package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// endsWithFailure has two sizes, of which a study tries the failing one last.
var endsWithFailure = []fatedRun{{1, 3600, completes}, {2, 1800, fails}}

const twoTrials = "--efficiency 70% --nodes 1,2 --min-runs 2 --max-runs 2 "

func TestAClosingRunFollowsTheLastTrialThatTheLimitAllows(t *testing.T) {
	o := startLocal(t)
	j := o.overwrites("whole", endsWithFailure, 0)
	if s := j.search(twoTrials); s.code != 0 || s.Trials != 2 || s.ClosingRun != "1xm5.xlarge" || len(j.runs()) != 3 || !j.isWhole() {
		t.Errorf("after %v: %+v", j.runs(), s)
	}
	var list struct{ Runs []storedRun }
	if o.query(&list, "runs", "list", "--job", "whole"); len(list.Runs) != 2 {
		t.Errorf("the job has the runs %+v", list.Runs)
	}

	j = o.overwrites("apart", endsWithFailure, 0)
	if s := j.search(twoTrials, "out-{trial}"); s.code != 0 || len(j.runs()) != 2 {
		t.Errorf("with {trial}, after %v: %+v", j.runs(), s)
	}

	// Each run costs $0.192.
	j = o.overwrites("poor", endsWithFailure, 0)
	if s := j.search(twoTrials + "--max-cost 0.5 --stoppable"); s.code != 1 || s.Best == "" || len(j.runs()) != 2 || !strings.Contains(s.notes, "higher --max-cost") {
		t.Errorf("at the limit, after %v: %+v", j.runs(), s)
	}
	if s := j.search(twoTrials + "--max-cost 0.6 --stoppable"); s.code != 0 || len(j.runs()) != 3 || !j.isWhole() {
		t.Errorf("with a higher limit, after %v: %+v", j.runs(), s)
	}

	j = o.overwrites("unlucky", endsWithFailure, 3)
	if s := j.search(twoTrials); s.code != 1 || !s.IsIncomplete || !strings.Contains(s.notes, "closing run on 1xm5.xlarge did not complete (exit code 1)") {
		t.Errorf("after %v: %+v", j.runs(), s)
	}
	if s := j.search(twoTrials); s.code != 0 || len(j.runs()) != 4 || !j.isWhole() {
		t.Errorf("when repeated, after %v: %+v", j.runs(), s)
	}
}

// slowWriter empties its output, and then hangs on one node. On two, it waits while the file hold exists.
const slowWriter = `cd "$(dirname "$0")"; echo $1 >>runs; : >output; echo "run $(wc -l <runs) has started"
[ $1 = 2 ] || sleep 100
for _ in $(seq 600); do [ $(wc -l <runs) -ge 3 -a -e hold ] || break; sleep .1; done
echo 1 >"$KARASU_RUNTIME_FILE"; echo whole >output`

func TestAStoppedTrialIsFollowedByAClosingRunThatSurvivesItsSearch(t *testing.T) {
	o := startLocal(t)
	j := &overwritingJob{organisation: o, dir: t.TempDir()}
	line := "search run --job slow --objective runtime --configs 1xnode,2xnode --min-runs 2 --max-runs 2 --stoppable -- sh " + writeFile(t, j.dir, "job.sh", slowWriter) + " {nodes}"
	hold := writeFile(t, j.dir, "hold", "")
	user := skyUser{organisation: o}
	user.start(strings.Fields(line)).awaits("run 3 has started").signal(syscall.SIGINT).ends(130, "closing run: 2xnode")
	user.start(strings.Fields(line)).awaits("run 4 has started").signal(syscall.SIGKILL).ends(-1)
	resumed := user.start(strings.Fields(line)).awaits("waiting for the closing run on 2xnode")
	if err := os.Remove(hold); err != nil {
		t.Fatal(err)
	}
	if out := resumed.ends(0, "in 2 trials (1 stopped)"); !j.isWhole() || len(j.runs()) != 4 {
		t.Errorf("after %v:\n%s", j.runs(), out)
	}
}

func TestAStatedLimitHolds(t *testing.T) {
	t.Parallel()
	o := newLocalHome(t, "lab", "[catalog]\nfile = 'machines.csv'\n")
	writeFile(t, o.home, "machines.csv", "cloud,machine_type,vcpus,memory_gib,usd_per_hour\nlab,big,8,32,9000\n")
	o.start()
	user, dir := person{organisation: o}, t.TempDir()
	// Four of these machines cost $10 a second.
	const search = "search run --job dear --infrastructure lab --framework mpi --algorithm solver --configs 4xbig --max-cost 10 "
	script := " -- sh " + writeFile(t, dir, "job.sh", `touch "$0.began"; sleep 100; touch "$0.ended"`) + " {nodes}"
	user.types(search+script, "", 2, "--max-cost holds only if", "--stoppable", "--no-stoppable")
	user.types(search+"-- qsub -sync y -pe mpi {nodes} md.sh", "", 2, "--max-cost cannot be enforced")
	user.types(search+"--stoppable -- sbatch --wait --array=1-2 -N {nodes} md.sh", "", 2, "the job continues when sbatch is ended")
	if files, _ := filepath.Glob(dir + "/job.sh.*"); len(files) > 0 {
		t.Fatalf("a refused search has left %s", files)
	}
	user.types(search+"--stoppable"+script, "", 1, "the limit for all trials is $10.00", "1 stopped")
	if _, err := os.Stat(dir + "/job.sh.ended"); err == nil {
		t.Error("the stopped trial has gone on to its end")
	}

	// A compiled program on this machine needs no flag. The limit is one core second.
	user.types("search run --job local --objective runtime --nodes 1 --max-core-hours 0.000278 -- sleep 100 {ranks}", "", 1, "1 stopped")
}

func TestLocalThreadsDoNotRunInParallel(t *testing.T) {
	user := person{organisation: startLocal(t)}
	script := writeFile(t, t.TempDir(), "job.sh", `echo $((60 + 600 / $1)) >"$KARASU_RUNTIME_FILE"`)
	const search = "search run --efficiency 70% --nodes 1,2 --parallel 2 --job "
	for i, command := range []string{"sleep {ranks}", "sh " + script + " {ranks}"} {
		user.types(fmt.Sprint(search, "local", i, " -- ", command), "", 2, "would share this machine's cores")
	}
	user.types(search+"local1 -- sh "+script+" {nodes}", "", 0, "Result: 2x")
}

func TestWholeTrialsOfAChainAreRefused(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), ranksScript+"\n[ -e done ] || echo never || sbatch $0")
	w.types(studyOfRanks, "", 2, "the script submits itself (md.sh, line 5", "--trial-time 15m -- sbatch md.sh")
	if jobs := strings.Join(w.submitted(), ""); jobs != "" {
		t.Errorf("the search has submitted %s", jobs)
	}
	w.editScript("sbatch $0", "true\ntrap 'scontrol requeue $SLURM_JOB_ID' USR1")
	w.editScript("--ntasks=8", "--ntasks=8 --dependency=singleton")
	w.types(studyOfRanks, "", 0, "Result: 4x")
}

func TestAShortTrialAsksAboutAnExistingFileOfAnyName(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), `: >"$(cut -d" " -f3 sim.conf)"`+"\n"+shortScript)
	energy := writeFile(t, t.TempDir(), "energy.dat", "rows")
	writeFile(t, w.folder, "sim.conf", "energy_file = "+energy+"\n")
	w.types("search run --job md --algorithm gromacs --max-runs 1 "+strings.Replace(shortFlags, "--yes", "", 1)+submitMD, "", 1, energy, "no trial was started")
	if text, err := os.ReadFile(energy); string(text) != "rows" {
		t.Errorf("the file has %q (%v)", text, err)
	}
}

// slurmLeavesJobsWhole has the cases of [TestSlurmProductionScripts] in which a search could damage its job.
func slurmLeavesJobsWhole(c *slurmCluster) {
	c.user("cancelled-last-trial", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH --nodes=4 --time=10", ": >result.csv", "sleep $((SLURM_NNODES == 2 ? 100 : 3))", "echo whole >result.csv")
		const search = "--nodes 2,4 --objective runtime --no-detached "
		u.search(search+"--max-runs 1"+submitMD).ends(0, "Result: 4x")
		u.search(search+"--min-runs 2"+submitMD).ends(0, "1 stopped", "closing run on 4xbatch")
		u.hasSizes(4, 2, 4)
		if rows := u.slurm.must("cat", u.dir+"/result.csv"); rows != "whole" {
			t.Errorf("the output is %q", rows)
		}
	})
	c.user("chain", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --nodes=4 --time=10", "echo $SLURM_JOB_ID >>ledger", "if [ $(wc -l <ledger) -lt 10 ]; then sbatch $0; fi")
		u.search(plainStudy).ends(2, "the script submits itself", "--trial-time 10m")
		u.hasSizes()
	})
}
