package jobservice

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// Runs lists, deletes and prunes the stored runs.
type Runs struct {
	DB      *private.DB
	Advisor *advisor.Advisor
	Sharing *sharing.Service
	// MaxAge is retention.max_age, or 0 if runs are kept for ever.
	MaxAge time.Duration
	Logger *slog.Logger
}

// maxKnownJobs bounds the jobs that are named where one was asked for in vain.
const maxKnownJobs = 20

// List returns one page of the stored runs, oldest first. For a job without runs, the answer names other jobs.
func (s *Runs) List(ctx context.Context, req *karasuv1.ListRunsRequest) (*karasuv1.ListRunsResponse, error) {
	page, err := s.listRuns(ctx, private.Filter{Job: req.GetJob(), Latest: int(req.GetLimit())}, req.GetPageToken(), int(req.GetPageSize()))
	if err != nil || !req.GetCurrent() {
		return page, err
	}
	j, err := jobs.LoaderOf(s.Advisor.Runs).Open(ctx, req.GetJob())
	if len(j.Runs) > 0 && page.GetTotal() > 0 {
		page.Runs, page.NextPageToken = []*karasuv1.Run{wire.FromRun(j.LatestRun())}, ""
	}
	return page, err
}

func (s *Runs) listRuns(ctx context.Context, f private.Filter, token string, size int) (*karasuv1.ListRunsResponse, error) {
	f.JobPrefix = users.From(ctx).Prefix()
	page, err := s.DB.PageRuns(ctx, f, token, size)
	if err != nil {
		return nil, err
	}
	out := &karasuv1.ListRunsResponse{Total: uint32(page.Total), NextPageToken: page.Next}
	verdicts, err := s.Advisor.WhyIgnored(ctx, page.Runs)
	if err != nil {
		return nil, err
	}
	for i, run := range page.Runs {
		out.Runs = append(out.Runs, wire.FromRun(run))
		out.Runs[i].Ignored = string(verdicts[i])
	}
	if err := s.addJobState(ctx, page.Runs, out.GetRuns()); err != nil {
		return nil, err
	}
	if f.Job != "" && page.Total == 0 {
		out.KnownJobs, err = s.jobNames(ctx)
	}
	return out, err
}

// addJobState adds to the messages of some runs what an export needs of their jobs.
func (s *Runs) addJobState(ctx context.Context, runs []model.Run, messages []*karasuv1.Run) error {
	isRetracted, err := s.Sharing.Retractions(ctx)
	if err != nil {
		return err
	}
	laterVersions := map[string]func(*model.Run) (string, error){}
	for i := range runs {
		name := runs[i].Workload.Job
		if isRetracted(runs[i].Workload) {
			messages[i].Retracted = new(true)
		}
		if len(s.DB.JobRecord(name).GetVersions()) == 0 {
			continue
		}
		if laterVersions[name] == nil {
			j, err := jobs.LoaderOf(s.Advisor.Runs).Open(ctx, name)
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

// jobNames names jobs that have runs, at most [maxKnownJobs].
func (s *Runs) jobNames(ctx context.Context) ([]string, error) {
	jobs, err := s.DB.Jobs(ctx)
	var names []string
	for _, j := range jobs {
		if len(names) < maxKnownJobs && users.From(ctx).Owns(j.Name) {
			names = append(names, j.Name)
		}
	}
	return names, err
}

// Delete deletes runs by ID, or all of a job, also from the searches that hold
// them. It says how many runs and how many searches that were. IDs are deleted all or
// none; a job's runs go in batches, and those that are gone stay gone on an error.
func (s *Runs) Delete(ctx context.Context, ids []string, job string) (runs, searches int, err error) {
	job = model.NormalizeName(job) // a blank name would select all runs
	switch {
	case job == "" && len(ids) == 0:
		return 0, 0, &model.FieldError{Field: "runs", Problem: "are not specified: give IDs or a job"}
	case job != "" && len(ids) > 0:
		return 0, 0, &model.FieldError{Field: "runs", Problem: "are selected both by IDs and by a job; give one or the other"}
	case job == "":
		return s.Advisor.DeleteRuns(ctx, ids)
	}
	if err := s.Sharing.BeforeDeletingJob(ctx, job); err != nil {
		return 0, 0, err
	}
	for {
		stored, err := s.DB.Runs(ctx, private.Filter{Job: job})
		if err != nil {
			return runs, searches, err
		}
		if len(stored) == 0 {
			return runs, searches, s.Advisor.ForgetTrials(ctx, job)
		}
		for batch := range slices.Chunk(stored, private.MaxBatch) {
			ids = ids[:0]
			for _, run := range batch {
				ids = append(ids, run.ID())
			}
			n, m, err := s.Advisor.DeleteRuns(ctx, ids)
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

// Get returns a run by its ID or the first digits of it.
func (s *Runs) Get(ctx context.Context, id string) (model.Run, error) {
	return s.DB.GetRun(ctx, id)
}

// Workloads counts runs by workload.
func (s *Runs) Workloads(ctx context.Context) ([]*karasuv1.WorkloadRuns, error) {
	counts, err := s.DB.SelectWorkloads(ctx, private.Filter{JobPrefix: users.From(ctx).Prefix()})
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
