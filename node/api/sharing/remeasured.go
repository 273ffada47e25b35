package sharing

import (
	"context"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// DoubtsOfSearch returns the doubts about the runs that a search is based on. One that is measuring its job again is
// based only on its new trials, which count nowhere else yet.
func (s *Service) DoubtsOfSearch(ctx context.Context, state *karasuv1.SearchState) ([]*karasuv1.Doubt, error) {
	if check := state.GetCheck(); check.GetKnownChange() == "" || check.GetOutcome() != "pending" {
		return s.Doubts(ctx, state.GetSettings().GetWorkload().GetJob())
	}
	var trials []model.Run
	for _, step := range state.GetSteps() {
		// A token that may not list runs gets empty steps.
		if r, err := wire.ToRun(step.GetRun()); err == nil && step.GetRun().GetIgnored() == "" {
			trials = append(trials, r)
		}
	}
	if len(trials) == 0 {
		return nil, nil
	}
	return s.check(ctx, trials).messages(trials[0].Workload), nil
}
