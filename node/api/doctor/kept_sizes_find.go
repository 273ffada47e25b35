package doctor

import (
	"context"
	"errors"
	"fmt"

	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/store/private"
)

// Studies are the stored scaling studies, with the services that say what became of them.
type Studies struct {
	DB      *private.DB
	Advisor *advisor.Advisor
	Tuning  *tuning.Service
}

// KeptSizes lists the Slurm jobs that keep the size in their script, although their study names another.
// A study that cannot be read is an error, but does not hide the others.
func (s Studies) KeptSizes(ctx context.Context) (kept []KeptSize, _ error) {
	searches, err := s.DB.ListSearches(ctx)
	errs := []error{err}
	for _, search := range searches {
		if isStudy := search.GetSettings().GetMinEfficiency() > 0; !isStudy {
			continue
		}
		job := search.GetSettings().GetWorkload().GetJob()
		size, err := s.keptSize(ctx, job)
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
func (s Studies) keptSize(ctx context.Context, job string) (*KeptSize, error) {
	logbook, err := s.DB.GetLogbook(ctx, job)
	if err != nil || len(logbook.GetSetup().GetSizing()) == 0 {
		return nil, err
	}
	state, err := s.Advisor.Standing(ctx, job)
	if err != nil || state.GetIncumbent() == nil || len(state.GetClaims()) > 0 {
		return nil, err
	}
	decided, err := s.Tuning.Production(ctx, job)
	result := state.GetIncumbent().GetConfiguration()
	if !decided.GetOverrides() || decided.GetScaleOut() == result.GetScaleOut() {
		return nil, err
	}
	return &KeptSize{Job: job, Own: report.ProductionConfiguration(decided), Result: result, Objection: rationale.ObjectionIn(decided)}, err
}
