package ingest

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/importer"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/ingest/watch"
	"github.com/karasu-project/karasu/store/wire"
)

// WatchCmd is the command karasu watch.
type WatchCmd struct {
	Spark  watchSparkCmd  `cmd:"" help:"Watch a folder of Spark event logs."`
	Hadoop watchHadoopCmd `cmd:"" help:"Watch a folder of MapReduce job histories."`
	Flink  watchFlinkCmd  `cmd:"" help:"Watch a folder of Flink job archives."`
}

type watchSparkCmd struct{ watchFlags }

type watchHadoopCmd struct{ watchFlags }

type watchFlinkCmd struct{ watchFlags }

// watchFlags are those of every kind of records.
type watchFlags struct {
	Dir            string         `arg:"" help:"Folder, or bucket URL such as s3://BUCKET/PREFIX." placeholder:"DIR"`
	Infrastructure string         `help:"Set the infrastructure, such as aws-emr, unless a rule does." placeholder:"SLUG"`
	MachineType    string         `help:"Set the machine type of the workers, overriding logs and rules." placeholder:"NAME"`
	Rescan         *time.Duration `help:"Rescan at this interval, for file systems without change notifications. Default: 30s, or 5m for a bucket." placeholder:"TIME"`
	Quiet          time.Duration  `help:"Read an unfinished log after it has been unchanged for this long." default:"10m" placeholder:"TIME"`
}

// Help implements kong's interface for examples.
func (watchSparkCmd) Help() string {
	return `Imports the logs in the folder, then each new application when it ends, until interrupted.
A log without an end, as on Databricks, is read once it is unchanged for --quiet. Prints one
line per application and per unreadable file.

To let the daemon watch the folder instead, add to config.toml:

  [[watch]]
  kind = "spark"
  path = "/var/log/spark"

Example:

  karasu watch spark /var/log/spark --infrastructure on-premises`
}

// Run watches until the context ends.
func (c watchSparkCmd) Run(a *cmdutil.App) error { return c.run(a, "spark") }

// Help implements kong's interface for examples.
func (watchHadoopCmd) Help() string {
	return `Imports existing and new job histories, as karasu watch spark does for event logs.

Example:

  karasu watch hadoop /mr-history/done --infrastructure on-premises`
}

// Run watches until the context ends.
func (c watchHadoopCmd) Run(a *cmdutil.App) error { return c.run(a, "hadoop") }

// Help implements kong's interface for examples.
func (watchFlinkCmd) Help() string {
	return `Imports existing and new job archives, as karasu watch spark does for event logs.

Example:

  karasu watch flink /flink/completed-jobs --infrastructure aws-ec2 --machine-type m5.xlarge`
}

// Run watches until the context ends.
func (c watchFlinkCmd) Run(a *cmdutil.App) error { return c.run(a, "flink") }

func (c watchFlags) run(a *cmdutil.App, kind string) error {
	hints := naming.Hints{Infrastructure: c.Infrastructure, MachineType: c.MachineType}
	if err := hints.Validate(); err != nil {
		return &cmdutil.UsageError{Err: err}
	}
	var rescan time.Duration
	if c.Rescan != nil {
		if rescan = *c.Rescan; rescan < time.Second || rescan > 24*time.Hour {
			return cmdutil.Usagef("--rescan must be between 1s and 24h: %s", rescan)
		}
	}
	if c.Quiet < time.Second || c.Quiet > 24*time.Hour {
		return cmdutil.Usagef("--quiet must be between 1s and 24h: %s", c.Quiet)
	}
	client, err := a.Client()
	if err != nil {
		return err
	}
	if _, err := client.Status(a.Ctx, connect.NewRequest(&karasuv1.StatusRequest{})); err != nil {
		return err
	}
	message := &karasuv1.ExecutionHints{Infrastructure: c.Infrastructure, MachineType: c.MachineType}
	w := watch.New(watch.Options{
		Path: c.Dir, Rescan: rescan, Quiet: c.Quiet,
		ListFailed: func(problem string) { a.Note("%s; retrying at the next scan", cmdutil.OneLine(problem)) },
		Find:       func(ctx context.Context) iter.Seq2[watch.Item, error] { return importer.WatchItems(ctx, kind, c.Dir) },
		Store: func(ctx context.Context, item watch.Item, e model.Execution) (watch.Result, error) {
			m, _ := wire.FromExecution(e)
			res, err := client.ImportExecutions(context.WithoutCancel(ctx), connect.NewRequest(&karasuv1.ImportExecutionsRequest{
				Executions: []*karasuv1.Execution{m}, Hints: message,
			}))
			if err != nil {
				return 0, err
			}
			done := res.Msg.GetExecutions()[0]
			return importer.WatchResult(done.GetResult()), c.print(a, item, done)
		},
		// Importing again changes nothing, so what is known needs not outlive this process.
		Seen: func(context.Context, watch.Item) (bool, error) { return false, nil },
		Done: func(context.Context, watch.Item) error { return nil },
		Unreadable: func(item watch.Item, err error) {
			line, _ := cmdutil.Describe(err)
			a.Note("%s: %s", report.Clean(item.Path), report.Clean(strings.TrimPrefix(line, item.Path+": ")))
		},
		Waiting: func(item watch.Item, err error) {
			line := "is not complete"
			if err != nil {
				line, _ = cmdutil.Describe(err)
				line = strings.TrimPrefix(line, item.Path+": ")
			}
			a.Note("%s: %s; it will be reread when it changes, or after %s", report.Clean(item.Path), report.Clean(line), c.Quiet)
		},
	})
	a.Note("watching %s; stop with Ctrl-C", report.Clean(c.Dir))
	w.Run(a.Ctx)
	return nil
}

// print says what became of an application.
func (c watchFlags) print(a *cmdutil.App, item watch.Item, m *karasuv1.ImportedExecution) error {
	what := "job " + m.GetJob()
	if m.GetRunId() == "" {
		what = "not assigned: " + m.GetDetail()
	}
	result := resultText(m.GetResult())
	if m.GetResult() == karasuv1.ImportResult_IMPORT_RESULT_IMPORTED {
		result = "stored"
	}
	_, err := fmt.Fprintf(a.Screen(), "%-9s %s  %s  %s\n", result, report.Clean(report.Dash(m.GetName())), report.Clean(item.Path), report.Clean(what))
	return err
}
