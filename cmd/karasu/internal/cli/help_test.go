package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/alecthomas/kong"
)

func helpOf(t *testing.T, line string) string {
	t.Helper()
	help, errs, code := karasu(func(string) string { return "" }, strings.Fields(line)...)
	if code != 0 {
		t.Fatalf("karasu %s: exit code %d: %s", line, code, errs)
	}
	return help
}

func commandsByName(t *testing.T) map[string]*kong.Node {
	t.Helper()
	commands := map[string]*kong.Node{}
	for _, command := range commandTree(t).Leaves(false) {
		commands[commandName(command)] = command
	}
	return commands
}

func flagNamed(command *kong.Node, name string) *kong.Flag {
	for _, flag := range command.Flags {
		if flag.Name == name {
			return flag
		}
	}
	return nil
}

func TestFirstPageFitsOneScreen(t *testing.T) {
	const maxLines, maxColumns = 32, 80
	help := helpOf(t, "--help")
	if lines := strings.Count(help, "\n"); lines > maxLines {
		t.Errorf("%d lines, want at most %d:\n%s", lines, maxLines, help)
	}
	for line := range strings.SplitSeq(help, "\n") {
		if len(line) > maxColumns {
			t.Errorf("wider than %d columns: %s", maxColumns, line)
		}
	}
}

func TestHelpAllListsEveryCommand(t *testing.T) {
	help := helpOf(t, "help --all")
	for _, name := range subcommands(commandTree(t)) {
		if !strings.Contains(help, "\n  "+name+" ") {
			t.Errorf("%s is missing", name)
		}
	}
}

func TestHelpShowsEveryFlag(t *testing.T) {
	root := commandTree(t)
	for _, command := range root.Leaves(true) {
		name := commandName(command)
		help := strings.ReplaceAll(helpOf(t, name+" --help"), "[no-]", "")
		for _, flag := range slices.Concat(command.AllFlags(true)...) {
			if flag != flagNamed(root, "help") && !strings.Contains(help, " --"+flag.Name) {
				t.Errorf("the help of %s lacks --%s", name, flag.Name)
			}
		}
	}
}

func TestHelpListsNoFlagTwice(t *testing.T) {
	entry := regexp.MustCompile(`(?m)^  (?:-\w, |    )?(--\S+)(?:  |$)`)
	for name := range commandsByName(t) {
		listed := map[string]bool{}
		for _, e := range entry.FindAllStringSubmatch(helpOf(t, name+" --help"), -1) {
			if listed[e[1]] {
				t.Errorf("the help of %s lists %s twice", name, e[1])
			}
			listed[e[1]] = true
		}
	}
}

func TestCommonFlags(t *testing.T) {
	const maxUndivided = 12
	commands := commandsByName(t)
	for name := range commonFlags {
		if commands[name] == nil {
			t.Errorf("%s is not a command", name)
		}
	}
	for name, command := range commands {
		common := strings.Fields(commonFlags[name])
		if len(common) == 0 {
			if len(command.Flags) > maxUndivided {
				t.Errorf("%s has %d flags and needs an entry in commonFlags", name, len(command.Flags))
			}
			continue
		}
		for _, flag := range common {
			if flagNamed(command, flag) == nil {
				t.Errorf("%s has no flag --%s", name, flag)
			}
		}
		for _, flag := range command.Flags {
			if flag.Required && !slices.Contains(common, flag.Name) {
				t.Errorf("%s requires --%s, so it must be a common flag", name, flag.Name)
			}
		}
	}
}

func TestEachIdeaHasOneSpelling(t *testing.T) {
	spellings := map[string]string{
		"deadline": "target", "scale-outs": "nodes", "current": "baseline", "data-size": "input", "failures": "failure-rate", "alone": "solo", "file": "catalog",
	}
	for name, command := range commandsByName(t) {
		help := strings.FieldsFunc(helpOf(t, name+" --help"), endsFlag)
		for other, spelling := range spellings {
			if flagNamed(command, other) != nil || slices.Contains(help, "--"+other) {
				t.Errorf("%s has or mentions --%s; spell it --%s", name, other, spelling)
			}
		}
	}
}

func endsFlag(r rune) bool { return r != '-' && !unicode.IsLetter(r) }
