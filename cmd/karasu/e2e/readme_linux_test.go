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

// The example prints what the README shows.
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
	if got := s.outputs[0]; !printsWhatIsShown(got, strings.Join(e.shown, "\n")) {
		t.Errorf("the README shows:\n%s\nbut the command prints:\n%s", strings.Join(e.shown, "\n"), got)
	}
}

// printsWhatIsShown compares the outputs of two studies, apart from their measured figures and a new home's
// greeting. A study that other work has disturbed adds notes, and may have measured neither cores nor memory.
func printsWhatIsShown(printed, shown string) bool {
	varying := `(?m)\r|^karasu: created a personal home.*\n(?: .*\n)*|(^\dxrank) +\d.*(?:iB|%(?: +[\d.]+)?)`
	isDisturbed := strings.Contains(printed, "other work")
	if isDisturbed {
		varying += `| +BUSY CORES| +MEMORY`
	}
	linesOf := func(text string) []string {
		text = regexp.MustCompile(varying).ReplaceAllString(text, "$1")
		return strings.FieldsFunc(regexp.MustCompile(` +`).ReplaceAllString(text, " "), func(r rune) bool { return r == '\n' })
	}
	got, want := linesOf(printed), linesOf(shown)
	if !isDisturbed {
		return slices.Equal(got, want)
	}
	for _, line := range got {
		if len(want) > 0 && line == want[0] {
			want = want[1:]
		}
	}
	return len(want) == 0
}

func TestManualFirstExampleIsComparedUnderAnyLoad(t *testing.T) {
	t.Parallel()
	const header, note = "SIZE  EFFICIENCY", "other work slowed the trials\n"
	const shown = header + "  BUSY CORES  MEMORY\n2xrank  83%  1.5  259 MiB  <\nResult: 2 ranks\n"
	for printed, want := range map[string]bool{
		header + "  BUSY CORES    MEMORY\r\n2xrank  98%  2.0  1.2 GiB  <\r\nResult: 2 ranks\r\n": true,
		header + "  MEMORY\n2xrank  98%  40 MiB  <\n" + note + "Result: 2 ranks\n":               true,
		header + "  BUSY CORES\n2xrank  98%  2.0  <\n" + note + "Result: 2 ranks\n":              true,
		header + "\n2xrank  98%  <\n" + note + "Result: 2 ranks\n":                               true,
		header + "\n2xrank  98%  <\n" + note + "Result: 1 rank\n":                                false,
		header + "\n2xrank  98%  <\nResult: 2 ranks\n":                                           false,
	} {
		if got := printsWhatIsShown(printed, shown); got != want {
			t.Errorf("the comparison gives %t for:\n%s", got, printed)
		}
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
