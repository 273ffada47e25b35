package advisor

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/private"
)

// pool returns the pooled model of all jobs of a target's program, the peers' and the organisation's,
// except the target itself. It waits if the model is not fitted yet.
func (a *Advisor) pool(ctx context.Context, target model.Workload, accelerated bool) (*search.Pool, error) {
	own, err := a.ownPooled(ctx, target, accelerated)
	if err != nil {
		return nil, err
	}
	return a.peers.Pool(a.programOf(target), target.Infrastructure, own, accelerated)
}

// fitPool is a [peerindex.FitFunc]. The next request for the same program meets and reports any error.
func (a *Advisor) fitPool(ctx context.Context, label labels.Label, accelerated bool) {
	_, _ = a.pool(ctx, model.Workload{Framework: label.Framework, Algorithm: label.Algorithm}, accelerated)
}

// ownPooled returns the own workloads of a target's program that ran on the most configurations, except
// the target. The choice is otherwise the same for all targets, so that they share a pool.
func (a *Advisor) ownPooled(ctx context.Context, target model.Workload, accelerated bool) (out []search.Support, err error) {
	workloads, err := a.workloadsOfProgram(ctx, target)
	if err != nil {
		return nil, err
	}
	workloads = slices.DeleteFunc(workloads, func(w private.WorkloadCount) bool {
		return w.Configurations < 2 || isSameWorkload(w.Workload, target)
	})
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	own, err := a.selectOwn(ctx, workloads, selection{
		asker: users.Asking(ctx, target.Job), limit: search.MaxPooledJobsPerOwner, score: configurationCount, among: kinds{with: accelerated, without: !accelerated},
	})
	for _, o := range own {
		out = append(out, o.support)
	}
	return out, err
}

func configurationCount(w *private.WorkloadCount) float64 { return float64(w.Configurations) }

func isSameWorkload(a, b model.Workload) bool { return a.Job == b.Job && a.Identity() == b.Identity() }
