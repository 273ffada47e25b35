package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	// ranksScript is efficient on up to 4 of its 8 tasks.
	ranksScript   = "#SBATCH --ntasks=8\nWORK=3200\necho $((400 + WORK / SLURM_NTASKS)) >$ELAPSED"
	studyOfRanks  = studyOfMD + "--unit task --nodes 1,2,4,6,8" + submitMD
	changeWarning = "the script has changed since its search"
)

func (w *workplace) editScript(old, replacement string) {
	text, err := os.ReadFile(filepath.Join(w.folder, "md.sh"))
	if err != nil {
		w.t.Fatal(err)
	}
	writeFile(w.t, w.folder, "md.sh", strings.Replace(string(text), old, replacement, 1))
}

func TestProductionWarnsOfAnEditedScript(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), ranksScript)
	warns := func(want bool, after string) {
		t.Helper()
		for _, command := range []string{"run --job md --dry-run" + submitMD, optionsOfMD, "recommend --job md"} {
			out := w.types(command, "", 0)
			if got := strings.Contains(out, changeWarning) && strings.Contains(out, "repeat karasu search run"); got != want {
				t.Errorf("after %s, karasu %s prints:\n%s", after, command, out)
			}
		}
	}
	w.types(studyOfRanks, "", 0, "Result: 4x")
	w.editScript("WORK=3200", "# a comment\nWORK=3200")
	warns(false, "a comment")
	w.editScript("WORK=3200", "WORK=3200; true")
	warns(true, "an edit")
	w.types(optionsOfMD, "", 0, "--ntasks=8") // no probation covers it
	w.types(productionOfMD, "", 0, "md on 4x")
	w.types(optionsOfMD, "", 0, "--ntasks=4")
	w.line(studyOfRanks)
	warns(false, "a search has found the edit harmless")
}

func TestAScriptWithANewSizeKeepsItUntilItIsSearched(t *testing.T) {
	t.Parallel()
	for name, hasRun := range map[string]bool{"before its first run": false, "in production": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkplace(t, newLocalHome(t, "uni", ""), ranksScript)
			w.types(studyOfRanks, "", 0, "Result: 4x")
			if hasRun {
				w.types(productionOfMD, "", 0, "md on 4x")
			}
			gets := func(want int, after string) {
				t.Helper()
				formatted := firstNumber(`--ntasks=(\d+)`, w.line(optionsOfMD))
				named := firstNumber(`"production":\s*\{[^}]*"scale_out":\s*(\d+)`, w.line("recommend --job md --json"))
				w.submitted()
				w.line(productionOfMD)
				if ran := firstNumber(`tasks=(\d+)`, w.submitted()[0]); ran != want || formatted != want || named != want || w.agreedSize() != want {
					t.Errorf("after %s, the job ran on %d tasks, --format had %d, and recommend %d; want %d", after, ran, formatted, named, want)
				}
			}
			w.editScript("--ntasks=8", "--ntasks=6")
			w.types("recommend --job md", "", 0, "Keep 6x", "has changed since its last karasu search run")
			gets(6, "an edit")
			w.editScript("--ntasks=6", "--ntasks=8")
			gets(4, "its reversal")
			w.editScript("--ntasks=8", "--ntasks=6")
			gets(6, "the same edit")
			w.line(studyOfRanks)
			gets(4, "a repeated search")
		})
	}
}

func TestEveryCommandFollowsAScriptThatAsksForOtherResources(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ request, size, option string }{
		"partition": {"--ntasks=8 --partition=gpu", "8xgpu-1cpu", "--partition=gpu"},
		"threads":   {"--ntasks=8 --cpus-per-task=2", "8xmain-2cpu", "--partition=main"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const warning = "asks for other resources than in its search"
			w := newWorkplace(t, newLocalHome(t, "uni", ""), ranksScript)
			w.types(studyOfRanks, "", 0, "Result: 4x")
			w.editScript("--ntasks=8", c.request)
			for range 2 { // before and after its first run
				w.types("recommend --job md", "", 0, "Keep "+c.size, warning)
				w.types(optionsOfMD, "", 0, "--ntasks=8", c.option, warning, "--restart")
				w.types(productionOfMD, "", 0, "md on "+c.size, warning, "--restart")
			}
			w.types(strings.Replace(studyOfRanks, submitMD, " --restart"+submitMD, 1), "", 0, "Result: 4"+c.size[1:])
			if out := w.types(productionOfMD, "", 0); strings.Contains(out, warning) {
				t.Errorf("after a new search, karasu run prints:\n%s", out)
			}
		})
	}
}

// 0.13.0 gave a script the result of its search even if its size had been edited before its first run.
func TestReleasedScriptThatWasResizedGetsItsSize(t *testing.T) {
	withRelease(t, "0.13.0", func(t *testing.T, _ release, o *organisation) {
		w := newWorkplace(t, o, ranksScript)
		w.types(studyOfRanks, "", 0, ": 4x")
		w.editScript("--ntasks=8", "--ntasks=6")
		w.types(productionOfMD, "", 0, "md on 4x")
		w.stop()
		o.program = binary
		o.start()
		for range 2 {
			w.types(optionsOfMD, "", 0, "--ntasks=6")
			w.types(productionOfMD, "", 0, "md on 6x")
		}
		w.editScript("--ntasks=6", "--ntasks=8")
		w.types(productionOfMD, "", 0, "md on 4x")
	})
}

// TestSlurmScripts follows users who edit a script, on a cluster that samples and limits memory.
func TestSlurmScripts(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "editing", 2, billedPartitions, true)
	c.unprivileged = true
	const largeMiB, smallMiB = 500, 60
	for name, job := range map[string]struct {
		request, laterRequest string
		isStudied             bool
	}{
		"fewer-threads": {"-c8", "-c6", false},
		"pasted-grant":  {"-p capped -N1 -n1", "-p capped -N1 -n1", false},
		"studied":       {"-c8", "-c8", true},
	} {
		c.user("largest-input-"+name, func(t *testing.T, u *slurmUser) {
			body := []string{"set -e; : ${SLURM_CPUS_PER_TASK:=1}", hold("$1"), efficientOnFour}
			runs := func(request string, mib int) (advised string) {
				u.script(append([]string{"#SBATCH " + request}, body...)...)
				u.begin(fmt.Sprint(productionOfMD, " ", mib)).ends(0, "run succeeded")
				advisedMiB := firstNumber(`"memory_mib":\s*(\d+)`, u.line("tune status --job md --json"))
				if advisedMiB < largeMiB {
					t.Errorf("after an input of %d MiB, the advice is %d", mib, advisedMiB)
				}
				return fmt.Sprintf(" --mem=%dM", advisedMiB)
			}
			pasted := runs(job.request+" --mem=2G", largeMiB)
			if job.isStudied {
				u.search(fmt.Sprint("--efficiency 70% --unit core --nodes 1,4,8", submitMD, " ", smallMiB)).ends(0, "Result: 4x")
			}
			runs(job.laterRequest+runs(job.laterRequest+pasted, smallMiB), largeMiB)
		})
	}
	c.user("unsearched-options", func(t *testing.T, u *slurmUser) {
		const body = "srun sh -c 'echo $SLURM_CPUS_ON_NODE >>rows'; sleep $((8 / SLURM_CPUS_PER_TASK + 1))"
		for _, cpus := range []string{"2", "4"} {
			u.script("#SBATCH -N1 -c"+cpus, body)
			u.begin("run --job md --framework mpi --algorithm flow"+submitMD).ends(0, "run succeeded")
		}
		u.script("#SBATCH -N1 -c8", body)
		writeFile(t, u.dir, "rows", "")
		u.slurm.must("chmod", "a+w", u.dir+"/rows")
		u.slurm.must(slices.Concat(u.inside, strings.Fields("sbatch --wait "+u.line(optionsOfMD+" --objective runtime")+" md.sh"))...)
		if rows := u.slurm.must("cat", u.dir+"/rows"); rows != "8" {
			t.Errorf("the program ran with these CPUs: %q; want once with 8", rows)
		}
	})
	c.user("edited-after-study", func(t *testing.T, u *slurmUser) {
		const body = `awk "BEGIN { print 0.33 + 2.67 / $SLURM_NTASKS }" >"${KARASU_RUNTIME_FILE:-/dev/null}"; sleep 2`
		u.script("#SBATCH -n8", body)
		u.search("--efficiency 70% --unit task --nodes 1,4,8"+submitMD).ends(0, "Result: 4x")
		u.script("#SBATCH -n8", body, "sleep 1")
		u.begin(productionOfMD).ends(0, "md on 4x", changeWarning)
		u.script("#SBATCH -n6", body)
		if options := u.line(optionsOfMD); !strings.Contains(options, "--ntasks=6") {
			t.Errorf("the options are %s", options)
		}
		u.begin(productionOfMD).ends(0, "md on 6x")
	})
}
