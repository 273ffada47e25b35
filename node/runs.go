package node

import (
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// maxKnownJobs bounds the jobs that are named where one was asked for in vain.
const maxKnownJobs = 20

// Runs lists stored runs, oldest first: the latest limit ones where it is above 0.
// An empty job lists all; of a job without runs the answer names others.
func (a *App) Runs(ctx context.Context, job string, limit int) (*karasuv1.ListRunsResponse, error) {
	return a.listRuns(ctx, private.Filter{Job: job, Latest: limit}, "", 0)
}

// PageRuns returns one page of [App.Runs].
func (a *App) PageRuns(ctx context.Context, req *karasuv1.ListRunsRequest) (*karasuv1.ListRunsResponse, error) {
	page, err := a.listRuns(ctx, private.Filter{Job: req.GetJob(), Latest: int(req.GetLimit())}, req.GetPageToken(), int(req.GetPageSize()))
	if err != nil || !req.GetCurrent() {
		return page, err
	}
	j, err := jobs.LoaderOf(a.advisor.Runs).Open(ctx, req.GetJob())
	if len(j.Runs) > 0 && page.GetTotal() > 0 {
		page.Runs, page.NextPageToken = []*karasuv1.Run{wire.FromRun(j.LatestRun())}, ""
	}
	return page, err
}

func (a *App) listRuns(ctx context.Context, f private.Filter, token string, size int) (*karasuv1.ListRunsResponse, error) {
	f.JobPrefix = users.From(ctx).Prefix()
	page, err := a.private.PageRuns(ctx, f, token, size)
	if err != nil {
		return nil, err
	}
	out := &karasuv1.ListRunsResponse{Total: uint32(page.Total), NextPageToken: page.Next}
	verdicts, err := a.advisor.WhyIgnored(ctx, page.Runs)
	if err != nil {
		return nil, err
	}
	for i, r := range page.Runs {
		out.Runs = append(out.Runs, wire.FromRun(r))
		out.Runs[i].Ignored = string(verdicts[i])
	}
	if err := a.addJobState(ctx, page.Runs, out.GetRuns()); err != nil {
		return nil, err
	}
	if f.Job != "" && page.Total == 0 {
		out.KnownJobs, err = a.jobs(ctx)
	}
	return out, err
}

// addJobState adds to the messages of some runs what an export needs of their jobs.
func (a *App) addJobState(ctx context.Context, runs []model.Run, messages []*karasuv1.Run) error {
	isRetracted, err := a.sharing.Retractions(ctx)
	if err != nil {
		return err
	}
	laterVersions := map[string]func(*model.Run) (string, error){}
	for i := range runs {
		name := runs[i].Workload.Job
		if isRetracted(runs[i].Workload) {
			messages[i].Retracted = new(true)
		}
		if len(a.private.JobRecord(name).GetVersions()) == 0 {
			continue
		}
		if laterVersions[name] == nil {
			j, err := jobs.LoaderOf(a.advisor.Runs).Open(ctx, name)
			if err != nil {
				return err
			}
			laterVersions[name] = j.LaterVersions()
		}
		later, err := laterVersions[name](&runs[i])
		if err != nil {
			return err
		}
		if later != "" {
			messages[i].LaterVersions = &later
		}
	}
	return nil
}

// jobs names jobs that have runs, at most [maxKnownJobs].
func (a *App) jobs(ctx context.Context) ([]string, error) {
	jobs, err := a.private.Jobs(ctx)
	var names []string
	for _, j := range jobs {
		if len(names) < maxKnownJobs && users.From(ctx).Owns(j.Name) {
			names = append(names, j.Name)
		}
	}
	return names, err
}

// DeleteRuns deletes runs by ID, or all of a job, also from the searches that hold
// them. It says how many runs and how many searches that were. IDs are deleted all or
// none; a job's runs go in batches, and those that are gone stay gone on an error.
func (a *App) DeleteRuns(ctx context.Context, ids []string, job string) (runs, searches int, err error) {
	job = model.NormalizeName(job) // a blank name would select all runs
	switch {
	case job == "" && len(ids) == 0:
		return 0, 0, &model.FieldError{Field: "runs", Problem: "are not specified: give IDs or a job"}
	case job != "" && len(ids) > 0:
		return 0, 0, &model.FieldError{Field: "runs", Problem: "are selected both by IDs and by a job; give one or the other"}
	case job == "":
		return a.advisor.DeleteRuns(ctx, ids)
	}
	if err := a.sharing.BeforeDeletingJob(ctx, job); err != nil {
		return 0, 0, err
	}
	for {
		stored, err := a.private.Runs(ctx, private.Filter{Job: job})
		if err != nil {
			return runs, searches, err
		}
		if len(stored) == 0 {
			return runs, searches, a.advisor.ForgetTrials(ctx, job)
		}
		for batch := range slices.Chunk(stored, private.MaxBatch) {
			ids = ids[:0]
			for _, r := range batch {
				ids = append(ids, r.ID())
			}
			n, m, err := a.advisor.DeleteRuns(ctx, ids)
			runs, searches = runs+n, max(searches, m)
			if errors.Is(err, private.ErrNoRun) {
				break // some went meanwhile: look again
			}
			if err != nil {
				return runs, searches, err
			}
		}
	}
}

// Run returns a run by its ID or the first digits of it.
func (a *App) Run(ctx context.Context, id string) (model.Run, error) {
	return a.private.GetRun(ctx, id)
}

// Workloads counts runs by workload.
func (a *App) Workloads(ctx context.Context) ([]*karasuv1.WorkloadRuns, error) {
	counts, err := a.private.SelectWorkloads(ctx, private.Filter{JobPrefix: users.From(ctx).Prefix()})
	if err != nil {
		return nil, err
	}
	var out []*karasuv1.WorkloadRuns
	for _, c := range counts {
		w := c.Workload
		out = append(out, &karasuv1.WorkloadRuns{
			Job: w.Job, Dataset: w.Dataset, Topic: w.Topic().String(), InputBytes: w.InputBytes,
			Ok: uint32(c.OK), Failed: uint32(c.Failed), Timeout: uint32(c.Timeout), AutoNamed: c.AutoNamed,
		})
	}
	return out, nil
}
