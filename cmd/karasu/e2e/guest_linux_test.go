package e2e

import (
	"bufio"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// A job's own lines begin with "j". Each step ends before the next begins, so their order is fixed.
var guestSteps = []string{
	`seq -f 'j out %g' 20000`,
	`seq -f 'j error %g' 9000 >&2`,
	`for i in $(seq 150); do echo "j step $i"; echo "j warning $i" >&2; done`,
	`for i in 1 2 3 4 5 6 7 8; do (true &); done`,
	`( (sleep 0.1; echo 'j orphan') &) | cat`,
	`perl -e '$SIG{CHLD} = "IGNORE"; fork or exit for 1 .. 5; wait; print "j unwaited\n"'`,
	// A server holds both streams until the test has seen the job end.
	`(setsid sh -c 'read -r _ <release; echo "j server" >&2' &)`,
}

// watchesItsParent ends once the usual process has adopted it, which a trial's supervisor is not.
const watchesItsParent = `perl -e 'exit if fork; for (1 .. 400) { if (getppid == $ENV{ADOPTER}) { print "j adopted\n"; exit } select undef, undef, undef, 0.05 }' | cat`

const awaitsSignal = `trap 'echo "j signalled"; exit 7' TERM; touch ready; for i in $(seq 1200); do sleep 0.05; done`

// guest is a generated job, with the way in which its output is read.
type guest struct {
	script                               string
	hasOneLog, hasLateReader, closesPipe bool
}

func drawGuest(random *rand.Rand, isTrial bool) guest {
	g := guest{hasOneLog: random.IntN(2) == 0, hasLateReader: random.IntN(2) == 0}
	steps, endings := guestSteps, []string{`echo 60 >"${KARASU_RUNTIME_FILE:-/dev/null}"`}
	if !isTrial {
		steps, endings = append(slices.Clone(steps), watchesItsParent), []string{"true", "exit 3", "kill -KILL $$", awaitsSignal}
		g.closesPipe = random.IntN(5) == 0
	}
	for range 2 + random.IntN(4) {
		g.script += steps[random.IntN(len(steps))] + "\n"
	}
	if g.closesPipe {
		g.script, g.hasOneLog = "exec seq -f 'j out %g' 1000000", false
		return g
	}
	g.script += endings[random.IntN(len(endings))]
	return g
}

// visit is what the surroundings of a job have seen of it.
type visit struct {
	// output has the job's lines on each pipe, and others the rest.
	output   [2][]string
	others   string
	exitCode int
}

// run starts the job after some words. It fails unless the command ends while the job's servers still run.
func (g guest) run(t *testing.T, environment []string, prefix ...string) (v visit) {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, dir, "job.sh", g.script)
	if err := syscall.Mkfifo(filepath.Join(dir, "release"), 0o600); err != nil {
		t.Fatal(err)
	}
	release, err := os.OpenFile(filepath.Join(dir, "release"), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = release.Close() }()
	words := slices.Concat(prefix, []string{"sh", "job.sh", "{ranks}"})
	cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), environment...)

	var readers sync.WaitGroup
	var others safeBuffer
	var writers []*os.File
	for i := range v.output {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		writers = append(writers, w)
		readers.Go(func() { v.output[i] = g.read(r, i == 0 && g.closesPipe, &others) })
	}
	if cmd.Stdout, cmd.Stderr = writers[0], writers[1]; g.hasOneLog {
		cmd.Stderr = writers[0]
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = writers[0].Close(), writers[1].Close()
	v.exitCode = awaitGuest(t, cmd)
	_, _ = release.WriteString(strings.Repeat("\n", 10))
	readers.Wait()
	v.others = others.String()
	return v
}

func (g guest) read(pipe *os.File, closesEarly bool, others io.Writer) (own []string) {
	defer func() { _ = pipe.Close() }()
	_ = pipe.SetReadDeadline(time.Now().Add(2 * waitLimit))
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		if !strings.HasPrefix(lines.Text(), "j ") {
			_, _ = fmt.Fprintln(others, lines.Text())
			continue
		}
		if own = append(own, lines.Text()); len(own) == 1 && closesEarly {
			break
		} else if len(own) == 1 && g.hasLateReader {
			time.Sleep(time.Second) // as a pager does
		}
	}
	return own
}

// awaitGuest returns the exit code that a shell would see. It signals a job that asks for that.
func awaitGuest(t *testing.T, cmd *exec.Cmd) int {
	t.Helper()
	ended := make(chan struct{})
	go func() { _ = cmd.Wait(); close(ended) }()
	for limit := time.After(waitLimit); ; {
		select {
		case <-ended:
			if status, _ := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
				return 128 + int(status.Signal())
			}
			return cmd.ProcessState.ExitCode()
		case <-limit:
			t.Fatalf("%s does not end", cmd)
		case <-time.After(20 * time.Millisecond):
			if os.Remove(filepath.Join(cmd.Dir, "ready")) == nil {
				_ = cmd.Process.Signal(syscall.SIGTERM)
			}
		}
	}
}

func (v visit) compare(t *testing.T, alone visit, g guest) {
	t.Helper()
	for i, want := range alone.output {
		if got := v.output[i]; !slices.Equal(got, want) {
			t.Errorf("pipe %d has %d lines, and alone it has %d in this or another order: %+v\n%s", i, len(got), len(want), g, v.others)
		}
	}
	if v.exitCode != alone.exitCode {
		t.Errorf("the exit code is %d, and alone it is %d: %+v\n%s", v.exitCode, alone.exitCode, g, v.others)
	}
}

// hostOfGuests returns a home with a daemon, and the variables that its guests need.
func hostOfGuests(t *testing.T) (*organisation, []string) {
	t.Helper()
	o := newHome(t, "acme")
	o.must("init", "--org", "acme", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	o.start()
	adopter, err := exec.Command("perl", "-e", `$parent = $$; exit if fork; for (1 .. 400) { last if getppid != $parent; select undef, undef, undef, 0.05 } print getppid`).Output()
	if err != nil {
		t.Fatal("needs perl: ", err)
	}
	return o, []string{"KARASU_HOME=" + o.home, "ADOPTER=" + string(adopter)}
}

func TestAJobRunsUnderKarasuAsItDoesAlone(t *testing.T) {
	t.Parallel()
	o, environment := hostOfGuests(t)
	for seed := range uint64(32) {
		isTrial := seed%8 >= 5
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			g, wrapper := drawGuest(rand.New(rand.NewPCG(seed, 162)), isTrial), "run --baseline 1xrank"
			if isTrial {
				wrapper = "search run --objective runtime --nodes 1"
			}
			words := strings.Fields(fmt.Sprintf("%s %s --job guest-%d --no-detached --", o.program, wrapper, seed))
			g.run(t, environment, words...).compare(t, g.run(t, environment), g)
		})
	}
}

func TestALateReaderHidesNoCrashOfATrial(t *testing.T) {
	t.Parallel()
	o, environment := hostOfGuests(t)
	g := guest{hasLateReader: true, script: `seq -f 'j error %g' 9000 >&2; echo 'Aborted (core dumped)' >&2; echo 60 >"$KARASU_RUNTIME_FILE"`}
	v := g.run(t, environment, strings.Fields(o.program+" search run --job late --objective runtime --nodes 1 --")...)
	if !strings.Contains(v.others, "the job succeeded, but printed: Aborted (core dumped)") {
		t.Errorf("the crash was missed:\n%s", v.others)
	}
}

func TestCtrlCEndsAScriptAroundKarasu(t *testing.T) {
	t.Parallel()
	o, environment := hostOfGuests(t)
	// As a terminal does, the job interrupts its whole process group. It has no line that names its interpreter.
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "job"), []byte("echo started; kill -INT 0; sleep 5"), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("env", "--default-signal=INT", "bash", "-c", `"$0" run --job loop --baseline 1xrank -- ./job {ranks}; echo went on`, o.program)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = dir, append(os.Environ(), environment...), &syscall.SysProcAttr{Setsid: true}
	if out, _ := cmd.Output(); string(out) != "started\n" {
		t.Errorf("the script has printed %q", out)
	}
}

func TestOrphansNeverExhaustAJobsProcesses(t *testing.T) {
	t.Parallel()
	// It leaves 2,500 orphans in five seconds.
	const job = `for $step (1 .. 25) {
		if (!fork) { for (1 .. 100) { $pid = fork; POSIX::_exit(!defined $pid) if !$pid } POSIX::_exit(0) }
		wait; die "cannot fork in step $step" if $?; select undef, undef, undef, 0.2 }`
	for i, firstProcess := range []string{"a shell", "karasu"} {
		t.Run(firstProcess, func(t *testing.T) {
			t.Parallel()
			o, user := newHome(t, "acme"), 61234+i
			// The limit does not bind root, and the capability opens the test's folders to another user.
			o.inside = strings.Fields(fmt.Sprintf("unshare --net --pid --fork --kill-child --mount-proc prlimit --nproc=1024 "+
				"setpriv --reuid %d --regid %[1]d --clear-groups --inh-caps +dac_override --ambient-caps +dac_override", user))
			if err := exec.Command(o.inside[0], append(o.inside[1:], "perl", "-MPOSIX", "-e", "")...).Run(); err != nil {
				withoutNamespaces(t, "needs root, util-linux and perl: %v", err)
			}
			if firstProcess == "a shell" {
				o.inside = append(o.inside, "bash", "-c", `"$@"; exit $?`, "-")
			}
			o.must("init", "--org", "acme", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
			o.must("run", "--job", "forks", "--baseline", "1xrank", "--no-detached", "--", "perl", "-MPOSIX", "-e", job, "{ranks}")
		})
	}
}
