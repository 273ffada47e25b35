package elastic

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// MaxFinished jobs are kept to learn from.
	MaxFinished = 2000
	// maxSlight of them may have measured hardly anything, once there are as many as are kept:
	// jobs that crash at once, over and over, must not drive out what the others taught.
	maxSlight = MaxFinished / 4
	// leastMinutes that speed was measured for are more than hardly anything.
	leastMinutes = 10
)

// Finished is a job that has ended.
type Finished struct {
	At    time.Time        `json:"at"`
	State elastic.JobState `json:"state"`
	// Summary is what other jobs can learn; nothing unless it is informative.
	Summary elastic.Summary `json:"summary"`
	// WithoutAddedGPUs is the summary as it was recorded, if Summary has GPUs that only a later catalog knew. Otherwise it is nil.
	WithoutAddedGPUs *elastic.Summary `json:"without_added_gpus,omitempty"`
}

// slight says that the job tells nothing of how speed grows, not even beside others.
func (f *Finished) slight() bool {
	var minutes float64
	for _, v := range f.Summary.Speeds {
		minutes += v.Minutes
	}
	return !f.Summary.TellsGrowth() && minutes < leastMinutes
}

// Finished returns the jobs that have ended, the first to end first.
func (s *Service) Finished() []Finished {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]Finished, len(s.finished))
	for i, f := range s.finished {
		out[i] = *f
	}
	return out
}

// Last returns the job of that ID that ended last. The error wraps elastic.ErrUnknownJob.
func (s *Service) Last(id string) (Finished, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range slices.Backward(s.finished) {
		if f.State.Job.ID == id {
			return *f, nil
		}
	}
	return Finished{}, fmt.Errorf("job %q: %w", model.Clip(id), elastic.ErrUnknownJob)
}

// own is what own jobs that have finished tell.
func (s *Service) own() []elastic.Summary {
	var out []elastic.Summary
	for _, f := range s.finished {
		if f.Summary.Informative() && f.Summary.Own {
			out = append(out, f.Summary)
		}
	}
	return out
}

// lesson ends a job of a controller. Of absurd reports nobody can learn: its summary is
// empty then.
func lesson(c *elastic.Controller, id string) (elastic.Summary, error) {
	summary, err := c.Finish(id)
	if summary.Validate() != nil {
		summary = elastic.Summary{}
	}
	return summary, err
}

// remember keeps a job that ended at a time, with as many of its last decisions as fit into
// the store.
func (s *Service) remember(ctx context.Context, at time.Time, state elastic.JobState, summary elastic.Summary) error {
	// The store keeps milliseconds, and two jobs of one name cannot end in the same one.
	f := &Finished{At: at.UTC().Truncate(time.Millisecond), State: state, Summary: summary}
	for {
		err := s.add(ctx, f)
		n := len(f.State.Decisions)
		if n == 0 || !errors.Is(err, private.ErrTooLarge) {
			return err
		}
		f.State.Decisions = f.State.Decisions[(n+1)/2:]
	}
}

// add stores a job that has finished, and forgets others where there are too many.
func (s *Service) add(ctx context.Context, f *Finished) error {
	raw, err := json.Marshal(f)
	if err != nil {
		return fmt.Errorf("job %q: %w", model.Clip(f.State.Job.ID), err)
	}
	i, _ := slices.BinarySearchFunc(s.finished, f, func(a, b *Finished) int { return cmp.Or(a.At.Compare(b.At), -1) })
	all := slices.Insert(slices.Clone(s.finished), i, f)
	var gone []private.ElasticEnd
	for len(all) > MaxFinished {
		i := leastMissed(all)
		gone = append(gone, private.ElasticEnd{ID: all[i].State.Job.ID, At: all[i].At})
		all = slices.Delete(all, i, i+1)
	}
	err = s.Store.FinishElasticJob(ctx, f.At, private.ElasticJob{ID: f.State.Job.ID, State: raw}, gone...)
	if err == nil {
		s.setFinished(all)
	}
	return err
}

func (s *Service) setFinished(all []*Finished) {
	s.finished = all
	if s.OnHistory != nil {
		s.OnHistory(all)
	}
}

// leastMissed is the oldest job, of the slight ones as long as these are too many.
func leastMissed(all []*Finished) int {
	slight := 0
	for _, f := range all {
		if f.slight() {
			slight++
		}
	}
	if slight > maxSlight {
		return slices.IndexFunc(all, (*Finished).slight)
	}
	return 0
}
