package clitest

import (
	"debug/buildinfo"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
)

// Install copies $KARASU_BINARY to a path, or else builds the working tree there.
func Install(path string) error {
	const product = "github.com/karasu-project/karasu/cmd/karasu"
	const ldflags = "-ldflags=-X " + product + "/internal/cmdutil.PricesAsOf=" + PricesAsOf
	// Unlike go build, go run caches the executable, so the same source is linked only once.
	words := []string{"go", "run", "-tags=testclock", ldflags, "-exec", "cp", product, path}
	if prebuilt := os.Getenv("KARASU_BINARY"); prebuilt != "" {
		words = []string{"cp", prebuilt, path}
	}
	install := exec.Command(words[0], words[1:]...) //nolint:gosec,noctx // whoever runs the tests names the binary
	if out, err := install.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", install, err, out)
	}
	return nil
}

// HasTestClock reports whether a binary obeys $KARASU_TEST_CLOCK_SHIFT.
func HasTestClock(binary string) bool {
	build, err := buildinfo.ReadFile(binary)
	hasTag := err == nil && slices.Contains(build.Settings, debug.BuildSetting{Key: "-tags", Value: "testclock"})
	return hasTag && runtime.GOOS == "linux" && runtime.GOARCH == "amd64"
}

var listsProduct sync.Once

// DependOnProduct keeps go test from reusing a result after the product has changed. Its cache sees nothing
// of what subprocesses or TestMain read, but it does see the folders that a test lists, with the size and the
// time of each entry.
func DependOnProduct(t *testing.T, moduleRoot string) {
	t.Helper()
	_ = os.Getenv("KARASU_BINARY") // it sees variables too, but no file outside the module: see CONTRIBUTING.md
	listsProduct.Do(func() {
		for _, name := range []string{"go.mod", "go.sum", "cmd", "model", "node", "optimizer", "proto", "scripts", "store"} {
			if err := filepath.WalkDir(filepath.Join(moduleRoot, name), func(_ string, _ fs.DirEntry, err error) error { return err }); err != nil {
				t.Fatal(err)
			}
		}
	})
}
