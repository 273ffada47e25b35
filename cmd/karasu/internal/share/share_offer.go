package share

import (
	"bytes"
	"fmt"
	"os"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// OfferToPublish shows a person in a terminal what a job whose topic awaits consent would publish, and asks for it.
// It asks only if the job lacks nothing else. Anything that needs a closer look is left to karasu share approve.
func OfferToPublish(a *cmdutil.App, job string) error {
	input, isFile := a.Stdin.(*os.File)
	isAttended := isFile && cmdutil.IsTerminal(input) && cmdutil.IsTerminal(a.Stdout) && cmdutil.IsTerminal(a.Stderr)
	if !isAttended || a.PublishesNothing() || a.IsSiteUser() {
		return nil
	}
	client, err := cmdutil.Service(a, karasuv1connect.NewApprovalServiceClient)
	if err != nil {
		return err
	}
	res, err := client.PreviewApproval(a.Ctx, connect.NewRequest(&karasuv1.PreviewApprovalRequest{Jobs: []string{job}}))
	mayNotApprove, lacksLabels := connect.CodeOf(err) == connect.CodePermissionDenied, connect.CodeOf(err) == connect.CodeInvalidArgument
	if mayNotApprove || lacksLabels {
		return nil
	}
	if err != nil {
		return err
	}
	m := res.Msg
	topics := m.GetAssumedTopics()
	if len(topics) == 0 || !slices.Equal(topics, m.GetTopics()) || len(m.GetDoubts())+len(m.GetHeldByUpgrade()) > 0 {
		return nil
	}
	m.Preview.Withheld = nil
	m.Preview.Records = slices.DeleteFunc(m.Preview.Records, (*karasuv1.PreviewedRecord).GetShared)
	m.Preview.OtherRecords = slices.DeleteFunc(m.Preview.OtherRecords, (*karasuv1.PreviewedRecord).GetShared)
	if err := a.Print(func(w *bytes.Buffer) { fmt.Fprintln(w); printApproval(w, m) }); err != nil {
		return err
	}
	if !a.Confirm("Publish this?") {
		a.Note("the job stays private; to not be asked about it again: karasu share retract --job %s", report.Clean(terminal.ShellWord(job)))
		return nil
	}
	if _, err := client.ApproveJobs(a.Ctx, connect.NewRequest(&karasuv1.ApproveJobsRequest{Jobs: m.GetJobs(), AssumedTopics: topics})); err != nil {
		return err
	}
	return a.Print(func(w *bytes.Buffer) { fmt.Fprintf(w, "Approved %s.\n", report.Counted(len(m.GetJobs()), "job")) })
}
