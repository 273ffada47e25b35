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

// readmeBlock returns the lines of the README's block of code that contains a text.
func readmeBlock(t *testing.T, text string) string {
	t.Helper()
	for _, block := range regexp.MustCompile("(?ms)^```[a-z-]*\n(.*?)^```").FindAllStringSubmatch(readPage(t, "README.md"), -1) {
		if strings.Contains(block[1], text) {
			return block[1]
		}
	}
	t.Fatalf("the README has no block with %q", text)
	return ""
}

func TestManualReadmeIsShortAndLeadsWithTheNetwork(t *testing.T) {
	t.Parallel()
	const maxWords, firstScreen = 1600, 30
	page := readPage(t, "README.md")
	if words := len(strings.Fields(page)); words > maxWords {
		t.Errorf("the README has %d words, want at most %d", words, maxWords)
	}
	top := strings.Join(strings.Split(page, "\n")[:firstScreen], "\n")
	for _, word := range []string{"daemon", "private", "topic", "ensemble", "karasu demo", "make test"} {
		if !strings.Contains(top, word) {
			t.Errorf("its first screen lacks %q", word)
		}
	}
}

func TestManualReadmeQuotesTheDemoAndTheTutorial(t *testing.T) {
	t.Parallel()
	if demo := newHome(t, "reader").must("demo"); !strings.Contains(demo, readmeBlock(t, "new jobs")) {
		t.Errorf("the demo prints something else:\n%s", demo)
	}
	tutorial := slices.Collect(strings.Lines(readPage(t, "docs/getting-started.md")))
	for line := range strings.Lines(readmeBlock(t, "karasu recommend")) {
		if !slices.Contains(tutorial, line) {
			t.Errorf("the tutorial lacks the line %q", line)
		}
	}
}

// xzScript stands in for the README's job. It keeps a core busy for each rank, and states a fixed share of the runtimes shown.
const xzScript = `#!/bin/sh
set -- "${2#-T}"
for _ in $(seq "$1"); do ` + computesBriefly + ` & done
wait
case $1 in 1) echo 0.492 ;; 2) echo 0.3 ;; esac >"$KARASU_RUNTIME_FILE"
`

// The example prints what the README shows.
func TestManualReadmeStudyInTerminal(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	t.Parallel()
	e := examplesOf("```console\n" + readmeBlock(t, "karasu search run") + "```")[0]
	s := &session{terminal: inTerminal}
	script := writeFile(t, t.TempDir(), "xz", xzScript)
	fmt.Fprintf(&s.script, "cd; install -D %q tools/xz; PATH=$PWD/tools:$PATH; taskset -pc %s $$ >/dev/null\n", script, twoCores(t))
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
