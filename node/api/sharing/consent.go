package sharing

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// A topic needs consent if Karasu has assumed its labels, or if a search has given it a name that is not public.
// The consent is part of an approval. It is given only for a topic whose records the preview has shown, and that
// preview has every record which the consent would publish.

// approvalGate knows which workloads wait for an approval or a consent. Doubts are no part of it.
type approvalGate struct {
	private.Approvals
	// unapproved has the jobs that wait as a whole.
	unapproved map[string]bool
}

func (g approvalGate) holds(w model.Workload) bool {
	return g.unapproved[w.Job] || g.AwaitsConsent(w.Topic())
}

// approvalGate takes all stored workloads. It treats some jobs as approved, and their topics as having consent.
func (s *Service) approvalGate(ctx context.Context, all []private.WorkloadCount, approved []string) (g approvalGate, err error) {
	if g.unapproved, err = s.private.Unapproved(ctx); err != nil {
		return g, err
	}
	if g.Approvals, err = s.approvalsFor(ctx, all); err != nil {
		return g, err
	}
	isApproved := map[string]bool{}
	for _, job := range approved {
		isApproved[job] = true
		delete(g.unapproved, job)
	}
	for _, w := range all {
		if t := w.Workload.Topic(); isApproved[w.Workload.Job] && g.AwaitsConsent(t) {
			g.Approvals = g.WithConsent([]model.Topic{t})
		}
	}
	// Assumed labels hold their whole job. A search's private name holds only its topic, since another may be published.
	for _, w := range all {
		if t := w.Workload.Topic(); private.IsAssumed(t) && g.AwaitsConsent(t) {
			g.unapproved[w.Workload.Job] = true
		}
	}
	return g, nil
}

// awaitedTopics returns those of a job's topics that lack consent.
func (j approvable) awaitedTopics(approved private.Approvals) []model.Topic {
	return slices.DeleteFunc(slices.Clone(j.needConsent), func(t model.Topic) bool { return !approved.AwaitsConsent(t) })
}

// addJobsOfTopics adds to a selection the jobs that wait for nothing but the consent to its topics.
func (s *Service) addJobsOfTopics(ctx context.Context, selected map[string]approvable, approved private.Approvals) error {
	awaited := map[model.Topic]bool{}
	for _, job := range selected {
		for _, t := range job.awaitedTopics(approved) {
			awaited[t] = true
		}
	}
	if len(awaited) == 0 {
		return nil
	}
	all, err := s.approvableJobs(ctx, nil)
	for name, job := range all {
		topics := job.awaitedTopics(approved)
		waitsForOther := slices.ContainsFunc(topics, func(t model.Topic) bool { return !awaited[t] })
		if len(topics) > 0 && !waitsForOther && !job.awaitsOwnApproval(name, approved) {
			selected[name] = job
		}
	}
	return err
}

// shownTopics returns the topics of a preview's records that lack consent, sorted.
func shownTopics(preview *karasuv1.PreviewShareResponse, approved private.Approvals) (names []string) {
	for _, r := range preview.GetRecords() {
		if t, err := model.ParseTopic(r.GetRecord().GetTopic()); err == nil && approved.AwaitsConsent(t) {
			names = append(names, t.String())
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// consentedTopics validates the topics of an approval, each of which must belong to one of its jobs.
func consentedTopics(names []string, selected map[string]approvable) (topics []model.Topic, _ error) {
	ofJobs := map[string]model.Topic{}
	for _, job := range selected {
		for _, t := range job.needConsent {
			ofJobs[t.String()] = t
		}
	}
	for _, name := range names {
		t, isOfJob := ofJobs[name]
		if !isOfJob {
			return nil, api.Invalid("none of the named jobs has the topic %q, or it needs no consent; preview the approval again", model.Clip(name))
		}
		topics = append(topics, t)
	}
	return topics, nil
}

// consentedTopicsOf returns the topics of a job that need consent, and have it.
func (s *Service) consentedTopicsOf(ctx context.Context, job string, approved private.Approvals) (topics []model.Topic, _ error) {
	workloads, err := s.private.SelectWorkloads(ctx, private.Filter{Job: job})
	for _, w := range workloads {
		if t := w.Workload.Topic(); job != "" && approved.NeedsConsent(t) && !approved.AwaitsConsent(t) {
			topics = append(topics, t)
		}
	}
	return topics, err
}

// hasUnseenLabels reports whether a topic is assumed, and lacks consent.
func (s *Service) hasUnseenLabels(ctx context.Context, t model.Topic) (bool, error) {
	if !private.IsAssumed(t) {
		return false, nil
	}
	approved, err := s.private.Approvals(ctx)
	return approved.AwaitsConsent(t), err
}
