package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// asCommand is the variable that makes the test binary behave as karasu.
const asCommand = "TEST_AS_KARASU"

func TestMain(m *testing.M) {
	if os.Getenv(asCommand) != "" {
		main()
		return
	}
	m.Run()
}

func TestMainRunsTheCommandLine(t *testing.T) {
	for _, c := range []struct {
		argument, want string
		exitCode       int
	}{
		{"version", "karasu ", 0},
		{"--unknown", "unknown flag", 2},
	} {
		command := exec.CommandContext(t.Context(), os.Args[0], c.argument)
		command.Env = []string{asCommand + "=1", "HOME=" + t.TempDir()}
		out, err := command.CombinedOutput()
		if command.ProcessState.ExitCode() != c.exitCode || !strings.Contains(string(out), c.want) {
			t.Errorf("karasu %s ends with %v and prints %q", c.argument, err, out)
		}
	}
}
