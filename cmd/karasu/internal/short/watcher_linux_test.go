package short

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// watch runs the watcher of a trial of 5 minutes. Its Slurm has a step manager, whose steps squeue does not show.
// It returns the finished trial, and the arguments of each scancel.
func watch(t *testing.T, timeLeft, body string) (_ *Trial, cancelled string) {
	t.Helper()
	bin := t.TempDir()
	for name, text := range map[string]string{
		"squeue":   `case "$*" in *%L) echo ` + timeLeft + `;; *) echo 7.batch;; esac`,
		"scontrol": `grep -qs KILL "$BIN/cancelled" || echo StepId=7.0 UserId=1 State=RUNNING`,
		"scancel":  `echo "$*" >>"$BIN/cancelled"`,
	} {
		must(t, os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700))
	}
	trial := &Trial{Copy: t.TempDir(), Output: t.TempDir(), Seconds: 300}
	submitted, err := install(trial.Copy, Script{Name: "job.sh", Text: "#!/bin/sh\n" + body}, watching{seconds: trial.Seconds})
	must(t, err)
	job := exec.Command("setsid", "--wait", "bash", submitted)
	job.Dir, job.Env = trial.Copy, []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "BIN=" + bin, "SLURM_JOB_ID=7"}
	must(t, job.Run())
	must(t, trial.Finish())
	return trial, contentOf(t, bin, "cancelled")
}

func TestTheWatcherKillsStepsThatOnlyScontrolShows(t *testing.T) {
	t.Parallel()
	trial, cancelled := watch(t, "0:10", "sleep 60")
	if cancelled != "--signal=STOP 7.0\n--signal=KILL 7.0\n7\n" || !trial.WasCut() {
		t.Errorf("scancel got %q", cancelled)
	}
}

func TestNoLibraryIsPreloadedIntoAContainer(t *testing.T) {
	for program, isPreloaded := range map[string]bool{"lmp": true, "apptainer exec image lmp": false} {
		s := newCase(t)
		s.Script.Text += `echo "$LD_PRELOAD" ` + program
		trial, _ := prepared(t, s)
		bin := t.TempDir()
		must(t, os.WriteFile(filepath.Join(bin, "squeue"), []byte("#!/bin/sh\n"), 0o700))
		job := exec.Command("bash", filepath.Join(trial.Copy, notesDir, "submit", "job.sh"))
		job.Env = []string{"PATH=" + bin + ":" + os.Getenv("PATH")}
		out, err := job.Output()
		if err != nil || strings.Contains(string(out), "stdbuf") != isPreloaded {
			t.Errorf("got %q and %v", out, err)
		}
	}
}

func TestAScriptDoesNotStartIfAPrologHasUsedItsTime(t *testing.T) {
	t.Parallel()
	trial, _ := watch(t, "INVALID", "echo x >started")
	err := new(Study).measure(trial, nil)
	if exists(filepath.Join(trial.Output, "started")) || err == nil || !strings.Contains(err.Error(), "long prolog") {
		t.Errorf("the script has run, or the error is %v", err)
	}
}
