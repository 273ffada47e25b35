package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
)

// skyUser launches jobs with the example script, and the stand-in for SkyPilot in testdata/sky.
type skyUser struct {
	*organisation
	dir string
}

func newSkyUser(t *testing.T, settings map[string]string) skyUser {
	u := skyUser{startLocal(t), t.TempDir()}
	for name, text := range settings {
		writeFile(t, u.dir, name, text)
	}
	t.Cleanup(func() { _ = os.Remove(filepath.Join(u.dir, "server")) }) // which ends it
	return u
}

// begin starts Karasu with the words of a line, followed by the script.
func (u skyUser) begin(line string) *background {
	u.t.Helper()
	script := []string{"--", manualRoot + "/scripts/examples/launch-sky", "aws/us-east-1", "{machine_type}", "{nodes}", "train.yaml"}
	return u.start(append(strings.Fields(line), script...))
}

// start starts Karasu with some arguments.
func (u skyUser) start(arguments []string) *background {
	u.t.Helper()
	standIn, _ := filepath.Abs("testdata/sky")
	b := &background{u.t, exec.Command(u.program, arguments...), new(safeBuffer)}
	b.cmd.Env = append(os.Environ(), "KARASU_HOME="+u.home, "SKY="+u.dir, "PATH="+standIn+":"+os.Getenv("PATH"))
	b.cmd.Stdout, b.cmd.Stderr, b.cmd.WaitDelay = b.output, b.output, time.Second // a supervisor may keep the streams
	if err := b.cmd.Start(); err != nil {
		u.t.Fatal(err)
	}
	u.t.Cleanup(func() { _ = b.cmd.Process.Kill() })
	return b
}

func (u skyUser) search(flags string) *background {
	return u.begin("search run --job bert --infrastructure aws-ec2 --framework pytorch --algorithm bert --nodes 1 " +
		"--machine-types g5.xlarge,g6e.xlarge --stoppable " + flags)
}

func (u skyUser) count(folder string) int {
	entries, _ := os.ReadDir(filepath.Join(u.dir, folder)) // it is missing before the first call
	return len(entries)
}

// hasRented checks the number of machines that have not been given back, and that there ever was one.
func (u skyUser) hasRented(want int, output string) {
	u.t.Helper()
	_, neverLaunched := os.Stat(filepath.Join(u.dir, "launched"))
	if got, warns := u.count("cloud"), strings.Contains(output, "may still be rented"); got != want || warns != (want > 0) || neverLaunched != nil {
		u.t.Errorf("%d machines are rented, want %d (%v):\n%s", got, want, neverLaunched, output)
	}
}

func TestLauncherGivesItsMachinesBack(t *testing.T) {
	const started = "the job has started"
	t.Parallel()
	t.Run("result", func(t *testing.T) {
		u := newSkyUser(t, nil)
		u.hasRented(0, u.search("").ends(0, "Result: 1xg6e.xlarge"))
		u.hasRented(0, u.begin("run --job bert --no-detached").ends(0, "run succeeded"))
	})
	t.Run("refusal", func(t *testing.T) {
		u := newSkyUser(t, map[string]string{"full": "g6e.*"})
		u.hasRented(0, u.search("").ends(0, "Result: 1xg5.xlarge", "The trials could not get g6e.xlarge"))
	})
	t.Run("interrupt", func(t *testing.T) {
		u := newSkyUser(t, map[string]string{"endless": "*"})
		u.hasRented(0, u.search("").awaits(started).signal(syscall.SIGINT).ends(130))
	})
	t.Run("interrupt before the machine exists", func(t *testing.T) {
		u := newSkyUser(t, map[string]string{"slow": "*"})
		output := u.search("").awaits("the launch has begun").signal(syscall.SIGINT).ends(130)
		time.Sleep(3 * time.Second) // a launch that has survived would rent it by now
		u.hasRented(0, output)
	})
	t.Run("stopped trial", func(t *testing.T) {
		u := newSkyUser(t, map[string]string{"endless": "*"})
		search := u.search("--objective runtime --target 5s --max-runs 1")
		u.hasRented(0, search.ends(1, "1 stopped"))
	})
	t.Run("failed teardown", func(t *testing.T) {
		u := newSkyUser(t, map[string]string{"unreachable": ""})
		u.hasRented(1, u.search("--min-runs 2").ends(1, "has ended the search", "repeat: sky down karasu-"))
	})
	t.Run("killed search", func(t *testing.T) {
		u := newSkyUser(t, map[string]string{"endless": "*"})
		u.search("").awaits(started).signal(syscall.SIGKILL).ends(-1)
		u.hasRented(0, u.search("").awaits("which is still running").signal(syscall.SIGTERM).ends(143))
	})
	t.Run("killed teardown", func(t *testing.T) {
		u := newSkyUser(t, map[string]string{"endless": "*", "stuck": ""})
		search := u.search("").awaits(started).signal(syscall.SIGINT)
		if !clitest.Poll(func() bool { return u.count("requests") > 0 }) {
			t.Fatalf("no teardown has begun:\n%s", search.output)
		}
		u.hasRented(1, search.signal(syscall.SIGINT).ends(130, "killed before it had finished cleaning up"))
		for _, name := range []string{"endless", "stuck", "server"} {
			if err := os.RemoveAll(filepath.Join(u.dir, name)); err != nil {
				t.Fatal(err)
			}
		}
		u.search("").ends(0, "Result: ", "Warning: the command had to be killed on 1xg")
	})
}

func TestSkyHandsItsJobToAService(t *testing.T) {
	user := person{organisation: startLocal(t)}
	sky := writeFile(t, t.TempDir(), "sky", "#!/bin/sh\necho 600 >\"$KARASU_RUNTIME_FILE\"\n")
	if err := os.Chmod(sky, 0o700); err != nil {
		t.Fatal(err)
	}
	const search = "search run --job bert --infrastructure aws-ec2 --framework pytorch --algorithm bert --nodes 1 --machine-types g5.xlarge "
	user.types(search+"-- "+sky+" launch -d --instance-type {machine_type}", "", 2, "make it wait")
	user.types(search+"--stoppable -- "+sky+" launch --instance-type {machine_type}", "", 2, "the job continues when sky is ended")
	user.types(search+"-- "+sky+" launch --instance-type {machine_type}", "", 0, "Result: 1xg5.xlarge")
}
