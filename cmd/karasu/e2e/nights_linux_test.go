package e2e

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var (
	nightLives = flag.Uint64("night-lives", uint64(len(pasts)), "number of generated lives with rejections and failures")
	nightSeed  = flag.Uint64("night-seed", 0, "seed of the first such life")
)

// ruledSbatch applies the file rule, which has an arithmetic condition and then a message. If the file unconfirmed
// exists, it loses the answer to a job of fewer than 8 nodes, and leaves that job's line for squeue there.
const ruledSbatch = `#!/bin/bash
here=${0%/*} options=" $(sed -n 's/^#SBATCH //p' md.sh) $* "
[[ $options =~ .*--nodes[=\ ]([0-9]+) ]] && nodes=${BASH_REMATCH[1]}
[[ $options =~ .*--time[=\ ]([0-9]+) ]] && minutes=${BASH_REMATCH[1]}
{ read -r condition; read -r message; } <"$here/rule"
if (($condition)); then echo "$nodes" >>rejected; echo "sbatch: error: $message" >&2; exit 1; fi
[[ -e $here/unconfirmed ]] && ((nodes < 8)) || exec bash "$here/accept" "$@"
bash "$here/accept" "$@" >/dev/null
echo "$(cut -d' ' -f6 /proc/$$/stat)|$(date +%FT%T)|7|RUNNING|n1|" >"$here/unconfirmed"
echo "sbatch: error: $message" >&2; exit 1
`

// nightlyScript is efficient on 4 of its 8 nodes. It logs each start, and fails on fewer nodes than the file needs has.
const nightlyScript = `#SBATCH --nodes=8 --ntasks-per-node=8 --time=200
echo "$SLURM_NNODES" >>started
if ((SLURM_NNODES < $(cat needs))); then echo 600 $(cat failure) >$ELAPSED; else echo $((1100 + 8900 / SLURM_NNODES)) >$ELAPSED; echo "$SLURM_NNODES" >>finished; fi`

// siteRules all allow the script as it is written.
var siteRules = []string{"0", "nodes < 8", "nodes < 6", "minutes > 200", "nodes < 8 && minutes > 200", "nodes % 8 && RANDOM % 2"}

var siteMessages = []string{
	"Unspecified error", "Requested time limit is invalid (missing or exceeds some limit)", "Invalid qos specification",
	"Node count specification invalid", "Access/permission denied", "QOSMaxSubmitJobPerUserLimit", "Socket timed out on send/recv operation",
	"Unexpected missing socket error", "Bitte mindestens acht Knoten beantragen", "",
}

// nightlyJob runs every night on a stand-in for a cluster with rules of its own.
type nightlyJob struct {
	*workplace
	command string
	// rerun is true if its owner passes --rerun.
	rerun bool
}

func newNightlyJob(t *testing.T) *nightlyJob {
	t.Parallel()
	j := &nightlyJob{workplace: newWorkplace(t, newLocalHome(t, "uni", ""), nightlyScript), command: submitMD}
	sbatch, err := os.ReadFile("testdata/sbatch.sh")
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, j.slurm, "accept", string(sbatch))
	writeFile(t, j.slurm, "sbatch", ruledSbatch)
	writeFile(t, j.slurm, "squeue", `#!/bin/sh
case "$*" in
*--me*AllocSID*) test ! -e "${0%/*}/silent" && { cat "${0%/*}/unconfirmed" 2>/dev/null; true; };;
*--job*) echo "$(cut -d'|' -f"1-$(echo "$*" | grep -o ':|' | wc -l)" "${0%/*}/state")|";;
esac`)
	writeFile(t, j.slurm, "scontrol", "#!/bin/sh\necho 'ClusterName = centre'")
	j.rejects("0", "")
	j.needs(1, "FAILED")
	return j
}

func (j *nightlyJob) rejects(condition, message string) {
	writeFile(j.t, j.slurm, "rule", condition+"\nBatch job submission failed: "+message+"\n")
}

func (j *nightlyJob) needs(nodes int, state string) {
	writeFile(j.t, j.folder, "needs", strconv.Itoa(nodes))
	writeFile(j.t, j.folder, "failure", state)
}

// night has the nodes of the requests that were rejected, of the jobs that started, and of those that finished their work.
type night struct {
	rejected, started, finished []string
	notes                       string
	code                        int
}

func (j *nightlyJob) night() (n night) {
	logs := map[string]*[]string{"rejected": &n.rejected, "started": &n.started, "finished": &n.finished}
	for name := range logs {
		writeFile(j.t, j.folder, name, "")
	}
	line := "run --job md"
	if j.rerun {
		line += " --rerun"
	}
	_, n.notes, n.code = j.run(strings.Fields(line + j.command)...)
	for name, nodes := range logs {
		text, _ := os.ReadFile(filepath.Join(j.folder, name)) // it was just written
		*nodes = strings.Fields(string(text))
	}
	return n
}

func (j *nightlyJob) has(rejected, started string, code int) night {
	j.t.Helper()
	n := j.night()
	if strings.Join(n.rejected, " ") != rejected || strings.Join(n.started, " ") != started || n.code != code {
		j.t.Fatalf("want the rejections %q, the jobs %q and exit code %d, got %+v", rejected, started, code, n)
	}
	return n
}

func (j *nightlyJob) study() { j.types(studyOfMD+"--nodes 2,4,8"+j.command, "", 0, "Result: 4x") }

// pasts are the ways in which a job gets a smaller size than its own.
var pasts = []struct {
	name string
	live func(*nightlyJob)
}{
	{"searched", (*nightlyJob).study},
	{"tuned", func(j *nightlyJob) { j.has("", "8", 0) }},
	{"edited", func(j *nightlyJob) {
		j.study()
		writeFile(j.t, j.folder, "md.sh", "#!/bin/bash\n"+nightlyScript+"\necho row >>table\n")
	}},
	{"rerun", func(j *nightlyJob) {
		j.rerun = true
		j.study()
	}},
	{"pinned", func(j *nightlyJob) {
		j.study()
		j.has("", "4", 0)
		j.line("tune pin --job md --nodes 3")
	}},
}

// TestLivesWithRejectionsAndFailures checks these laws for a job that always works as it is written:
//
//  1. No night is lost to a rejection, whatever its rule and its message.
//  2. No night is lost to a failure with --rerun.
//  3. No other job starts twice in a night, not even if sbatch has lost Slurm's answer. None does its work twice.
//  4. The exit code is 0 exactly if the work was done.
func TestLivesWithRejectionsAndFailures(t *testing.T) {
	t.Parallel()
	for seed := *nightSeed; seed < *nightSeed+*nightLives; seed++ {
		past := pasts[seed%uint64(len(pasts))]
		t.Run(fmt.Sprint(seed, "-", past.name), func(t *testing.T) {
			j, random := newNightlyJob(t), rand.New(rand.NewPCG(seed, 142))
			past.live(j)
			hazards := 0
			for _, hazard := range random.Perm(6) {
				rule, needs := "0", 1
				switch hazard {
				case 0, 1:
					rule = siteRules[1+random.IntN(len(siteRules)-1)]
				case 2:
					writeFile(t, j.slurm, "unconfirmed", "")
				case 3:
					rule, needs = siteRules[random.IntN(len(siteRules))], 1+random.IntN(8)
				case 4:
					needs = 8
				}
				message := siteMessages[random.IntN(len(siteMessages))]
				j.rejects(rule, message)
				j.needs(needs, []string{"FAILED", "OUT_OF_MEMORY", "TIMEOUT"}[random.IntN(3)])
				n := j.night()
				t.Logf("rule %q, message %q, needs %d: rejected %s, started %s", rule, message, needs, n.rejected, n.started)

				mostStarts, isLost := 1, len(n.finished) == 0
				if j.rerun {
					mostStarts = 2
				}
				if len(n.started) == 0 || len(n.started) > mostStarts || len(n.finished) > 1 || isLost && mostStarts > 1 || isLost != (n.code != 0) {
					t.Fatalf("%+v", n)
				}
				hazards += len(n.rejected) + len(n.started) - len(n.finished)
				_ = os.Remove(filepath.Join(j.slurm, "unconfirmed")) // it is mostly missing
				// Otherwise the job would soon have nothing but its own size.
				if random.IntN(3) > 0 && past.name != "pinned" {
					j.line("tune resume --job md")
				}
			}
			if hazards == 0 {
				t.Error("nothing has gone wrong in this life")
			}
		})
	}
}

func TestARejectionIsHeldAgainstASizeOnlyIfTheOwnOneIsAccepted(t *testing.T) {
	j := newNightlyJob(t)
	j.study()
	j.rejects("1", "Unspecified error")
	j.has("4 8", "", 1)
	j.rejects("nodes < 8", "Unable to contact slurm controller (connect failure)")
	j.has("4", "8", 0)

	// Only the queue can show that no job exists.
	writeFile(t, j.slurm, "silent", "")
	j.rejects("nodes < 8", "Unspecified error")
	j.has("4", "", 1)
	_ = os.Remove(filepath.Join(j.slurm, "silent")) // the next night would show an error

	j.has("4", "8", 0)
	if n := j.has("", "8", 0); !strings.Contains(n.notes, "refused by Slurm") {
		t.Errorf("the reason is missing:\n%s", n.notes)
	}
	j.types(optionsOfMD, "", 0, "--nodes=8")
	j.rejects("0", "")
	j.line("tune resume --job md")
	j.has("", "4", 0)
	j.stop()
	j.rejects("nodes < 8", "Unspecified error")
	j.has("4", "8", 0)
}

func TestAFailedFirstNightNamesRerunAndTheNextHasTheOwnSize(t *testing.T) {
	j := newNightlyJob(t)
	j.study()
	j.needs(8, "FAILED")
	if n := j.has("", "4", 1); !strings.Contains(n.notes, "add --rerun") {
		t.Errorf("the flag is not named:\n%s", n.notes)
	}
	j.has("", "8", 0)

	// No other size would help a job that fails on its own.
	j.needs(9, "FAILED")
	if n := j.has("", "8", 1); strings.Contains(n.notes, "--rerun") {
		t.Errorf("the flag is named:\n%s", n.notes)
	}
}

// Each of these searches shows nothing of what the job does in production, where it sends invoices and then fails.
func TestAJobSendsItsInvoicesOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ send, searchIn string }{
		"trial-variable": {send: `[ -n "$KARASU_TRIAL" ] || echo invoice >>sent`},
		"dry-run":        {send: `[ -e dry-run ] || echo invoice >>sent`},
		"staging":        {send: `echo invoice >>sent`, searchIn: "staging"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkplace(t, newLocalHome(t, "uni", ""), `echo $((60 + 3600 / $1)) >"$KARASU_RUNTIME_FILE"; cd "$(cat folder)"
`+c.send+"\n[ ! -e archive-down ] || exit 23")
			production, staging := t.TempDir(), t.TempDir()
			dryRun := writeFile(t, production, "dry-run", "")
			writeFile(t, w.folder, "folder", map[string]string{"": production, "staging": staging}[c.searchIn])
			const command = " -- bash md.sh {nodes}"
			w.types("search run --job md --infrastructure aws-ec2 --framework mpi --algorithm billing --machine-types c5.xlarge "+
				"--nodes 2,4,8,16 --baseline 16xc5.xlarge --target 20m"+command, "", 0, "Result: 4x")
			if err := os.Rename(dryRun, filepath.Join(production, "archive-down")); err != nil {
				t.Fatal(err)
			}
			writeFile(t, w.folder, "folder", production)
			_, notes, code := w.run(strings.Fields("run --job md --no-detached" + command)...)
			if sent, err := os.ReadFile(filepath.Join(production, "sent")); string(sent) != "invoice\n" || code != 23 || !strings.Contains(notes, "--rerun") {
				t.Errorf("the job has sent %q (%v), and exits with %d:\n%s", sent, err, code, notes)
			}
		})
	}
}

func TestAProvenResultIsGivenUpAfterTwoRepeatedNights(t *testing.T) {
	j := newNightlyJob(t)
	j.rerun = true
	j.study()
	j.has("", "4", 0)
	j.line("tune pause --job md")
	j.needs(8, "FAILED")
	j.has("", "4 8", 0)
	j.has("", "4 8", 0)
	j.has("", "8", 0)
}

func TestASearchedCommandWithAPlaceholderIsRepeatedOnItsBaseline(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), `test ! -e heavy -o $1 -ge 8 || exit 137; echo $((300 + 1200 / $1)) >$KARASU_RUNTIME_FILE`)
	const command = " -- bash md.sh {ranks}"
	w.line("search run --job md --efficiency 70% --nodes 1,2,4,8 --baseline 8xrank" + command)
	writeFile(t, w.folder, "heavy", "")
	w.types("run --job md --rerun --no-detached"+command, "piped", 137, "is not repeated")
	w.line("tune resume --job md")
	if out, notes, code := w.run(strings.Fields("run --job md --rerun --no-detached" + command)...); code != 0 || !strings.Contains(notes, "running it again") {
		t.Errorf("exit code %d:\n%s%s", code, out, notes)
	}
}

var timeOption = regexp.MustCompile(`--time[= ](\d+)`)

// minutesIn returns the value of the option --time, or 0.
func minutesIn(options string) (minutes int) {
	if m := timeOption.FindStringSubmatch(options); m != nil {
		minutes, _ = strconv.Atoi(m[1])
	}
	return minutes
}

func TestATunedJobKeepsItsSpareTimeOnASlowerSize(t *testing.T) {
	j := newNightlyJob(t)
	for range 3 {
		j.night()
		if command := j.line("run --job md --dry-run" + submitMD); !strings.Contains(command, "KARASU_NODES=8") {
			if minutes := minutesIn(command); minutes <= 200 || minutes > 400 {
				t.Errorf("the script has 200 minutes, and a slower size gets: %s", command)
			}
			return
		}
	}
	t.Error("the job has made no trial")
}

func TestOnlyTheLimitOfARecurringJobIsRaisedAfterAnImport(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "")
	w.line("catalog slurm --infrastructure uni")
	for name, c := range map[string]struct {
		limit        string
		nights, want int
	}{
		"tight":     {"03:00:00", 4, 247},
		"ample":     {"1-00:00:00", 4, 0},
		"unlimited": {"UNLIMITED", 4, 0},
		"benchmark": {"03:00:00", 1, 0}, // its production script may have any limit
	} {
		dump := "JobID|JobName|Partition|State|Start|Elapsed|Timelimit|NNodes|NCPUS\n"
		rows := []string{"11:06:40|1-00:00:00|1|8", "05:50:00|1-00:00:00|2|16", "03:36:40|1-00:00:00|4|32"}
		for range c.nights {
			rows = append(rows, "02:38:20|"+c.limit+"|8|64")
		}
		for i, row := range rows {
			dump += fmt.Sprintf("%d|%s|main|COMPLETED|2026-12-%02dT01:00:00|%s\n", 100*len(name+c.limit)+i, name, 1+i, row)
		}
		writeFile(t, w.folder, "dump.csv", dump)
		if out := w.types("import csv dump.csv --infrastructure uni --framework mpi --algorithm "+name, "", 0); strings.Contains(out, "Timelimit") {
			t.Errorf("the column is not used:\n%s", out)
		}
		options := w.line("recommend --efficiency 70% --format sbatch --job " + name)
		if minutes := minutesIn(options); !strings.Contains(options, "--nodes=4") || minutes < c.want*9/10 || minutes > c.want*11/10 {
			t.Errorf("%s: got %s, want about %d minutes", name, options, c.want)
		}
	}
}

func TestASlowerModelOfGPUGetsALongerLimit(t *testing.T) {
	t.Parallel()
	j := &billedJob{unit: "gpu", gib: 4, inputMB: 2000, partitions: []billedPartition{
		{name: "ampere", model: "a100", speed: 400, cpu: 1, gpu: 70}, {name: "volta", model: "v100", speed: 200, cpu: 1, gpu: 10},
	}}
	j.install(t, newLocalHome(t, "uni", ""))
	j.search("")
	for _, command := range []string{"run --job md --dry-run" + submitMD, optionsOfMD} {
		if got := j.line(command); !strings.Contains(got, "volta") || minutesIn(got) < 1100 || minutesIn(got) > 1300 {
			t.Errorf("the script has 600 minutes, and a model that is half as fast gets: %s", got)
		}
	}
}
