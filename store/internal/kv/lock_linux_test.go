package kv

import (
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
)

// Until it has started, a child process shares every open file of its parent.
func TestAClosedDatabaseOpensWhileAChildStarts(t *testing.T) {
	d, shared := open(t, t.TempDir(), Options{}), 0
	links, _ := filepath.Glob("/proc/self/fd/*")
	for _, link := range links {
		if target, _ := os.Readlink(link); target != d.Dir() {
			continue
		}
		fd, _ := strconv.Atoi(filepath.Base(link))
		inChild, err := syscall.Dup(fd)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = syscall.Close(inChild) })
		shared++
	}
	if shared == 0 {
		t.Fatal("the directory is not open")
	}
	restart(t, d, Options{})
}
