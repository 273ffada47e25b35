package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
)

// binary is the program under test. It is named karasu and has a folder of its own, which tests put on the PATH.
var binary string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "karasu-e2e-")
	if err := errors.Join(err, os.Setenv("KARASU_DAEMON_TIMEOUT", clitest.DaemonTimeout)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	binary = filepath.Join(dir, "karasu")
	code := 1
	if err := clitest.Install(binary); err != nil {
		fmt.Fprintln(os.Stderr, err)
	} else {
		code = m.Run()
	}
	_ = os.RemoveAll(dir)
	os.Exit(code)
}
