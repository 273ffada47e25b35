package ingest

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/jobcmd"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// WorkloadsCmd is the command karasu jobs.
type WorkloadsCmd struct {
	List    workloadsListCmd  `cmd:"" default:"withargs" help:"List jobs and their run counts (default)."`
	Show    jobcmd.ShowCmd    `cmd:"" help:"Show a job's workloads, versions, search, tuning and publication."`
	Set     jobcmd.SetCmd     `cmd:"" help:"Rename or relabel a job, or change which of its runs count."`
	Confirm jobcmd.ConfirmCmd `cmd:"" help:"Let a job's doubted runs decide its size, without publishing them."`
	Delete  jobcmd.DeleteCmd  `cmd:"" help:"Delete a job with its runs, search and tuning, and withdraw its records."`
	Apply   workloadsApplyCmd `cmd:"" help:"Apply the naming settings in config.toml to all stored applications and dumps."`
	Split   workloadsSplitCmd `cmd:"" help:"Separate the programs and environments that are stored as one job."`
	Names   workloadsNamesCmd `cmd:"" hidden:"" help:"List job names for shell completion."`
}

type workloadsNamesCmd struct{}

// Run prints nothing without a daemon.
func (workloadsNamesCmd) Run(a *cmdutil.App) error {
	return cmdutil.PrintNames(a, func(a *cmdutil.App) (names []string) {
		res, _ := cmdutil.Call(a, cmdutil.Daemon.ListWorkloads, &karasuv1.ListWorkloadsRequest{})
		for _, w := range res.GetWorkloads() {
			names = append(names, w.GetJob())
		}
		return names
	})
}

type workloadsListCmd struct {
	Unmatched bool `help:"List applications that are not assigned to a job, with reasons and suggested rules."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (workloadsListCmd) Help() string {
	return `With automatic = true under [naming] in config.toml, as in a new home, applications are
grouped into jobs automatically. Rules in config.toml override that:

  [[workload]]
  name = '^nightly-(\w+)-\d{4}'     # also user, queue, main_class, query_signature, tags.KEY
  infrastructure = "aws-emr"
  algorithm = "etl"                 # public, as is infrastructure
  job = "nightly-${1}"              # private
  machine_type = "m5.xlarge"        # if the log has none

The first matching rule wins. After editing config.toml, run karasu jobs apply.

Examples:

  karasu jobs
  karasu jobs --unmatched`
}

// Run lists workloads.
func (c workloadsListCmd) Run(a *cmdutil.App) error {
	res, err := cmdutil.Call(a, cmdutil.Daemon.ListWorkloads, &karasuv1.ListWorkloadsRequest{Unmatched: c.Unmatched})
	if err != nil {
		return err
	}
	none := false
	if c.Unmatched && res.GetUnmatchedExecutions() == 0 && !c.JSON {
		status, err := cmdutil.Call(a, cmdutil.Daemon.Status, &karasuv1.StatusRequest{})
		if err != nil {
			return err
		}
		none = status.GetExecutions() == 0
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		if none {
			fmt.Fprintln(w, "No applications are stored. Import some with karasu import spark, hadoop or flink.")
			return
		}
		if c.Unmatched {
			printUnmatched(w, res)
			return
		}
		t := report.NewTable("JOB", "TOPIC", "DATASET", ">INPUT", ">OK", ">FAILED", ">TIMEOUT", "LABELS")
		for _, x := range res.GetWorkloads() {
			named := "explicit"
			if x.GetAutoNamed() {
				named = "inferred"
			}
			t.Add(report.Clean(x.GetJob()), report.TopicTitle(x.GetTopic()), report.Dash(report.Clean(x.GetDataset())), report.Size(x.GetInputBytes()),
				report.Number(x.GetOk()), report.Number(x.GetFailed()), report.Number(x.GetTimeout()), named)
		}
		t.Print(w, "No workload has runs.")
	})
}

// printUnmatched prints groups by reason, then the rules that would match.
func printUnmatched(w *bytes.Buffer, m *karasuv1.ListWorkloadsResponse) {
	if m.GetUnmatchedExecutions() == 0 {
		fmt.Fprintln(w, "Every application is assigned to a job.")
		return
	}
	t := report.NewTable(">APPLICATIONS", "EXAMPLE", "ID", "REASON")
	suggested := 0
	for _, g := range m.GetUnmatched() {
		t.Add(report.Number(g.GetExecutions()), report.Dash(g.GetExample()), report.Short(g.GetId()), g.GetDetail())
		if g.GetSuggestion() != "" {
			suggested++
		}
	}
	t.Print(w, "")
	if suggested == 0 {
		return
	}
	fmt.Fprintf(w, "\nSuggested rules. Edit them, add them to config.toml and run karasu jobs apply:\n")
	for _, g := range m.GetUnmatched() {
		if s := g.GetSuggestion(); s != "" {
			fmt.Fprintln(w)
			for line := range strings.Lines(s) {
				fmt.Fprintln(w, report.Clean(strings.TrimSuffix(line, "\n")))
			}
		}
	}
}

type workloadsApplyCmd struct{ cmdutil.JSONFlag }

// Help implements kong's interface for examples.
func (workloadsApplyCmd) Help() string {
	return `Reloads [naming] and the [[workload]] rules, and reassigns every stored application. Runs
keep their IDs, and no log is read again. The daemon does the same when it starts. Only this
command also moves the stored runs of dumps, by the rules with source = "sacct".

Example:

  karasu jobs apply`
}

// Run applies the rules.
func (c workloadsApplyCmd) Run(a *cmdutil.App) error {
	m, err := cmdutil.Call(a, cmdutil.Daemon.ApplyRules, &karasuv1.ApplyRulesRequest{})
	if err != nil {
		return err
	}
	return c.Show(a, m, func(w *bytes.Buffer) {
		fmt.Fprintf(w, "%s, %s: %s (%s added, %s changed, %s removed).\n", report.Counted(m.GetRules(), "rule"), report.Counted(m.GetExecutions(), "application"),
			report.Counted(m.GetRuns(), "run"), report.Number(m.GetAdded()), report.Number(m.GetChanged()), report.Number(m.GetRemoved()))
		if n := m.GetMovedTasks(); n > 0 {
			fmt.Fprintf(w, "Moved %s of dumps to other jobs.\n", report.Counted(n, "run"))
		}
	})
}

type workloadsSplitCmd struct {
	Job string `required:"" help:"The job to split." placeholder:"NAME"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (workloadsSplitCmd) Help() string {
	return `Imports separate different programs and environments, but never move runs that an earlier
release stored. This command does, and then runs jobs apply. The part with the most task
time keeps the job's name, approval and tuning state; the others get names such as stock@dev.

Example:

  karasu jobs split --job stock`
}

// Run splits the job.
func (c workloadsSplitCmd) Run(a *cmdutil.App) error {
	m, err := cmdutil.Call(a, cmdutil.Daemon.ApplyRules, &karasuv1.ApplyRulesRequest{Split: c.Job})
	if err != nil {
		return err
	}
	return c.Show(a, m, func(w *bytes.Buffer) {
		if jobs := m.GetSplitInto(); len(jobs) > 1 {
			fmt.Fprintf(w, "Split into %s.\n", report.Clean(report.Listed(jobs)))
		} else {
			fmt.Fprintln(w, "Nothing was split. If a rule or karasu run --job names the job, give each program or environment its own name there.")
		}
	})
}
