package advisor

import (
	"context"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/runs/jobs"
)

// openOrTraining returns a job with its stored runs or, if it has none, with those that its training reports imply.
// A search must not use these, because its steps are stored runs.
func (a *Advisor) openOrTraining(ctx context.Context, name string) (jobs.Job, error) {
	name = model.NormalizeName(name)
	j, err := a.jobs.Open(ctx, name)
	if a.TrainingRuns != nil && len(j.Runs) == 0 && users.Of(name) == users.Operator {
		j.Runs = a.TrainingRuns(name)
	}
	return j, err
}
