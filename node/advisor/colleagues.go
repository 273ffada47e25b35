package advisor

import (
	"context"

	"github.com/karasu-project/karasu/node/internal/users"
	"github.com/karasu-project/karasu/store/private"
)

// summariesFor is [Advisor.summaries] without the doubtful workloads of a user's colleagues. The user could
// neither see the doubt nor correct the runs. The caller holds a.known.mu.
func (a *Advisor) summariesFor(ctx context.Context, user users.User, workloads []private.WorkloadCount) ([]ownSupport, error) {
	usable := make([]private.WorkloadCount, 0, len(workloads))
	for _, w := range workloads {
		if isColleagues := users.Of(w.Workload.Job) != user; isColleagues && a.IsHeld != nil {
			held, err := a.IsHeld(ctx, w)
			if err != nil {
				return nil, err
			}
			if held {
				continue
			}
		}
		usable = append(usable, w)
	}
	return a.summaries(ctx, usable)
}
