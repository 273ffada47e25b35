package search

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type searchStopCmd struct {
	jobFlag
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (searchStopCmd) Help() string {
	return `Use it if you make no further trial, although the search advises one. Another report resumes the search.
It cancels no trial, and karasu search run does not need it.

Example:

  karasu search stop --job nightly-pagerank`
}

// Run makes the best size so far the search's result.
func (c searchStopCmd) Run(a *cmdutil.App) error {
	res, err := cmdutil.Call(a, cmdutil.Daemon.GetSearch, &karasuv1.GetSearchRequest{Job: c.Job})
	if err != nil {
		return err
	}
	best := res.GetState().GetIncumbent().GetConfiguration()
	if best == nil {
		return errors.New("the search has no result, because no run has completed within the job's limits; karasu search next names a size to try")
	}
	if _, err := cmdutil.Call(a, cmdutil.Daemon.NextConfiguration, &karasuv1.NextConfigurationRequest{Job: c.Job, AtLimit: true}); err != nil {
		return err
	}
	if res, err = cmdutil.Call(a, cmdutil.Daemon.GetSearch, &karasuv1.GetSearchRequest{Job: c.Job}); err != nil {
		return err
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		if state := res.GetState(); state.GetInDoubt() {
			fmt.Fprintln(w, report.InDoubtHeadline(state.GetProduction(), best))
			return
		}
		fmt.Fprintf(w, "The result of the search is %s.\n", report.Configuration(best))
		report.PrintReservations(w, res.GetState())
	})
}
