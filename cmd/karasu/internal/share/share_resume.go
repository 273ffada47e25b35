package share

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

type shareResumeCmd struct {
	DryRun bool `help:"Show the review and keep sharing paused." xor:"answer"`
	Yes    bool `help:"Skip the confirmation prompt." xor:"answer"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (shareResumeCmd) Help() string {
	return `A restored daemon sends no records and admits no members until you run this command. It
recovers the removals, exclusions and retractions that connected peers know, also with --dry-run,
and shows who would receive which jobs. Repeat any that are missing before you confirm.

Example:

  karasu share resume --dry-run`
}

// Run reviews, asks and resumes.
func (c shareResumeCmd) Run(a *cmdutil.App) error {
	service, err := cmdutil.Service(a, karasuv1connect.NewMaintenanceServiceClient)
	if err != nil {
		return err
	}
	res, err := service.ResumeSharing(a.Ctx, connect.NewRequest(&karasuv1.ResumeSharingRequest{DryRun: !c.Yes}))
	if err != nil {
		return err
	}
	if err := c.Show(a, res.Msg, func(w *bytes.Buffer) { printReview(w, res.Msg) }); err != nil || c.DryRun || !res.Msg.GetWasHeld() {
		return err
	}
	if !c.Yes {
		if !a.Confirm("Resume sharing?") {
			return errors.New("sharing is still paused; correct the lists with karasu members remove and karasu share retract, or pass --yes")
		}
		if _, err := service.ResumeSharing(a.Ctx, connect.NewRequest(&karasuv1.ResumeSharingRequest{})); err != nil {
			return err
		}
	}
	a.Note("sharing has resumed")
	return nil
}

func printReview(w *bytes.Buffer, m *karasuv1.ResumeSharingResponse) {
	if !m.GetWasHeld() {
		fmt.Fprintln(w, "Sharing is not paused.")
		return
	}
	if n := m.GetSynchronisedPeers(); n > 0 {
		fmt.Fprintf(w, "Synchronised with %s. Changes that reached none of them are missing below.\n", report.Counted(n, "peer"))
	} else {
		fmt.Fprintln(w, "Not synchronised with peers: removals, exclusions and retractions made after the backup may be missing below.")
	}
	var recipients, removed, unheard []string
	if m.GetMembers().GetCircle() == "" {
		recipients = []string{"any peer that may connect (this home is in no circle)"}
	}
	for _, x := range m.GetMembers().GetMembers() {
		if name := cmp.Or(x.GetName(), x.GetOrganisationId()); x.GetRemoved() > 0 {
			removed = append(removed, name)
		} else if !x.GetSelf() {
			recipients = append(recipients, name)
			if x.GetConnected() == 0 || m.GetSynchronisedPeers() == 0 {
				unheard = append(unheard, name)
			}
		}
	}
	list := func(label string, names []string) {
		fmt.Fprintf(w, "%-18s%s\n", label, report.Clean(cmp.Or(strings.Join(names, ", "), "none")))
	}
	list("recipients", recipients)
	if len(unheard) > 0 {
		list("not heard from", unheard)
		fmt.Fprintln(w, "  These members may know of later removals; a removed member does not learn of its own.")
	}
	list("removed members", removed)
	var excluded []string
	for _, e := range m.GetExclusions() {
		excluded = append(excluded, strings.TrimSpace(cmp.Or(e.GetOrganisation(), e.GetOrganisationId())+" "+report.Short(e.GetWorkload())))
	}
	if len(excluded) > 0 {
		list("exclusions", excluded)
	}
	list("jobs to publish", m.GetJobs())
	list("retracted jobs", m.GetRetracted().GetJobs())
	list("retracted topics", m.GetRetracted().GetTopics())
	if m.GetFutureJobsApproved() {
		fmt.Fprintln(w, "New jobs are published without approval.")
	}
	fmt.Fprintln(w, "The sharing policy may be out of date too; karasu share preview shows every record.")
	printRecovered(w, m.GetRetracted().GetRecoveredStudies())
}
