package runs

import (
	"context"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// sharingPatience limits how long a finished export waits to learn which jobs are retracted.
const sharingPatience = 3 * time.Second

// warnOfRetractions names the retracted jobs of an export. It never fails the export, because an older daemon
// cannot list them, and a site's user may not.
func (c ExportCmd) warnOfRetractions(a *cmdutil.App) {
	const warning = "warning: a table carries no retractions, so a home that imports it may publish"
	daemon, err := cmdutil.Service(a, karasuv1connect.NewPublicationServiceClient)
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(a.Ctx, sharingPatience)
	defer cancel()
	res, err := daemon.ListJobSharing(ctx, connect.NewRequest(&karasuv1.ListJobSharingRequest{Job: c.Job}))
	if connect.CodeOf(err) == connect.CodeDeadlineExceeded {
		a.Note("%s any job that you have retracted", warning)
	}
	if err != nil {
		return
	}
	var retracted []string
	for _, job := range res.Msg.GetJobs() {
		if job.GetState() == "retracted" {
			retracted = append(retracted, job.GetJob())
		}
	}
	if len(retracted) > 0 {
		a.Note("%s these jobs, unless you remove their rows: %s", warning, report.Clean(strings.Join(retracted, ", ")))
	}
}
