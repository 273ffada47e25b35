package e2e

import (
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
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

// backupScript stands in for the README's job. It keeps a core busy for each rank, and states a hundredth of the runtimes shown.
const backupScript = `#!/bin/sh
for _ in $(seq "$1"); do ` + computesBriefly + ` & done
wait
case $1 in 1) echo 0.463 ;; 2) echo 0.278 ;; esac >"$KARASU_RUNTIME_FILE"
`

// The example prints what the README shows.
func TestManualFirstExampleInTerminal(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	t.Parallel()
	e, _ := firstExample(t)
	s := &session{terminal: inTerminal}
	script := writeFile(t, t.TempDir(), "backup.sh", backupScript)
	fmt.Fprintf(&s.script, "cd; install %q .; taskset -pc %s $$ >/dev/null\n", script, twoCores(t))
	s.add(example{commands: e.commands})
	s.run(t)
	if d := cmp.Diff(comparableLines(strings.Join(e.shown, "\n")), comparableLines(s.outputs[0])); d != "" {
		t.Errorf("the command prints something else (-README +printed):\n%s", d)
	}
}

// comparableLines returns a study's output without a new home's greeting, and with an X for each figure that depends on
// the job's length or on the machine. The speed-up and the efficiency remain.
func comparableLines(text string) []string {
	text = regexp.MustCompile(`(?m)\r|^karasu: created a personal home.*\n(?: .*\n)*`).ReplaceAllString(text, "")
	text = regexp.MustCompile(` +`).ReplaceAllString(text, " ")
	text = regexp.MustCompile(`(?m)^(\dxrank \d+) \S+ \S+ (\S+ \d+%) [\d.]+ [\d.]+ .iB`).ReplaceAllString(text, "$1 X X $2 X X")
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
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
