//go:build unix && !aix && !solaris

package kv

import (
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
)

// A child process shares the lock's descriptor between its fork and its exec.
func TestUnlockDoesNotWaitForAChildProcess(t *testing.T) {
	dir := t.TempDir()
	other, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Close() }()
	var finished atomic.Bool
	var children sync.WaitGroup
	defer children.Wait()
	children.Go(func() {
		defer finished.Store(true)
		for range 100 {
			if err := exec.CommandContext(t.Context(), "true").Run(); err != nil {
				t.Error(err)
				return
			}
		}
	})
	for !finished.Load() {
		unlock, err := lockShared(dir)
		if err != nil {
			t.Fatal(err)
		}
		unlock()
		if err := syscall.Flock(int(other.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
			t.Fatalf("the directory is still locked: %v", err)
		}
		if err := syscall.Flock(int(other.Fd()), syscall.LOCK_UN); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAFileSystemWithoutLocksIsExplained(t *testing.T) {
	for errno, want := range map[syscall.Errno]bool{syscall.ENOSYS: true, syscall.EOPNOTSUPP: true, syscall.ENOLCK: true, syscall.EIO: false} {
		if err := lockError("/scratch/private", errno); strings.Contains(err.Error(), "does not support flock") != want {
			t.Errorf("%v: %v", errno, err)
		}
	}
}
