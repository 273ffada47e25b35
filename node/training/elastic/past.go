package elastic

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// Begun is a job that began at a time of the past, to be learnt from: what was reported of
// it comes with the same news.
type Begun struct {
	Job  elastic.Job
	Time time.Time
}

// Ended is the end of a job.
type Ended struct {
	Job  string    `json:"job"`
	Time time.Time `json:"time"`
}

// past is a job of news that began in the past, replayed.
type past struct {
	Begun
	reports []elastic.Report
	events  []elastic.Event
	end     time.Time // zero where it still runs
	// known says that it was taken before.
	known bool
	state elastic.JobState
	// summary is what others learn, once it has ended.
	summary elastic.Summary
}

// ofPast splits news into jobs that began in the past and the rest.
func (s *Service) ofPast(now time.Time, n News) (jobs []*past, rest News, err error) {
	byID, ended := map[string]*past{}, map[string]bool{}
	for _, b := range n.Starts {
		id := b.Job.ID
		b.Job, _ = s.OnMachine(b.Job)
		b.Job = s.WithDefaults(b.Job)
		b.Job.Submitted, b.Job.Origin = b.Time, ""
		err := check(b.Job)
		switch {
		case err != nil:
		case b.Time.IsZero():
			err = fmt.Errorf("job %q: its start needs a time: %w", model.Clip(id), elastic.ErrInvalid)
		case byID[id] != nil:
			err = fmt.Errorf("job %q starts twice; submit one at a time: %w", model.Clip(id), elastic.ErrInvalid)
		default:
			err = notAhead(now, id, b.Time)
		}
		if err != nil {
			return nil, rest, err
		}
		p := &past{Begun: b}
		p.known = slices.ContainsFunc(s.finished, func(f *Finished) bool { return f.State.Job.ID == id && f.State.Started.Equal(b.Time) })
		if state, err := s.controller.Job(id); err == nil {
			if p.known = state.Started.Equal(b.Time); !p.known {
				return nil, rest, fmt.Errorf("job %q: %w", model.Clip(id), elastic.ErrJobExists)
			}
		}
		byID[id] = p
		jobs = append(jobs, p)
	}
	for _, r := range n.Reports {
		if p := byID[r.Job]; p != nil {
			p.reports = append(p.reports, r)
		} else {
			rest.Reports = append(rest.Reports, r)
		}
	}
	for _, e := range n.Events {
		if p := byID[e.Job]; p != nil {
			p.events = append(p.events, e)
		} else {
			rest.Events = append(rest.Events, e)
		}
	}
	for _, e := range n.Ends {
		if err := notAhead(now, e.Job, e.Time); err != nil {
			return nil, rest, err
		}
		if ended[e.Job] {
			return nil, rest, fmt.Errorf("job %q finishes twice: %w", model.Clip(e.Job), elastic.ErrInvalid)
		}
		ended[e.Job] = true
		if p := byID[e.Job]; p != nil {
			p.end = e.Time
		} else {
			rest.Ends = append(rest.Ends, e)
		}
	}
	return jobs, rest, nil
}

func notAhead(now time.Time, id string, at time.Time) error {
	if at.Sub(now) > maxAhead {
		return fmt.Errorf("job %q: time %s is ahead of %s: %w", model.Clip(id), at.Format(time.RFC3339), now.UTC().Format(time.RFC3339), elastic.ErrInvalid)
	}
	return nil
}

// replay takes what a job did as if it were then. It decides nothing: nobody would carry it
// out.
func (p *past) replay(policy elastic.Policy, k elastic.Knowledge, t *Taken) error {
	c, err := elastic.New(policy)
	if err != nil {
		return err
	}
	slices.SortStableFunc(p.reports, func(a, b elastic.Report) int { return a.Time.Compare(b.Time) })
	j := p.Job
	for _, r := range p.reports { // it ran on what it reports
		current := &j.Current
		current.Workers.Replicas = cmp.Or(current.Workers.Replicas, r.Workers)
		if j.Mode.Servers() {
			current.Servers.Replicas = cmp.Or(current.Servers.Replicas, r.Servers)
		}
	}
	if _, err := c.Start(p.Time, j, k, elastic.Cluster{}); err != nil {
		return err
	}
	for _, r := range p.reports {
		if err := t.count(c.Observe(r.Time, r)); err != nil {
			return err
		}
	}
	for _, e := range p.events {
		if err := t.count(c.Notice(e.Time, e)); err != nil {
			return err
		}
	}
	if p.state, err = c.Job(j.ID); err != nil {
		return err
	}
	last := p.state.Last
	if last != nil && last.Workers > 0 {
		p.state.Plan.Workers.Replicas = last.Workers
	}
	if p.end.IsZero() {
		return nil
	}
	if err := checkEnd(p.state, p.end); err != nil {
		return err
	}
	_, err = c.Finish(j.ID)
	if err == nil {
		err = c.RestoreJob(p.state)
	}
	if err == nil {
		p.summary, err = lesson(c, j.ID)
	}
	return err
}

// checkEnd says that a job cannot have ended so early. Clocks differ by as much as reports may
// be ahead.
func checkEnd(state elastic.JobState, at time.Time) error {
	if state.Heard().Sub(at) <= maxAhead {
		return nil
	}
	return fmt.Errorf("job %q finishes at %s, before its start or last report: %w", model.Clip(state.Job.ID), at.Format(time.RFC3339), elastic.ErrInvalid)
}

// takePast checks and replays jobs of the past, takes the rest, and then keeps them. Where
// the store fails on the way some are kept; told again, they are known.
func (s *Service) takePast(ctx context.Context, n News) (Taken, error) {
	now := s.Now()
	jobs, rest, err := s.ofPast(now, n)
	if err != nil {
		return Taken{}, err
	}
	if err := s.checkEnds(rest); err != nil {
		return Taken{}, err
	}
	replayed, err := s.replay(now, jobs)
	if err != nil {
		return Taken{}, err
	}
	out, err := s.takeNow(ctx, rest)
	if err != nil {
		return Taken{}, err
	}
	for _, p := range jobs {
		if p.known {
			continue
		}
		if err := s.keepPast(ctx, p); err != nil {
			return Taken{}, fmt.Errorf("job %q: %w", model.Clip(p.Job.ID), err)
		}
	}
	for _, e := range rest.Ends {
		if _, err := s.finish(ctx, e.Job, e.Time); err != nil {
			return Taken{}, err
		}
		out.Taken++
	}
	out.Taken += replayed.Taken
	out.Repeated += replayed.Repeated
	out.Late += replayed.Late
	return out, nil
}

// checkEnds says that a job that runs cannot have ended before what is told of it.
func (s *Service) checkEnds(n News) error {
	last := map[string]*elastic.Report{}
	for _, r := range n.Reports {
		if l := last[r.Job]; l == nil || r.Time.After(l.Time) {
			last[r.Job] = &r
		}
	}
	for _, e := range n.Ends {
		state, err := s.controller.Job(e.Job)
		if err != nil {
			return err
		}
		state.Last = cmp.Or(last[e.Job], state.Last)
		if err := checkEnd(state, e.Time); err != nil {
			return err
		}
	}
	return nil
}

// replay checks and replays those jobs of the past that are not known, and keeps none.
func (s *Service) replay(now time.Time, jobs []*past) (out Taken, err error) {
	running := len(s.stored)
	var ended []elastic.Summary // of the jobs that come earlier in the news
	for _, p := range jobs {
		if err := p.check(now); err != nil {
			return Taken{}, err
		}
		lines := 1 // its start
		if !p.end.IsZero() {
			lines++
		}
		if p.known {
			out.Repeated += lines + len(p.reports) + len(p.events)
			continue
		}
		k := elastic.Knowledge{Price: s.price(p.Job)}
		if p.end.IsZero() { // it is planned from now on
			k = s.withOwn(p.Job, k)
			k.Jobs = append(k.Jobs, ended...)
		}
		if err := p.replay(s.Policy, k, &out); err != nil {
			return Taken{}, err
		}
		if p.summary.Informative() {
			ended = append(ended, p.summary)
		}
		out.Taken += lines
		if p.end.IsZero() {
			running++
		}
	}
	if running > MaxRunning {
		return Taken{}, fmt.Errorf("%w: %d would be running", elastic.ErrFull, running)
	}
	return out, nil
}

// check says which report or event cannot be.
func (p *past) check(now time.Time) error {
	for i, r := range p.reports {
		if err := errors.Join(r.Validate(), notAhead(now, r.Job, r.Time)); err != nil {
			return fmt.Errorf("report %d: %w", i+1, err)
		}
	}
	for i, e := range p.events {
		if err := errors.Join(e.Validate(), notAhead(now, e.Job, e.Time)); err != nil {
			return fmt.Errorf("event %d: %w", i+1, err)
		}
	}
	return nil
}

// keepPast keeps a job of the past: among those that run, or have finished.
func (s *Service) keepPast(ctx context.Context, p *past) error {
	if p.end.IsZero() {
		if err := s.controller.RestoreJob(p.state); err != nil {
			return err
		}
		err := s.store(ctx, changed{after: &p.state})
		if err != nil {
			_, undo := s.controller.Finish(p.Job.ID)
			err = errors.Join(err, undo)
		}
		return err
	}
	return s.remember(ctx, p.end, p.state, p.summary)
}
