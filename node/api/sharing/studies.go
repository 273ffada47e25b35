package sharing

import (
	"context"

	"github.com/karasu-project/karasu/store/wire"
)

// openStudies returns the identities of the unpublished workloads on which karasu search run is making a study.
// Its last trial may still show that the first ones are false.
func (s *Service) openStudies(ctx context.Context, published publishedCurves) (map[string]bool, error) {
	searches, err := s.private.ListSearches(ctx)
	if err != nil {
		return nil, err
	}
	open := map[string]bool{}
	for _, search := range searches {
		settings, result := search.GetSettings(), search.GetResult()
		// Only a client that reads the job's command assumes candidates. Another may never report its end.
		runsTrials := settings.GetMachineTypesAssumed() || settings.GetScaleOutsAssumed()
		hasEnded := result.GetAtLimit() || result.GetStopped() && len(search.GetClaims()) == 0
		if settings.GetMinEfficiency() == 0 || !runsTrials || hasEnded {
			continue
		}
		w, err := wire.ToWorkload(settings.GetWorkload())
		if err != nil {
			return nil, err
		}
		curve, err := published.of(w)
		if err != nil {
			return nil, err
		}
		open[w.Identity()] = len(curve.sizes) == 0
	}
	return open, nil
}
