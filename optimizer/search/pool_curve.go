package search

import (
	"github.com/karasu-project/karasu/model/ensemble"
)

// Sources describes the jobs that the pool is based on. It must not be modified.
func (p *Pool) Sources() *Sources { return &p.sources }

// Forecast returns the relative runtimes that the pool expects of a job without runs, on at least one
// cluster. inputBytes is 0 if it is unknown. The error wraps [ensemble.ErrInvalid].
func (p *Pool) Forecast(inputBytes float64, clusters []ensemble.Cluster) (*ensemble.FirstRunForecast, error) {
	return p.model.Forecast(ensemble.NewJob{InputBytes: inputBytes, Candidates: clusters, LogRates: make([]float64, len(clusters))})
}
