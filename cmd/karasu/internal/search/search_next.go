package search

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type searchNextCmd struct {
	jobFlag
	Claim  bool   `help:"Reserve the suggestion for a parallel trial, until it is reported, imported or released (search report --abandon)."`
	Format string `help:"Print the suggestion's settings for a platform: ${enum}. Fails once the search advises to stop." enum:"text,spark-conf,emr,databricks,dataproc,spark-operator,env,emr-serverless,glue,sbatch" default:"text"`
	Force  bool   `help:"With --claim or --format, take the suggestion even if the search has stopped."`
	explainFlag
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (searchNextCmd) Help() string {
	return `Examples:

  karasu search next --job nightly-pagerank
  karasu search next --job nightly-pagerank --claim
  karasu search next --job nightly-pagerank --format env`
}

// Run asks the daemon for the next configuration.
func (c searchNextCmd) Run(a *cmdutil.App) error {
	if c.Format != "text" && (c.JSON || c.Explain) {
		return cmdutil.Usagef("--format cannot be combined with --json or --explain")
	}
	if c.Format == "text" && !c.JSON && !c.Claim {
		return c.print(a, nil)
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.NextConfiguration, &karasuv1.NextConfigurationRequest{Job: c.Job, Claim: c.Claim, KeepStopped: !c.Force})
	if err != nil {
		return err
	}
	next := res.GetSuggestion()
	if c.Format != "text" {
		return c.printFormat(a, next)
	}
	if c.JSON {
		return c.Show(a, res, nil)
	}
	return c.print(a, next)
}

// takes reports whether the user is going to run a suggestion.
func (c searchNextCmd) takes(next *karasuv1.Suggestion) bool {
	return next.GetPrediction() != nil && (c.Force || !next.GetStop())
}

// release gives up the claim on a suggestion that nobody will run.
func (c searchNextCmd) release(a *cmdutil.App, next *karasuv1.Suggestion) error {
	if !c.Claim || next.GetPrediction() == nil {
		return nil
	}
	_, err := cmdutil.Call(a, cmdutil.Daemon.ReportRun, &karasuv1.ReportRunRequest{Job: c.Job, Configuration: next.GetPrediction().GetConfiguration(), Abandon: true})
	return err
}

// print prints the suggestion that a claim returned, or with nil the search's current one.
func (c searchNextCmd) print(a *cmdutil.App, next *karasuv1.Suggestion) error {
	res, err := cmdutil.Call(a, cmdutil.Daemon.GetSearch, &karasuv1.GetSearchRequest{Job: c.Job})
	if err != nil {
		return err
	}
	state := res.GetState()
	if next == nil {
		next = state.GetNext()
	}
	return a.Print(func(w *bytes.Buffer) {
		report.PrintReservations(w, state)
		report.PrintSuggestion(w, c.Job, next, report.StandingOf(state).Explained(c.Explain))
		switch {
		case !c.Claim || next.GetPrediction() == nil:
		case c.takes(next):
			config := report.Configuration(next.GetPrediction().GetConfiguration())
			fmt.Fprintf(w, "Claimed: %s is not suggested again. To release it: karasu search report --job %s --config %s --abandon\n", config, terminal.ShellWord(c.Job), config)
		default:
			fmt.Fprintf(w, "The search stays stopped, and other claims do not get %s. To reopen the search with a claim, add --force.\n", report.Configuration(next.GetPrediction().GetConfiguration()))
		}
	})
}

// printFormat prints the settings of a suggestion, or fails, which ends a script's loop.
func (c searchNextCmd) printFormat(a *cmdutil.App, next *karasuv1.Suggestion) error {
	text, err := c.format(a, next)
	if err != nil {
		return errors.Join(err, c.release(a, next))
	}
	config := report.Configuration(next.GetPrediction().GetConfiguration())
	a.Note("afterwards: karasu search report --job %s --config %s --runtime TIME (or --failed, --timeout)", terminal.ShellWord(c.Job), config)
	_, err = fmt.Fprintln(a.Stdout, text)
	return err
}

func (c searchNextCmd) format(a *cmdutil.App, next *karasuv1.Suggestion) (string, error) {
	switch {
	case next.GetPrediction() == nil:
		return "", errors.New(report.Verdict(next))
	case !c.takes(next):
		return "", errors.New(report.Verdict(next) + " To continue anyway, add --force.")
	}
	machines, err := a.Catalog("")
	if err != nil {
		return "", err
	}
	plan, err := platform.NewPlan(&karasuv1.RecommendResponse{Answer: &karasuv1.Answer{Prediction: next.GetPrediction()}}, machines)
	if err != nil {
		return "", err
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.GetSearch, &karasuv1.GetSearchRequest{Job: c.Job})
	if err != nil {
		return "", err
	}
	workload := res.GetState().GetSettings().GetWorkload()
	plan.Infrastructure, plan.Framework = workload.GetInfrastructure(), workload.GetFramework()
	searched, err := a.Searched(c.Job)
	if err != nil {
		return "", err
	}
	sizeAsTrials(plan, searched, machines)
	text, err := plan.Format(c.Format)
	for _, note := range plan.Notes {
		a.Note("%s", note)
	}
	return text, err
}
