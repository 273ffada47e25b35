package prediction

import (
	"context"

	"github.com/karasu-project/karasu/model"
)

// keptSamples bounds the programs whose runs one request keeps.
const keptSamples = 16

// sharedRuns has the runs from which the priors of a program's jobs are fitted. Each job's prior omits that job's own
// runs, but the runs that are read are the same for all of them. The lock of [ownModels] guards it.
type sharedRuns struct {
	generation int
	// byScope is keyed by scopes without their field Without.
	byScope map[Scope][]model.Run
}

type sharedRunsKey struct{}

// SharingRuns returns the context for a request about many jobs, which then reads each program's history only once.
// The runs must not outlast a request, because an approval changes which of them count.
func SharingRuns(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharedRunsKey{}, &sharedRuns{})
}

// readRuns returns [Sources.Runs], which must not be modified. The caller holds the lock of [ownModels].
func (a *Models) readRuns(ctx context.Context, of Scope) ([]model.Run, error) {
	shared, isShared := ctx.Value(sharedRunsKey{}).(*sharedRuns)
	if isPrior := of.Without != ""; !isShared || !isPrior {
		return a.Runs(ctx, of)
	}
	program := of
	program.Without = ""
	if runs, isRead := shared.byScope[program]; isRead && shared.generation == a.own.generation {
		return runs, nil
	}
	runs, err := a.Runs(ctx, of)
	if err != nil {
		return nil, err
	}
	if shared.byScope == nil || shared.generation != a.own.generation || len(shared.byScope) == keptSamples {
		*shared = sharedRuns{a.own.generation, map[Scope][]model.Run{}}
	}
	shared.byScope[program] = runs
	return runs, nil
}
