package training

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/private"
)

// History is the private store as the advisor sees it: its lists of runs and workloads also have one workload
// for each [series] of finished training jobs. Queries by job name alone return only stored runs.
// It is safe for concurrent use.
type History struct {
	*jobs.Store
	catalog *catalog.Catalog
	// series computes them on its first call.
	series atomic.Pointer[func() []*series]
}

// NewHistory returns a history without training jobs.
func NewHistory(store *jobs.Store, c *catalog.Catalog) *History {
	return &History{Store: store, catalog: c}
}

// Update replaces the finished training jobs, which must be oldest first.
func (h *History) Update(finished []*service.Finished) {
	lazy := sync.OnceValue(func() []*series { return seriesOf(finished, h.catalog) })
	if before := h.series.Swap(&lazy); before != nil || len(finished) > 0 {
		h.Notify()
	}
}

func (h *History) allSeries() []*series {
	if lazy := h.series.Load(); lazy != nil {
		return (*lazy)()
	}
	return nil
}

// TrainingRuns returns the runtimes that reported speeds imply for the latest finished training job of a name.
// It passes over smoke tests, and returns none if that job's length is unknown.
func (h *History) TrainingRuns(name string) []model.Run {
	all := h.allSeries()
	var finished []*service.Finished
	for _, s := range all {
		finished = append(finished, s.jobs...)
	}
	latest := latestFullRun(finished, name)
	if latest == nil || pushesOf(latest.State.Job) == 0 {
		return nil
	}
	its := slices.IndexFunc(all, func(s *series) bool { return slices.Contains(s.jobs, latest) })
	return all[its].runs(latest, name)
}

// Runs returns the stored runs that a filter selects, followed by the derived ones.
func (h *History) Runs(ctx context.Context, f private.Filter) ([]model.Run, error) {
	stored, err := h.Store.Runs(ctx, f)
	if err != nil {
		return nil, err
	}
	derived, err := h.derived(ctx, f)
	return append(stored, derived...), err
}

// SelectWorkloads returns the stored workloads that a filter selects, followed by the derived ones, which
// have no revision.
func (h *History) SelectWorkloads(ctx context.Context, f private.Filter) ([]private.WorkloadCount, error) {
	stored, err := h.Store.SelectWorkloads(ctx, f)
	if err != nil {
		return nil, err
	}
	derived, err := h.derived(ctx, f)
	return append(slices.Clip(stored), private.CountWorkloads(derived)...), err
}

func (h *History) derived(ctx context.Context, f private.Filter) (out []model.Run, _ error) {
	forSiteUser, byNameAlone := f.JobPrefix != "", f.Job != "" && f.Workload == nil
	forStoredWorkload := f.Workload != nil && !IsDerived(*f.Workload)
	if forSiteUser || byNameAlone || forStoredWorkload {
		return nil, nil
	}
	for _, s := range h.allSeries() {
		latest := s.jobs[len(s.jobs)-1]
		if f.Algorithm != "" && f.Algorithm != latest.State.Job.Topic.Algorithm {
			continue
		}
		name := nameOf(latest.State.Job)
		latest = cmp.Or(latestFullRun(s.jobs, name), latest)
		namesakes, err := h.Store.SelectWorkloads(ctx, private.Filter{Job: name})
		if err != nil {
			return nil, err
		}
		// A job with stored runs is sized by those. Under another name, its reports inform it as a related job.
		if len(namesakes) > 0 {
			name += " (training reports)"
		}
		if runs := s.runs(latest, name); len(runs) > 0 && f.Match(runs[0].Workload) {
			out = append(out, runs...)
		}
	}
	return out, nil
}

// Cache stores a result unless its workload is derived: no revision would show that it is outdated.
func (h *History) Cache(kind private.CacheKind, w model.Workload, revision uint64, result any) error {
	if IsDerived(w) {
		return nil
	}
	return h.Store.Cache(kind, w, revision, result)
}

// IsDerived reports a workload whose runs follow from training reports.
func IsDerived(w model.Workload) bool { return strings.HasPrefix(w.Dataset, datasetPrefix) }
