package runs

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Cmd is the command karasu runs.
type Cmd struct {
	List   runsListCmd   `cmd:"" help:"List stored runs, oldest first."`
	Show   runsShowCmd   `cmd:"" help:"Show the details of one run."`
	Delete runsDeleteCmd `cmd:"" help:"Delete stored runs and remove them from searches."`
	Prune  runsPruneCmd  `cmd:"" help:"Delete old runs that tuning and backtests no longer need."`
}

type runsListCmd struct {
	Job   string `help:"List only the runs of this job." placeholder:"NAME"`
	Limit uint32 `help:"List only the N most recent runs." placeholder:"N"`
	cmdutil.JSONFlag
}

// Run prints each page as it arrives, so that memory use does not grow with the list.
func (c runsListCmd) Run(a *cmdutil.App) error {
	service, err := a.Client()
	if err != nil {
		return err
	}
	shown := 0
	var last *karasuv1.ListRunsResponse
	for page, err := range client.RunPages(a.Ctx, service, c.Job, c.Limit) {
		if err != nil {
			return err
		}
		if err := c.printPage(a, page.GetRuns(), shown == 0); err != nil {
			return err
		}
		shown, last = shown+len(page.GetRuns()), page
	}
	if c.JSON {
		return closeJSON(a, last, shown)
	}
	return a.Print(func(w *bytes.Buffer) {
		if total := int(last.GetTotal()); shown == 0 {
			fmt.Fprintln(w, c.none(last.GetKnownJobs()))
		} else if shown < total {
			fmt.Fprintf(w, "The latest %d of %s.\n", shown, report.Counted(total, "run"))
		}
	})
}

func (c runsListCmd) printPage(a *cmdutil.App, runs []*karasuv1.Run, first bool) error {
	if len(runs) == 0 {
		return nil
	}
	if c.JSON {
		return appendJSON(a, runs, first)
	}
	t := report.NewTable("ID", "START", "JOB", "DATASET", "TOPIC", ">INPUT", "SIZE", ">RUNTIME", "OUTCOME")
	for _, r := range runs {
		t.Add(report.Short(r.GetId()), startOf(r), report.Dash(report.Clean(r.GetWorkload().GetJob())), report.Dash(report.Clean(r.GetWorkload().GetDataset())), report.Title(r.GetWorkload()),
			report.Size(r.GetWorkload().GetInputBytes()), report.Configuration(r.GetConfiguration()), report.Seconds(r.GetRuntimeSeconds()), outcomeOf(r))
	}
	if isFitted := a.Screen().Width > 0; isFitted { // each page may have other columns
		return a.Print(func(w *bytes.Buffer) { t.Print(w, "") })
	}
	text := t.String()
	if !first {
		_, text, _ = strings.Cut(text, "\n") // the header is printed once
	}
	_, err := io.WriteString(a.Stdout, text)
	return err
}

// outcomeOf says how a run ended, and why it does not count if so.
func outcomeOf(r *karasuv1.Run) string {
	if r.GetIgnored() == "" {
		return report.Outcome(r.GetOutcome())
	}
	return fmt.Sprintf("%s (ignored: %s)", report.Outcome(r.GetOutcome()), report.WhyIgnored(r.GetIgnored()))
}

// none says that nothing is there, and what is.
func (c runsListCmd) none(jobs []string) string {
	switch {
	case c.Job == "" || len(jobs) == 0:
		return "No runs are stored. Import some with: karasu import csv FILE, or: karasu import spark FOLDER"
	default:
		return fmt.Sprintf("Job %s has no runs. Jobs with runs: %s", report.Clean(c.Job), report.Clean(strings.Join(jobs, ", ")))
	}
}

// startOf prints when a run began, to the minute and with its zone.
func startOf(r *karasuv1.Run) string {
	ms := r.GetStartUnixMillis()
	if ms == 0 {
		return report.Unknown
	}
	return time.UnixMilli(int64(ms)).UTC().Format("2006-01-02 15:04 MST")
}
