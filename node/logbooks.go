package node

import (
	"context"
	"errors"

	"github.com/karasu-project/karasu/node/wrapper"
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
