package meter

import (
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const (
	workerCPUSeconds = 0.4
	sharedBytes      = 200 << 20
)

// TestMain lets the tests' binary be a worker of the command that they measure.
func TestMain(m *testing.M) {
	switch os.Getenv("KARASU_TEST_WORKER") {
	case "computes", "lingers":
		for range 1 << 30 {
			if cpuSecondsOf(usageOf(unix.RUSAGE_SELF)) >= workerCPUSeconds {
				break
			}
		}
		if os.Getenv("KARASU_TEST_WORKER") == "lingers" {
			fmt.Print("x")
			_, _ = io.Copy(io.Discard, os.NewFile(3, "release"))
		}
	case "shares":
		memory, err := unix.Mmap(3, 0, sharedBytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
		if err != nil {
			panic(err)
		}
		for i := 0; i < len(memory); i += os.Getpagesize() {
			memory[i] = 1
		}
		_ = os.Stdout.Close()
		_, _ = io.Copy(io.Discard, os.NewFile(4, "release"))
	default:
		os.Exit(m.Run())
	}
}

// start runs a script in which $0 is a worker.
func start(t *testing.T, isTrial bool, worker, script string, prepare func(*exec.Cmd)) (*Meter, *exec.Cmd) {
	t.Helper()
	cmd := exec.Command("sh", "-c", script, os.Args[0])
	cmd.Env = append(os.Environ(), "KARASU_TEST_WORKER="+worker, "GORACE=atexit_sleep_ms=0", fmt.Sprint("KARASU_TEST_MARKER=", os.Getpid(), t.Name()))
	prepare(cmd)
	m := OfProduction(cmd.Env[len(cmd.Env)-1])
	if isTrial {
		_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
		t.Cleanup(func() { _ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0) })
		m = OfTrial()
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	m.Follow(cmd.Process.Pid)
	return m, cmd
}

func stop(t *testing.T, m *Meter, cmd *exec.Cmd) Reading {
	t.Helper()
	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
	return m.Stop(cmd.ProcessState)
}

func TestATrialsCPUTimeIncludesOrphans(t *testing.T) {
	// The subshells end at once, and cat waits for the workers that they have left.
	m, cmd := start(t, true, "computes", `{ ("$0" &); (setsid "$0" &); "$0"; } | cat`, func(*exec.Cmd) {})
	got, want := stop(t, m, cmd).CPUSeconds, 3*workerCPUSeconds
	if math.Abs(got/want-1) > 0.05 {
		t.Errorf("the workers used %.2f CPU seconds, want %.2f", got, want)
	}
	if seenByTime := (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(); seenByTime > want/2 {
		t.Errorf("the command has itself waited for %.2f CPU seconds, so it has left no orphans", seenByTime)
	}
}

// Two workers compute, and linger until they have been sampled.
func TestProductionSamplesWhatTheKernelMisses(t *testing.T) {
	for name, c := range map[string]struct {
		script    string
		isPartial bool
	}{
		"children":          {`"$0" & "$0" & wait`, false},
		"orphans":           {`{ ("$0" &); (setsid "$0" &); } | cat`, true},
		"unwaited children": {`exec perl -e '$SIG{CHLD} = "IGNORE"; fork or exec @ARGV for 1, 2; wait' "$0"`, true},
	} {
		t.Run(name, func(t *testing.T) {
			released, release, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			var computed io.Reader
			m, cmd := start(t, false, "lingers", c.script, func(cmd *exec.Cmd) {
				cmd.ExtraFiles = []*os.File{released}
				computed, _ = cmd.StdoutPipe()
			})
			_, _ = io.ReadFull(computed, make([]byte, 2))
			m.sample()
			_ = release.Close()
			if got, want := stop(t, m, cmd), 2*workerCPUSeconds; math.Abs(got.CPUSeconds/want-1) > 0.1 || got.IsPartial != c.isPartial {
				t.Errorf("got %+v, want %.2f CPU seconds", got, want)
			}
		})
	}
}

func TestProductionLeavesOutOtherChildren(t *testing.T) {
	daemon := exec.Command(os.Args[0])
	daemon.Env = append(os.Environ(), "KARASU_TEST_WORKER=computes")
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	m, cmd := start(t, false, "", "true", func(*exec.Cmd) {})
	_ = daemon.Wait()
	if got := stop(t, m, cmd).CPUSeconds; got > workerCPUSeconds/2 {
		t.Errorf("true has used %.2f CPU seconds", got)
	}
}

func TestSharedMemoryCountsOnce(t *testing.T) {
	descriptor, err := unix.MemfdCreate("shared", 0)
	shared := os.NewFile(uintptr(descriptor), "shared")
	released, release, pipeErr := os.Pipe()
	if err != nil || pipeErr != nil || shared.Truncate(sharedBytes) != nil {
		t.Fatal(err, pipeErr)
	}
	var touched io.Reader
	m, cmd := start(t, true, "shares", `"$0" & "$0" & "$0" & exec >&-; wait`, func(cmd *exec.Cmd) {
		cmd.ExtraFiles = []*os.File{shared, released}
		touched, _ = cmd.StdoutPipe()
	})
	_, _ = io.Copy(io.Discard, touched)
	m.mu.Lock()
	m.nextShared = time.Time{} // a real job would hold its memory until then
	m.mu.Unlock()
	m.sample()
	_ = release.Close()
	if got := stop(t, m, cmd).PeakBytes; got < sharedBytes || got > 1.2*sharedBytes {
		t.Errorf("three workers that share %d MiB have a peak of %.0f MiB", sharedBytes>>20, got/(1<<20))
	}
}

func TestALauncherInsideAScriptShowsItsHosts(t *testing.T) {
	launcher := filepath.Join(t.TempDir(), "mpirun")
	if err := os.WriteFile(launcher, []byte("#!/bin/sh\necho started; read -r _ || true\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	var started io.Reader
	var release io.Closer
	m, cmd := start(t, true, "", "SLURM_JOB_NUM_NODES=2 "+launcher+" -np 1 solver; true", func(cmd *exec.Cmd) {
		started, _ = cmd.StdoutPipe()
		release, _ = cmd.StdinPipe()
	})
	_, _ = started.Read(make([]byte, 1))
	m.sample()
	_ = release.Close()
	if !stop(t, m, cmd).HasOtherHosts {
		t.Error("the launcher's allocation was not seen")
	}
}
