package elastic

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/private"
)

// onDisk is what the store holds of a job that runs.
type onDisk struct {
	// number of the last decision.
	number int
	// failed says that storing failed half-way: the store holds one thing or another.
	failed bool
}

// changed is a job before and after a change; before is nil for one that is new.
type changed struct{ before, after *elastic.JobState }

// store puts jobs on disk that changed. A decision that changes nothing is no change: it
// would be written for every job at every interval. Decisions are written once each.
func (s *Service) store(ctx context.Context, jobs ...changed) error {
	var puts []private.ElasticJob
	for _, j := range jobs {
		held, state := s.stored[j.after.Job.ID], j.after
		if j.before != nil && !held.failed && j.before.Same(state) {
			continue
		}
		// What could not be read again must not be written.
		if err := state.Validate(); err != nil {
			return err
		}
		put, err := encode(*state, held)
		if err != nil {
			return fmt.Errorf("job %q: %w", state.Job.ID, err)
		}
		puts = append(puts, put)
	}
	if len(puts) == 0 {
		return ctx.Err()
	}
	err := s.Store.PutElasticJobs(ctx, puts...)
	if ofOneJob(err) {
		return err // and nothing was written
	}
	s.wrote(ctx, err)
	for _, j := range jobs {
		id := j.after.Job.ID
		held, kept := s.stored[id]
		switch {
		case err == nil:
			s.counts.decided(j.after.Decisions, held.number)
			s.stored[id] = onDisk{number: j.after.Number}
		case kept: // the next change stores all of it
			held.failed = true
			s.stored[id] = held
		}
	}
	return err
}

// ofOneJob says that storing jobs failed for what one of them is, not for the store.
func ofOneJob(err error) bool {
	return errors.Is(err, private.ErrTooLarge) || errors.Is(err, elastic.ErrInvalid)
}

// encode writes a state, and the decisions that the store lacks.
func encode(state elastic.JobState, held onDisk) (out private.ElasticJob, err error) {
	out.ID = state.Job.ID
	decisions := state.Decisions
	if len(decisions) > 0 {
		out.First = uint32(decisions[0].Number)
	}
	for _, d := range decisions {
		if d.Number <= held.number && !held.failed {
			continue
		}
		raw, err := json.Marshal(d)
		if err != nil {
			return out, err
		}
		out.Decisions = append(out.Decisions, private.ElasticDecision{Number: uint32(d.Number), JSON: raw})
	}
	state.Decisions = nil
	out.State, err = json.Marshal(state)
	return out, err
}

// restore reads what the store holds.
func (s *Service) restore(ctx context.Context) error {
	jobs, err := s.Store.ElasticJobs(ctx, false)
	if err != nil {
		return err
	}
	for _, j := range jobs {
		var state elastic.JobState
		if err := decode(j, &state, func() (string, error) { return state.Job.ID, state.Validate() }); err != nil {
			return err
		}
		held := onDisk{number: state.Number}
		if err := addDecisions(&state, j.Decisions); err != nil {
			return fmt.Errorf("%w: training job %q: %w", private.ErrCorrupt, j.ID, err)
		}
		if len(j.Decisions) == 0 { // of an earlier version, if there are any
			held.failed = true
		}
		state.Price = cmp.Or(s.price(state.Job), state.Price)
		if err := s.controller.RestoreJob(state); err != nil {
			return err
		}
		s.stored[j.ID] = held
	}
	jobs, err = s.Store.ElasticJobs(ctx, true)
	if err != nil {
		return err
	}
	for _, j := range jobs {
		var f Finished
		if err := decode(j, &f, func() (string, error) {
			if !f.Summary.Informative() {
				return f.State.Job.ID, nil
			}
			return f.State.Job.ID, f.Summary.Validate()
		}); err != nil {
			return err
		}
		if f.WithoutAddedGPUs != nil {
			*f.WithoutAddedGPUs = f.WithoutAddedGPUs.WithState(f.State)
		}
		f.Summary = f.Summary.WithState(f.State)
		s.finished = append(s.finished, &f)
	}
	return nil
}

// addDecisions adds those that were stored on their own. Where storing failed half-way there
// may be one that the state does not know of.
func addDecisions(state *elastic.JobState, stored []private.ElasticDecision) error {
	for _, e := range stored {
		if int64(e.Number) > int64(state.Number) {
			break
		}
		var d elastic.Decision
		if err := json.Unmarshal(e.JSON, &d); err != nil {
			return fmt.Errorf("decision %d: %w", e.Number, err)
		}
		if d.Number != int(e.Number) || d.Job != state.Job.ID {
			return fmt.Errorf("decision %d is number %d of job %q", e.Number, d.Number, model.Clip(d.Job))
		}
		state.Decisions = append(state.Decisions, d)
	}
	return nil
}

// decode reads a stored value, which must be valid and of the job that its key names.
func decode(j private.ElasticJob, into any, check func() (id string, err error)) error {
	err := json.Unmarshal(j.State, into)
	if err == nil {
		var id string
		if id, err = check(); err == nil && id != j.ID {
			err = fmt.Errorf("it belongs to job %q", id)
		}
	}
	if err != nil {
		return fmt.Errorf("%w: training job %q: %w", private.ErrCorrupt, j.ID, err)
	}
	return nil
}
