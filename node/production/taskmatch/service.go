// Package taskmatch finds the imported job that a scheduler's task continues, so that turning a
// scheduler's integration on does not start a second history. It stores nothing: who has adopted
// a job follows from the run IDs in the job's tuning state.
package taskmatch

import (
	"context"
	"errors"
	"strings"
	"sync"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

const maxOwner = 64

// Service implements the AdoptionService. It is safe for concurrent use.
type Service struct {
	db *private.DB

	mu sync.Mutex
	// jobs holds the job of each owner. It is nil until the first request.
	jobs map[string]string
	// imported caches the latest log of each job by name.
	imported map[string]imported
}

// New returns a service over the stored runs.
func New(db *private.DB) *Service { return &Service{db: db, imported: map[string]imported{}} }

// AdoptJob implements the AdoptionService.
func (s *Service) AdoptJob(ctx context.Context, req *connect.Request[karasuv1.AdoptJobRequest]) (*connect.Response[karasuv1.AdoptJobResponse], error) {
	r := req.Msg
	switch owner := r.GetOwner(); {
	case model.NormalizeName(r.GetJob()) == "":
		return nil, &model.FieldError{Field: "job", Problem: "is missing"}
	case owner == "" || len(owner) > maxOwner || strings.Contains(owner, "/"):
		return nil, &model.FieldError{Field: "owner", Problem: "must have 1 to 64 bytes and no slash"}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	job, err := s.adopt(ctx, r)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.AdoptJobResponse{Job: job}), nil
}

func (s *Service) adopt(ctx context.Context, r *karasuv1.AdoptJobRequest) (string, error) {
	if err := s.loadOwners(ctx); err != nil {
		return "", err
	}
	if job, known := s.jobs[r.GetOwner()]; known {
		return job, nil
	}
	stored, err := s.db.Jobs(ctx)
	if err != nil {
		return "", err
	}
	own := model.NormalizeName(r.GetJob())
	if reported, err := s.hasReports(ctx, own); reported || err != nil {
		return r.GetJob(), err
	}
	candidates := make([]imported, 0, len(stored))
	for _, j := range stored {
		if j.Name == own {
			return r.GetJob(), nil
		}
		candidate, err := s.describe(ctx, j)
		if err != nil {
			return "", err
		}
		candidates = append(candidates, candidate)
	}
	match, found := onlyMatch(candidates, r)
	if !found || s.isAdopted(match) {
		return r.GetJob(), nil
	}
	if reported, err := s.hasReports(ctx, match); reported || err != nil {
		return r.GetJob(), err
	}
	s.jobs[r.GetOwner()] = match
	return match, nil
}

// loadOwners reads the job for which each owner has reported last.
func (s *Service) loadOwners(ctx context.Context) error {
	if s.jobs != nil {
		return nil
	}
	jobs, latest := map[string]string{}, map[string]float64{}
	err := s.db.EachTuning(ctx, func(t *karasuv1.StoredTuning) {
		for _, run := range t.GetStatus().GetHistory() {
			owner, _, owned := strings.Cut(run.GetRunId(), "/")
			if owned && run.GetStartUnixMillis() >= latest[owner] {
				jobs[owner], latest[owner] = t.GetStatus().GetJob(), run.GetStartUnixMillis()
			}
		}
	})
	if err == nil {
		s.jobs = jobs
	}
	return err
}

func (s *Service) isAdopted(job string) bool {
	for _, adopted := range s.jobs {
		if adopted == job {
			return true
		}
	}
	return false
}

func (s *Service) hasReports(ctx context.Context, job string) (bool, error) {
	_, err := s.db.GetTuning(ctx, job)
	if errors.Is(err, private.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

func (s *Service) describe(ctx context.Context, j private.Job) (imported, error) {
	if cached, ok := s.imported[j.Name]; ok && cached.revision == j.Revision {
		return cached, nil
	}
	logs, err := s.db.JobExecutions(ctx, j.Name, 1)
	if err != nil {
		return imported{}, err
	}
	out := imported{job: j.Name, revision: j.Revision}
	if len(logs) > 0 {
		out.read(&logs[0].Execution)
	}
	s.imported[j.Name] = out
	return out, nil
}
