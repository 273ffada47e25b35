package sharing

import (
	"context"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// doubtsFor returns the doubts about the runs that an answer is based on. A search that is measuring its job again is
// based only on its new trials, which count nowhere else yet.
func (s *Service) doubtsFor(ctx context.Context, job string, response any) ([]*karasuv1.Doubt, error) {
	var state *karasuv1.SearchState
	if answer, isSearch := response.(interface{ GetState() *karasuv1.SearchState }); isSearch {
		state = answer.GetState()
	}
	if check := state.GetCheck(); check.GetKnownChange() == "" || check.GetOutcome() != "pending" {
		return s.Doubts(ctx, job)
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
