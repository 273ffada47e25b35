package elastic

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// Forget forgets the job of that ID that runs, else the one that finished last: no other job
// learns from it. The error wraps elastic.ErrUnknownJob.
func (s *Service) Forget(ctx context.Context, id string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if state, err := s.controller.Job(id); err == nil {
		return s.drop(ctx, state)
	}
	for i, f := range slices.Backward(s.finished) {
		if f.State.Job.ID != id {
			continue
		}
		if err := s.Store.DeleteElasticJob(ctx, id, f.At); err != nil {
			return err
		}
		s.setFinished(slices.Delete(slices.Clone(s.finished), i, i+1))
		return nil
	}
	return fmt.Errorf("job %q: %w", model.Clip(id), elastic.ErrUnknownJob)
}

// drop forgets a job that runs.
func (s *Service) drop(ctx context.Context, state elastic.JobState) error {
	id := state.Job.ID
	if _, err := s.controller.Finish(id); err != nil {
		return err
	}
	if err := s.Store.DeleteElasticJob(ctx, id, time.Time{}); err != nil {
		return errors.Join(err, s.controller.RestoreJob(state))
	}
	delete(s.stored, id)
	return nil
}

const (
	// sweepEvery bounds how often all jobs are looked at for some that can go.
	sweepEvery = time.Minute
	// sweepAtOnce bounds how many go: each takes some milliseconds, in which others wait.
	sweepAtOnce = 500
)

// MakeRoom ends jobs of an origin that fell silent, as [elastic.Controller.Lost] has it. Those
// that ran at one size only are forgotten: thousands of them must not take the place of what
// others taught. It looks at them once a minute, and ends 500 at most.
func (s *Service) MakeRoom(ctx context.Context, origin string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.Now()
	if since := now.Sub(s.swept); since >= 0 && since < sweepEvery {
		return nil
	}
	s.swept = now
	gone := 0
	for _, id := range s.controller.Lost(now) {
		state, err := s.controller.Job(id)
		if err != nil {
			return err
		}
		if state.Job.Origin != origin {
			continue
		}
		if gone == sweepAtOnce {
			break
		}
		if len(state.Speeds) > 1 {
			_, err = s.finish(ctx, id, state.Heard())
		} else {
			err = s.drop(ctx, state)
		}
		if err != nil {
			return err
		}
		gone++
	}
	if gone > 0 {
		s.Logger.WarnContext(ctx, "finished inactive training jobs to stay within the job limit", "origin", origin, "jobs", gone)
	}
	return nil
}
