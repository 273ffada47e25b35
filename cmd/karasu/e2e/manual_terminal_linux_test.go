package e2e

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
)

// overwritten matches escape sequences, and progress that a later text on the same line has replaced.
var overwritten = regexp.MustCompile("\x1b\\[\\d*[mK]|(?m)^.*\r")

// inTerminal is a [display] of 80 columns.
func inTerminal(t *testing.T) (path string, read func() string) {
	t.Helper()
	terminal, err := clitest.OpenTerminal(80)
	if err != nil {
		t.Fatal(err)
	}
	return terminal.File.Name(), func() string {
		shown, err := terminal.Close()
		if err != nil {
			t.Fatal(err)
		}
		return overwritten.ReplaceAllString(shown, "")
	}
}

// TestManualInTerminal runs the tutorial as a user sees it.
func TestManualInTerminal(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	t.Parallel()
	const maxJoinLines = 20
	s := sessionOf(t, tutorial)
	s.terminal = inTerminal
	s.run(t)
	join := slices.IndexFunc(s.outputs, func(output string) bool { return strings.Contains(output, "Joined circle") })
	if join < 0 {
		t.Fatal("the tutorial joins no circle")
	}
	if lines := strings.Count(s.outputs[join], "\n"); lines > maxJoinLines {
		t.Errorf("join prints %d lines, want at most %d:\n%s", lines, maxJoinLines, s.outputs[join])
	}
}
