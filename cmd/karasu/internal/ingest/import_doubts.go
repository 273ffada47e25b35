package ingest

import (
	"maps"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// noteDoubts warns of the imported jobs that are held from publication, and returns their doubts. It says
// nothing to a token that may only import.
func noteDoubts(a *cmdutil.App, jobs map[string]bool) (doubts []cmdutil.Message) {
	if len(jobs) == 0 {
		return nil
	}
	request := new(karasuv1.ListDoubtsRequest)
	if len(jobs) <= maxListedJobs {
		request.Jobs = slices.Collect(maps.Keys(jobs))
	}
	daemon, err := cmdutil.Service(a, karasuv1connect.NewReviewServiceClient)
	if err != nil {
		return nil
	}
	res, err := daemon.ListDoubts(a.Ctx, connect.NewRequest(request))
	if err != nil {
		return nil
	}
	found := slices.DeleteFunc(res.Msg.GetDoubts(), func(d *karasuv1.Doubt) bool { return !jobs[d.GetJob()] })
	a.NoteDoubts(slices.DeleteFunc(slices.Clone(found), report.IsGuessedReading)) // the import shows its reading anyway
	for _, d := range found {
		doubts = append(doubts, cmdutil.Message{Message: d})
	}
	return doubts
}
