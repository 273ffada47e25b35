package e2e

import (
	"bufio"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// wrap returns the arguments that run a command as the job "render".
func wrap(command ...string) []string {
	return append(strings.Fields("run --job render --target 1h --baseline 16xm5.xlarge --no-detached --"), command...)
}

// heldJob is a wrapped job that runs until its input is closed.
type heldJob struct {
	*exec.Cmd
	input  io.Closer
	output *bufio.Reader
	nodes  string
}

func (o *organisation) hold() *heldJob {
	o.t.Helper()
	cmd := exec.CommandContext(o.t.Context(), o.program, wrap("sh", "-c", "echo {nodes}; read line; echo done")...)
	cmd.Env = append(os.Environ(), "KARASU_HOME="+o.home)
	input, err1 := cmd.StdinPipe()
	output, err2 := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil || err1 != nil || err2 != nil {
		o.t.Fatal(err, err1, err2)
	}
	j := &heldJob{Cmd: cmd, input: input, output: bufio.NewReader(output)}
	j.nodes, _ = j.output.ReadString('\n')
	return j
}

// end lets the job finish, which it must, and returns the wrapper's exit code.
func (j *heldJob) end(t *testing.T) int {
	t.Helper()
	_ = j.input.Close()
	if rest, err := io.ReadAll(j.output); string(rest) != "done\n" {
		t.Fatalf("the job did not finish: %q, %v", rest, err)
	}
	_ = j.Wait()
	return j.ProcessState.ExitCode()
}

func TestRunSurvivesFailuresOfKarasu(t *testing.T) {
	t.Parallel()
	o := newHome(t, "acme")
	o.must("init", "--org", "acme", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	history := ""
	expect := func(more string, stored int) {
		t.Helper()
		history += " " + more
		o.eventually("the history is"+history, func() bool {
			out, _, _ := o.run("tune", "status", "--job", "render", "--json")
			got := ""
			for _, part := range strings.Split(out, `"RUN_RESULT_`)[1:] {
				result, _, _ := strings.Cut(part, `"`)
				got += " " + result
			}
			return got == history
		})
		if s := o.status(); s.Runs != stored || s.OwnRecords != 0 {
			t.Fatalf("after%s: %+v, want %d stored runs and none published", history, s, stored)
		}
	}

	t.Log("daemon down; arguments and streams pass through")
	args := []string{"two words", `"double" 'single'`, "", "$HOME;*", "a,b\\", "--", "--job", "-1", "line\nbreak"}
	out, errs, code := o.runInput("in", wrap(append([]string{"sh", "-c", `cat; printf '|%s' "$KARASU_NODES" "$@"; echo err >&2`, "sh"}, args...)...)...)
	if out != "in|16|"+strings.Join(args, "|") || !strings.Contains(errs, "\nerr\n") || code != 0 {
		t.Fatalf("exit %d, output %q\n%s", code, out, errs)
	}
	o.start()
	expect("SUCCEEDED", 1)

	t.Log("two runs at once make one trial")
	first, second := o.hold(), o.hold()
	if first.nodes == "16\n" || second.nodes != "16\n" || second.end(t)+first.end(t) != 0 {
		t.Fatalf("sizes %q and %q", first.nodes, second.nodes)
	}
	expect("SUCCEEDED SUCCEEDED", 3)

	t.Log("daemon killed mid-run; the next run uses the last good size")
	o.must("tune", "pin", "--job", "render", "--nodes", "5")
	j := o.hold()
	o.kill()
	if code, next := j.end(t), o.must(wrap("echo", "{nodes}")...); code != 0 || next != "5\n" {
		t.Fatalf("exit %d, then size %q", code, next)
	}
	o.start()
	expect("SUCCEEDED SUCCEEDED", 5)

	t.Log("wrapper killed; the job continues")
	j = o.hold()
	_ = j.Process.Kill()
	j.end(t)
	expect("UNKNOWN", 5)

	t.Log("signals and exit codes pass through")
	j = o.hold()
	_ = j.Process.Signal(syscall.SIGTERM)
	_ = j.Wait()
	_, _, missing := o.run(wrap("./no-such-program")...)
	out, _, code = o.run(wrap("sh", "-c", "echo once; exit 42")...)
	if j.ProcessState.ExitCode() != 128+15 || missing != 127 || code != 42 || out != "once\n" {
		t.Fatalf("exit codes %d, %d and %d, output %q", j.ProcessState.ExitCode(), missing, code, out)
	}
	expect("CANCELLED EXCUSED FAILED", 6)

	t.Log("a daemon that hangs does not hold the job")
	_ = o.cmd.Process.Signal(syscall.SIGSTOP)
	o.must(strings.Fields("run --job render --baseline 16xm5.xlarge --no-detached --daemon-timeout 100ms -- true")...)
	_ = o.cmd.Process.Signal(syscall.SIGCONT)
	expect("SUCCEEDED", 7)
	o.stop()
	o.must("fsck")
}

// BenchmarkRun measures karasu run around a command that does nothing.
func BenchmarkRun(b *testing.B) {
	home := filepath.Join(b.TempDir(), "h")
	karasu := func(args ...string) *exec.Cmd {
		return exec.CommandContext(b.Context(), binary, append([]string{"--home", home}, args...)...)
	}
	daemon := karasu("daemon")
	if err := errors.Join(karasu("init", "--org", "acme", "--local", "--listen", "/ip4/127.0.0.1/tcp/0").Run(), daemon.Start()); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = daemon.Wait() })
	for deadline := time.Now().Add(waitLimit); karasu("status").Run() != nil; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			b.Fatal("the daemon did not start")
		}
	}
	var cpu time.Duration
	for b.Loop() {
		cmd := karasu(wrap("true")...)
		if out, err := cmd.CombinedOutput(); err != nil || strings.Contains(string(out), "offline") {
			b.Fatalf("%v: %s", err, out)
		}
		cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	_, _ = daemon.Process.Kill(), daemon.Wait()
	cpu += daemon.ProcessState.UserTime() + daemon.ProcessState.SystemTime()
	b.ReportMetric(1000*cpu.Seconds()/float64(b.N), "cpu-ms/op")
}
