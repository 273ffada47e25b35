package wrapper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/karasu-project/karasu/node/base/meter"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Exit codes of a POSIX shell.
const (
	exitCannotRun = 126
	exitNotFound  = 127
	exitSignal    = 128
)

// shell runs a script that names no interpreter.
const shell = "/bin/sh"

var stopSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT}

// ending is how a command ended.
type ending struct {
	started bool
	code    int
	result  karasuv1.RunResult
	note    string
	// diedOfInterrupt is true if SIGINT has ended the command, and no exit of its own.
	diedOfInterrupt bool
	// onSlurm is the ending of a job that Slurm has measured, or nil.
	onSlurm *Ending
	// local is as in [Ending].
	local *meter.Reading
	// isRejected is as in [follower.isRejected].
	isRejected bool
}

// stoppedEarly returns the ending of a command that is not started, because a stop signal is waiting.
func stoppedEarly(signals signalQueue) (_ ending, stopped bool) {
	for range len(signals) {
		if s, ok := (<-signals).(syscall.Signal); ok && slices.Contains(stopSignals, os.Signal(s)) {
			return ending{code: exitSignal + int(s), result: karasuv1.RunResult_RUN_RESULT_CANCELLED, note: "stopped before it started"}, true
		}
	}
	return ending{}, false
}

// launch runs a command in the wrapper's process group, so that it keeps the terminal. It adopts no orphans, because a
// helper may wait until init has adopted it. The meter may be nil.
func (j *Job) launch(ctx context.Context, argv, env []string, signals signalQueue, m *meter.Meter) (end ending) {
	if end, stopped := stoppedEarly(signals); stopped {
		return end
	}
	p, end := j.start(ctx, argv, env, nil)
	if p == nil {
		return end
	}
	if j.OwnsProcess {
		go reapAsInit(p)
	}
	if m != nil {
		m.Follow(p.cmd.Process.Pid)
		defer func() { end.local = new(m.Stop(p.state())) }()
	}
	stopped := false
	for {
		select {
		case s := <-signals:
			stopped = stopped || slices.Contains(stopSignals, s)
			// A terminal sends these to the whole group, and a second one often means "abort".
			if typed := (s == syscall.SIGINT || s == syscall.SIGQUIT) && inForeground(); !typed {
				_ = p.cmd.Process.Signal(s) // fails only if the command has just ended
			}
		case <-p.done:
			return p.ending(stopped)
		}
	}
}

// process is a command that has started.
type process struct {
	cmd *exec.Cmd
	// printed is nil unless the command prints its result.
	printed *databricksRun
	// done is closed once the command has ended and err is set.
	done chan struct{}
	err  error
}

// start returns the process of a command, or nil and the reason why it did not start.
func (j *Job) start(ctx context.Context, argv, env []string, attributes *syscall.SysProcAttr) (*process, ending) {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...) //nolint:gosec // running the user's command is the purpose
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), j.Stdin, j.Stdout, j.Stderr
	cmd.Dir, cmd.SysProcAttr = j.dir, attributes
	p := &process{cmd: cmd, done: make(chan struct{})}
	if _, program := splitPrefix(argv); j.Detached == nil && waitsForDatabricks(program) {
		p.printed = new(databricksRun)
		cmd.Stdout = io.MultiWriter(p.printed, cmp.Or(j.Stdout, io.Discard))
	}
	err := cmd.Start()
	if lacksInterpreter := errors.Is(err, syscall.ENOEXEC) && isText(cmd.Path, j.dir); lacksInterpreter {
		return j.start(ctx, slices.Concat([]string{shell, cmd.Path}, argv[1:]), env, attributes)
	}
	if err != nil {
		j.Note("cannot start the command: %v", err)
		end := ending{code: exitCannotRun, result: karasuv1.RunResult_RUN_RESULT_EXCUSED, note: "the command did not start"}
		if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
			end.code = exitNotFound
		}
		return nil, end
	}
	go func() {
		p.err = cmd.Wait()
		close(p.done)
	}()
	return p, ending{started: true}
}

// isText tells a script from a program for another machine by its beginning, as shells do. A relative path is one in dir.
func isText(path, dir string) bool {
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	f, err := os.Open(filepath.Clean(path))
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // it is only read
	const sampleBytes = 80
	head, err := io.ReadAll(io.LimitReader(f, sampleBytes))
	return err == nil && !slices.Contains(head, 0)
}

// state is nil unless the process, which may be nil, has ended.
func (p *process) state() *os.ProcessState {
	if p == nil {
		return nil
	}
	select {
	case <-p.done:
		return p.cmd.ProcessState
	default:
		return nil
	}
}

// ending must be called after done is closed. stopped is true if the process was sent a stop signal.
func (p *process) ending(stopped bool) ending {
	if p.cmd.ProcessState == nil {
		return ending{started: true, code: 1, result: karasuv1.RunResult_RUN_RESULT_UNKNOWN, note: p.err.Error()}
	}
	end := ended(p.cmd.ProcessState, stopped)
	if p.printed != nil && !stopped {
		end.result, end.note = p.printed.result()
	}
	return end
}

func ended(state *os.ProcessState, stopped bool) ending {
	end := ending{started: true, code: state.ExitCode(), result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED}
	if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		end.diedOfInterrupt = status.Signal() == syscall.SIGINT
		end.code, stopped = exitSignal+int(status.Signal()), stopped || slices.Contains(stopSignals, os.Signal(status.Signal()))
	}
	switch {
	case stopped: // even with exit code 0, the work is not complete
		end.result, end.note = karasuv1.RunResult_RUN_RESULT_CANCELLED, "stopped by a signal"
	case end.code != 0:
		end.result, end.note = karasuv1.RunResult_RUN_RESULT_FAILED, fmt.Sprintf("exit code %d", end.code)
	}
	return end
}
