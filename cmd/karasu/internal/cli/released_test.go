package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
)

// exceptionsFile lists what the scripts use that was removed on purpose.
const exceptionsFile = "../../../../scripts/compat/exceptions.txt"

var (
	assertion = regexp.MustCompile(`^(\[\S+\] )*(! )?(stdout|stderr|ttyout|cmp|grep|exists)\b|^#|^$`)
	failure   = regexp.MustCompile(`^((?:\[\S+\] )*)(?:exit [1-9]\d*|! exec) (.*[^&])$`)
)

// commandsOf returns a script without its assertions on output, which may change. A command that failed
// may now do anything, but still runs for its effects.
func commandsOf(script *txtar.Archive) (commands []string) {
	for line := range strings.SplitSeq(string(script.Comment), "\n") {
		if !assertion.MatchString(line) {
			commands = append(commands, failure.ReplaceAllString(line, "${1}try $2"))
		}
	}
	return commands
}

// withExceptions makes the replacements that [exceptionsFile] lists for a script.
func withExceptions(t *testing.T, name, commands, exceptions string) string {
	t.Helper()
	for line := range strings.SplitSeq(exceptions, "\n") {
		rule, applies := strings.CutPrefix(line, name+" | ")
		if !applies {
			continue
		}
		removed, replacement, _ := strings.Cut(rule, " | ")
		if !strings.Contains(commands, removed) {
			t.Errorf("the exception %q is not needed", line)
		}
		commands = strings.ReplaceAll(commands, removed, replacement)
	}
	return commands
}

// TestReleasedScripts checks that the commands of the latest release's own scripts that succeeded then still
// succeed. A script is omitted if today's version of it has all of its commands and files.
func TestReleasedScripts(t *testing.T) {
	root := os.Getenv("KARASU_RELEASED")
	if root == "" {
		t.Skip("needs the released binaries: run make compat")
	}
	exceptions, err := os.ReadFile(exceptionsFile)
	sources, _ := filepath.Glob(filepath.Join(root, "*", "src"))
	if err != nil || len(sources) == 0 {
		t.Fatalf("found the releases %q: %v", sources, err)
	}
	versionOf := func(source string) string { return filepath.Base(filepath.Dir(source)) }
	latest := slices.MaxFunc(sources, func(a, b string) int { return clitest.CompareVersions(versionOf(a), versionOf(b)) })
	covered := map[string]bool{}
	uncoveredScripts(t, "../../../..", covered) // TestScripts runs these
	dir, scripts := t.TempDir(), uncoveredScripts(t, latest, covered)
	if len(scripts) == 0 {
		return
	}
	for name, script := range scripts {
		commands := strings.Join(commandsOf(script), "\n") + "\n"
		script.Comment = []byte(withExceptions(t, name, commands, string(exceptions)))
		if err := os.WriteFile(filepath.Join(dir, name), txtar.Format(script), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	params := scriptParams(dir, latest)
	params.Cmds["try"] = func(ts *testscript.TestScript, _ bool, args []string) { _ = ts.Exec(args[0], args[1:]...) }
	params.Cmds["until"] = untilOrLater
	testscript.Run(t, params)
}

// uncoveredScripts returns those of a source tree that have a succeeding command or an input that is not yet covered.
func uncoveredScripts(t *testing.T, source string, covered map[string]bool) map[string]*txtar.Archive {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(source, "cmd/karasu/internal/cli/testdata/*.txtar"))
	scripts := map[string]*txtar.Archive{}
	for _, file := range files {
		script, err := txtar.ParseFile(file)
		if err != nil {
			t.Fatal(err)
		}
		name := filepath.Base(file)
		parts := slices.DeleteFunc(commandsOf(script), func(command string) bool { return strings.HasPrefix(command, "try ") })
		// An approval that a later version adds may be all that lets the other commands succeed.
		approvals := strings.Count(string(script.Comment), " share approve ")
		parts = append(parts, fmt.Sprint(approvals, " approvals"))
		for _, input := range script.Files {
			if strings.Contains(strings.Join(parts, " "), input.Name) {
				parts = append(parts, input.Name+string(input.Data))
			}
		}
		for _, part := range parts {
			if !covered[name+part] {
				covered[name+part], scripts[name] = true, script
			}
		}
	}
	return scripts
}

// untilOrLater is [until] for a text that may have been reworded. Only the command must succeed.
func untilOrLater(ts *testscript.TestScript, _ bool, args []string) {
	last := len(args) - 1
	var err error
	for pause := 50 * time.Millisecond; pause < 10*time.Second; pause *= 2 {
		time.Sleep(pause)
		if err = ts.Exec(args[0], args[1:last]...); err == nil && strings.Contains(ts.ReadFile("stdout"), args[last]) {
			return
		}
	}
	ts.Check(err)
}
