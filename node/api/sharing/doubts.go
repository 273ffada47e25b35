package sharing

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/runs/doubt"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// finding is a doubt about a workload, with the user's decision on it.
type finding struct {
	doubt.Doubt
	workload model.Workload
	decision private.Decision
	// replaced is true if the workload had an approval, which has ended with its runs.
	replaced bool
	// inherited is true if only an earlier release has raised the doubt.
	inherited bool
}

type findings []finding

func (all findings) where(keep func(finding) bool) findings {
	return slices.DeleteFunc(slices.Clone(all), func(f finding) bool { return !keep(f) })
}

func (f finding) isDismissed() bool { return f.decision == private.Dismissed && !f.replaced }

// open returns the findings that hold their workloads.
func (all findings) open() findings {
	return all.where(func(f finding) bool { return !f.isDismissed() })
}

func (all findings) ofJob(job string) findings {
	return all.where(func(f finding) bool { return f.workload.Job == job })
}

func (all findings) ids() (ids []string) {
	for _, f := range all {
		ids = append(ids, f.ID(f.workload))
	}
	return ids
}

// findingsIn checks some workloads, and stores their holds.
func (s *Service) findingsIn(ctx context.Context, workloads []private.WorkloadCount) (all findings, _ error) {
	if err := s.loadHolds(ctx); err != nil {
		return nil, err
	}
	version := s.catalog.Version()
	decided := sync.OnceValues(func() (map[string]private.Decision, error) { // most workloads have no doubt
		approvals, err := s.private.Approvals(ctx)
		return approvals.Decisions(), err
	})
	for _, w := range workloads {
		r, err := s.reviewed(ctx, w, version)
		if err != nil {
			return nil, err
		}
		if len(r.Doubts) == 0 && !s.holds.has(w.Workload) {
			continue
		}
		decisions, decisionsErr := decided()
		replaced, err := s.isReplaced(ctx, w)
		if err := errors.Join(decisionsErr, err); err != nil {
			return nil, err
		}
		all = append(all, s.holds.follow(w.Workload, r, consent{decisions, replaced})...)
	}
	// A query must work on a full disk. The holds then apply all the same, and a later call stores them.
	if err := s.holds.save(ctx); err != nil && !errors.Is(err, private.ErrDiskFull) {
		return nil, err
	}
	return all, nil
}

// IsHeld reports whether a workload is kept from a site's other users: its job is retracted, its user is
// ignored, its assumed labels lack consent, or it has a doubt that has not been dismissed.
func (s *Service) IsHeld(ctx context.Context, w private.WorkloadCount) (bool, error) {
	if job := w.Workload.Job; s.retracted.job(job) || s.ignores(users.Of(job)) {
		return true, nil
	}
	if awaits, err := s.hasUnseenLabels(ctx, w.Workload.Topic()); awaits || err != nil {
		return awaits, err
	}
	all, err := s.findingsIn(ctx, []private.WorkloadCount{w})
	return len(all.open()) > 0, err
}

// findingsOf checks the named jobs, or without names all of the caller's.
func (s *Service) findingsOf(ctx context.Context, jobs ...string) (findings, error) {
	if len(jobs) == 0 {
		jobs = []string{""}
	}
	var workloads []private.WorkloadCount
	for _, job := range jobs {
		some, err := s.private.SelectWorkloads(ctx, private.Filter{Job: model.NormalizeName(job), JobPrefix: users.From(ctx).Prefix()})
		if err != nil {
			return nil, err
		}
		workloads = append(workloads, some...)
	}
	return s.findingsIn(ctx, workloads)
}

// Doubts returns those that hold the named jobs, or without names any job.
func (s *Service) Doubts(ctx context.Context, jobs ...string) ([]*karasuv1.Doubt, error) {
	all, err := s.findingsOf(ctx, jobs...)
	if err != nil {
		return nil, err
	}
	return s.messagesOf(ctx, all.open())
}

func (s *Service) messagesOf(ctx context.Context, open findings) (out []*karasuv1.Doubt, _ error) {
	published, confirmed := s.newPublishedCurves(), map[string][]string{}
	for _, f := range open {
		job := f.workload.Job
		if _, isKnown := confirmed[job]; !isKnown {
			keys, err := s.confirmedDoubts(ctx, job)
			if err != nil {
				return nil, err
			}
			confirmed[job] = keys
		}
		curve, err := published.of(f.workload)
		if err != nil {
			return nil, err
		}
		m := doubtMessage(f.workload, f.Doubt)
		m.Confirmed = slices.Contains(confirmed[job], f.Key())
		m.Published = len(curve.sizes) > 0 && !f.replaced
		m.AssumesCores = f.workload.Infrastructure == model.Unlabelled && f.Reason() == model.DoubtGuessedReading && !s.hasKnownUnit(ctx, f.workload)
		if f.workload.Dataset != "" && !f.workload.IsPerUnit() {
			m.Finding += fmt.Sprintf(" (dataset %q)", model.Clip(f.workload.Dataset))
		}
		if m.GetAssumesCores() {
			m.Finding += "; " + doubt.AssumedCores
		}
		if f.inherited && !f.ConcernsOnlyPeers() {
			m.Finding += "; an earlier release found this, and further runs do not change it"
		}
		out = append(out, m)
	}
	return out, nil
}

func doubtMessage(w model.Workload, d doubt.Doubt) *karasuv1.Doubt {
	reason := d.Reason()
	if reason == "" || reason == model.DoubtStated {
		reason = "other"
	}
	return &karasuv1.Doubt{
		Job: w.Job, Kind: string(d.Kind), Reason: string(reason), Finding: d.Finding, Causes: d.Kind.Causes(), Remedy: d.Remedy(),
		Provisional: d.Provisional, ConcernsOnlyPeers: d.ConcernsOnlyPeers(), Unlabelled: !w.Topic().IsLabelled(),
		Withholding: withholdingMessage(d.Effect), EndsStudy: d.Effect.EndsStudy,
	}
}

func withholdingMessage(e doubt.Effect) *karasuv1.Withholding {
	if !e.Withholds {
		return nil
	}
	m := &karasuv1.Withholding{ClearingSizes: spelled(e.ClearedBy)}
	if s := e.Step; s.Exists() {
		m.Step = &karasuv1.RuntimeStep{FastSize: s.Fast.String(), SlowSize: s.Slow.String(), TrustedSizes: spelled(s.Trusted)}
	}
	if first := e.FirstTrial; first.Seconds > 0 {
		m.FirstTrial = &karasuv1.HeavyTrial{Size: first.Size.String(), RuntimeSeconds: first.Seconds, LargestSize: first.Largest.String()}
	}
	return m
}

func spelled(sizes []model.Configuration) (names []string) {
	for _, size := range sizes {
		names = append(names, size.String())
	}
	return names
}

// maxNamedJobs bounds the jobs of one request for doubts.
const maxNamedJobs = 1000

// ListDoubts implements the ReviewService.
func (s *Service) ListDoubts(ctx context.Context, req *connect.Request[karasuv1.ListDoubtsRequest]) (*connect.Response[karasuv1.ListDoubtsResponse], error) {
	jobs := slices.Compact(slices.Sorted(slices.Values(req.Msg.GetJobs())))
	if len(jobs) > maxNamedJobs {
		return nil, api.Invalid("name at most %d jobs, or none to check all", maxNamedJobs)
	}
	doubts, err := s.Doubts(ctx, jobs...)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.ListDoubtsResponse{Doubts: doubts}), nil
}

// forgetDecisions deletes the decisions on all but the current findings, so that an approval does not
// outlive the runs that the user saw.
func (s *Service) forgetDecisions(ctx context.Context, current findings) error {
	approvals, err := s.private.Approvals(ctx)
	if err != nil {
		return err
	}
	stale := approvals.Decisions()
	for _, id := range current.ids() {
		delete(stale, id)
	}
	return s.private.Decide(ctx, slices.Collect(maps.Keys(stale)), private.Undecided)
}
