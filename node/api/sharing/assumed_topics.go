package sharing

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// The consent to a topic whose labels Karasu has assumed is part of an approval. It is given only for a topic whose
// records the preview has shown, and that preview has every job which the consent would publish.

// awaitedTopics returns those of a job's topics that lack consent.
func (j approvable) awaitedTopics(approved private.Approvals) []model.Topic {
	return slices.DeleteFunc(slices.Clone(j.assumed), func(t model.Topic) bool { return !approved.AwaitsConsent(t) })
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
		for _, t := range job.assumed {
			ofJobs[t.String()] = t
		}
	}
	for _, name := range names {
		t, isOfJob := ofJobs[name]
		if !isOfJob {
			return nil, api.Invalid("none of the named jobs has the assumed topic %q; preview the approval again", model.Clip(name))
		}
		topics = append(topics, t)
	}
	return topics, nil
}

// consentedTopicsOf returns the assumed topics of a job that have consent.
func (s *Service) consentedTopicsOf(ctx context.Context, job string, approved private.Approvals) (topics []model.Topic, _ error) {
	workloads, err := s.private.SelectWorkloads(ctx, private.Filter{Job: job})
	for _, w := range workloads {
		if t := w.Workload.Topic(); job != "" && private.IsAssumed(t) && !approved.AwaitsConsent(t) {
			topics = append(topics, t)
		}
	}
	return topics, err
}

// awaitsConsent reads the approvals only for an assumed topic.
func (s *Service) awaitsConsent(ctx context.Context, t model.Topic) (bool, error) {
	if !private.IsAssumed(t) {
		return false, nil
	}
	approved, err := s.private.Approvals(ctx)
	return approved.AwaitsConsent(t), err
}

// howToLabel is [reasonUnlabelled] for a question about one job, which may need only the name of its program.
func (s *Service) howToLabel(ctx context.Context, job string) (string, error) {
	search, err := jobs.LoaderOf(s.private).LatestSearch(ctx, job)
	if _, isKnown := jobs.HostOf(search); isKnown {
		return "it lacks labels; name its program with " + report.NameProgramCommand(job), err
	}
	return reasonUnlabelled(job), err
}
