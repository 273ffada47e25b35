package e2e

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestReleasedCommandsAndFlags(t *testing.T) { withLatestRelease(t, testCommandsAndFlags) }

func testCommandsAndFlags(t *testing.T, _ release, old *organisation) {
	const releasedCommands = 131 // this shows that the help is still parsed
	current, commands := newHome(t, "current"), old.commands()
	if len(commands) != releasedCommands {
		t.Fatalf("found %d released commands, want %d", len(commands), releasedCommands)
	}
	global := []string{"-h", "--help", "--home=", "--api=", "--token-file=", "--ca-file="}
	for _, f := range global {
		if !current.accepts("status", f) {
			t.Errorf("global flag %s is gone", f)
		}
	}
	for _, c := range commands {
		help := current.line(c + " --help")
		if !strings.HasPrefix(help, "Usage: karasu "+c) {
			t.Errorf("command %q is gone", c)
		}
		known := slices.Concat(global, listedFlags(help))
		for _, f := range listedFlags(old.line(c + " --help")) {
			if !slices.Contains(known, f) && !current.accepts(c, f) {
				t.Errorf("%s: flag %s is gone", c, f)
			}
		}
	}
}

// commands lists all commands, as the help shows them.
func (o *organisation) commands() (all []string) {
	for _, command := range listedCommands(o.line("help --all")) {
		_, list, isGroup := strings.Cut(o.line(command+" --help"), "\nCommands:")
		if isGroup {
			all = append(all, listedCommands(list)...)
		} else {
			all = append(all, command)
		}
	}
	return all
}

func listedCommands(help string) (commands []string) {
	for _, m := range regexp.MustCompile(`(?m)^  ([a-z][a-z-]*(?: [a-z-]+)*)`).FindAllStringSubmatch(help, -1) {
		commands = append(commands, m[1])
	}
	return commands
}

// listedFlags returns the flags that a help page lists. Those with a value end in "=".
func listedFlags(help string) (flags []string) {
	section := regexp.MustCompile(`(?m)^(?:Flags|Common flags|Other flags):\n(?:(?: .*)?\n)*`)
	flag := regexp.MustCompile(`(?m)^  (?:(-\w), |    )?(--[\w\[\]-]+=?)`)
	lists := strings.Join(section.FindAllString(help, -1), "")
	for _, m := range flag.FindAllStringSubmatch(lists, -1) {
		flags = append(flags, strings.Fields(m[1]+" "+m[2])...)
	}
	return flags
}

// accepts reports whether a command parses a flag of listedFlags, even as a
// hidden alias. With --help, the command does not run.
func (o *organisation) accepts(command, flag string) bool {
	name, takesValue := strings.CutSuffix(flag, "=")
	_, errs, code := o.run(append(strings.Fields(command), "--help", name)...)
	if takesValue {
		// The only error must be the missing value.
		return code == 2 && !strings.Contains(errs, "unknown flag")
	}
	return code == 0
}

// A site's operator upgrades the daemon first, and its users follow later.
func TestReleasedCommandsAtTodaysDaemon(t *testing.T) {
	withLatestRelease(t, func(t *testing.T, _ release, site *organisation) {
		released := site.program
		site.program = binary
		w := newWorkplace(t, site, taskScript).atSite()
		w.program = released
		w.types(studyOfMD+"--max-runs 2"+submitMD, "", 0, "in 2 trials")
		w.types(resumeMD+submitMD, "", 0, "resuming after 2 trials", "Result: 24xmain-1cpu")
		w.types(productionOfMD, "", 0, "md on 24xmain-1cpu", "run succeeded")
		options := w.line(optionsOfMD)

		before := site.status().Runs
		w.line(studyOfMD + "--restart --max-runs 1" + submitMD)
		if after := site.status().Runs; after != before+1 {
			t.Errorf("a restart with one trial has left %d of %d runs", after, before)
		}

		w.must("import", "csv", writeFile(t, t.TempDir(), "bench.csv", tableOfGPUModels))
		w.types("recommend --job bench", "", 0, "xa100")

		w.program = binary
		w.types(resumeMD+submitMD, "", 0, "resuming after 1 trial", "Result: 24xmain-1cpu")
		if got := w.line(optionsOfMD); got != options {
			t.Errorf("today's command prints %s, and the released one %s", got, options)
		}
	})
}
