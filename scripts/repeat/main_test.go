package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// suite has tests that fail in several ways, most of them only the first time.
const suite = `package suite

import (
	"flag"
	"os"
	"strings"
	"testing"
)

var own = flag.String("own", "", "")

func isFirstRun(t *testing.T) bool {
	return os.Mkdir(os.Getenv("MARKS")+"/"+strings.ReplaceAll(t.Name(), "/", "-"), 0o700) == nil
}

func failOnce(t *testing.T) {
	if isFirstRun(t) || os.Getenv("PREPARED") != "yes" || *own != "flag" {
		t.Fatal("by chance")
	}
}

func TestMain(m *testing.M) {
	code := m.Run()
	if flag.Lookup("test.run").Value.String() == "Nothing" {
		code = 1
	}
	os.Exit(code)
}

func TestOnce(t *testing.T) { failOnce(t) }
func TestAlways(t *testing.T) { t.Error("a fault") }
func TestSkipsLater(t *testing.T) {
	if isFirstRun(t) {
		t.Fatal("by chance")
	}
	t.Skip()
}
func TestCases(t *testing.T) {
	for _, name := range []string{"a+b", "a+bc", "d/e"} {
		t.Run(name, failOnce)
	}
	t.Run("sound", func(t *testing.T) {
		if !isFirstRun(t) {
			t.Error("ran twice")
		}
	})
}
func TestParent(t *testing.T) {
	t.Run("a", failOnce)
	t.Error("a fault")
}
func TestRace(t *testing.T) { t.Error("race detected during execution of test") }
func TestPanic(t *testing.T) { panic("by chance") }
`

// noteSuites runs go test on the suite for each pattern, and notes its failures in one list, as CI does.
func noteSuites(t *testing.T, patterns ...string) (list string, err error) {
	t.Helper()
	t.Setenv("MARKS", t.TempDir())
	t.Setenv("PREPARED", "yes")
	list, events := filepath.Join(t.TempDir(), "list"), filepath.Join(t.TempDir(), "events")
	for _, pattern := range patterns {
		arguments := []string{"-run", pattern, "./...", "-args", "-own", "flag"}
		output, testErr := exec.Command("go", append([]string{"test", "-json"}, arguments...)...).Output()
		if testErr == nil {
			t.Fatalf("%s has passed:\n%s", pattern, output)
		}
		write(t, events, string(output))
		err = errors.Join(err, note(list, events, arguments))
	}
	t.Setenv("PREPARED", "no")
	return list, err
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func enterModule(t *testing.T, name, source string) {
	t.Helper()
	t.Chdir(t.TempDir())
	write(t, "go.mod", "module "+name+"\ngo 1.27\n")
	write(t, "suite_test.go", source)
}

func TestFailedTestsAreRepeatedAndListed(t *testing.T) {
	enterModule(t, "suite", suite)
	for pattern, c := range map[string]struct {
		lines string
		err   error
	}{
		"TestCases":           {"suite TestCases/a+b: passed when repeated\n  suite TestCases/a+bc: passed when repeated\n  suite TestCases/d/e: passed when repeated", nil},
		"TestOnce|TestAlways": {"suite TestOnce: passed when repeated\n  suite TestAlways: FAILED again", errFailedAgain},
		"TestSkipsLater":      {"suite TestSkipsLater: FAILED again", errFailedAgain},
		"TestParent":          {"suite TestParent: FAILED again", errFailedAgain},
	} {
		list, err := noteSuites(t, pattern)
		if err != nil {
			t.Fatalf("%s: %v", pattern, err)
		}
		var report strings.Builder
		err = repeatAll(t.Context(), list, &report)
		heading, lines, _ := strings.Cut(report.String(), "\n")
		if !errors.Is(err, c.err) || !strings.Contains(heading, "needs a diagnosis") || strings.TrimSpace(lines) != c.lines {
			t.Errorf("%s: got %v, want %v:\n%s", pattern, err, c.err, &report)
		}
	}
}

func TestTheLimitHoldsForAllSuitesTogether(t *testing.T) {
	enterModule(t, "suite", suite)
	list, noteErr := noteSuites(t, "TestCases", "TestOnce")
	for _, err := range []error{noteErr, repeatAll(t.Context(), list, t.Output())} {
		if err == nil || !strings.Contains(err.Error(), "more than 3") {
			t.Errorf("four failures gave %v", err)
		}
	}
}

func TestSomeFailuresAreNeverRepeated(t *testing.T) {
	for name, c := range map[string]struct{ module, source, pattern, want string }{
		"a data race":      {"suite", suite, "TestOnce|TestRace", "data race"},
		"a panic":          {"suite", suite, "TestOnce|TestPanic", "crashed"},
		"TestMain":         {"suite", suite, "Nothing", "outside its tests"},
		"a compiler error": {"suite", suite + "var _ int = nil", "TestOnce", "did not build"},
		"the scorecard":    {scorecard, suite, "TestOnce", "scorecard has failed"},
	} {
		enterModule(t, c.module, c.source)
		if _, err := noteSuites(t, c.pattern); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestAnEmptyListPasses(t *testing.T) {
	list := filepath.Join(t.TempDir(), "list")
	write(t, list, "")
	var report strings.Builder
	if err := repeatAll(t.Context(), list, &report); err != nil || report.String() != "No test was repeated.\n" {
		t.Errorf("got %v and %q", err, &report)
	}
}
