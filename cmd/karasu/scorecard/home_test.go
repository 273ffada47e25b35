package scorecard

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
)

// product is a binary under test.
type product struct {
	path string
	// today is the date that the binary sees. Only one with the test clock can have another than the real date.
	today time.Time
}

// home is a new home with a running daemon. Its commands run one after another, so that their answers repeat.
type home struct {
	product
	t   *testing.T
	dir string
	env []string
	// stop ends the daemon, and deletes the home. Further calls do nothing.
	stop func()
}

func (p product) newHome(t *testing.T, organisation string) *home {
	t.Helper()
	dir, err := os.MkdirTemp("", "scorecard-") // the name of a test is too long for a socket's path
	if err != nil {
		t.Fatal(err)
	}
	h := &home{product: p, t: t, dir: dir, env: []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "KARASU_HOME=" + filepath.Join(dir, "home"), "TZ=UTC",
		fmt.Sprint("KARASU_TEST_CLOCK_SHIFT=", int64(time.Until(p.today).Seconds())),
		"KARASU_DAEMON_TIMEOUT=" + clitest.DaemonTimeout,
		"GOGC=" + clitest.CommandGOGC,
	}}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	h.must("init", "--org", organisation, "--local", "--listen", "/ip4/127.0.0.1/tcp/0")

	var log clitest.Growing
	daemon := exec.Command(p.path, "daemon")
	daemon.Env, daemon.Stderr = h.env, &log
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	h.stop = sync.OnceFunc(func() {
		if _, _, code := h.run("status"); code != 0 { // its death would pass for missing answers
			t.Errorf("the daemon has died:\n%s", &log)
		}
		_ = daemon.Process.Kill()
		_ = daemon.Wait()
		_ = os.RemoveAll(dir)
	})
	t.Cleanup(h.stop)
	h.must("status", "--wait", clitest.Patience.String())
	return h
}

func (h *home) command(args ...string) *exec.Cmd {
	cmd := exec.Command(h.path, args...)
	// A short command needs far less CPU time with one thread and no garbage collection.
	cmd.Dir, cmd.Env = h.dir, append(slices.Clone(h.env), "GOMAXPROCS=1", "GOGC=off")
	return cmd
}

func (h *home) run(args ...string) (stdout, stderr string, code int) {
	h.t.Helper()
	var out, errs bytes.Buffer
	cmd := h.command(args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	code = h.exitCode(cmd, cmd.Run(), &errs)
	return out.String(), errs.String(), code
}

// exitCode ends the test unless a command has ended in an orderly way, so that no crash counts as a missing answer.
func (h *home) exitCode(cmd *exec.Cmd, err error, output fmt.Stringer) int {
	h.t.Helper()
	if *showsCommands {
		h.t.Logf("%s\n%s", cmd, output)
	}
	exit, hasEnded := errors.AsType[*exec.ExitError](err)
	if err == nil {
		return 0
	}
	if !hasEnded || !exit.Exited() || strings.Contains(output.String(), "\ngoroutine ") {
		h.t.Fatalf("%s: %v\n%s", cmd, err, output)
	}
	return exit.ExitCode()
}

func (h *home) must(args ...string) {
	h.t.Helper()
	if _, stderr, code := h.run(args...); code != 0 {
		h.t.Fatalf("karasu %s: exit code %d\n%s", strings.Join(args, " "), code, stderr)
	}
}

// write creates a file in the commands' folder, and returns its name.
func (h *home) write(name, text string) string {
	h.t.Helper()
	if err := os.WriteFile(filepath.Join(h.dir, name), []byte(text), 0o600); err != nil {
		h.t.Fatal(err)
	}
	return name
}

// configuration is a size as Karasu spells it. It is zero if a command has named none.
type configuration struct {
	MachineType string `json:"machine_type"`
	ScaleOut    int    `json:"scale_out"`
}

// advised returns the answer of karasu recommend.
func (h *home) advised(job string, flags []string) configuration {
	h.t.Helper()
	stdout, _, code := h.run(slices.Concat([]string{"recommend", "--job", job, "--json"}, flags)...)
	var advice struct {
		Answer struct {
			Prediction struct{ Configuration configuration }
		}
	}
	if err := json.Unmarshal([]byte(stdout), &advice); err != nil && code == 0 {
		h.t.Fatalf("%v:\n%s", err, stdout)
	}
	return advice.Answer.Prediction.Configuration
}

// variables are those that a job's script gets. Each is empty if it is not set.
type variables map[string]string

var assignment = regexp.MustCompile(`\bKARASU_(\w+)=(\S+)`)

func (h *home) variables(args ...string) variables {
	h.t.Helper()
	stdout, _, _ := h.run(args...)
	set := variables{}
	for _, match := range assignment.FindAllStringSubmatch(stdout, -1) {
		set[match[1]] = match[2]
	}
	return set
}

func (v variables) number(name string) int {
	n, _ := strconv.Atoi(v[name]) // a missing one is 0
	return n
}

func (v variables) configuration() configuration {
	return configuration{v["MACHINE_TYPE"], v.number("NODES")}
}

// formatted returns what karasu recommend --format prints.
func (h *home) formatted(job string, flags []string) variables {
	h.t.Helper()
	return h.variables(slices.Concat([]string{"recommend", "--job", job, "--format", "env"}, flags)...)
}

// started returns what karasu run would give a command.
func (h *home) started(job string, flags []string, command ...string) variables {
	h.t.Helper()
	return h.variables(slices.Concat([]string{"run", "--job", job, "--dry-run"}, flags, []string{"--"}, command)...)
}

// nodeCPUs is the width of the nodes of [home.addPartition].
const nodeCPUs = 64

// addPartition defines the machine type batch of the infrastructure slurm, which has no price.
func (h *home) addPartition() {
	h.t.Helper()
	h.must("catalog", "add", "batch", "--infrastructure", "slurm", "--vcpus", fmt.Sprint(nodeCPUs), "--memory", "256GiB")
}
