package advisor

import (
	"context"

	"github.com/karasu-project/karasu/node/peers/prediction"
)

// HindcastErrors returns both errors of a job, whether or not it has a peer.
func (a *Advisor) HindcastErrors(ctx context.Context, job string) (withPeers, withoutPeers float64, err error) {
	h, err := a.hindcastOf(ctx, job, prediction.JobSetOf(job))
	if h == nil {
		return 0, 0, err
	}
	return h.withPeers, h.withoutPeers, err
}
