package elastic

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Amend gives a job that runs other bounds or another length, and decides for it within them:
// change makes of the job what it should be. The answer is the last decision that changed
// something. Errors are those of [elastic.Controller.Amend] and of change; nothing changed then.
func (s *Service) Amend(ctx context.Context, id string, change func(*elastic.Job) error) (d elastic.Decision, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	state, err := s.controller.Job(id)
	if err != nil {
		return d, err
	}
	j := state.Job
	if err := change(&j); err != nil {
		return d, err
	}
	j.ID, j.Submitted, j.Origin = id, state.Job.Submitted, state.Job.Origin // whatever they are now
	err = s.change(ctx, map[string]bool{id: true}, func() error {
		d, err = s.controller.Amend(s.Now(), j, s.Cluster)
		if err != nil || d.Number == state.Number {
			return err
		}
		next, err := s.controller.Decide(s.Now(), id, s.Cluster)
		if err == nil && next.Changes() {
			d = next
		}
		return err
	})
	return d, err
}

// relength makes room for a length that a change names in one unit: the one in the other would
// count beside it.
func relength(j *elastic.Job, steps, samples bool) {
	if steps != samples {
		j.TotalSteps, j.TotalSamples = 0, 0
	}
}

// AmendAs is [Service.Amend] by a message: what it names changes, the rest stays. Where it is the
// whole description of the job, bounds and length that it does not name are none from now on.
func (s *Service) AmendAs(ctx context.Context, m *karasuv1.ElasticJob, whole bool) (elastic.Decision, error) {
	return s.Amend(ctx, model.NormalizeName(m.GetId()), func(j *elastic.Job) (err error) {
		if whole {
			j.Bounds, j.TotalSteps, j.TotalSamples = elastic.Bounds{}, 0, 0
		} else {
			relength(j, m.GetTotalSteps() > 0, m.GetTotalSamples() > 0)
		}
		all, told := FromJob(*j), j.Told // which no message has
		proto.Merge(all, m)
		*j, err = ToJob(all)
		j.Told = told
		if err == nil && whole {
			bounded, _ := s.OnMachine(*j)
			j.Bounds = bounded.Bounds // and not what its pods have, which run
		}
		return err
	})
}
