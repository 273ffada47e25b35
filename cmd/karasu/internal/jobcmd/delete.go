package jobcmd

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// DeleteCmd is the command karasu jobs delete.
type DeleteCmd struct {
	named
	Yes bool `short:"y" help:"Delete without asking."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (DeleteCmd) Help() string {
	return `The job's approval ends, so a later job with this name needs its own. A retraction of the name
stays. Tables and logs that you import again create the job anew.

Example:
  karasu jobs delete old-etl --yes`
}

// Run asks, and deletes the job.
func (c DeleteCmd) Run(a *cmdutil.App) error {
	name, err := c.name()
	if err != nil {
		return err
	}
	found, err := call(a, daemon.GetJob, &karasuv1.GetJobRequest{Job: name, WithoutPublication: true})
	if err != nil {
		return err
	}
	question := fmt.Sprintf("Permanently delete job %s with %s, and any search and tuning?", report.Clean(name), report.Counted(found.GetDetails().GetRuns(), "run"))
	if !c.Yes && !a.Confirm(question) {
		return errors.New("nothing was deleted; answer y, or pass --yes")
	}
	var res *karasuv1.DeleteJobResponse
	err = moveInSpool(a, name, "", func() (err error) {
		res, err = call(a, daemon.DeleteJob, &karasuv1.DeleteJobRequest{Job: name})
		return err
	})
	if err != nil {
		return err
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		fmt.Fprintf(w, "Deleted job %s with %s.\n", report.Clean(name), report.Counted(res.GetDeletedRuns(), "run"))
	})
}
