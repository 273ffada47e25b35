package statefile

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

func TestConcurrentEditsAllTakeEffect(t *testing.T) {
	const editors, edits = 12, 5
	dir := t.TempDir()
	path := filepath.Join(dir, "count.json")
	var running sync.WaitGroup
	for range editors {
		running.Go(func() {
			for range edits {
				if err := EditJSON(path, func(n *int) { *n++ }); err != nil {
					t.Error(err)
				}
			}
		})
	}
	running.Wait()
	var count int
	if err := ReadJSON(path, &count); err != nil || count != editors*edits {
		t.Errorf("%d of %d edits took effect (%v)", count, editors*edits, err)
	}
	if files, _ := os.ReadDir(dir); len(files) != 1 {
		t.Errorf("the folder has %v", files)
	}
}

func TestAFailedEditKeepsTheFileAndReleasesItsLock(t *testing.T) {
	dir := t.TempDir()
	path, failure := filepath.Join(dir, "f"), errors.New("invalid")
	// A killed command leaves its lock file.
	if err := errors.Join(Write(path, []byte("{")), Write(filepath.Join(dir, ".f.lock"), nil)); err != nil {
		t.Fatal(err)
	}
	if err := Edit(path, func([]byte) ([]byte, error) { return []byte("new"), failure }); !errors.Is(err, failure) {
		t.Errorf("the edit returned %v", err)
	}
	if err := EditJSON(path, func(*int) {}); err == nil {
		t.Error("a corrupt file was edited")
	}
	if content, _ := os.ReadFile(path); string(content) != "{" {
		t.Errorf("the file has %q", content)
	}
}
