package tuning

import (
	"cmp"
	"context"
	"errors"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// adoptSearch starts tuning from the job's search: from its target unless the user states or clears one,
// and from its best size unless the user states a size.
func (l *ledger) adoptSearch(ctx context.Context, r *karasuv1.BeginRunRequest) error {
	target, size, err := l.searched(ctx)
	if err != nil || size == nil {
		return err
	}
	given := l.state.GetSettings()
	if given.GetTargetSeconds() == 0 && !given.GetClearTarget() {
		given.TargetSeconds = target
	}
	hasOnlyDefault := r.GetSizeUnstated() && len(l.status.GetHistory()) == 0
	if (l.status.GetBaseline() == nil || hasOnlyDefault) && canApply(r, size) {
		l.status.Baseline, l.state.BaselineFromSearch = size, true
	}
	return nil
}

// followSearchTarget gives the target of the job's search to a client that states none in any request.
func (l *ledger) followSearchTarget(ctx context.Context, r *karasuv1.BeginRunRequest) (err error) {
	if r.GetSearchTarget() && r.GetClearTarget() && r.GetTargetSeconds() == 0 {
		l.state.GetSettings().TargetSeconds, _, err = l.searched(ctx)
	}
	return err
}

// searched returns the target and the best size of the job's search. Both are zero until it has found a size.
func (l *ledger) searched(ctx context.Context) (targetSeconds float64, size *karasuv1.Configuration, err error) {
	settings, size, err := l.advisor.Searched(ctx, l.status.GetJob())
	if errors.Is(err, advisor.ErrMachinesGone) {
		return 0, nil, nil // karasu search status reports it
	}
	return settings.GetTargetSeconds(), size, err
}

// canApply reports whether a client can run its job on a size, without changing what the user has stated.
func canApply(r *karasuv1.BeginRunRequest, size *karasuv1.Configuration) bool {
	if r.GetObserveOnly() {
		return false
	}
	if r.GetFramework() != "spark" {
		return true
	}
	// spark-submit sets executors, so a number of machines is no size for it.
	_, isShape := model.ParseExecutorShape(size.GetMachineType())
	return isShape && r.GetSizeUnstated() && cmp.Or(r.GetStatedShape(), size.GetMachineType()) == size.GetMachineType()
}
