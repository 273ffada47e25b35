package jobcmd

import (
	"bytes"
	"fmt"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// ConfirmCmd is the command karasu jobs confirm.
type ConfirmCmd struct {
	named
	Undo bool `help:"Withdraw the confirmation."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (ConfirmCmd) Help() string {
	return `While a job's runs are in doubt, it keeps the size that it has in production. Check the output
of those runs first, since a crash without an exit code looks like a fast run. The confirmation
covers the present doubts, and ends when the runs are replaced. It publishes nothing.

Example:
  karasu jobs confirm nightly-orders`
}

// Run confirms the runs.
func (c ConfirmCmd) Run(a *cmdutil.App) error {
	name, err := c.name()
	if err != nil {
		return err
	}
	review, err := cmdutil.Service(a, karasuv1connect.NewReviewServiceClient)
	if err != nil {
		return err
	}
	res, err := review.ConfirmRuns(a.Ctx, connect.NewRequest(&karasuv1.ConfirmRunsRequest{Job: name, Undo: c.Undo}))
	if err != nil {
		return err
	}
	return c.Show(a, res.Msg, func(w *bytes.Buffer) {
		switch doubts := res.Msg.GetDoubts(); {
		case len(doubts) == 0:
			fmt.Fprintf(w, "No doubt keeps %s on its size, so nothing has changed.\n", report.Clean(name))
		case c.Undo:
			fmt.Fprintf(w, "The runs of %s are in doubt again, because %s.\n", report.Clean(name), report.Clean(report.ListFindings(doubts)))
		default:
			fmt.Fprintf(w, "Confirmed the runs of %s, although %s.\nThey now decide its size. Nothing was published.\n", report.Clean(name), report.Clean(report.ListFindings(doubts)))
		}
	})
}
