package sharing

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// retracted is what the user took back from sharing, as the policy asks it. It is safe
// for concurrent use.
type retracted struct {
	now atomic.Pointer[retractedState]
	// loading keeps an older state from replacing a newer one.
	loading sync.Mutex
}

// load takes over what the private store says.
func (r *retracted) load(ctx context.Context, db *private.DB) error {
	r.loading.Lock()
	defer r.loading.Unlock()
	from, err := db.Retracted(ctx)
	if err != nil {
		return err
	}
	patterns := make([]exchange.Pattern, 0, len(from.Topics))
	for _, t := range from.Topics {
		p, err := exchange.ParsePattern(t)
		if err != nil {
			return fmt.Errorf("retracted topics: %w", err)
		}
		patterns = append(patterns, p)
	}
	jobs := make(map[string]bool, len(from.Jobs))
	for _, j := range from.Jobs {
		jobs[j] = true
	}
	r.now.Store(&retractedState{jobs, patterns})
	return nil
}

func (r *retracted) topic(t model.Topic) bool     { return r.now.Load().topic(t) }
func (r *retracted) job(name string) bool         { return r.now.Load().job(name) }
func (r *retracted) covers(w model.Workload) bool { return r.now.Load().covers(w) }

// Retractions returns a test for the workloads whose job or topic is retracted.
func (s *Service) Retractions(ctx context.Context) (func(model.Workload) bool, error) {
	return s.retracted.covers, s.retracted.load(ctx, s.private)
}

// Retract withdraws what was shared of a job or a topic and keeps it from leaving, or
// lets it leave again.
func (s *Service) Retract(ctx context.Context, req *karasuv1.RetractShareRequest) (*karasuv1.RetractShareResponse, error) {
	out := new(karasuv1.RetractShareResponse)
	var pattern exchange.Pattern
	topic := ""
	job := model.NormalizeName(req.GetJob())
	if req.GetTopic() != "" {
		p, err := exchange.ParsePattern(req.GetTopic())
		if err != nil {
			return nil, api.Invalid("%w", err)
		}
		pattern, topic = p, p.String()
	}
	if req.GetWorkload() != "" {
		done, err := s.retractRecovered(ctx, req)
		if err != nil {
			return nil, err
		}
		out.Withdrawn = uint32(done.Withdrawn)
	}
	if job != "" || topic != "" {
		if err := s.checkRetraction(ctx, job, topic, req.GetUndo()); err != nil {
			return nil, err
		}
		done, err := s.retract(ctx, job, topic, req.GetUndo())
		if err != nil {
			return nil, err
		}
		out.Withdrawn, out.Shared = uint32(done.Withdrawn), uint32(done.Shared)
	}
	if topic != "" && !req.GetUndo() {
		out.PublishedSpellings = s.publishedSpellings(pattern)
	}
	now, err := s.private.Retracted(ctx)
	out.Jobs, out.Topics, out.RecoveredStudies = now.Jobs, now.Topics, s.recoveredStudies()
	return out, err
}

// publishedSpellings returns the topics in which the node still publishes, although their labels count as a
// program that a retracted pattern selects.
func (s *Service) publishedSpellings(p exchange.Pattern) (topics []string) {
	anySpelling := exchange.Pattern{Infrastructure: p.Infrastructure, Framework: exchange.Wildcard, Algorithm: exchange.Wildcard}
	var query labels.Label // an empty field selects everything
	if p.Framework != exchange.Wildcard {
		query.Framework = p.Framework
	}
	if p.Algorithm != exchange.Wildcard {
		query.Algorithm = p.Algorithm
	}
	for _, t := range s.commons.Topics() {
		published := t.Own > 0 && t.Topic != commons.ControlTopic() && !s.retracted.topic(t.Topic)
		if published && anySpelling.Match(t.Topic) && s.labels.Selects(query, labels.Of(t.Topic)) {
			topics = append(topics, exchange.Pattern(t.Topic).String())
		}
	}
	slices.Sort(topics)
	return topics
}

// retract notes what is taken back or let go, and makes what is shared follow.
func (s *Service) retract(ctx context.Context, job, topic string, undo bool) (share.Refreshed, error) {
	s.refreshing.Lock()
	defer s.refreshing.Unlock()
	// Who asked may have given up waiting; it counts all the same.
	if _, err := s.private.Retract(context.WithoutCancel(ctx), job, topic, undo); err != nil {
		return share.Refreshed{}, err
	}
	settleErr := s.settleRetraction(context.WithoutCancel(ctx), job, topic) // a failure must not delay the retraction
	done, err := s.refreshLocked(ctx, share.RetractionsChanged)
	s.private.Notify() // a retracted job informs no colleague
	if err != nil {
		s.RefreshSoon()
		return done, fmt.Errorf("the retraction is saved but not yet published; the daemon will retry: %w", err)
	}
	return done, settleErr
}

// checkRetraction refuses a job that has no runs, which most likely is misspelt, and to
// let go what was not retracted.
func (s *Service) checkRetraction(ctx context.Context, job, topic string, undo bool) error {
	now, err := s.private.Retracted(ctx)
	if err != nil {
		return err
	}
	switch {
	case undo && s.hold.Active():
		return membership.ErrHeld
	case undo && job != "" && !slices.Contains(now.Jobs, job):
		return api.Invalid("job %q is not retracted; karasu share retract lists retractions", model.Clip(job))
	case undo && job == "" && !slices.Contains(now.Topics, topic):
		return api.Invalid("topic %q is not retracted; karasu share retract lists retractions", model.Clip(topic))
	case undo || job == "" || slices.Contains(s.RetractedAgain().Jobs, job):
		return nil
	}
	workloads, err := s.private.Workloads(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(workloads, func(w private.WorkloadCount) bool { return w.Workload.Job == job }) && !s.trained(job) {
		return api.Invalid("no runs of job %q; see karasu jobs list, or karasu elastic status --finished for training jobs", model.Clip(job))
	}
	return nil
}
