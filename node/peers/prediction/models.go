// Package prediction predicts a job's runtime from other jobs of its algorithm. It fits and caches the
// general model of the organisation's runs, combines it with the models that peers publish, and trains
// Bellamy's network. Package sizing predicts a job from its own runs.
package prediction

import (
	"context"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/commons"
)

// MaxPriorContexts bounds the model that only serves as the prior of one job. It is fitted anew for
// every job, in cubic time.
const MaxPriorContexts = 64

// Sources supply what models are made of. All fields are required.
type Sources struct {
	Organisation string
	Catalog      *catalog.Catalog
	Lookup       share.MachineLookup
	// Runs returns the own runs of a scope's algorithm or job, or a sample of them.
	Runs func(context.Context, Scope) ([]model.Run, error)
	// Revision returns a number that changes whenever those runs may have.
	Revision func(context.Context, Scope) (uint64, error)
	// PeerModels returns the peers' models of a topic's program: those that fit, and the others with the reason.
	PeerModels func(topic model.Topic, fits func(*predict.Weights) error) (usable, skipped []commons.RuntimeModel, err error)
}

// Models is safe for concurrent use.
type Models struct {
	Sources
	own ownModels
}

// New returns models that follow their sources until they are closed.
func New(from Sources) *Models {
	a := &Models{Sources: from}
	a.own.programs, _ = lru.New[Scope, *ownRuns](keptPrograms) // it fails only for a size below 1
	a.own.running, a.own.stop = context.WithCancel(context.Background())
	return a
}

// Close ends the fits that are running.
func (a *Models) Close() {
	a.own.stop()
	a.own.background.Wait()
}

// WithOrWithout names a kind of machine.
func WithOrWithout(accelerated bool) string {
	if accelerated {
		return "with GPUs"
	}
	return "without GPUs"
}

func badInput(field, problem string) error { return &model.FieldError{Field: field, Problem: problem} }
