// Package tuning implements the TuneService: it keeps a ledger of each tuned job's runs,
// matches them with imported logs and adds up the savings. Package sizing judges the runs and
// chooses the configurations.
package tuning

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/base/joblock"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/runs/importer"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	// refreshInterval is the minimum time between two passes over the changed jobs.
	refreshInterval = time.Second
	// defaultRefreshPatience is how long a pass waits for one job before it turns to the next.
	defaultRefreshPatience = 30 * time.Second
)

// Service is safe for concurrent use.
type Service struct {
	db       *private.DB
	advisor  *advisor.Advisor
	importer *importer.Importer
	// locks serialise the requests of one job.
	locks joblock.Locks
	jobs  *jobs.Loader

	// passing is held during a pass. It guards refreshes, which has those that outlasted theirs.
	passing         sync.Mutex
	refreshes       map[string]*refresh
	refreshPatience time.Duration
}

// refresh is the update of one job. Its results are set once done is closed.
type refresh struct {
	done chan struct{}
	// trial is the job's topic if it is making trials.
	trial *model.Topic
	err   error
}

func (r *refresh) ended() bool {
	select {
	case <-r.done:
		return true
	default:
		return false
	}
}

// New returns a service over the stored tuning states. It uses the advisor's catalog and clock.
func New(ctx context.Context, db *private.DB, a *advisor.Advisor, im *importer.Importer) (*Service, error) {
	s := &Service{db: db, advisor: a, importer: im, jobs: jobs.LoaderOf(a.Runs), refreshes: map[string]*refresh{}, refreshPatience: defaultRefreshPatience}
	return s, db.EachTuning(ctx, s.jobs.Remember)
}

// Statuses returns all tuned jobs by name, without history. They must not be modified.
func (s *Service) Statuses() []*karasuv1.TuningStatus { return s.jobs.Statuses() }

func (s *Service) requireTuned(name string) error {
	if s.jobs.Summary(name) != nil {
		return nil
	}
	var names []string
	for _, t := range s.Statuses() {
		names = append(names, t.GetJob())
	}
	hint := "tuning starts with its first karasu run"
	if near := users.SimilarJobs(name, names); len(near) > 0 {
		hint = "did you mean " + strings.Join(near, ", ") + "?"
	}
	return connect.NewError(connect.CodeNotFound, fmt.Errorf("job %q is not tuned; %s", model.Clip(name), hint))
}

// Run updates the tuned jobs whose runs are imported or deleted, until the context ends.
func (s *Service) Run(ctx context.Context, failed func(error)) {
	changed, unsubscribe := s.db.Subscribe()
	defer unsubscribe()
	defer s.awaitRefreshes()
	for ctx.Err() == nil {
		if err := s.Refresh(ctx); err != nil && ctx.Err() == nil {
			failed(err)
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(reportDelay):
		}
		select {
		case <-ctx.Done():
		case <-time.After(refreshInterval):
		}
	}
}

// Refresh updates the tuned jobs whose stored runs have changed, and fetches peers' records
// for those that are making trials. A job that takes long continues in the background, and a later
// call collects its result.
func (s *Service) Refresh(ctx context.Context) error {
	s.passing.Lock()
	defer s.passing.Unlock()
	tuned := s.Statuses()
	if len(tuned) == 0 {
		return nil
	}
	jobs, err := s.db.Jobs(ctx)
	if err != nil {
		return err
	}
	revisions, topics := make(map[string]uint64, len(jobs)), map[model.Topic]bool{}
	for _, j := range jobs {
		revisions[j.Name] = j.Revision
	}
	late := s.collectRefreshes(topics)
	for _, t := range tuned {
		s.startRefresh(ctx, t.GetJob(), revisions[t.GetJob()])
	}
	timely := s.collectRefreshes(topics)
	for t := range topics {
		s.advisor.Join(ctx, t)
	}
	return errors.Join(late, timely)
}

// collectRefreshes forgets the updates that have ended. It returns their errors, and adds their topics.
func (s *Service) collectRefreshes(topics map[model.Topic]bool) (err error) {
	for name, r := range s.refreshes {
		if !r.ended() {
			continue
		}
		delete(s.refreshes, name)
		err = errors.Join(err, r.err)
		if r.trial != nil {
			topics[*r.trial] = true
		}
	}
	return err
}

// startRefresh updates a job that needs it, unless an earlier update is still running.
// It waits for the update only for a limited time.
func (s *Service) startRefresh(ctx context.Context, name string, revision uint64) {
	if s.refreshes[name] != nil || s.current(name, revision) {
		return
	}
	r := &refresh{done: make(chan struct{})}
	s.refreshes[name] = r
	end := watchdog.Begin(ctx, "updating a tuned job", name)
	go func() {
		defer close(r.done)
		defer end()
		r.trial, r.err = s.refreshJob(ctx, name, revision)
	}()
	select {
	case <-r.done:
	case <-time.After(s.refreshPatience):
	}
}

// awaitRefreshes returns once no update uses the database any more.
func (s *Service) awaitRefreshes() {
	s.passing.Lock()
	defer s.passing.Unlock()
	for _, r := range s.refreshes {
		<-r.done
	}
}

// current reports whether a job needs no update, given the revision of its stored runs.
func (s *Service) current(name string, revision uint64) bool {
	t := s.jobs.Summary(name)
	return t == nil || t.GetRevision() == revision && !s.due(t)
}

func (s *Service) refreshJob(ctx context.Context, name string, revision uint64) (trial *model.Topic, _ error) {
	unlock, err := s.locks.Lock(ctx, name)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if s.current(name, revision) { // a request may have updated or forgotten it meanwhile
		return nil, nil
	}
	l, err := s.open(ctx, name)
	if err != nil {
		return nil, err
	}
	l.state.Revision = revision
	if err := l.update(ctx); err != nil {
		return nil, fmt.Errorf("job %q: %w", name, err)
	}
	// Join recognises an unapproved job by its stored runs, so only their topic may be passed.
	if r := l.latest(); r != nil && l.status.GetState() == stateTrial {
		trial = new(r.Workload.Topic())
	}
	return trial, nil
}

// due reports whether time alone may have changed a job's status.
func (s *Service) due(t *karasuv1.StoredTuning) bool {
	return t.GetReviewUnixMillis() <= wire.FromTime(s.advisor.Now())
}
