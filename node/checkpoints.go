package node

import (
	"github.com/karasu-project/karasu/node/checkpoint"
)

// newCheckpoints returns the advisor on stage outputs to persist.
func (a *App) newCheckpoints() *checkpoint.Advisor {
	return checkpoint.New(checkpoint.Options{Executions: a.private, Predictors: a.PeerModels(), JobOf: a.importer.JobOf, Catalog: a.catalog})
}
