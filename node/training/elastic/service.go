// Package elastic keeps the training jobs of an organisation and decides for them, as
// optimizer/elastic does, over restarts of the daemon: what a job was reported to do, and
// what was decided, is on disk before it is acknowledged.
//
// It is where everything meets that drives jobs (the API, the HTTP endpoint, schedulers)
// and what is known of other jobs: own ones that have finished and those of peers. It knows
// nothing of how any of them travels.
package elastic

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// Interval between two joint decisions, the policy's.
	Interval = 2 * time.Minute
	// Silence is how long a job may not report before it is taken for finished: longer
	// than a weekend for which a job is paused.
	Silence = 7 * 24 * time.Hour
	// MaxRunning bounds the jobs that run: a joint decision for so many takes a second.
	MaxRunning = 10_000
)

// Peers is what other organisations know of jobs like one.
type Peers interface {
	// Knowledge returns their summaries and factors of machine types. Nothing is no error;
	// an error is logged, and the job starts without.
	Knowledge(ctx context.Context, j elastic.Job) (elastic.Knowledge, error)
}

// Store is what the service needs of the private store.
type Store interface {
	PutElasticJobs(ctx context.Context, jobs ...private.ElasticJob) error
	FinishElasticJob(ctx context.Context, at time.Time, j private.ElasticJob, forget ...private.ElasticEnd) error
	DeleteElasticJob(ctx context.Context, id string, finished time.Time) error
	ElasticJobs(ctx context.Context, finished bool) ([]private.ElasticJob, error)
}

// Options of a [Service]. Store and Now are needed.
type Options struct {
	Store Store
	// Peers is nil where nobody else is asked.
	Peers Peers
	// Runtimes returns those of stored runs and peers' summaries for a job; nil knows none. An error is
	// logged, and the job starts without.
	Runtimes func(context.Context, elastic.Job) ([]elastic.Runtimes, error)
	// OnHistory, if set, receives the finished jobs, oldest first, at the start and after each change. It
	// must neither modify them nor call the service.
	OnHistory func([]*Finished)
	// SameMachines reports whether two infrastructures have the same machine types; nil knows none that do.
	SameMachines func(infrastructure, other string) bool
	// Cluster that the jobs share; the zero value is without limits.
	Cluster elastic.Cluster
	// Machine looks up what a machine type has; nil knows none.
	Machine func(infrastructure, name string) (catalog.MachineType, error)
	// Alike says whether two machine types, each of an infrastructure, have about the same;
	// nil knows none that do.
	Alike func(infrastructure, name, otherInfrastructure, other string) bool
	// Policy is the default one where it is the zero value.
	Policy elastic.Policy
	Now    func() time.Time
	// Logger is nil for silence.
	Logger *slog.Logger
}

// Service is safe for concurrent use.
type Service struct {
	Options
	// mu serialises changes, so that what is stored last is what is known.
	mu         sync.Mutex
	controller *elastic.Controller
	finished   []*Finished // the first to finish first; none changes
	// stored is what the store holds of the jobs that run.
	stored map[string]onDisk
	counts counters
	// swept is when jobs were last looked at for some to forget.
	swept time.Time
}

// New returns a service that goes on where the store's jobs were.
func New(ctx context.Context, o Options) (*Service, error) {
	if o.Policy == (elastic.Policy{}) {
		o.Policy = elastic.DefaultPolicy()
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if err := o.Cluster.Validate(); err != nil {
		return nil, err
	}
	c, err := elastic.New(o.Policy)
	if err != nil {
		return nil, err
	}
	s := &Service{Options: o, controller: c, stored: map[string]onDisk{}}
	err = s.restore(ctx)
	s.setFinished(s.finished)
	return s, err
}

// Start plans a job and keeps it. A job whose Current plan has workers runs already, and
// keeps them. The error wraps elastic.ErrInvalid, elastic.ErrJobExists or elastic.ErrFull.
func (s *Service) Start(ctx context.Context, j elastic.Job) (elastic.Decision, error) {
	if err := check(j); err != nil {
		return elastic.Decision{}, err
	}
	k, err := s.knowledge(ctx, j)
	if err != nil {
		return elastic.Decision{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.stored); n >= MaxRunning {
		return elastic.Decision{}, fmt.Errorf("job %q: %w: %d are running; finish some", model.Clip(j.ID), elastic.ErrFull, n)
	}
	k = s.withOwn(j, k)
	d, err := s.controller.Start(s.Now(), j, k, s.Cluster)
	if err != nil {
		return d, err
	}
	state, err := s.controller.Job(j.ID)
	if err == nil {
		err = s.store(ctx, changed{after: &state})
	}
	if err != nil {
		_, undo := s.controller.Finish(j.ID)
		return elastic.Decision{}, errors.Join(err, undo)
	}
	return d, nil
}

// check refuses what the vocabulary takes and no outside may say: names that terminals or
// files would trip over, and batches that do not fit into records.
func check(j elastic.Job) error {
	for _, f := range []struct{ field, name string }{{"id", j.ID}, {"machine type", j.MachineType}} {
		if !utf8.ValidString(f.name) || strings.ContainsFunc(f.name, terminal.Hidden) {
			return fmt.Errorf("job %q: %s must be text without control characters: %w", model.Clip(j.ID), f.field, elastic.ErrInvalid)
		}
	}
	if j.Batch > math.MaxInt32 || j.GlobalBatch > math.MaxInt32 {
		return fmt.Errorf("job %q: a batch must be below 2^31: %d and %d: %w", model.Clip(j.ID), j.Batch, j.GlobalBatch, elastic.ErrInvalid)
	}
	return nil
}

// previewed is the ID of a job that is planned and not kept; no other job can have it.
const previewed = "\x00"

// previewError says it of the job that was asked about.
type previewError struct {
	error
	id string
}

func (e *previewError) Error() string {
	name := ""
	if e.id != "" {
		name = fmt.Sprintf("job %q: ", model.Clip(e.id))
	}
	return strings.Replace(e.error.Error(), fmt.Sprintf("job %q: ", previewed), name, 1)
}

func (e *previewError) Unwrap() error { return e.error }

// Len is how many jobs run.
func (s *Service) Len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.stored)
}

// Preview plans a job as [Service.Start] does, and forgets it. Its ID may be empty.
func (s *Service) Preview(ctx context.Context, j elastic.Job) (elastic.Decision, error) {
	id := j.ID
	if err := check(j); err != nil {
		return elastic.Decision{}, err
	}
	k, err := s.knowledge(ctx, j)
	if err != nil {
		return elastic.Decision{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	k = s.withOwn(j, k)
	j.ID = previewed
	d, err := s.controller.Start(s.Now(), j, k, s.Cluster)
	if err != nil {
		return d, &previewError{err, id}
	}
	d.Job = id
	_, err = s.controller.Finish(previewed)
	return d, err
}

// withOwn adds the finished own jobs and the catalog to what is known of a job. The caller holds s.mu.
func (s *Service) withOwn(j elastic.Job, k elastic.Knowledge) elastic.Knowledge {
	for _, past := range s.own() {
		if s.ranOnMachinesOf(j, past) {
			past.Topic.Infrastructure = j.Topic.Infrastructure
		}
		k.Jobs = append(k.Jobs, past)
	}
	k.Alike, k.Price = s.alike(j, k.Jobs), s.price(j)
	return k
}

// ranOnMachinesOf reports whether a past job had j's machine type, possibly under another infrastructure's label.
func (s *Service) ranOnMachinesOf(j elastic.Job, past elastic.Summary) bool {
	sameName := j.MachineType != "" && strings.EqualFold(j.MachineType, past.MachineType)
	return sameName && s.SameMachines != nil && s.SameMachines(j.Topic.Infrastructure, past.Topic.Infrastructure)
}

// knowledge asks the peers and the stored runs. It takes no lock: they may take their time.
func (s *Service) knowledge(ctx context.Context, j elastic.Job) (elastic.Knowledge, error) {
	k, err := s.peersKnowledge(ctx, j)
	if err != nil || s.Runtimes == nil {
		return k, err
	}
	if k.Runtimes, err = s.Runtimes(ctx, j); err != nil {
		s.Logger.WarnContext(ctx, "cannot load the runs of a training job's model", "error", err)
	}
	return k, ctx.Err()
}

func (s *Service) peersKnowledge(ctx context.Context, j elastic.Job) (elastic.Knowledge, error) {
	if err := ctx.Err(); err != nil || s.Peers == nil {
		return elastic.Knowledge{}, err
	}
	k, err := s.Peers.Knowledge(ctx, j)
	if err != nil {
		s.Logger.WarnContext(ctx, "cannot load peers' training jobs", "error", err)
		return elastic.Knowledge{}, ctx.Err()
	}
	k.Jobs = slices.Clone(k.Jobs)
	for i := range k.Jobs {
		k.Jobs[i].Own = false // whatever they say
	}
	return k, nil
}

// Job returns a job that runs. The error wraps elastic.ErrUnknownJob.
func (s *Service) Job(id string) (elastic.JobState, error) { return s.controller.Job(id) }

// Jobs returns the jobs that run, by ID.
func (s *Service) Jobs() []elastic.JobState {
	s.mu.Lock() // a preview is no job
	defer s.mu.Unlock()
	return s.controller.State().Jobs
}

// Waiting returns the IDs of the jobs that wait for room on the cluster, sorted: those that
// could not start with what they would have had, or whose pods do not start. As long as
// there are some, the others shrink to what the joint decision gives them.
func (s *Service) Waiting() ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.controller.Waiting(s.Now(), s.Cluster)
}

// Finish ends a job and keeps what later ones can learn from it. The error wraps
// elastic.ErrUnknownJob.
func (s *Service) Finish(ctx context.Context, id string) (elastic.Summary, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.finish(ctx, id, s.Now())
}

func (s *Service) finish(ctx context.Context, id string, at time.Time) (elastic.Summary, error) {
	state, err := s.controller.Job(id)
	if err != nil {
		return elastic.Summary{}, err
	}
	summary, err := lesson(s.controller, id)
	if err != nil {
		return elastic.Summary{}, err
	}
	if err := s.remember(ctx, at, state, summary); err != nil {
		return elastic.Summary{}, errors.Join(err, s.controller.RestoreJob(state))
	}
	delete(s.stored, id)
	return summary, nil
}
