//go:build unix

package draft

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestSweepRemovesOnlyAbandonedDrafts(t *testing.T) {
	const pattern = ".draft-*"
	parent := t.TempDir()
	dir, release, dirErr := MkdirTemp(parent, pattern)
	file, fileErr := CreateTemp(parent, pattern)
	if err := errors.Join(dirErr, fileErr); err != nil {
		t.Fatal(err)
	}
	other := filepath.Join(parent, "other")
	for _, path := range []string{filepath.Join(dir, "identity.key"), file.Name(), other} {
		if err := os.WriteFile(path, []byte("key"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	sweep := func(want int) {
		t.Helper()
		err := Sweep(parent, pattern)
		if left, _ := os.ReadDir(parent); err != nil || len(left) != want {
			t.Fatalf("%v remain, want %d: %v", left, want, err)
		}
	}
	sweep(3)
	release()
	sweep(2)
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	sweep(1)
	if _, err := os.Stat(other); err != nil {
		t.Error(err)
	}
}
