package wrapper

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
)

// smallDisk returns a folder with a capacity of 64 KiB, which only the calling goroutine sees.
func smallDisk(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	runtime.LockOSThread() // the thread ends with the test, and its mounts with it
	if err := syscall.Unshare(syscall.CLONE_NEWNS); err != nil {
		t.Skipf("needs a mount namespace: %v", err)
	}
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
		t.Skipf("needs private mounts: %v", err)
	}
	if err := syscall.Mount("none", dir, "tmpfs", 0, "size=64k"); err != nil {
		t.Skipf("needs a tmpfs: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, 0) })
	return dir
}

func TestATrialSurvivesAFullDisk(t *testing.T) {
	trial := &Trial{smallDisk(t)}
	if err := trial.reserveResult(); err != nil {
		t.Fatal(err)
	}
	if seconds, err := statedSeconds(trial.path(runtimeFile)); seconds != 0 || err != nil {
		t.Errorf("before the command has run, it states %g s, %v", seconds, err)
	}
	if err := os.WriteFile(filepath.Join(trial.dir, "output"), make([]byte, 1<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("the disk is not full: %v", err)
	}
	if err := os.WriteFile(trial.path(runtimeFile), []byte("800\n"), 0o600); err != nil {
		t.Errorf("the command cannot state its runtime: %v", err)
	}
	want := Ending{Kind: Completed, WallSeconds: 810, StatedSeconds: 800}
	if err := trial.saveEnding(want); err != nil {
		t.Error(err)
	}
	if got, err := trial.Wait(); got != want || err != nil {
		t.Errorf("the trial ended as %+v, %v; want %+v", got, err, want)
	}
}
