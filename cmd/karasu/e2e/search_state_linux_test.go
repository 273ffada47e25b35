package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const (
	studyOfMD   = "search run --job md --algorithm gromacs --efficiency 70% "
	resumeMD    = "search run --job md "
	submitMD    = " -- sbatch md.sh"
	optionsOfMD = "recommend --job md --format sbatch"
	cloudStudy  = studyOfMD + "--solo --infrastructure aws-ec2 --machine-types c5.xlarge --nodes 1,2,4,8,16,32 "

	taskScript = "#SBATCH --nodes=1 --ntasks-per-node=4\necho $((300 + 16000 / SLURM_NTASKS)) >$ELAPSED"
	coreScript = "#SBATCH --ntasks=1 --cpus-per-task=2\necho $((200 + 2000 / SLURM_CPUS_PER_TASK)) >$ELAPSED"
	// shortScript makes progress by the clock, so that a loaded machine does not change its speed. Its efficiencies
	// of 75% and 62% are far from both 100% and the goal, so that noise causes no repeat.
	shortScript = `#SBATCH --nodes=1 --ntasks-per-node=2
echo 5 >$ELAPSED; echo overwritten >checkpoint; start=$(date +%s%3N)
for _ in $(seq 60); do echo step $((($(date +%s%3N) - start) * (SLURM_NTASKS + 1))); sleep .1; done`
	shortFlags = `--efficiency 40% --unit task --nodes 1,2,4 --trial-time 5s --progress step.(\d+) --work 9000000 --yes `
)

// workplace is a user with a job's folder, a daemon, and stand-ins for a Slurm cluster of 8 nodes with 8 cores.
type workplace struct {
	person
	// daemon has the user's own home, or that of a site.
	daemon        *organisation
	folder, slurm string
	// submitted returns and forgets the resources of each job.
	submitted func() []string
}

// newWorkplace starts a daemon, and writes the job's script.
func newWorkplace(t *testing.T, daemon *organisation, script string) *workplace {
	w := &workplace{person: person{organisation: daemon}, daemon: daemon, folder: filepath.Join(t.TempDir(), "job")}
	w.slurm, w.submitted = daemon.useSlurmStandIns()
	sbatch, err := os.ReadFile("testdata/sbatch.sh")
	if err := errors.Join(err, os.Mkdir(w.folder, 0o700)); err != nil {
		t.Fatal(err)
	}
	writeFile(t, w.slurm, "sbatch", string(sbatch))
	writeFile(t, w.slurm, "squeue", `#!/bin/sh
case "$*" in *--me*) ;; *--job*) echo "$(cut -d'|' -f"1-$(echo "$*" | grep -o ':|' | wc -l)" "$(dirname "$0")/state")|";; esac`)
	writeFile(t, w.slurm, "sinfo", `#!/bin/sh
case "$*" in *%Z*) more='|1|NO';; esac
case "$*" in *--partition=gpu*) ;; *) echo "main*|8|8|32000|(null)|1-infinite$more";; esac
case "$*" in *--partition=main*) ;; *) echo "gpu|8|8|32000|gpu:a100:4|1-infinite$more";; esac`)
	writeFile(t, w.folder, "md.sh", "#!/bin/bash\n"+script+"\n")
	daemon.inside = []string{"env", "-C", w.folder, "PATH=" + w.slurm + ":" + os.Getenv("PATH")}
	daemon.configure("uni", siteAPI)
	daemon.start()
	return w
}

// atSite makes the user one of a site, whose operator has the daemon.
func (w *workplace) atSite() *workplace {
	w.daemon.line("catalog slurm --infrastructure uni")
	w.person = w.daemon.siteUser("ada")
	w.inside = slices.Concat(w.inside, w.daemon.inside)
	return w
}

// elsewhere returns the user of a site in a fresh container, where the site's address ends with a slash.
func (w *workplace) elsewhere() person {
	return w.with("HOME=" + w.t.TempDir()).with("KARASU_API=http://" + w.daemon.listener("serving the API") + "/")
}

func (w *workplace) deleteSpool() {
	if err := os.RemoveAll(filepath.Join(w.home, "spool")); err != nil {
		w.t.Fatal(err)
	}
}

// restore continues on a backup in another folder.
func (w *workplace) restore() {
	file := filepath.Join(w.t.TempDir(), "home.tar.gz")
	w.must("backup", file)
	w.stop()
	w.home = newHome(w.t, "restored").home
	w.must("restore", file)
	w.start()
}

func (w *workplace) hasNoCheckpoint() {
	w.t.Helper()
	if _, err := os.Stat(filepath.Join(w.folder, "checkpoint")); err == nil {
		w.t.Error("a trial has run in the job's real folder")
	}
}

// transcript makes a study in several commands, and takes it into production. It returns the answers and the submitted jobs.
func (w *workplace) transcript(flags string, between func()) (lines []string) {
	for _, command := range []string{studyOfMD + flags + "--max-runs 1", resumeMD + "--max-runs 1", resumeMD + "--max-runs 2", resumeMD} {
		var result struct {
			End, Best string
			Command   []string
			Trials    int
			Cost      float64 `json:"search_cost"`
		}
		if err := json.Unmarshal([]byte(w.line(command+" --json"+submitMD)), &result); err != nil {
			w.t.Fatal(err)
		}
		lines = append(lines, fmt.Sprint(result, w.submitted()))
		between()
	}
	w.hasNoCheckpoint()
	for _, command := range []string{optionsOfMD, "recommend --job md --format env", "run --job md" + submitMD, "run --job md --dry-run" + submitMD} {
		lines = append(lines, fmt.Sprint(w.line(command), w.submitted()))
		between()
	}
	return lines
}

// TestASearchDoesNotDependOnItsSpool holds the law that deleting the spool while no trial is running, or restoring
// a backup elsewhere, changes no answer and no submitted job.
func TestASearchDoesNotDependOnItsSpool(t *testing.T) {
	t.Parallel()
	for seed, c := range []struct {
		name, script, flags, production string
		onSite                          bool
	}{
		{"tasks", taskScript, "", "tasks=24 ", false},
		{"cores", coreScript, "", "tasks=1 threads=4 ", false},
		{"gpus", "#SBATCH --partition=gpu --ntasks=1 --gres=gpu:1 --cpus-per-task=2\necho $((600 + 2000 / SLURM_GPUS)) >$ELAPSED", "", "gpus=2", false},
		{"nodes", "#SBATCH --nodes=2 --ntasks=16\necho $((300 + 32000 / SLURM_NTASKS)) >$ELAPSED", "", "nodes=6 tasks=48 ", false},
		{"short", shortScript, shortFlags, "tasks=4 ", false},
		{"site", taskScript, "", "tasks=24 ", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			calm, w := newWorkplace(t, newLocalHome(t, "uni", ""), c.script), newWorkplace(t, newLocalHome(t, "uni", ""), c.script)
			losses := []func(){w.deleteSpool, w.deleteSpool, w.restore}
			if c.onSite {
				calm, w = calm.atSite(), w.atSite()
				losses = []func(){func() { w.person = w.elsewhere() }}
			}
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			want := calm.transcript(c.flags, func() {})
			got := w.transcript(c.flags, func() { losses[random.IntN(len(losses))]() })
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("-with the spool +without it:\n%s", d)
			}
			if run := got[len(got)-2]; !strings.Contains(run, c.production) {
				t.Errorf("production got %s, want %s", run, c.production)
			}
		})
	}
}

// TestSizesThatSlurmRefusesChangeNoTrial is the law of TestExcludingASizeEqualsNeverListingIt through the command.
func TestSizesThatSlurmRefusesChangeNoTrial(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), coreScript).atSite()
	const search = "search run --algorithm gromacs --solo --unit core --objective runtime --job "
	w.line(search + "listed --nodes 1,2,3,4,6,8" + submitMD)
	want := w.submitted()
	w.types(search+"refused --nodes 1,2,3,4,6,8,16,32,64"+submitMD, "", 0, "skipping 16x", "leaves out 3 sizes")
	if got := w.submitted(); !slices.Equal(got, want) {
		t.Errorf("the trials are %q, and without those sizes %q", got, want)
	}
}

func TestProductionKeepsItsUnitInAnOutage(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), coreScript)
	w.line(studyOfMD + submitMD)
	w.deleteSpool()
	w.submitted()
	w.line("run --job md" + submitMD)
	w.stop()
	w.types("run --job md"+submitMD, "", 0, "offline")
	if got := w.submitted(); !slices.Equal(got, slices.Repeat([]string{"nodes=1 tasks=1 threads=4 gpus=0"}, 2)) {
		t.Errorf("the runs got %q", got)
	}
}

func TestAChangedScriptIsNoticedInAnotherContainer(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "echo $((60 + 2400 / $1)) >$KARASU_RUNTIME_FILE").atSite()
	w.line(cloudStudy + "--max-runs 2 -- sh md.sh {nodes} --password hunter2")
	writeFile(t, w.folder, "md.sh", "echo $((84 + 3360 / $1)) >$KARASU_RUNTIME_FILE")
	w.elsewhere().types(cloudStudy+"-- sh md.sh {nodes} --password hunter2", "", 0, "script has changed", "version 2 begins")
	if out := w.elsewhere().types(cloudStudy+"-- sh md.sh {nodes}", "", 0, "another command"); strings.Contains(out, "--password") {
		t.Errorf("the daemon has stored the arguments:\n%s", out)
	}
}

func TestTheClaimOfADeadCommandIsReleased(t *testing.T) {
	t.Parallel()
	const script = `if [ "$1" = 16 ] && mkdir running; then for _ in $(seq 900); do [ -d running ] || exit; sleep .2; done; fi
echo $((60 + 2400 / $1)) >$KARASU_RUNTIME_FILE`
	const search = cloudStudy + "-- sh md.sh {nodes}"
	w := newWorkplace(t, newLocalHome(t, "uni", ""), script).atSite()
	first := exec.CommandContext(t.Context(), w.inside[0], slices.Concat(w.inside[1:], []string{w.program}, strings.Fields(search))...)
	if err := first.Start(); err != nil {
		t.Fatal(err)
	}
	w.eventually("the trial on 16 nodes runs", func() bool {
		_, err := os.Stat(filepath.Join(w.folder, "running"))
		return err == nil
	})
	w.elsewhere().types(search, "", 0, "the result lacks 16xc5.xlarge")
	_, _ = first.Process.Kill(), first.Wait()
	w.elsewhere().types(search, "", 0, "the claim on 16xc5.xlarge is released", "Result: 16xc5.xlarge")
}

func TestOnlyAScriptThatStartsProcessesIsSizedByItsVariable(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), coreScript+"\nmkdir -p out-$KARASU_NODES")
	w.types(studyOfMD+submitMD, "", 0, "a size counts cores", "Result: 4x")
	writeFile(t, w.folder, "md.sh", "#!/bin/bash\n"+coreScript+"\n: srun -N $KARASU_NODES md\n")
	w.types(studyOfMD+"--restart --max-runs 1"+submitMD, "", 0, "a size counts nodes")
}

func TestNoTrialIsExpectedToExceedTheScriptsLimit(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --nodes=4 --ntasks-per-node=8 --time=60\necho $((13200 / SLURM_NNODES)) >$ELAPSED")
	w.types(studyOfMD+"--max-runs 2"+submitMD, "", 0, "1xmain, timeout", "4xmain, ok")
	// A new search has those two runs, but no trial of its own has reached the limit.
	w.line("search delete --job md")
	w.submitted()
	w.line(studyOfMD + submitMD)
	if got := w.submitted(); !slices.Equal(got, []string{"nodes=8 tasks=64 threads=1 gpus=0"}) {
		t.Errorf("the further trials are %q", got)
	}
	w.types(studyOfMD+"--restart"+submitMD, "", 0, "(1 stopped)", "Result: 8xmain", "no trial is made on 2xmain and 3xmain", "time limit of 1h", "--trial-time")
}
