package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/api/doctor"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
)

// keptSizes lists the Slurm jobs that keep the size in their script, although their study names another.
// A study that cannot be read is an error, but does not hide the others.
func (a *App) keptSizes(ctx context.Context) (kept []doctor.KeptSize, _ error) {
	searches, err := a.private.ListSearches(ctx)
	errs := []error{err}
	for _, search := range searches {
		if isStudy := search.GetSettings().GetMinEfficiency() > 0; !isStudy {
			continue
		}
		job := search.GetSettings().GetWorkload().GetJob()
		size, err := a.keptSize(ctx, job)
		if err != nil && !errors.Is(err, advisor.ErrMachinesGone) { // karasu search status reports that
			errs = append(errs, fmt.Errorf("job %q: %w", job, err))
		}
		if size != nil {
			kept = append(kept, *size)
		}
	}
	return kept, errors.Join(errs...)
}

// keptSize returns nil if production gets the result of a job's study, or if a trial is running.
func (a *App) keptSize(ctx context.Context, job string) (*doctor.KeptSize, error) {
	logbook, err := a.private.GetLogbook(ctx, job)
	if err != nil || len(logbook.GetSetup().GetSizing()) == 0 {
		return nil, err
	}
	state, err := a.advisor.Standing(ctx, job)
	if err != nil || state.GetIncumbent() == nil || len(state.GetClaims()) > 0 {
		return nil, err
	}
	decided, err := a.tuning.Production(ctx, job)
	result := state.GetIncumbent().GetConfiguration()
	if !decided.GetOverrides() || decided.GetScaleOut() == result.GetScaleOut() {
		return nil, err
	}
	return &doctor.KeptSize{Job: job, Own: report.ProductionConfiguration(decided), Result: result, Objection: rationale.ObjectionIn(decided)}, err
}
