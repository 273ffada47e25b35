package e2e

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// firstExample returns the README's first block, and the line on which it shows a result.
func firstExample(t *testing.T) (e example, resultLine int) {
	t.Helper()
	page := readPage(t, "README.md")
	resultLine = 1 + slices.IndexFunc(strings.Split(page, "\n"), func(line string) bool { return strings.HasPrefix(line, "Result: ") })
	return examplesOf(strings.Replace(page, "```shell-session", "```console", 1))[0], resultLine
}

func TestManualReadmeIsShortAndLeadsWithAResult(t *testing.T) {
	t.Parallel()
	const maxWords, firstScreen = 1350, 30
	if words := len(strings.Fields(readPage(t, "README.md"))); words > maxWords {
		t.Errorf("the README has %d words, want at most %d", words, maxWords)
	}
	if _, line := firstExample(t); line < 1 || line > firstScreen {
		t.Errorf("its first result is on line %d, want 1 to %d", line, firstScreen)
	}
}

// The example prints exactly what the README shows, apart from the measured figures. If other tests disturb it,
// it prints more.
func TestManualFirstExampleInTerminal(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	e, _ := firstExample(t)
	s := &session{terminal: inTerminal}
	fmt.Fprintf(&s.script, "cd; mkdir bin; ln -s %q bin/xz; PATH=$PWD/bin:$PATH; taskset -pc %s $$ >/dev/null\n", self, twoCores(t))
	s.script.WriteString(`printf '#!/bin/sh\nxz -kf -T"$1" data.tar\n' >backup.sh; chmod +x backup.sh` + "\n")
	s.add(example{commands: e.commands})
	s.run(t)
	figures := regexp.MustCompile(`(?m)^(\dxrank) +\d.*iB| +MEMORY`)
	got, want := figures.ReplaceAllString(s.outputs[0], "$1"), figures.ReplaceAllString(strings.Join(e.shown, "\n"), "$1")
	got = regexp.MustCompile(`^karasu: created a personal home.*\n(?: .*\n)*`).ReplaceAllString(got, "") // only at its first use
	lines, shown := strings.Split(strings.TrimSpace(strings.ReplaceAll(got, "\r", "")), "\n"), strings.Split(want, "\n")
	if strings.Contains(got, "other work") {
		for i := range shown { // disturbed trials do not show how many cores the job keeps busy
			shown[i] = strings.TrimSuffix(shown[i], "  BUSY CORES")
		}
		for i := range lines {
			lines[i] = strings.TrimSuffix(lines[i], "  BUSY CORES")
		}
		isShown := func(line string) bool { return line != "" && slices.Contains(shown, line) }
		lines = slices.Compact(slices.DeleteFunc(lines, func(line string) bool { return !isShown(line) }))
		shown = slices.DeleteFunc(shown, func(line string) bool { return line == "" })
	}
	if !slices.Equal(lines, shown) {
		t.Errorf("the README shows:\n%s\nbut the command prints:\n%s", want, s.outputs[0])
	}
}

// twoCores lists two of the processors that the test may use, as taskset reads them.
func twoCores(t *testing.T) string {
	t.Helper()
	var allowed unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil || runtime.NumCPU() < 2 {
		t.Skip("needs two cores")
	}
	var cores []string
	for core := 0; len(cores) < 2; core++ {
		if allowed.IsSet(core) {
			cores = append(cores, fmt.Sprint(core))
		}
	}
	return strings.Join(cores, ",")
}
