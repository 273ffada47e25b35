package cli

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
)

func TestMain(m *testing.M) {
	cmdutil.PricesAsOf = clitest.PricesAsOf
	testscript.Main(m, map[string]func(){"karasu": Main})
}

// TestScripts pins what users see: output, error lines and exit codes.
func TestScripts(t *testing.T) {
	t.Parallel()
	testscript.Run(t, scriptParams("testdata", "../../../.."))
}

// scriptParams runs the scripts of a folder with the samples of a source tree.
func scriptParams(dir, source string) testscript.Params {
	return testscript.Params{
		Dir:                 dir,
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		UpdateScripts:       os.Getenv("KARASU_UPDATE") != "", // what cmp compares with
		Setup: func(e *testscript.Env) error {
			e.Setenv("KARASU_HOME", e.WorkDir+"/k")
			e.Setenv("GOGC", clitest.CommandGOGC)
			e.Setenv("KARASU_DAEMON_TIMEOUT", clitest.DaemonTimeout)
			// The race detector would keep each of hundreds of commands for a second at its end.
			e.Setenv("GORACE", "atexit_sleep_ms=10 "+os.Getenv("GORACE"))
			root, err := filepath.Abs(source)
			e.Setenv("SAMPLE", filepath.Join(root, "scripts/sparklogs/sample"))
			e.Setenv("RECORDED", filepath.Join(root, "model/modeltest/testdata/spark"))
			e.Setenv("MONTH", filepath.Join(root, "scripts/sparklogs/simulated"))
			e.Setenv("TABLES", filepath.Join(root, "store/ingest/runtable/testdata/writers"))
			return err
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exit": exitCode, "ready": ready, "until": until, "capture": capture},
	}
}

// exitCode runs a command that must end with a code: exit 2 karasu ...
func exitCode(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exit CODE COMMAND ARGS")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	code := 0
	var exit *exec.ExitError
	if err := ts.Exec(args[1], args[2:]...); errors.As(err, &exit) {
		code = exit.ExitCode()
	} else if err != nil {
		ts.Fatalf("%v", err)
	}
	if code != want {
		ts.Fatalf("exit code %d, want %d", code, want)
	}
}

// capture sets a variable to what a group of an expression finds in the last output:
// capture NAME EXPRESSION
func capture(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: capture NAME EXPRESSION")
	}
	found := regexp.MustCompile(args[1]).FindStringSubmatch(ts.ReadFile("stdout"))
	if len(found) != 2 {
		ts.Fatalf("%q is not in the output", args[1])
	}
	ts.Setenv(args[0], found[1])
}

// until repeats a command until its output holds the last argument: until karasu status TEXT
func until(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: until COMMAND ARGS TEXT")
	}
	last := len(args) - 1
	came := clitest.Poll(func() bool {
		err := ts.Exec(args[0], args[1:last]...)
		return err == nil && strings.Contains(ts.ReadFile("stdout"), args[last])
	})
	if !came {
		ts.Fatalf("%q did not come", args[last])
	}
}

// ready waits until the daemon of KARASU_HOME takes connections.
func ready(ts *testscript.TestScript, _ bool, _ []string) {
	socket := filepath.Join(ts.Getenv("KARASU_HOME"), "karasu.sock")
	for deadline := time.Now().Add(clitest.Patience); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		if c, err := net.Dial("unix", socket); err == nil {
			ts.Check(c.Close())
			return
		}
	}
	ts.Fatalf("no daemon at %s", socket)
}
