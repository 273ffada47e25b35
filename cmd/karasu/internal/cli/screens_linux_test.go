package cli

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rivo/uniseg"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
)

// notQueries are the commands that need no case in queries.txtar.
var notQueries = slices.Concat(
	// These change something, and confirm it in a few sentences.
	[]string{
		"tune pause", "tune resume", "tune pin", "tune bounds", "tune forget", "search start", "search report", "search stop", "search delete",
		"elastic finish", "runs delete", "jobs set", "jobs confirm", "jobs delete", "jobs apply", "jobs split", "share publish", "share resume",
		"records export", "peers reset", "invite create", "invite revoke", "leave", "members add", "members remove", "org create", "org request",
		"org delegate", "org import", "org announce", "org rotate", "org revoke", "init", "token create", "token revoke", "backup", "restore",
		"login", "logout", "catalog add",
	},
	// These print what import csv or import spark does, or need another system.
	[]string{
		"import jsonl", "import parquet", "import xlsx", "import spark-history", "import hadoop", "import flink",
		"import utilisation prometheus", "import utilisation sar", "catalog slurm",
	},
	// These print data.
	[]string{"export", "completion", "peers dns", "members psk", "org export", "token certificate"},
	// These run until they are stopped, or simulate for a long time, as all benchmarks do.
	[]string{"daemon", "ui", "watch spark", "watch hadoop", "watch flink", "elastic controller", "elastic simulate", "demo"},
)

func TestEveryQueryHasAScreen(t *testing.T) {
	script, err := os.ReadFile("testdata/screens/queries.txtar")
	if err != nil {
		t.Fatal(err)
	}
	parser, err := newParser(new(cli), io.Discard, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range parser.Model.Leaves(true) {
		name := commandName(command)
		hasCase := regexp.MustCompile(`(?m)^fits ` + name + `( |$)`).Match(script)
		if !hasCase && !slices.Contains(notQueries, name) && !strings.HasPrefix(name, "bench ") {
			t.Errorf("add `fits %s` to queries.txtar, or list the command in notQueries", name)
		}
	}
}

// TestScreens runs the queries on a used home in real terminals.
func TestScreens(t *testing.T) {
	t.Parallel()
	params := scriptParams("testdata/screens", "../../../..")
	params.Cmds["fits"] = func(ts *testscript.TestScript, _ bool, args []string) {
		for _, width := range []int{80, 120} {
			shown := inTerminal(ts, width, args)
			if width == 80 { // for the script's own assertions
				_, err := io.WriteString(ts.Stdout(), shown)
				ts.Check(err)
			}
			if header := plainHeader.FindString(shown); header != "" {
				t.Errorf("%v prints the table %q as prose; use Table.Print", args, header)
			}
			for line := range strings.SplitSeq(styling.ReplaceAllString(shown, ""), "\n") {
				line = line[strings.LastIndex(line, "\r")+1:] // a progress bar has been overwritten
				isTooWide := uniseg.StringWidth(line) > width && !toPaste.MatchString(line)
				if isTooWide || strings.Contains(line, "karasu.unlabelled") {
					t.Errorf("%v in %d columns:\n%s", args, width, line)
				}
			}
		}
	}
	params.Cmds["narrow"] = func(ts *testscript.TestScript, _ bool, args []string) {
		_, err := io.WriteString(ts.Stdout(), inTerminal(ts, 40, args))
		ts.Check(err)
	}
	testscript.Run(t, params)
}

var (
	styling = regexp.MustCompile("\x1b\\[\\d*[mK]")
	// plainHeader matches the header of a table that is not bold.
	plainHeader = regexp.MustCompile(`(?m)^[A-Z]{2,}  +[A-Z]{2,} `)
	// toPaste matches a command, options, checkpoint code, or one word such as a path.
	toPaste = regexp.MustCompile("^ *[(`]?karasu [a-z]|^ +--|^# Submit|^\\w+ = |^ *\\S+$")
)

// inTerminal runs karasu, which must succeed, and returns all that it showed.
func inTerminal(ts *testscript.TestScript, width int, args []string) string {
	terminal, err := clitest.OpenTerminal(width)
	ts.Check(err)
	cmd := exec.Command("karasu", args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = ts.MkAbs("."), terminal.File, terminal.File
	for _, name := range []string{"PATH", "HOME", "TMPDIR", "KARASU_HOME", "TERM", "NO_COLOR", "GOGC", "GORACE"} {
		cmd.Env = append(cmd.Env, name+"="+ts.Getenv(name))
	}
	runErr := cmd.Run()
	shown, err := terminal.Close()
	ts.Logf("%d columns:\n%s", width, shown)
	ts.Check(errors.Join(runErr, err))
	return shown
}
