// Package jobservice implements the JobService. It is the one place that changes a job's runs, search, tuning and
// consent together.
package jobservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/node/runs/importer"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Service is safe for concurrent use.
type Service struct {
	DB       *private.DB
	Advisor  *advisor.Advisor
	Importer *importer.Importer
	Tuning   *tuning.Service
	Sharing  *sharing.Service
}

func (s Service) loader() *jobs.Loader { return jobs.LoaderOf(s.Advisor.Runs) }

// stored is all that a home has under a job's name.
type stored struct {
	jobs.Job
	name string
	// search and tuned may be nil.
	search *karasuv1.Search
	tuned  *karasuv1.StoredTuning
}

func (j stored) exists() bool { return len(j.Runs) > 0 || j.search != nil || j.tuned != nil }

// read takes a normalised name.
func (s Service) read(ctx context.Context, name string) (stored, error) {
	if name == "" {
		return stored{}, &model.FieldError{Field: "job", Problem: "is missing"}
	}
	whole, runsErr := s.loader().OpenWhole(ctx, name)
	searched, searchErr := s.loader().LatestSearch(ctx, name)
	tuned, tuningErr := s.loader().Tuning(ctx, name)
	return stored{whole, name, searched, tuned}, errors.Join(runsErr, searchErr, tuningErr)
}

// open is [Service.read] for a job that must exist.
func (s Service) open(ctx context.Context, name string) (stored, error) {
	j, err := s.read(ctx, name)
	if err != nil || j.exists() {
		return j, err
	}
	all, err := s.DB.Jobs(ctx)
	if err != nil {
		return j, err
	}
	var names []string
	for _, other := range all {
		names = append(names, other.Name)
	}
	hint := "karasu jobs lists the jobs"
	if near := users.SimilarJobs(name, names); len(near) > 0 {
		hint = "did you mean " + strings.Join(near, ", ") + "?"
	}
	return j, connect.NewError(connect.CodeNotFound, fmt.Errorf("unknown job %q; %s", model.Clip(name), hint))
}

// change applies a function to a job while nothing publishes, tunes, searches or names it. Those services call each
// other in that order, so their locks are taken in it. A change that has begun outlasts its request.
func (s Service) change(request context.Context, name, newName string, apply func(context.Context, stored) error) error {
	ctx := context.WithoutCancel(request)
	locked := func() error {
		j, err := s.open(ctx, name)
		if err := cmp.Or(request.Err(), err); err != nil {
			return err
		}
		return apply(ctx, j)
	}
	withoutImports := func() error { return s.Importer.ChangeJobs(locked) }
	withoutSearch := func() error { return s.Advisor.ChangeJob(ctx, name, newName, withoutImports) }
	withoutTuning := func() error { return s.Tuning.ChangeJob(ctx, name, newName, withoutSearch) }
	return s.Sharing.ChangeJob(ctx, newName, withoutTuning)
}

// DeleteJob implements the JobService.
func (s Service) DeleteJob(ctx context.Context, req *connect.Request[karasuv1.DeleteJobRequest]) (*connect.Response[karasuv1.DeleteJobResponse], error) {
	name, out := model.NormalizeName(req.Msg.GetJob()), new(karasuv1.DeleteJobResponse)
	err := s.change(ctx, name, name, func(ctx context.Context, j stored) error {
		out.DeletedRuns = uint32(len(j.Runs))
		if err := s.Sharing.BeforeDeletingJob(ctx, name); err != nil {
			return err
		}
		return s.DB.DeleteJob(ctx, name)
	})
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(out), nil
}
