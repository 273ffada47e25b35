package share

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

type shareApproveCmd struct {
	Job     []string `help:"Select this job; can be repeated. Default: all." placeholder:"NAME" sep:"none" xor:"scope"`
	Future  bool     `help:"Also approve jobs that are found later, unless their runs are in doubt." xor:"scope,future"`
	Yes     bool     `help:"Do not ask for confirmation."`
	DryRun  bool     `help:"Show the preview and approve nothing." xor:"preview"`
	Revoke  bool     `help:"Withdraw the approval and retract the records." xor:"future,preview"`
	Private bool     `help:"Confirm the doubtful runs of --job for your own use, and keep the job from being published." xor:"future"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (shareApproveCmd) Help() string {
	return `Jobs from logs or karasu run that match no rule stay private until approved. So does
any job whose runs, sizes or labels an upgrade changes, and any whose runs are in doubt, such as
one with a flat curve. A program needs one approval for all of its jobs if Karasu has assumed its
other labels, or if a search has named it and no peer publishes that name. This command shows every
record that would be published and asks for confirmation. Job names are never published, and the
sharing policy still applies.

Examples:

  karasu share approve
  karasu share approve --job nightly-orders --yes
  karasu share approve --job md --private
  karasu share approve --revoke`
}

// Run shows the preview and approves exactly the jobs in it.
func (c shareApproveCmd) Run(a *cmdutil.App) error {
	client, err := cmdutil.Service(a, karasuv1connect.NewApprovalServiceClient)
	if err != nil {
		return err
	}
	if c.Revoke {
		return c.revoke(a, client)
	}
	if c.Private {
		return c.confirmPrivately(a, client)
	}
	res, err := client.PreviewApproval(a.Ctx, connect.NewRequest(&karasuv1.PreviewApprovalRequest{Jobs: c.Job}))
	if err != nil {
		return err
	}
	jobs := res.Msg.GetJobs()
	if err := c.Show(a, res.Msg, func(w *bytes.Buffer) { printApproval(w, res.Msg) }); err != nil || c.DryRun || len(jobs) == 0 && !c.Future {
		return err
	}
	if !c.Yes && !a.Confirm("Approve "+c.describe(len(jobs))+" for publishing?") {
		return errors.New("nothing was approved; answer y, or pass --yes")
	}
	request := &karasuv1.ApproveJobsRequest{Jobs: jobs, Future: c.Future, AssumedTopics: res.Msg.GetAssumedTopics()}
	approved, err := client.ApproveJobs(a.Ctx, connect.NewRequest(request))
	if err != nil || c.JSON {
		return err
	}
	waiting := slices.DeleteFunc(approved.Msg.GetPending(), func(job string) bool { return !slices.Contains(jobs, job) })
	return a.Print(func(w *bytes.Buffer) {
		fmt.Fprintf(w, "Approved %s.\n", c.describe(len(jobs)-len(waiting)))
		if len(waiting) > 0 {
			fmt.Fprintf(w, "Still awaiting approval, because the preview had no record to show yet: %s.\n", report.FirstNames(waiting))
		}
	})
}

// describe names what is approved.
func (c shareApproveCmd) describe(jobs int) string {
	if c.Future {
		return report.Counted(jobs, "job") + " and all future jobs"
	}
	return report.Counted(jobs, "job")
}

func (c shareApproveCmd) revoke(a *cmdutil.App, client karasuv1connect.ApprovalServiceClient) error {
	res, err := client.RevokeApproval(a.Ctx, connect.NewRequest(&karasuv1.RevokeApprovalRequest{Jobs: c.Job}))
	if err != nil {
		return err
	}
	a.NoteHold()
	return c.Show(a, res.Msg, func(w *bytes.Buffer) {
		fmt.Fprintf(w, "Revoked. %s awaiting approval.\n", report.Plural(len(res.Msg.GetPending()), "job is", "jobs are"))
	})
}

func printApproval(w *bytes.Buffer, m *karasuv1.PreviewApprovalResponse) {
	if len(m.GetJobs()) == 0 {
		fmt.Fprintln(w, "No jobs are awaiting approval.")
		if m.GetFuture() {
			fmt.Fprintln(w, "Future jobs are approved as well.")
		}
		return
	}
	fmt.Fprint(w, "After approval: ")
	sharePreviewCmd{}.print(w, m.GetPreview())
	fmt.Fprintln(w, "\nJobs awaiting approval (names stay private):")
	for _, job := range m.GetJobs() {
		note := ""
		if slices.Contains(m.GetHeldByUpgrade(), job) {
			note = " (an upgrade changed what it would publish)"
		}
		fmt.Fprintf(w, "  %s%s\n", report.Clean(job), note)
		for _, d := range m.GetDoubts() {
			if d.GetJob() == job {
				fmt.Fprintf(w, "    in doubt: %s\n", report.Clean(d.GetFinding()))
			}
		}
	}
	fmt.Fprintln(w, "Their topics (public):")
	for _, topic := range m.GetTopics() {
		note := ""
		if slices.Contains(m.GetAssumedTopics(), topic) {
			note = " (its later jobs are then published without asking)"
		}
		fmt.Fprintf(w, "  %s%s\n", report.TopicTitle(topic), note)
	}
}
