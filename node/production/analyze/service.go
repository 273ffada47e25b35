package analyze

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// ErrUnknownJob means that no run belongs to a job of the given name.
var ErrUnknownJob = errors.New("unknown job")

// Peers is what other organisations have published about scaling. Its methods are called
// concurrently.
type Peers interface {
	// PeerRevisions returns a non-zero number for each topic in which peers have published
	// runs at several sizes. The number changes when those records do.
	PeerRevisions() (map[model.Topic]uint64, error)
	// PeerScaling predicts a stored job's runtime on each configuration, and returns each
	// organisation's weight in the prediction. It returns nil if no peer's record has weight.
	PeerScaling(ctx context.Context, w model.Workload, on []model.Configuration) ([]scaling.Estimate, map[string]float64, error)
}

// Production is what the service asks about jobs beside their runs. Package tuning implements it.
type Production interface {
	// DoubtedJobs returns the standing of each job with a doubt that may decide. An empty name stands for all jobs.
	DoubtedJobs(ctx context.Context, job string) (map[string]handover.Standing, error)
	// AddSearch adds what a job's search says to its analysis, which must not be shared.
	AddSearch(ctx context.Context, j *karasuv1.JobAnalysis) error
	// MarkOutdatedResults replaces the analyses whose search may be out of date by copies with a warning.
	MarkOutdatedResults(ctx context.Context, list []*karasuv1.JobAnalysis)
}

// Service analyzes jobs. It is safe for concurrent use. The messages that it returns share
// memory with its cache and must not be modified.
type Service struct {
	// Savings returns a tuned job's realised savings or nil, and Deadline its target in seconds
	// or 0. They default to the state of the advisor given to [New], and may be
	// replaced before the first request.
	Savings  func(job string) *karasuv1.RealisedSavings
	Deadline func(job string) float64
	// Production and Doubts may be nil. Doubts returns those that keep a job's runs from being published.
	Production Production
	Doubts     func(ctx context.Context, jobs ...string) ([]*karasuv1.Doubt, error)

	// doubtsOfLogs is [LogOptions.Doubts].
	doubtsOfLogs func(context.Context, []*history.Run) []*karasuv1.Doubt

	source source
	usages usages
	peers  Peers
	prices prices
	// turn guards cache; unlike a mutex, waiting for it can be cancelled.
	turn  chan struct{}
	cache map[string]*cached
}

// cacheKey identifies what an analysis is computed from, apart from the records of related jobs.
type cacheKey struct {
	runs, prices    uint64
	deadline        float64
	killed, jobless int
	tuning          *karasuv1.StoredTuning
	doubts          string
}

// cached is a job's analysis and the revisions that it was computed from.
type cached struct {
	analysis *karasuv1.JobAnalysis
	key      cacheKey
	peers    uint64
	// general is nil unless the analysis may depend on every job of its program.
	general *generalModel
	// seriesRule is set if the job may be a single run of a recurring one.
	seriesRule string
	activity   activity
	// charges has all runs, of which the last ones are reports. groups are their sums for the
	// latest request by a label.
	charges   []charge
	reports   int
	groups    sums
	tags      tagKeys
	groupedBy string
	groupedIn period
}

// New returns a service over stored runs. peers may be nil.
func New(db *private.DB, machines *catalog.Catalog, peers Peers) *Service {
	var from jobs.Source = db
	if a, ok := peers.(*advisor.Advisor); ok {
		from = a.Runs
	}
	source := stored{db, jobs.LoaderOf(from)}
	source.NameWith(db, func(e model.Execution, h naming.Hints) (model.Run, error) {
		return LogOptions{Rules: naming.Automatic().WithResources(machines.ResourcesOf), Hints: h, Catalog: machines}.name(&e)
	})
	s := newService(source, machines, peers)
	s.usages = source
	return s
}

func newService(from source, machines *catalog.Catalog, peers Peers) *Service {
	return &Service{
		Savings:  func(job string) *karasuv1.RealisedSavings { return from.Summary(job).GetStatus().GetSavings() },
		Deadline: func(job string) float64 { return from.Summary(job).GetSettings().GetTargetSeconds() },
		source:   from, usages: loggedUsages{}, peers: peers, prices: prices{catalog: machines, used: map[priceKey]price{}}, turn: make(chan struct{}, 1),
	}
}

// Job analyzes one job. Errors of the request wrap [ErrUnknownJob] or [model.ErrInvalid].
func (s *Service) Job(ctx context.Context, r *karasuv1.AnalyzeJobRequest) (*karasuv1.JobAnalysis, error) {
	name := model.NormalizeName(r.GetJob())
	if name == "" || len(name) > model.MaxName {
		return nil, &model.FieldError{Field: "job", Problem: fmt.Sprintf("must be a name of 1 to %d bytes", model.MaxName)}
	}
	if input := r.GetInputBytes(); input != 0 && !(input >= 1 && input <= model.MaxInputBytes) {
		return nil, &model.FieldError{Field: "input", Problem: fmt.Sprintf("must be between 1 byte and 1 EiB: %g", input)}
	}
	if deadline := r.GetDeadlineSeconds(); deadline != 0 {
		if err := model.ValidateSeconds("deadline", deadline); err != nil {
			return nil, err
		}
	}
	s.prices.refresh()
	unfinished, err := s.usages.unfinished(ctx)
	if err != nil {
		return nil, err
	}
	doubted, err := s.doubtedJobs(ctx, name)
	if err != nil {
		return nil, err
	}
	a, err := s.analyze(ctx, name, r, s.related(unfinished), doubted)
	if err != nil {
		return nil, err
	}
	if a == nil {
		return nil, s.unknownJob(ctx, name)
	}
	if err := s.addDetails(ctx, a); err != nil {
		return nil, err
	}
	if s.Doubts != nil {
		if a.Doubts, err = s.Doubts(ctx, name); err != nil {
			return nil, err
		}
	}
	if s.Production != nil {
		if err := s.Production.AddSearch(ctx, a.JobAnalysis); err != nil {
			return nil, err
		}
	}
	all, err := s.source.jobs(ctx)
	if err != nil {
		return nil, err
	}
	now, err := s.present(ctx, all)
	if err != nil {
		return nil, err
	}
	return a.activity.mark(s.withSavings(a.JobAnalysis), now, unfinished), nil
}

// withSavings returns a tuned job's analysis as a copy with its realised savings, which change
// independently of the cache.
func (s *Service) withSavings(j *karasuv1.JobAnalysis) *karasuv1.JobAnalysis {
	if savings := s.Savings(j.GetJob()); savings != nil && !report.IsInDoubt(j) {
		j = proto.CloneOf(j)
		j.Realised = savings
	}
	return j
}

func (s *Service) unknownJob(ctx context.Context, name string) error {
	jobs, err := s.source.jobs(ctx)
	if err != nil {
		return err
	}
	var names []string
	for _, j := range jobs {
		if j.Name != name { // it is listed while its first run is in progress
			names = append(names, j.Name)
		}
	}
	if near := job.Similar(name, names); len(near) > 0 {
		return fmt.Errorf("%w %q; did you mean %s?", ErrUnknownJob, name, strings.Join(near, ", "))
	}
	return fmt.Errorf("%w %q; karasu analyze lists the known jobs", ErrUnknownJob, name)
}

// Fleet lists jobs, after analyzing those whose runs, prices or peers' records changed.
// Errors of the request wrap [model.ErrInvalid].
func (s *Service) Fleet(ctx context.Context, r *karasuv1.AnalyzeFleetRequest) (*karasuv1.AnalyzeFleetResponse, error) {
	by, err := checkFleetRequest(r)
	if err != nil {
		return nil, err
	}
	within, err := checkSpendRequest(r)
	if err != nil {
		return nil, err
	}
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	jobs, err := s.source.jobs(ctx)
	if err != nil {
		return nil, err
	}
	unfinished, err := s.usages.unfinished(ctx)
	if err != nil {
		return nil, err
	}
	pending, err := s.refresh(ctx, jobs, s.related(unfinished), time.Duration(r.GetMaxWaitMs())*time.Millisecond)
	if err != nil {
		return nil, err
	}
	charges := make([][]charge, 0, len(jobs))
	for _, c := range s.cache {
		charges = append(charges, c.charges)
	}
	for _, u := range unfinished {
		charges = append(charges, []charge{s.charge(&u.Run)})
	}
	within = within.complete(charges)
	now, err := s.present(ctx, jobs)
	if err != nil {
		return nil, err
	}
	list := make([]*karasuv1.JobAnalysis, 0, len(jobs))
	for _, j := range jobs {
		c := s.cache[j.Name]
		if c.analysis == nil || !matches(r, j.Name, c.analysis.GetAdvice().GetAction()) {
			continue
		}
		if sum := within.sum(c.charges...); !proto.Equal(sum, c.analysis.GetSpend()) {
			c.analysis = proto.CloneOf(c.analysis) // earlier answers share it
			c.analysis.Spend = sum
		}
		list = append(list, c.activity.mark(s.withSavings(c.analysis), now, unfinished))
	}
	unfinished = slices.DeleteFunc(slices.Clone(unfinished), func(u *unfinishedRun) bool { return !matches(r, u.Run.Workload.Job, "") })
	spend, err := s.spend(ctx, list, unfinished, within, r.GetBy())
	if err != nil {
		return nil, err
	}
	out := s.page(list, r, by)
	out.Pending, out.Totals.Spend = uint32(pending), spend
	if s.Production != nil {
		s.Production.MarkOutdatedResults(ctx, out.GetJobs())
	}
	return out, nil
}

// refresh brings the cache up to date on all cores. After wait, if that is not 0, it starts
// no further job and counts them as pending; it always starts one.
func (s *Service) refresh(ctx context.Context, jobs []private.Job, others *related, wait time.Duration) (pending int, err error) {
	doubted, err := s.doubtedJobs(ctx, "")
	if err != nil {
		return 0, err
	}
	priced, old := s.prices.refresh(), s.cache
	s.cache = make(map[string]*cached, len(jobs))
	group, ctx := errgroup.WithContext(advisor.ForManyJobs(ctx))
	group.SetLimit(runtime.GOMAXPROCS(0))
	var began time.Time
	for _, j := range jobs {
		c := old[j.Name]
		if c == nil {
			c = &cached{}
		}
		s.cache[j.Name] = c
		key := cacheKey{
			runs: j.Revision, prices: priced, deadline: s.Deadline(j.Name), tuning: s.source.Summary(j.Name),
			killed: len(others.killed[j.Name]), jobless: len(others.jobless[j.Name]), doubts: doubted.key(j.Name),
		}
		switch {
		case c.analysis != nil && c.key == key && c.peers == others.revision(ctx, c.analysis) && others.isCurrent(ctx, c.general):
			continue
		case began.IsZero():
			began = time.Now()
		case wait > 0 && time.Since(began) > wait:
			pending++
			continue
		}
		group.Go(func() error {
			a, err := s.analyze(ctx, j.Name, nil, others, doubted)
			if err != nil {
				return err
			}
			if a == nil { // its runs were deleted, or the first has not ended
				*c = cached{}
				return nil
			}
			*c = cached{
				analysis: a.JobAnalysis, key: key, peers: others.revision(ctx, a.JobAnalysis), general: a.general,
				seriesRule: a.seriesRule(), activity: a.activity, charges: make([]charge, len(a.runs), len(a.runs)+len(a.reports)), reports: len(a.reports),
			}
			for i := range a.runs {
				c.charges[i] = s.charge(&a.runs[i])
			}
			c.charges = append(c.charges, a.reports.charges()...)
			return nil
		})
	}
	return pending, group.Wait()
}
