package sharing

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Values of JobSharing.state.
const (
	statePublished  = "published"
	stateQueued     = "queued"
	stateUnapproved = "unapproved"
	stateRetracted  = "retracted"
	stateWithheld   = "withheld"
)

// ListJobSharing groups the preview by job.
func (s *Service) ListJobSharing(ctx context.Context, req *connect.Request[karasuv1.ListJobSharingRequest]) (*connect.Response[karasuv1.ListJobSharingResponse], error) {
	name := model.NormalizeName(req.Msg.GetJob())
	jobs, err := s.jobsBeforePreview(ctx, name)
	if err != nil {
		return nil, err
	}
	selected := jobs[name]
	if name != "" && selected == nil {
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("unknown job %q; karasu jobs lists the jobs", model.Clip(name)))
	}
	// The records of a named job are those that the next step would publish: resuming it, or else approving it.
	resumed, approved := "", []string{name}
	if selected.GetState() == stateRetracted {
		resumed, approved = name, nil
	}
	source, err := s.sourceResuming(ctx, resumed, approved)
	if err != nil {
		return nil, err
	}
	preview, err := s.publisher.Preview(ctx, source, share.Trial{})
	if err != nil {
		return nil, err
	}
	for _, r := range preview.Records {
		job := r.Draft.Job()
		if j := jobs[job]; j != nil && job != resumed && (r.Shared || r.Replaces != nil) {
			j.State = statePublished
		} else if j.GetState() == stateWithheld && !s.unnamed {
			j.State = stateQueued
		}
		ofTopic := job == "" && slices.Contains(selected.GetTopics(), r.Draft.Topic.String())
		if selected != nil && (job == name || ofTopic) {
			p, err := decodePreviewed(r)
			if err != nil {
				return nil, err
			}
			selected.Records = append(selected.Records, p)
		}
	}
	if resumed != "" {
		preview.Withheld, source.withheld = nil, []share.Withheld{{Workload: model.Workload{Job: resumed}, Reason: reasonRetracted}}
	}
	hasOwnState := func(w share.Withheld) bool {
		return w.Reason != reasonRecovered && w.Reason != reasonUnlabelled(w.Workload.Job) && w.Reason != reasonOpenStudy
	}
	for _, w := range slices.Concat(preview.Withheld, slices.DeleteFunc(source.withheld, hasOwnState)) {
		if j := jobs[w.Workload.Job]; j != nil && !slices.Contains(j.GetReasons(), w.Reason) {
			j.Reasons = append(j.Reasons, w.Reason)
		}
	}
	out := &karasuv1.ListJobSharingResponse{Policy: wirePolicy(preview.Policy)}
	for _, job := range slices.Sorted(maps.Keys(jobs)) {
		out.Jobs = append(out.Jobs, jobs[job])
	}
	return connect.NewResponse(out), nil
}

// isWhollyPublished reports whether a job has no doubt, and every record that the policy allows of its workloads.
func (s *Service) isWhollyPublished(ctx context.Context, job string) (bool, error) {
	workloads, err := s.private.SelectWorkloads(ctx, private.Filter{Job: job})
	if err != nil || len(workloads) == 0 {
		return false, err
	}
	published := s.newPublishedKinds()
	for _, w := range workloads {
		mode := published.of(w.Workload)
		if mode == share.Off || mode != s.publisher.Policy.ModeFor(w.Workload.Topic()) {
			return false, nil
		}
	}
	doubts, err := s.findingsIn(ctx, workloads)
	return len(doubts.open()) == 0, err
}

// jobsBeforePreview returns the named job, or all, in the state that they have without a record.
// A job's reasons are in the order in which a user can remove them, since text shows only the first.
func (s *Service) jobsBeforePreview(ctx context.Context, name string) (map[string]*karasuv1.JobSharing, error) {
	workloads, err := s.private.SelectWorkloads(ctx, private.Filter{Job: name})
	if err != nil {
		return nil, err
	}
	unapproved, err := s.private.Unapproved(ctx)
	if err != nil {
		return nil, err
	}
	jobs, isLabelled := make(map[string]*karasuv1.JobSharing), map[string]bool{}
	for _, w := range workloads {
		job, topic := w.Workload.Job, w.Workload.Topic().String()
		j := jobs[job]
		if j == nil {
			j = &karasuv1.JobSharing{Job: job, State: stateWithheld}
			if s.unnamed {
				j.Reasons = []string{reasonUnnamed}
			}
			jobs[job] = j
		}
		if s.retracted.job(job) {
			j.State = stateRetracted
		} else if unapproved[job] {
			j.State = stateUnapproved
		}
		if !slices.Contains(j.GetTopics(), topic) {
			j.Topics = append(j.Topics, topic)
		}
		isLabelled[job] = isLabelled[job] || w.Workload.Topic().IsLabelled()
	}
	for job, j := range jobs {
		if isLabelled[job] || j.GetState() == stateRetracted {
			continue
		}
		reason := reasonUnlabelled(job)
		if job == name {
			if reason, err = s.howToLabel(ctx, job); err != nil {
				return nil, err
			}
		}
		j.Reasons = append(j.Reasons, reason)
	}
	doubts, err := s.findingsIn(ctx, workloads)
	for _, f := range doubts.open() {
		if j := jobs[f.workload.Job]; j.GetState() != stateRetracted {
			j.State, j.Reasons = stateUnapproved, append(j.Reasons, reasonDoubtful(ctx, f))
		}
	}
	return jobs, err
}
