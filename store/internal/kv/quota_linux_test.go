package kv

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// /dev/full stands for a quota: it rejects writes while the file system has space.
func TestAFullQuotaIsAFullDisk(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink("/dev/full", filepath.Join(dir, probeFile)); err != nil {
		t.Fatal(err)
	}
	s := &space{dir: dir, opts: Options{}.withDefaults()}
	if err := s.forWrite(); !errors.Is(err, ErrDiskFull) {
		t.Errorf("with a full quota: %v", err)
	}
	if err := s.forWrite(); err != nil {
		t.Errorf("with space again: %v", err)
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("the check left %v", left)
	}
}
