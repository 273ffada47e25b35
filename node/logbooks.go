package node

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/base/conceal"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// adoptSpool stores what releases up to 0.8.0 kept of the home's searches in its spool, so that a backup has it.
func (a *App) adoptSpool(ctx context.Context) error {
	spool := wrapper.NewSpool(a.home.DataDir, "")
	if !spool.HasOlderSearches() {
		return nil
	}
	// The spool has only the hashes of names. A job may have runs without a search, or a search without runs.
	jobs, jobsErr := a.private.Jobs(ctx)
	searches, searchesErr := a.private.ListSearches(ctx)
	errs, director := []error{jobsErr, searchesErr}, a.advisor.TrialService()
	for _, job := range jobs {
		errs = append(errs, spool.MoveSearch(ctx, director, job.Name))
	}
	for _, search := range searches {
		errs = append(errs, spool.MoveSearch(ctx, director, search.GetSettings().GetWorkload().GetJob()))
	}
	return errors.Join(errs...)
}

// jobsWithCommands returns those whose logbooks have the text of a command.
func (a *App) jobsWithCommands(ctx context.Context) ([]string, error) {
	return a.private.SelectLogbooks(ctx, conceal.Logbook)
}

// logbookService implements LogbookService.
type logbookService struct{ app *App }

func (s logbookService) EraseCommands(ctx context.Context, _ *connect.Request[karasuv1.EraseCommandsRequest]) (*connect.Response[karasuv1.EraseCommandsResponse], error) {
	jobs, err := s.app.jobsWithCommands(ctx)
	if err != nil {
		return nil, err
	}
	for _, job := range jobs {
		if err := s.app.advisor.EraseCommands(ctx, job); err != nil {
			return nil, err
		}
	}
	return connect.NewResponse(&karasuv1.EraseCommandsResponse{Jobs: jobs}), nil
}
