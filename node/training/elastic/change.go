package elastic

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// Taken says what became of reports or events that are valid.
type Taken struct {
	// Taken are new, Repeated were taken before, Late are older than one taken before.
	// Those of the last two change nothing.
	Taken, Repeated, Late int
}

// News is what jobs report and what happened to them, each in the order of their times.
type News struct {
	Reports []elastic.Report
	Events  []elastic.Event
	// Starts are jobs that began in the past, and Ends those that have ended.
	Starts []Begun
	Ends   []Ended
	// untimed are those that were given the time of now; a second one would be taken for
	// the same.
	untimed map[string]bool
}

// Report takes what jobs report, as [Service.Take] does.
func (s *Service) Report(ctx context.Context, reports ...elastic.Report) (Taken, error) {
	return s.Take(ctx, News{Reports: reports})
}

// Notice takes what happened to jobs, as [Service.Take] does.
func (s *Service) Notice(ctx context.Context, events ...elastic.Event) (Taken, error) {
	return s.Take(ctx, News{Events: events})
}

// Take takes news, reports first. All are checked before the first is taken: one that is
// invalid (elastic.ErrInvalid), or of a job that is not kept (elastic.ErrUnknownJob),
// refuses them all. Once it returns they are on disk. Jobs that began in the past are played
// again, and then run, or have finished where their end is told.
func (s *Service) Take(ctx context.Context, n News) (taken Taken, err error) {
	defer func() { s.counts.news(n, taken, err) }()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(n.Starts)+len(n.Ends) > 0 {
		return s.takePast(ctx, n)
	}
	return s.takeNow(ctx, n)
}

// takeNow takes reports and events of jobs that run.
func (s *Service) takeNow(ctx context.Context, n News) (Taken, error) {
	now := s.Now()
	jobs, err := s.check(now, n)
	if err != nil {
		return Taken{}, err
	}
	var out Taken
	err = s.change(ctx, jobs, func() error {
		for _, r := range n.Reports {
			if err := out.count(s.controller.Observe(now, r)); err != nil {
				return err
			}
		}
		for _, e := range n.Events {
			if err := out.count(s.controller.Notice(now, e)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return Taken{}, err
	}
	return out, nil
}

// count sorts the controller's answer; what is left are errors.
func (t *Taken) count(err error) error {
	switch {
	case err == nil:
		t.Taken++
	case errors.Is(err, elastic.ErrDuplicate):
		t.Repeated++
	case errors.Is(err, elastic.ErrLate):
		t.Late++
	default:
		return err
	}
	return nil
}

// check returns the jobs that news are of.
func (s *Service) check(now time.Time, n News) (map[string]bool, error) {
	jobs := map[string]bool{}
	valid := func(i int, what string, id string, at time.Time, servers bool, err error) error {
		if err == nil && at.Sub(now) > maxAhead {
			err = fmt.Errorf("job %q: time %s is ahead of %s: %w", model.Clip(id), at.Format(time.RFC3339), now.UTC().Format(time.RFC3339), elastic.ErrInvalid)
		}
		if err == nil {
			var state elastic.JobState
			state, err = s.controller.Job(id)
			if err == nil && servers && !state.Job.Mode.Servers() {
				err = fmt.Errorf("job %q has no parameter servers, as its mode is %s: %w", model.Clip(id), state.Job.Mode, elastic.ErrInvalid)
			}
		}
		jobs[id] = true
		if err != nil && len(n.Reports)+len(n.Events) > 1 {
			return fmt.Errorf("%s %d: %w", what, i+1, err)
		}
		return err
	}
	for i, r := range n.Reports {
		if err := valid(i, "report", r.Job, r.Time, r.Servers > 0, r.Validate()); err != nil {
			return nil, err
		}
	}
	for i, e := range n.Events {
		if err := valid(i, "event", e.Job, e.Time, e.Role == elastic.Server, e.Validate()); err != nil {
			return nil, err
		}
	}
	return jobs, nil
}

// maxAhead is how far in the future times may lie: the controller's bound.
const maxAhead = 10 * time.Minute

// change changes jobs and stores them, or leaves everything as it was.
func (s *Service) change(ctx context.Context, jobs map[string]bool, do func() error) error {
	all, err := s.try(jobs, do)
	if err == nil {
		err = s.store(ctx, all...)
	}
	if err != nil {
		err = errors.Join(err, s.undo(all...))
	}
	return err
}

// try changes jobs, and returns each before and after that; after is nil where it failed.
func (s *Service) try(jobs map[string]bool, do func() error) ([]changed, error) {
	var all []changed
	for id := range jobs {
		before, err := s.controller.Job(id)
		if err != nil {
			return nil, err
		}
		all = append(all, changed{before: &before})
	}
	if err := do(); err != nil {
		return all, err
	}
	for i := range all {
		after, err := s.controller.Job(all[i].before.Job.ID)
		if err != nil {
			return all, err
		}
		all[i].after = &after
	}
	return all, nil
}

// undo makes jobs what they were before.
func (s *Service) undo(jobs ...changed) (err error) {
	for _, j := range jobs {
		_, forget := s.controller.Finish(j.before.Job.ID)
		err = errors.Join(err, forget, s.controller.RestoreJob(*j.before))
	}
	return err
}

// Decide decides for one job now, with what the others leave of the cluster. The decision
// may be to change nothing. The error wraps elastic.ErrUnknownJob.
func (s *Service) Decide(ctx context.Context, id string) (elastic.Decision, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.decide(ctx, id)
}

func (s *Service) decide(ctx context.Context, id string) (d elastic.Decision, err error) {
	err = s.change(ctx, map[string]bool{id: true}, func() error {
		d, err = s.controller.Decide(s.Now(), id, s.Cluster)
		return err
	})
	if err != nil {
		return elastic.Decision{}, err
	}
	return d, nil
}

// Plan returns the last decision for a job that runs, or a new one where that is older than
// [Interval] or something happened since. Its plan is what the job should run on.
func (s *Service) Plan(ctx context.Context, id string) (elastic.Decision, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	state, err := s.controller.Job(id)
	if err != nil {
		return elastic.Decision{}, err
	}
	last := state.LastDecision
	// A late job may grow with any report that completes the measurement of its speed.
	lateWithNews := last.Cost.MissesDeadline && state.Heard().After(last.Time)
	if !state.Urgent() && !lateWithNews && s.Now().Sub(last.Time) < Interval {
		return last, nil
	}
	return s.decide(ctx, id)
}

// Allocate decides for all jobs together, one decision a job by ID. Where some jobs cannot be
// stored for what they are, they stay as they were and have none, and the error says so.
func (s *Service) Allocate(ctx context.Context) (out []elastic.Decision, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	jobs := map[string]bool{}
	for id := range s.stored {
		jobs[id] = true
	}
	all, err := s.try(jobs, func() error {
		out, err = s.controller.Allocate(s.Now(), s.Cluster)
		return err
	})
	if err != nil {
		return nil, errors.Join(err, s.undo(all...))
	}
	err = s.store(ctx, all...)
	switch {
	case err == nil:
		return out, nil
	case !ofOneJob(err):
		return nil, errors.Join(err, s.undo(all...))
	}
	err = nil
	for _, j := range all { // but for those at fault
		if failed := s.store(ctx, j); failed != nil {
			err = errors.Join(err, failed, s.undo(j))
			out = slices.DeleteFunc(out, func(d elastic.Decision) bool { return d.Job == j.before.Job.ID })
		}
	}
	return out, err
}

// Run decides for all jobs every [Interval] and ends those that fell silent, until the
// context ends.
func (s *Service) Run(ctx context.Context) {
	tick := time.NewTicker(Interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			if err := watchdog.Do(ctx, "planning training jobs", s.Tick); err != nil && ctx.Err() == nil {
				s.Logger.ErrorContext(ctx, "training jobs", "error", err)
			}
		}
	}
}

// Tick is one round of [Service.Run]. What fails for one job does not stop the others.
func (s *Service) Tick(ctx context.Context) error {
	silent := s.endSilent(ctx)
	decisions, err := s.Allocate(ctx)
	for _, d := range decisions {
		if d.Changes() {
			s.Logger.InfoContext(ctx, "decided", "job", d.Job, "number", d.Number, "kind", string(d.Kind), "reason", d.Reason)
		}
	}
	return errors.Join(silent, err)
}

// endSilent finishes jobs that have not reported for too long.
func (s *Service) endSilent(ctx context.Context) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, state := range s.controller.State().Jobs {
		heard := state.Heard()
		if s.Now().Sub(heard) < Silence {
			continue
		}
		_, failed := s.finish(ctx, state.Job.ID, s.Now())
		switch {
		case failed == nil:
			s.Logger.InfoContext(ctx, "training job stopped reporting and was marked finished", "job", state.Job.ID, "last", heard)
		case ofOneJob(failed):
			err = errors.Join(err, failed)
		default:
			return errors.Join(err, failed)
		}
	}
	return err
}
