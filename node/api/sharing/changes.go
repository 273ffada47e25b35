package sharing

import (
	"context"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// PreviewRetraction implements the ApprovalService.
func (s *Service) PreviewRetraction(ctx context.Context, req *connect.Request[karasuv1.PreviewRetractionRequest]) (*connect.Response[karasuv1.PreviewRetractionResponse], error) {
	if err := s.retracted.load(ctx, s.private); err != nil {
		return nil, err
	}
	before := s.retracted.now.Load()
	after, err := s.retractionsAfter(ctx, before, req.Msg)
	if err != nil {
		return nil, err
	}
	source, preview, err := s.preview(ctx, share.Trial{}, supposition{retractions: after})
	if err != nil {
		return nil, err
	}
	out := new(karasuv1.PreviewRetractionResponse)
	for _, c := range source.stored {
		if w := c.Workload; before.covers(w) != after.covers(w) {
			out.Jobs, out.Topics = append(out.Jobs, w.Job), append(out.Topics, w.Topic().String())
		}
	}
	out.Jobs, out.Topics = sortedSet(out.GetJobs()), sortedSet(out.GetTopics())

	// A retraction gives up its job's recovered studies.
	jobs := s.jobsByPseudonym(source)
	for _, r := range preview.Orphaned {
		if job := jobs[pseudonymIn(r.Key)]; job != "" && after.job(job) {
			preview.Withdrawn = append(preview.Withdrawn, r)
		}
	}
	out.Changes, err = s.changesIn(source, preview, nil)
	return connect.NewResponse(out), err
}

func sortedSet(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// retractionsAfter refuses what [Service.Retract] would.
func (s *Service) retractionsAfter(ctx context.Context, before *retractedState, req *karasuv1.PreviewRetractionRequest) (_ *retractedState, err error) {
	job, topic := model.NormalizeName(req.GetRetraction().GetJob()), req.GetRetraction().GetTopic()
	if (job == "") == (topic == "") {
		return nil, api.Invalid("name either a job or a topic")
	}
	var pattern exchange.Pattern
	if topic != "" {
		if pattern, err = exchange.ParsePattern(topic); err != nil {
			return nil, api.Invalid("%w", err)
		}
		topic = pattern.String()
	}
	if err := s.checkRetraction(ctx, job, topic, req.GetUndo()); err != nil {
		return nil, err
	}
	if req.GetUndo() {
		return before.without(&karasuv1.Retraction{Job: job, Topic: topic}), nil
	}
	return before.with(job, pattern), nil
}

// changesIn lists how a preview differs from what is published. The revisions of jobs go on waiting for their batch,
// unless the action expedites them. A record that is only renewed is no change.
func (s *Service) changesIn(source *runSource, preview *share.Preview, expedited []string) (*karasuv1.RecordChanges, error) {
	out := new(karasuv1.RecordChanges)
	for _, r := range preview.Records {
		job := r.Draft.Job()
		if waits := r.Waits && job != "" && !slices.Contains(expedited, job); r.Shared || waits {
			continue
		}
		sent, err := decodePreviewed(r)
		if err != nil {
			return nil, err
		}
		out.Sent = append(out.Sent, &karasuv1.ChangedRecord{Job: job, Record: sent})
	}
	others, err := s.otherRecords(preview)
	if err != nil {
		return nil, err
	}
	for _, announcement := range slices.DeleteFunc(others, (*karasuv1.PreviewedRecord).GetShared) {
		out.Sent = append(out.Sent, &karasuv1.ChangedRecord{Record: announcement})
	}
	out.Withdrawn, err = s.withdrawals(source, preview.Withdrawn)
	return out, err
}

func (s *Service) withdrawals(source *runSource, records []*commons.Record) (out []*karasuv1.ChangedRecord, _ error) {
	if len(records) == 0 {
		return nil, nil
	}
	jobs := s.jobsByPseudonym(source)
	for _, r := range records {
		withdrawn, err := decodePublished(r)
		if err != nil {
			return nil, err
		}
		out = append(out, &karasuv1.ChangedRecord{Job: jobs[pseudonymIn(r.Key)], Record: withdrawn})
	}
	return out, nil
}

func (s *Service) jobsByPseudonym(source *runSource) map[string]string {
	jobs := make(map[string]string, len(source.stored))
	for _, c := range source.stored {
		jobs[s.publisher.Pseudonyms.Workload(c.Workload)] = c.Workload.Job
	}
	return jobs
}
