// Package tune implements the run and tune commands.
package tune

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/karasu-project/karasu/cmd/karasu/internal/batch"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// RunCmd is the run command.
type RunCmd struct {
	Command         []string            `arg:"" help:"The job's command, after --."`
	Job             string              `help:"Name of the job." placeholder:"NAME" required:""`
	Target          *targetFlag         `help:"Deadline, such as 30m; 0 clears it. Default: the last one given, or 1.5 times the baseline's runtime." placeholder:"TIME"`
	Baseline        *cmdutil.ConfigFlag `help:"Size without tuning, such as 8xm5.xlarge. Default: that of spark-submit, the Slurm job or its runs in production, or else its best completed size." placeholder:"CONFIG" xor:"baseline"`
	FirstSize       bool                `help:"Start a new job at the size that karasu recommend gives it, and keep that as its baseline. Needs --algorithm." xor:"baseline"`
	Input           cmdutil.ByteSize    `help:"Input size of this run, such as 200GB. Default: read from the event log afterwards." placeholder:"SIZE"`
	Scheduled       string              `help:"When this run was due to start, for backfills and replays, such as 2026-12-06T02:00Z. Default: now." placeholder:"TIME" env:"KARASU_SCHEDULED"`
	BudgetRuns      *float64            `help:"Limit the net extra cost of trials to this many baseline runs. Default: 1.5." placeholder:"N" xor:"budget"`
	BudgetUSD       *float64            `name:"budget-usd" help:"Limit it to this amount instead." placeholder:"USD" xor:"budget"`
	VaryMachineType bool                `help:"Also tune the machine type. Implied by {machine_type}."`
	TuneMemory      *bool               `help:"Also tune the executor memory of spark-submit. Default: the last choice; on for a new job." negatable:""`
	Rerun           bool                `help:"Repeat a run that fails on a tuned size, once, on your own settings. The job must be safe to run twice."`
	Detached        *bool               `help:"State whether the command returns before the job ends. Default: detected." negatable:""`
	Infrastructure  string              `help:"Where the job runs, such as aws-emr. Default: inferred." placeholder:"SLUG"`
	Framework       string              `help:"Framework of a new job, such as flink. Default: inferred." placeholder:"SLUG"`
	Algorithm       string              `help:"Algorithm of a new job, such as join. Default: inferred." placeholder:"SLUG"`
	DaemonTimeout   time.Duration       `help:"Start without the daemon after this time. Default: 1.5s to connect, 20s to answer; in a personal home, 20s for both." placeholder:"TIME" env:"KARASU_DAEMON_TIMEOUT"`
	DryRun          bool                `help:"Print the command without running or storing anything."`
}

// targetFlag is a deadline, or 0.
type targetFlag struct{ cmdutil.Duration }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (t *targetFlag) UnmarshalText(text []byte) error {
	if string(text) == "0" {
		return nil
	}
	return t.Duration.UnmarshalText(text)
}

// Help implements kong's interface for examples.
func (RunCmd) Help() string {
	return `The first run uses your own settings, or with --first-size the recommended size.
Later runs try cheaper sizes, or larger ones if the deadline is at risk. After a lost
or late run on such a size, the job returns to your settings, unless those are late too.
After 3 such runs in 60, tuning is suspended for a while.

spark-submit gets executor options. sbatch, srun and salloc get a number
of nodes, and their job is followed to its end. Any other command must apply {nodes} or
{ranks}, and {machine_type}, in its arguments, or KARASU_NODES and KARASU_MACHINE_TYPE in
its environment. Streams, signals and the exit code pass through. The job also runs
while the daemon is down.

Examples:

  karasu run --job orders --target 30m -- spark-submit orders.py
  karasu run --job render --target 2h --baseline 8xm5.xlarge -- \
      ./launch.sh --nodes {nodes} --type {machine_type}`
}

// Run runs the job and exits with its exit code.
func (c RunCmd) Run(a *cmdutil.App, parsed *kong.Context) error {
	switch {
	case model.NormalizeName(c.Job) == "":
		return cmdutil.Usagef("--job must not be empty")
	case c.BudgetRuns != nil && !(*c.BudgetRuns > 0), c.BudgetUSD != nil && !(*c.BudgetUSD > 0):
		return cmdutil.Usagef("the budget must be above zero; to stop trials, use karasu tune pause")
	case c.DaemonTimeout < 0:
		return cmdutil.Usagef("--daemon-timeout must be positive")
	}
	if c.DaemonTimeout == 0 && a.StartsDaemon() {
		c.DaemonTimeout = cmdutil.StartTimeout
	}
	job := c.job(a)
	if c.Scheduled != "" {
		at, err := units.ParseTime(c.Scheduled)
		if err != nil {
			return cmdutil.Usagef("--scheduled: %w", err)
		}
		job.Request.ScheduledUnixMillis = float64(at.UnixMilli())
	}
	if c.DryRun {
		return printCommand(a, job, parsed.Args)
	}
	code, err := job.Run(a.Ctx)
	if err != nil {
		return notStarted(a, job, err, parsed.Args)
	}
	a.NoteOtherHistory() // the exit skips what follows other commands
	job.PassOnInterrupt()
	a.Parser.Exit(code)
	return nil
}

// notStarted returns a usage error. For a missing baseline, it repeats the command line with one.
func notStarted(a *cmdutil.App, job *wrapper.Job, err error, args []string) error {
	at := slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--job") })
	if at < 0 || !errors.Is(err, wrapper.ErrNoBaseline) {
		return cmdutil.Usagef("%w", err)
	}
	example, description := "8xm5.xlarge", "8 nodes of m5.xlarge"
	launcher := &wrapper.Launcher{Words: job.Command}
	if launcher.CountsRanks() && job.Request.GetInfrastructure() == "" {
		example, description = "4xrank", "4 ranks"
	}
	if daemonHasAnswered := errors.Unwrap(err) == nil; daemonHasAnswered {
		doubts, _ := a.ListDoubts(job.Request.GetJob()) // they only add to the error
		isInDoubt := rationale.MayDecide(doubts)
		if isInDoubt {
			a.NoteDoubts(doubts)
		}
		if size := report.SizeBeyond(rationale.StepAgainst(doubts, nil)); size != "" {
			example, description = size, size
		}
		// The latest run of a job in doubt may be the false one. Without a run, any example serves.
		if latest, _ := newjob.LatestRun(a, job.Request.GetJob()); latest != nil && !isInDoubt {
			example = report.Configuration(latest.GetConfiguration())
			description = example
			if isDated := latest.GetStartUnixMillis() > 0; isDated {
				description += ", as in the job's latest run"
			}
			if launcher.TakesOnlyNodes() && newjob.CountsDerivedParts(latest) {
				a.Note("the job's imported runs count parts of a node; if {nodes} does too, give a baseline such as %s", example)
				example = report.Configuration(newjob.InWholeNodes(a, latest))
				description = example
			}
		}
	}
	words := slices.Concat(args[:at], []string{"--baseline", example}, args[at:])
	for i, word := range words {
		words[i] = terminal.ShellWord(word)
	}
	return cmdutil.Usagef("%w. If it is %s: karasu %s", err, description, strings.Join(words, " "))
}

func (c RunCmd) job(a *cmdutil.App) *wrapper.Job {
	job := &wrapper.Job{
		Request: &karasuv1.BeginRunRequest{
			Job: model.NormalizeName(c.Job), InputBytes: float64(c.Input),
			BudgetRuns: *cmp.Or(c.BudgetRuns, new(float64)), BudgetUsd: *cmp.Or(c.BudgetUSD, new(float64)),
			Infrastructure: c.Infrastructure, Framework: c.Framework, Algorithm: c.Algorithm, VaryMachineType: c.VaryMachineType, TuneMemory: c.TuneMemory,
		},
		Command: c.Command, Detached: c.Detached, Rerun: c.Rerun, OwnsProcess: true, Timeout: c.DaemonTimeout, Spool: a.Spool(),
		Stdin: a.Stdin, Stdout: a.Stdout, Stderr: a.Stderr, Getenv: a.Getenv,
		Note: func(format string, args ...any) { a.Note("%s", cmdutil.OneLine(fmt.Sprintf(format, args...))) },
	}
	if c.Target != nil {
		job.Request.TargetSeconds, job.Request.ClearTarget = c.Target.Seconds(), c.Target.Seconds() == 0
	}
	if c.Baseline != nil {
		job.Request.Baseline = c.Baseline.Message()
	}
	job.Director, _ = cmdutil.Service(a, karasuv1connect.NewTrialServiceClient) // the error is noted below
	if wrapper.NeedsSite(c.Command, a.Getenv) {
		c.locate(a, job)
		job.FindCrash = batch.FinalCrashLines
		job.AdoptSizing(a.Ctx)
		if daemon, err := cmdutil.Service(a, karasuv1connect.NewKarasuServiceClient); err == nil {
			job.AdoptRuntimes(a.Ctx, daemon)
		}
	}
	if c.FirstSize {
		job.FirstAnswer = newjob.FirstAnswer(a)
	}
	if daemon, err := cmdutil.Service(a, karasuv1connect.NewTuneServiceClient); err != nil {
		job.Note("%v", err)
	} else {
		job.Daemon = daemon
	}
	return job
}

// locate adds what is known of the job's machines. Without that, the job still runs.
func (c RunCmd) locate(a *cmdutil.App, job *wrapper.Job) {
	hasty := *a
	var cancel context.CancelFunc
	hasty.Ctx, cancel = context.WithTimeout(a.Ctx, cmp.Or(c.DaemonTimeout, wrapper.DefaultTimeout))
	defer cancel()
	infrastructure, unreachable := newjob.InfrastructureOf(&hasty, c.Job, c.Infrastructure)
	if unreachable != nil && a.IsSiteUser() { // the catalog is the daemon's too, and the job must not wait for it
		a = &hasty
	}
	// Without the daemon, the job's label is a guess, which must not be stored.
	site, err := newjob.Siting{Command: c.Command, Infrastructure: infrastructure, DryRun: c.DryRun || unreachable != nil}.Locate(a)
	if err != nil {
		job.Note("the job's machines are unknown: %v", err)
		return
	}
	job.Site = site
	_, foreign := site.Catalog.Lookup(site.Infrastructure, job.Request.GetBaseline().GetMachineType())
	fitsBaseline := c.Baseline == nil || foreign == nil // a cloud's machine type implies that cloud
	if site.Cluster != nil && unreachable == nil && fitsBaseline {
		job.Request.Infrastructure = site.Infrastructure
	}
}

func printCommand(a *cmdutil.App, job *wrapper.Job, args []string) error {
	env, argv, err := job.DryRun(a.Ctx)
	if err != nil {
		return notStarted(a, job, err, args)
	}
	var words []string
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		words = append(words, name+"="+terminal.ShellWord(value))
	}
	for _, arg := range argv {
		words = append(words, terminal.ShellWord(arg))
	}
	_, err = fmt.Fprintln(a.Stdout, strings.Join(words, " "))
	return err
}
