package elastic

import (
	"context"
	"encoding/json"

	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/private"
)

// MigrateGPUs gives the workers of stored jobs the GPUs of their machine types, where earlier releases did not know them.
// It may be repeated. Package migration calls it before a [Service] reads the jobs.
func MigrateGPUs(ctx context.Context, db *private.DB, machines *catalog.Catalog, progress func(done, total int)) error {
	err := db.RewriteElasticJobs(ctx, false, progress, func(stored private.ElasticJob) (json.RawMessage, error) {
		var state elastic.JobState
		if err := decode(stored, &state, func() (string, error) { return state.Job.ID, nil }); err != nil {
			return nil, err
		}
		gpus := unstatedGPUs(state.Job, machines)
		if gpus == 0 {
			return nil, nil
		}
		return json.Marshal(state.WithGPUs(gpus))
	})
	if err != nil {
		return err
	}
	return db.RewriteElasticJobs(ctx, true, progress, func(stored private.ElasticJob) (json.RawMessage, error) {
		var f Finished
		if err := decode(stored, &f, func() (string, error) { return f.State.Job.ID, nil }); err != nil {
			return nil, err
		}
		job := f.State.Job
		gpus := unstatedGPUs(job, machines)
		if gpus == 0 || f.Summary.WorkerGPUs > 0 {
			return nil, nil
		}
		if catalog.AddedLater(job.Topic.Infrastructure, job.MachineType) { // an upgrade must not publish these GPUs
			f.WithoutAddedGPUs = new(f.Summary)
		}
		f.Summary = f.Summary.WithGPUs(gpus)
		return json.Marshal(f)
	})
}

// unstatedGPUs returns those of a job's machine type, or 0 if the job states its own. A scheduler knows what its pods have.
func unstatedGPUs(j elastic.Job, machines *catalog.Catalog) int {
	if j.NoGPU || j.Origin != "" || j.Current.Workers.Pod.GPU > 0 || j.MachineType == "" {
		return 0
	}
	m, err := machines.Lookup(j.Topic.Infrastructure, j.MachineType)
	if err != nil {
		return 0
	}
	return m.GPUs
}
