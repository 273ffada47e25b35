// Package analyze implements the analyze command.
package analyze

import (
	"bytes"
	"errors"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/node/production/analyze"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// defaultLimit is the number of jobs in the table; JSON has all.
	defaultLimit = 50
	// progressMillis is how long one request analyzes before the progress bar moves.
	progressMillis = 1000
)

// Cmd is the analyze command.
type Cmd struct {
	Paths   []string          `arg:"" optional:"" name:"path" help:"Spark event logs, folders, or bucket URLs (s3://, gs://, abfss://). Default: the daemon's stored runs."`
	Job     string            `help:"Show one job in detail." placeholder:"NAME"`
	Target  *cmdutil.Duration `help:"Maximum runtime of --job, such as 30m. Default: its tuning target, or 1.5 times its fastest size so far." placeholder:"TIME"`
	Input   cmdutil.ByteSize  `help:"Input size to plan --job for, such as 200GB. Default: that of recent runs." placeholder:"SIZE"`
	Explain bool              `help:"Also show why cheaper sizes of --job were ruled out."`
	Filter  string            `help:"List only jobs whose name contains this text." placeholder:"TEXT"`
	Action  string            `help:"List only jobs with this advice: ${enum}." enum:"any,shrink,grow,switch,add-memory,reduce-memory,autoscale,idle-timeout,undo,keep,none" default:"any"`
	Sort    string            `help:"Order of jobs: ${enum}." enum:"saving,cost,monthly-cost,spent,runtime,runs,idle,drift,saved,misses,last-run,job" default:"saving"`
	Limit   *uint32           `help:"Number of jobs to list; 0 is all. Default: 50, 500 with --html, all with --json or --csv." placeholder:"N"`
	HTML    string            `name:"html" help:"Write a self-contained report with charts to this file." placeholder:"FILE" type:"path"`
	CSV     bool              `name:"csv" help:"Print the table as CSV."`
	spendFlags
	logFlags
	cmdutil.JSONFlag
}

// spendFlags select the period and the groups of the spend.
type spendFlags struct {
	Since bound  `help:"Total the spend from this UTC date, time, or age such as 7d. Default: 30 days before --until." placeholder:"TIME"`
	Until bound  `help:"Total the spend up to this time, or through this date. Default: the end of the data." placeholder:"TIME"`
	By    string `help:"Show the spend by user, queue, namespace or tag:KEY instead of by job." placeholder:"LABEL"`
}

// bound is an end of a period, as the API takes it.
type bound string

// UnmarshalText implements [encoding.TextUnmarshaler].
func (b *bound) UnmarshalText(text []byte) error {
	if _, err := units.ParseTime(string(text)); err == nil {
		*b = bound(text)
		return nil
	}
	var m cmdutil.Moment
	err := m.UnmarshalText(text)
	*b = bound(time.UnixMilli(m.UnixMillis(time.Now())).UTC().Format(time.RFC3339))
	return err
}

// Help implements kong's interface for examples.
func (Cmd) Help() string {
	return `Groups applications into recurring jobs, ranks the jobs by possible saving and
prints the Spark settings to try. With paths it needs no home and no daemon, and
it sends nothing. Only logs from buckets are cached.

Examples:

  karasu analyze /var/log/spark-events
  karasu analyze /var/log/spark-events --job nightly-orders --target 30m
  karasu analyze /var/log/spark-events --html report.html
  karasu analyze --since 2026-11-01 --until 2026-11-30 --by tag:team --csv
  karasu analyze --sort monthly-cost --json`
}

// Run analyzes the logs or asks the daemon.
func (c Cmd) Run(a *cmdutil.App) error {
	switch {
	case c.Job == "" && (c.Target != nil || c.Input > 0):
		return cmdutil.Usagef("--target and --input need --job")
	case c.Job == "" && c.Explain:
		return cmdutil.Usagef("--explain needs --job")
	case c.Job != "" && (c.Filter != "" || c.Action != "any"):
		return cmdutil.Usagef("--job cannot be combined with --filter or --action")
	case c.Job != "" && (c.spendFlags != spendFlags{} || c.CSV):
		return cmdutil.Usagef("--since, --until, --by and --csv apply to the list; use --filter instead of --job")
	case c.CSV && (c.JSON || c.HTML != ""):
		return cmdutil.Usagef("--csv cannot be combined with --json or --html")
	}
	if c.HTML != "" {
		if err := cmdutil.CanWrite("--html", c.HTML); err != nil {
			return err
		}
	}
	if err := analyze.CheckSpend(string(c.Since), string(c.Until), c.By); err != nil {
		return cmdutil.Usagef("--%w", err)
	}
	open := c.readLogs
	if len(c.Paths) == 0 {
		open = c.connect
	}
	from, err := open(a)
	if err != nil {
		return err
	}
	if c.Job != "" {
		return withImportHint(c.showJob(a, from), c.Paths)
	}
	return withImportHint(c.showFleet(a, from), c.Paths)
}

func (c Cmd) showJob(a *cmdutil.App, from source) error {
	res, err := from.AnalyzeJob(a.Ctx, connect.NewRequest(&karasuv1.AnalyzeJobRequest{
		Job: c.Job, InputBytes: float64(c.Input), DeadlineSeconds: c.Target.Seconds(),
	}))
	if err != nil {
		return err
	}
	job := res.Msg.GetJob()
	if len(c.Paths) == 0 {
		defer a.NoteDoubts(job.GetDoubts())
	}
	if n := len(from.skipped); n > 0 && len(c.Paths) > 0 && !c.JSON {
		a.Note("%s skipped; run without --job for the reasons", report.Counted(n, "log"))
	}
	one := &karasuv1.AnalyzeFleetResponse{Jobs: []*karasuv1.JobAnalysis{job}, Skipped: from.skipped, Totals: analyze.Totals(job)}
	return c.show(a, from, one, func(w *bytes.Buffer) {
		if report.PrintJobAnalysis(w, job); c.Explain {
			report.PrintRuledOut(w, job.GetAdvice().GetRuledOut())
		}
	})
}

func (c Cmd) showFleet(a *cmdutil.App, from source) error {
	request := &karasuv1.AnalyzeFleetRequest{Filter: c.Filter, Sort: c.Sort, MaxWaitMs: progressMillis, Since: string(c.Since), Until: string(c.Until), By: c.By}
	if c.Action != "any" {
		request.Action = c.Action
	}
	switch {
	case c.Limit != nil:
		request.Limit = *c.Limit
	case c.JSON, c.CSV: // all
	case c.HTML != "":
		request.Limit = defaultHTMLLimit
	default:
		request.Limit = defaultLimit
	}
	fleet, err := await(a, from, request)
	if err != nil {
		return err
	}
	fleet.Skipped = append(fleet.Skipped, from.skipped...)
	filtered := request.GetFilter() != "" || request.GetAction() != ""
	var table bytes.Buffer
	if c.CSV {
		if err := report.ExportFleet(&table, fleet); err != nil {
			return err
		}
		if n := len(fleet.GetSkipped()); n > 0 {
			a.Note("%s skipped; run without --csv for the reasons", report.Counted(n, "log"))
		}
	}
	err = c.show(a, from, fleet, func(w *bytes.Buffer) {
		switch {
		case c.CSV:
			report.PrintData(w, table.String())
			return
		case len(fleet.GetTotals().GetSpend().GetGroups()) > 0:
			report.PrintSpendGroups(w, fleet, int(request.GetLimit()))
		case len(fleet.GetJobs()) > 0 || len(fleet.GetTotals().GetSpend().GetUnfinished()) > 0:
			report.PrintFleet(w, fleet)
			if endsWithRules := len(fleet.GetSplitJobs()) > 0; endsWithRules && !a.PublishesNothing() {
				w.WriteString("Jobs named by a rule are published without approval.\n")
			}
		case filtered:
			w.WriteString("No job matches.\n")
		case len(c.Paths) == 0:
			w.WriteString("No jobs are stored. Import event logs with: karasu import spark PATH\n")
		default:
			w.WriteString("No jobs found.\n")
		}
		report.PrintSkipped(w, fleet.GetSkipped(), int(request.GetLimit()))
	})
	if err == nil && len(c.Paths) > 0 && !filtered && len(fleet.GetJobs()) == 0 && !from.hasApplications() {
		return errors.New("no readable Spark event log found; pass the folder that spark.eventLog.dir points to")
	}
	return err
}

// await repeats a request, with a progress bar, until no job is pending.
func await(a *cmdutil.App, from source, request *karasuv1.AnalyzeFleetRequest) (*karasuv1.AnalyzeFleetResponse, error) {
	progress := cmdutil.Progress(a, "analyzing jobs")
	total, before := 0, 0
	for {
		res, err := from.AnalyzeFleet(a.Ctx, connect.NewRequest(request))
		if err != nil {
			return nil, err
		}
		pending := int(res.Msg.GetPending())
		if total = max(total, pending); progress != nil && total > 0 {
			progress(total-pending, total)
		}
		if pending == 0 || request.GetMaxWaitMs() == 0 {
			return res.Msg, nil
		}
		if before > 0 && pending >= before {
			request.MaxWaitMs = 0 // jobs change as fast as they are analyzed
		}
		before = pending
	}
}
