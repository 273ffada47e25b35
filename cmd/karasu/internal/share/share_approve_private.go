package share

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// confirmPrivately dismisses the doubts about some jobs, so that production gets the results of their searches.
// It retracts the jobs first, so nothing is published even if the command is interrupted.
func (c shareApproveCmd) confirmPrivately(a *cmdutil.App, client karasuv1connect.ApprovalServiceClient) error {
	if len(c.Job) == 0 {
		return cmdutil.Usagef("--private needs --job; karasu doctor names the jobs that are in doubt")
	}
	res, err := client.PreviewApproval(a.Ctx, connect.NewRequest(&karasuv1.PreviewApprovalRequest{Jobs: c.Job}))
	if err != nil {
		return err
	}
	doubts := res.Msg.GetDoubts()
	jobs := slices.DeleteFunc(res.Msg.GetJobs(), func(job string) bool {
		return !slices.ContainsFunc(doubts, func(d *karasuv1.Doubt) bool { return d.GetJob() == job })
	})
	preview := &karasuv1.PreviewApprovalResponse{Jobs: jobs, Doubts: doubts}
	if err := c.Show(a, preview, func(w *bytes.Buffer) { printConfirmation(w, doubts) }); err != nil {
		return err
	}
	if c.DryRun || len(jobs) == 0 {
		return nil
	}
	if !c.Yes && !a.Confirm("Are these runs right?") {
		return errors.New("nothing was confirmed; answer y, or pass --yes")
	}
	for _, job := range jobs {
		if _, err := cmdutil.Call(a, cmdutil.Daemon.RetractShare, &karasuv1.RetractShareRequest{Job: job}); err != nil {
			return err
		}
	}
	if _, err := client.ApproveJobs(a.Ctx, connect.NewRequest(&karasuv1.ApproveJobsRequest{Jobs: jobs})); err != nil || c.JSON {
		return err
	}
	return a.Print(func(w *bytes.Buffer) {
		for _, job := range jobs {
			fmt.Fprintf(w, "Confirmed %s. To publish it later: karasu share retract --undo --job %s\n", report.Clean(job), report.Clean(terminal.ShellWord(job)))
		}
	})
}

func printConfirmation(w *bytes.Buffer, doubts []*karasuv1.Doubt) {
	if len(doubts) == 0 {
		fmt.Fprintln(w, "No runs are in doubt, so nothing changes. To keep a job private: karasu share retract --job NAME")
		return
	}
	for _, d := range doubts {
		fmt.Fprintf(w, "The runs of %s are in doubt, because %s.\n", report.Clean(d.GetJob()), report.Clean(d.GetFinding()))
	}
	fmt.Fprintln(w, "Confirmed runs may resize their job. The job stays private, and any records that it has published are retracted.")
}
