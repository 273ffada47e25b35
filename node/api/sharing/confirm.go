package sharing

import (
	"context"
	"maps"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// A confirmation is the owner's word that doubted runs are right. Unlike an approval, it concerns only the job's own
// answers. It is part of the job's record, and nothing that decides on publication reads it.

// ConfirmRuns implements the ReviewService.
func (s *Service) ConfirmRuns(ctx context.Context, req *connect.Request[karasuv1.ConfirmRunsRequest]) (*connect.Response[karasuv1.ConfirmRunsResponse], error) {
	job := model.NormalizeName(req.Msg.GetJob())
	if job == "" {
		return nil, api.Invalid("name the job whose runs are right")
	}
	counted, err := s.countedRuntimes(ctx, job)
	if err != nil {
		return nil, err
	}
	if len(counted) == 0 {
		return nil, api.Invalid("job %q has no runs; karasu jobs lists the jobs", model.Clip(job))
	}
	doubts, err := s.ownFindings(ctx, job)
	if err != nil {
		return nil, err
	}
	var confirmation *karasuv1.StoredConfirmation
	if !req.Msg.GetUndo() && len(doubts) > 0 {
		confirmation = confirmationOf(doubts, counted)
	}
	if confirmation != nil || s.private.JobRecord(job).GetConfirmation() != nil {
		if err := s.private.EditJob(ctx, job, func(record *karasuv1.StoredJob) { record.Confirmation = confirmation }); err != nil {
			return nil, err
		}
	}
	messages, err := s.messagesOf(ctx, doubts)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.ConfirmRunsResponse{Doubts: messages}), nil
}

func confirmationOf(doubts findings, counted runtimes) *karasuv1.StoredConfirmation {
	out, sample := &karasuv1.StoredConfirmation{}, counted.sample()
	for _, f := range doubts {
		out.Doubts = append(out.Doubts, f.Key())
	}
	for _, size := range slices.Sorted(maps.Keys(sample)) {
		out.Sizes = append(out.Sizes, &karasuv1.ConfirmedRuntimes{Seconds: sample[size]})
	}
	return out
}

// countedRuntimes returns those of the runs that count, in all workloads of a job.
func (s *Service) countedRuntimes(ctx context.Context, job string) (runtimes, error) {
	workloads, err := s.private.SelectWorkloads(ctx, private.Filter{Job: job})
	if err != nil {
		return nil, err
	}
	var all []model.Run
	for _, w := range workloads {
		_, counted, err := s.runsOf(ctx, w.Workload)
		if err != nil {
			return nil, err
		}
		all = append(all, counted...)
	}
	return runtimesOf(s.withFirstSizes(job, all)), nil
}

// confirmedDoubts returns the keys of the doubts that a job's owner has confirmed. As an approval does, a confirmation
// ends when its runs are replaced. It does not name their sizes, which new labels or another unit would change.
func (s *Service) confirmedDoubts(ctx context.Context, job string) ([]string, error) {
	confirmation := s.private.JobRecord(job).GetConfirmation()
	if confirmation == nil {
		return nil, nil
	}
	counted, err := s.countedRuntimes(ctx, job)
	if err != nil {
		return nil, err
	}
	now := slices.Concat(slices.Collect(maps.Values(counted))...)
	var then []float64
	hasLostSize := false
	for _, size := range confirmation.GetSizes() {
		then = append(then, size.GetSeconds()...)
		hasLostSize = hasLostSize || hasLostHalf(size.GetSeconds(), now)
	}
	if hasNewRuns := countMissing(now, then) > 0; hasLostSize && hasNewRuns {
		return nil, nil
	}
	return confirmation.GetDoubts(), nil
}

// ownFindings returns the open findings that also concern a job's own answers.
func (s *Service) ownFindings(ctx context.Context, job string) (findings, error) {
	workloads, err := s.private.SelectWorkloads(ctx, private.Filter{Job: job})
	if err != nil {
		return nil, err
	}
	all, err := s.findingsIn(ctx, workloads)
	return all.open().where(func(f finding) bool { return !f.ConcernsOnlyPeers() }), err
}

// OwnDoubts returns those of a job's doubts that may keep it on its size. An empty name stands for all jobs.
func (s *Service) OwnDoubts(ctx context.Context, job string) ([]*karasuv1.Doubt, error) {
	own, err := s.ownFindings(ctx, job)
	if err != nil {
		return nil, err
	}
	return s.messagesOf(ctx, own)
}
