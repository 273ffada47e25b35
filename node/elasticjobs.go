package node

import (
	"context"
	"time"

	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/training"
	"github.com/karasu-project/karasu/node/training/elastic"
)

// newElastic builds what decides for training jobs, with those that the private store keeps,
// and where it is asked for the endpoint that they report to.
func (a *App) newElastic(ctx context.Context, history *training.History) (err error) {
	logger := a.logger.With("component", "elastic")
	runs := training.RunSource{
		Store: history.Store, Labels: a.labels, Related: a.advisor.Related,
		Judge: jobs.Judge{Loader: jobs.LoaderOf(history.Store), Catalog: a.catalog, Labels: a.labels},
	}
	a.elastic, err = elastic.New(ctx, elastic.Options{
		Store: a.private, Peers: a.PeerModels(), Cluster: a.config.Elastic.Cluster(), Now: time.Now, Logger: logger,
		Machine: a.catalog.Lookup, Alike: a.alike, SameMachines: a.catalog.SameMachines, Runtimes: runs.Runtimes, OnHistory: history.Update,
	})
	if err == nil && a.config.Elastic.HTTP != "" {
		a.elasticHTTP = elastic.NewServer(a.config.Elastic.HTTP, a.elastic, logger)
	}
	return err
}

// alike says whether two machine types have about the same, as far as the catalog knows.
func (a *App) alike(infrastructure, name, otherInfrastructure, other string) bool {
	m, err := a.catalog.Lookup(infrastructure, name)
	if err != nil {
		return false
	}
	o, err := a.catalog.Lookup(otherInfrastructure, other)
	return err == nil && m.Alike(o)
}

// Elastic decides for training jobs.
func (a *App) Elastic() *elastic.Service { return a.elastic }
