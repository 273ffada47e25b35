package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// patience bounds every wait.
const patience = 40 * time.Minute

// home is a home with its daemon, which listens on loopback only.
type home struct {
	program, dir string
	daemon       *exec.Cmd
}

func newHome(ctx context.Context, program, dir string, flags ...string) (*home, error) {
	h := &home{program: program, dir: dir}
	_, err := h.run(ctx, "", append([]string{"init", "--org", filepath.Base(dir), "--local", "--listen", "/ip4/127.0.0.1/tcp/0"}, flags...)...)
	return h, err
}

// run returns what a command prints on both streams.
func (h *home) run(ctx context.Context, input string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, h.program, append(args, "--home", h.dir)...) //nolint:gosec // the user names the program
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("karasu %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return string(out), err
}

// setNetwork adds a line to the table network of config.toml.
func (h *home) setNetwork(line string) error {
	file := filepath.Join(h.dir, "config.toml")
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return os.WriteFile(file, []byte(strings.Replace(string(text), "\n[network]\n", "\n[network]\n"+line+"\n", 1)), 0o600) //nolint:gosec // the home is this program's own
}

// start returns once the daemon is ready.
func (h *home) start(ctx context.Context) error {
	log, err := os.Create(h.dir + ".log")
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	h.daemon = exec.CommandContext(ctx, h.program, "daemon", "--home", h.dir) //nolint:gosec // the user names the program
	h.daemon.Stderr = log
	if err := h.daemon.Start(); err != nil {
		return err
	}
	return await(ctx, "the daemon of "+h.dir, 100*time.Millisecond, func() bool {
		text, _ := os.ReadFile(log.Name())
		return strings.Contains(string(text), "msg=ready")
	})
}

func (h *home) stop() {
	if h.daemon != nil && h.daemon.Process != nil {
		_ = h.daemon.Process.Signal(syscall.SIGTERM)
		_ = h.daemon.Wait()
	}
}

// cpu returns the CPU seconds that the daemon's threads have used. Go keeps its threads until the process ends.
func (h *home) cpu() (seconds float64) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", h.daemon.Process.Pid))
	for _, file := range threads {
		text, _ := os.ReadFile(file)
		first, _, _ := strings.Cut(string(text), " ")
		nanoseconds, _ := strconv.ParseFloat(first, 64)
		seconds += nanoseconds / 1e9
	}
	return seconds
}

// megabytes returns a line of the daemon's status in /proc, such as VmHWM.
func (h *home) megabytes(field string) float64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", h.daemon.Process.Pid))
	var kibibytes float64
	if match := regexp.MustCompile(field + `:\s+(\d+)`).FindSubmatch(text); match != nil {
		kibibytes, _ = strconv.ParseFloat(string(match[1]), 64)
	}
	return kibibytes * 1024 / 1e6
}

// settle waits until the daemon has used almost no CPU time for three seconds, which covers the work that it delays.
func (h *home) settle(ctx context.Context) error {
	const quiet = 3 * time.Second
	before := -1.0
	return await(ctx, "the daemon to become idle", quiet, func() bool {
		used := h.cpu() - before
		before += used
		return used < 0.02*quiet.Seconds()
	})
}

func await(ctx context.Context, what string, interval time.Duration, isDone func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for !isDone() {
		select {
		case <-ctx.Done():
			return errors.New("gave up waiting for " + what)
		case <-time.After(interval):
		}
	}
	return nil
}
