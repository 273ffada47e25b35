package tuning

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxComparingRuns is the number of a job's first runs after which it is told of a better size. A user who has ignored
// that so often means to stay.
const maxComparingRuns = 3

// betterSize returns the result of a job's search, if a production run on its baseline has made up for the trial that
// the search did not have, and has lost. Otherwise it returns nil.
func (s *Service) betterSize(ctx context.Context, job string, run *karasuv1.TunedRun) (*karasuv1.Configuration, error) {
	searched, err := s.jobs.Search(ctx, model.Workload{Job: job})
	if searched == nil || !run.GetOnBaseline() || run.GetResult() != succeeded {
		return nil, err
	}
	l, err := s.open(ctx, job)
	if err != nil {
		return nil, err
	}
	baseline := run.GetConfiguration()
	hadTrial := slices.ContainsFunc(l.runs, func(r model.Run) bool {
		return r.Trial && r.Outcome == model.OK && r.Configuration == jobs.Configuration(baseline)
	})
	movesByItself := l.state.GetBaselineFromSearch() || l.state.GetAwaitsSearch()
	if !proto.Equal(baseline, l.terms.GetBaseline()) || hadTrial || movesByItself || len(l.status.GetHistory()) > maxComparingRuns {
		return nil, nil
	}
	var f handover.Facts
	if err := l.addSearch(ctx, l.expectedRequest(), &f); err != nil || f.Search == nil {
		return nil, err
	}
	if f.Search.IsStudy || f.Search.Objection != rationale.None || proto.Equal(f.Search.Result, baseline) {
		return nil, nil
	}
	return f.Search.Result, nil
}
