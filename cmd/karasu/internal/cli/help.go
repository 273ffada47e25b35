package cli

import (
	"bytes"
	"fmt"

	"github.com/alecthomas/kong"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
)

// firstPage lists the commands that a new user needs, in the order of use.
var firstPage = []struct {
	heading  string
	commands []string
}{
	{"Start here; these need no set-up", []string{"search", "recommend", "analyze", "import", "demo"}},
	{"Use a job's history", []string{"jobs", "ui", "run", "tune", "predict", "elastic"}},
	{"Learn from other organisations", []string{"invite", "join", "share"}},
	{"Set up and check a home", []string{"init", "daemon", "status", "doctor"}},
}

const firstPageFooter = `
Example: karasu search run --job x --efficiency 70% -- ./job {ranks}
"karasu help COMMAND" shows a command's flags and examples.
"karasu help --all" lists every command, the global flags and the exit codes.
`

const exitCodes = `
Exit codes: 0 ok, 1 failed, 2 usage error, 3 daemon unreachable, 4 home in use,
5 home unusable.
`

type helpCmd struct {
	Command []string `arg:"" optional:"" help:"Command to describe, such as search start."`
	All     bool     `help:"List every command."`
}

// Run prints the same pages as --help, or the list of all commands.
func (c helpCmd) Run(a *cmdutil.App) error {
	if c.All && len(c.Command) == 0 {
		return a.Print(func(w *bytes.Buffer) { printAllCommands(w, a.Parser.Model) })
	}
	command := a.Parser.Model.Node
	for _, word := range c.Command {
		command = subcommand(command, word)
		if command == nil {
			return cmdutil.Usagef("unknown command %q (see: karasu help --all)", word)
		}
	}
	_, err := a.Parser.Parse(append(c.Command, "--help"))
	return err
}

// printHelp prints the first page, or the help of the selected command.
func printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	if ctx.Selected() != nil {
		return printCommandHelp(options, ctx)
	}
	return cmdutil.ScreenOf(ctx.Stdout).Print(func(w *bytes.Buffer) { printFirstPage(w, ctx.Model) })
}

func printFirstPage(w *bytes.Buffer, app *kong.Application) {
	printUsage(w, app)
	for _, section := range firstPage {
		fmt.Fprintf(w, "\n%s:\n", section.heading)
		for _, name := range section.commands {
			printSummary(w, subcommand(app.Node, name))
		}
	}
	w.WriteString(firstPageFooter)
}

func printAllCommands(w *bytes.Buffer, app *kong.Application) {
	printUsage(w, app)
	for _, command := range app.Children {
		if heading := command.Tag.Get("heading"); heading != "" {
			fmt.Fprintf(w, "\n%s:\n", heading)
		}
		printSummary(w, command)
	}
	w.WriteString("\nGlobal flags:\n")
	for _, flag := range app.Flags {
		fmt.Fprintf(w, "  %s\n      %s\n", flag, kong.DefaultHelpValueFormatter(flag.Value))
	}
	w.WriteString(exitCodes)
}

func printUsage(w *bytes.Buffer, app *kong.Application) {
	fmt.Fprintf(w, "Usage: karasu <command> [flags]\n%s\n", app.Help)
}

func printSummary(w *bytes.Buffer, command *kong.Node) {
	fmt.Fprintf(w, "  %-12s%s\n", command.Name, command.Help)
}
