package e2e

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
)

// binary is the program under test. It is named karasu and has a folder of its own, which tests put on the PATH.
var binary string

func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "xz" {
		imitateXZ(os.Args[1:])
		return
	}
	dir, err := os.MkdirTemp("", "karasu-e2e-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	binary = filepath.Join(dir, "karasu")
	code := 1
	install := installCommand(binary)
	if out, err := install.CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n%s", install, err, out)
	} else {
		code = m.Run()
	}
	_ = os.RemoveAll(dir)
	os.Exit(code)
}

// installCommand copies $KARASU_BINARY to a path, or else builds the working tree there.
func installCommand(path string) *exec.Cmd {
	if prebuilt := os.Getenv("KARASU_BINARY"); prebuilt != "" {
		return exec.Command("cp", prebuilt, path)
	}
	const product = "github.com/karasu-project/karasu/cmd/karasu"
	const ldflags = "-ldflags=-X " + product + "/internal/cmdutil.PricesAsOf=" + clitest.PricesAsOf
	// Unlike go build, go run caches the executable, so the same source is linked only once.
	return exec.Command("go", "run", "-tags=testclock", ldflags, "-exec", "cp", product, path)
}

// dependOnProduct keeps go test from reusing a result after the product has changed. Its cache sees nothing
// of what subprocesses or TestMain read, but it does see the folders that a test lists, with the size and the
// time of each entry.
func dependOnProduct(t *testing.T) {
	t.Helper()
	_ = os.Getenv("KARASU_BINARY") // it sees variables too, but no file outside the module: see CONTRIBUTING.md
	if err := listProduct(); err != nil {
		t.Fatal(err)
	}
}

var listProduct = sync.OnceValue(func() error {
	for _, name := range []string{"go.mod", "go.sum", "cmd", "model", "node", "optimizer", "proto", "scripts", "store"} {
		err := filepath.WalkDir(filepath.Join(manualRoot, name), func(_ string, _ fs.DirEntry, err error) error { return err })
		if err != nil {
			return err
		}
	}
	return nil
})
