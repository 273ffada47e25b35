package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/alecthomas/kong"

	"github.com/karasu-project/karasu/cmd/karasu/internal/admin"
	"github.com/karasu-project/karasu/cmd/karasu/internal/analyze"
	"github.com/karasu-project/karasu/cmd/karasu/internal/bench"
	"github.com/karasu-project/karasu/cmd/karasu/internal/catalog"
	"github.com/karasu-project/karasu/cmd/karasu/internal/checkpoint"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/elastic"
	"github.com/karasu-project/karasu/cmd/karasu/internal/ingest"
	"github.com/karasu-project/karasu/cmd/karasu/internal/network"
	"github.com/karasu-project/karasu/cmd/karasu/internal/org"
	"github.com/karasu-project/karasu/cmd/karasu/internal/predict"
	"github.com/karasu-project/karasu/cmd/karasu/internal/runs"
	"github.com/karasu-project/karasu/cmd/karasu/internal/search"
	"github.com/karasu-project/karasu/cmd/karasu/internal/share"
	"github.com/karasu-project/karasu/cmd/karasu/internal/tune"
	"github.com/karasu-project/karasu/cmd/karasu/internal/ui"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
)

// Main runs the command line of this process and exits.
func Main() {
	for _, name := range []string{"KARASU_TOKEN_FILE", "KARASU_CA_FILE"} {
		if os.Getenv(name) == "" {
			_ = os.Unsetenv(name) // kong would expand an empty path to the working directory
		}
	}
	ctx := wrapper.WatchSignals(context.Background(), func() { os.Exit(cmdutil.ExitFailed) })
	os.Exit(run(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr, os.Getenv))
}

// cli is the command line. Each command is a struct with a Run method in a file of
// its own. The tag "heading" starts a section of karasu help --all.
type cli struct {
	cmdutil.Globals

	Analyze    analyze.Cmd         `cmd:"" help:"Find wasteful Spark jobs in event logs, and what to set." heading:"Size and tune jobs"`
	Recommend  search.RecommendCmd `cmd:"" help:"Choose a size from your runs and peers', without running the job."`
	Run        tune.RunCmd         `cmd:"" help:"Start a production job, and tune its size from run to run."`
	Tune       tune.Cmd            `cmd:"" help:"Show what karasu run has saved; pause, pin or bound its tuning."`
	Predict    predict.Cmd         `cmd:"" help:"Predict the runtime and cost of a job on any cluster."`
	Search     search.Cmd          `cmd:"" help:"Find the best size in a few trials, or how far a Slurm job scales."`
	Checkpoint checkpoint.Cmd      `cmd:"" help:"Choose which stage outputs to persist."`
	Elastic    elastic.Cmd         `cmd:"" help:"Size and scale distributed training jobs."`
	UI         ui.Cmd              `cmd:"" name:"ui" help:"Show jobs, training, network and sharing in a browser."`
	Catalog    catalog.Cmd         `cmd:"" help:"List machine types and prices."`

	Import ingest.ImportCmd    `cmd:"" help:"Import event logs or run tables." heading:"Manage run history"`
	Watch  ingest.WatchCmd     `cmd:"" help:"Import new logs as they arrive."`
	Runs   runs.Cmd            `cmd:"" help:"List, show or delete stored runs."`
	Jobs   ingest.WorkloadsCmd `cmd:"" help:"List, show, change and delete jobs."`
	Export runs.ExportCmd      `cmd:"" help:"Export stored runs as a table."`

	Share   share.Cmd         `cmd:"" help:"Preview, approve or retract published data." heading:"Share with other organisations"`
	Audit   share.AuditCmd    `cmd:"" help:"List sent records and their first recipients."`
	Records share.RecordsCmd  `cmd:"" help:"List, show, export or import records."`
	Peers   network.PeersCmd  `cmd:"" help:"List known peers."`
	Topics  network.TopicsCmd `cmd:"" help:"List topics, or browse what is known about one."`
	Invite  org.InviteCmd     `cmd:"" help:"Found a circle (private network) or invite a member."`
	Join    org.JoinCmd       `cmd:"" help:"Join a community by its name, or a circle with an invitation."`
	Leave   org.LeaveCmd      `cmd:"" help:"Leave a community or a circle, and retract your records there."`
	Members org.MembersCmd    `cmd:"" help:"Manage the members of a circle."`
	Org     org.Cmd           `cmd:"" help:"Manage the organisation's key and hosts."`

	Init       admin.InitCmd    `cmd:"" help:"Create a home: identity, configuration and data folders." heading:"Set up and operate"`
	Daemon     admin.DaemonCmd  `cmd:"" help:"Start the daemon in the foreground."`
	Status     admin.StatusCmd  `cmd:"" help:"Show the daemon's status."`
	Doctor     admin.DoctorCmd  `cmd:"" help:"Diagnose problems and suggest fixes."`
	Token      admin.TokenCmd   `cmd:"" help:"Manage the tokens of the TCP API."`
	Login      admin.LoginCmd   `cmd:"" help:"Use the daemon of a site, with a token from its operator."`
	Logout     admin.LogoutCmd  `cmd:"" help:"Stop using the daemon of a site."`
	Backup     admin.BackupCmd  `cmd:"" help:"Back up the home while its daemon runs."`
	Restore    admin.RestoreCmd `cmd:"" help:"Restore a home from a backup (daemon stopped)."`
	Fsck       admin.FsckCmd    `cmd:"" help:"Check the databases of a home (daemon stopped)."`
	Demo       bench.DemoCmd    `cmd:"" help:"See how a peer helps to size a new job."`
	Bench      bench.Cmd        `cmd:"" help:"Measure accuracy and performance."`
	Completion completionCmd    `cmd:"" help:"Print a shell completion script."`
	Version    admin.VersionCmd `cmd:"" help:"Print the version."`
	Help       helpCmd          `cmd:"" help:"Describe a command, or list all commands."`
}

// exited carries the exit code that kong asks for, after --help for example.
type exited int

// run is main without the process: it parses args, runs the command and returns
// the exit code.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer, getenv func(string) string) (code int) {
	defer func() {
		if r := recover(); r != nil {
			e, ok := r.(exited)
			if !ok {
				panic(r)
			}
			code = int(e)
		}
	}()
	var c cli
	parser, err := newParser(&c, stdout, stderr, otherCommands(args)...)
	if err != nil {
		cmdutil.Complain(stderr, "%v", err)
		return cmdutil.ExitFailed
	}
	if len(args) == 0 {
		args = []string{"--help"}
	}
	if len(args) > 1 && args[0] == "__complete" {
		_, _ = fmt.Fprintln(stdout, complete(ctx, parser.Model.Node, args[1:], getenv)) // the shell ignores failures
		return 0
	}
	if err := readable(args); err != nil {
		cmdutil.Complain(stderr, "%v", err)
		return cmdutil.ExitUsage
	}
	if slices.Equal(args, []string{"--version"}) { // as many programs have it
		args = []string{"version"}
	}
	completed, err := withReader(parser.Model.Node, args)
	if err != nil {
		cmdutil.Complain(stderr, "%v", err)
		return cmdutil.ExitUsage
	}
	command, err := parser.Parse(joinNegative(completed))
	if isGroup(err, args) {
		command, err = parser.Parse(append(args, "--help"))
	}
	var file *fs.PathError
	switch {
	case errors.As(err, &file) && file.Op == "write": // the help, to a full disk
		cmdutil.Complain(stderr, "%v", file)
		return cmdutil.ExitFailed
	case err != nil:
		cmdutil.Complain(stderr, "%s (%s)", cmdutil.OneLine(err.Error()), helpHint(err))
		return cmdutil.ExitUsage
	}
	a := &cmdutil.App{Globals: c.Globals, Ctx: ctx, Stdin: stdin, Stdout: stdout, Stderr: stderr, Getenv: getenv, Now: time.Now, Parser: parser}
	line, code := cmdutil.Describe(runCommand(a, command))
	if line != "" {
		cmdutil.Complain(stderr, "%s", line)
	}
	return code
}

// readable says which argument is no text. Names are, and what reads arguments would
// quietly change the others.
func readable(args []string) error {
	for i, arg := range args {
		if !utf8.ValidString(arg) {
			return fmt.Errorf("argument %d is not valid UTF-8: %q", i+1, report.Shorten(report.Clean(arg), report.MaxNameColumns))
		}
	}
	return nil
}

// joinNegative writes --flag -4m as --flag=-4m, so that the flag says what is wrong with
// the value and not the parser that -4 is no flag.
func joinNegative(args []string) []string {
	var out []string
	for i, arg := range args {
		if arg == "--" {
			return append(out, args[i:]...)
		}
		last := len(out) - 1
		if len(arg) > 1 && arg[0] == '-' && arg[1] >= '0' && arg[1] <= '9' && last >= 0 && strings.HasPrefix(out[last], "--") && !strings.Contains(out[last], "=") {
			out[last] += "=" + arg
			continue
		}
		out = append(out, arg)
	}
	return out
}

// isGroup says that args name a group of commands and none of them: its help says which there
// are.
func isGroup(err error, args []string) bool {
	var parse *kong.ParseError
	if !errors.As(err, &parse) || parse.Context == nil {
		return false
	}
	node := parse.Context.Selected()
	return node != nil && len(node.Children) > 0 && commandName(node) == strings.Join(args, " ")
}

// otherCommands returns a pattern for the fields of the commands that args do not select, or
// none if in doubt. Building all commands takes a third of a short command's time.
func otherCommands(args []string) []string {
	if args = withoutGlobalFlags(args); len(args) == 0 || args[0] == "help" {
		return nil
	}
	var others []string
	found := false
	for field := range reflect.TypeFor[cli]().Fields() {
		if _, command := field.Tag.Lookup("cmd"); command && strings.ToLower(field.Name) == args[0] {
			found = true
		} else if command {
			others = append(others, field.Name)
		}
	}
	if !found {
		return nil
	}
	return []string{`^cli\.(` + strings.Join(others, "|") + `)$`}
}

// withoutGlobalFlags skips those at the beginning of some arguments.
func withoutGlobalFlags(args []string) []string {
	for len(args) > 2 && slices.Contains([]string{"--home", "--api", "--token-file", "--ca-file"}, args[0]) {
		args = args[2:]
	}
	return args
}

func newParser(c *cli, stdout, stderr io.Writer, ignored ...string) (*kong.Kong, error) {
	return kong.New(c,
		kong.IgnoreFields(ignored...),
		kong.Name("karasu"),
		kong.Description("Size Spark, Slurm and training jobs from your runs and peers' summaries."),
		kong.Help(printHelp),
		cmdutil.DurationMapper(),
		kong.Writers(stdout, stderr),
		kong.Exit(func(code int) { panic(exited(code)) }),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, WrapUpperBound: 100}),
	)
}

// helpHint says where the help for a mistake is.
func helpHint(err error) string {
	var parse *kong.ParseError
	if !errors.As(err, &parse) || parse.Context == nil || parse.Context.Selected() == nil {
		return "see: karasu --help"
	}
	node := parse.Context.Selected()
	see := "see: karasu " + commandName(node) + " --help"
	switch {
	case !strings.HasPrefix(err.Error(), "unexpected argument"):
	case len(node.Children) > 0:
		return "expected one of " + strings.Join(subcommands(node), ", ") + "; " + see
	case slices.ContainsFunc(node.Flags, func(f *kong.Flag) bool { return f.Name == "job" }):
		return "name a job with --job; " + see
	}
	return see
}
