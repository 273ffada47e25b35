package api

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/training/elastic"
	optimizer "github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// PlanElasticJob implements the service.
//
// Of a job that is kept, its id asks for the plan now, as GET /plan does of [elastic.Handler].
func (s *Service) PlanElasticJob(ctx context.Context, req *connect.Request[karasuv1.PlanElasticJobRequest]) (*connect.Response[karasuv1.PlanElasticJobResponse], error) {
	job, err := elastic.ToJob(req.Msg.GetJob())
	if err != nil {
		return nil, elastic.Plain(err)
	}
	if !req.Msg.GetStart() && job.ID != "" && job.Topic == (model.Topic{}) && job.Mode == "" {
		d, err := s.Elastic.Plan(ctx, job.ID)
		if err != nil {
			return nil, s.withHint(job.ID, err)
		}
		return connect.NewResponse(&karasuv1.PlanElasticJobResponse{Decision: elastic.FromDecision(d), OwnJobs: s.tellingJobs()}), nil
	}
	job.Submitted = s.Elastic.Now().UTC()
	if err := s.Elastic.CheckMachine(job); err != nil {
		return nil, s.withHint(job.ID, err)
	}
	asked, notes := s.Elastic.OnMachine(job)
	job = s.Elastic.Sized(asked)
	plan := s.Elastic.Preview
	if req.Msg.GetStart() {
		plan = s.Elastic.Start
	}
	d, err := plan(ctx, job)
	if err != nil {
		return nil, s.withHint(job.ID, err)
	}
	if _, err := s.Elastic.Job(job.ID); err == nil && !req.Msg.GetStart() {
		notes = append(notes, fmt.Sprintf("a different job named %q is already running and was not changed; to change its bounds, specify only the bounds", model.Clip(job.ID)))
	}
	for _, note := range []string{s.Elastic.Unlike(job), s.Elastic.Assumed(asked, job, d.Plan)} {
		if note != "" {
			notes = append(notes, note)
		}
	}
	return connect.NewResponse(&karasuv1.PlanElasticJobResponse{Decision: elastic.FromDecision(d), OwnJobs: s.tellingJobs(), Notes: notes}), nil
}

// AmendElasticJob implements the service.
func (s *Service) AmendElasticJob(ctx context.Context, req *connect.Request[karasuv1.AmendElasticJobRequest]) (*connect.Response[karasuv1.AmendElasticJobResponse], error) {
	d, err := s.Elastic.AmendAs(ctx, req.Msg.GetJob(), req.Msg.GetWhole())
	return reply(&karasuv1.AmendElasticJobResponse{Decision: elastic.FromDecision(d)}, s.withHint(model.NormalizeName(req.Msg.GetJob().GetId()), err))
}

// tellingJobs counts the finished jobs that tell later ones something.
func (s *Service) tellingJobs() uint32 {
	var n uint32
	for _, f := range s.Elastic.Finished() {
		if f.Summary.Reports > 0 {
			n++
		}
	}
	return n
}

// GetElasticJob implements the service.
func (s *Service) GetElasticJob(_ context.Context, req *connect.Request[karasuv1.GetElasticJobRequest]) (*connect.Response[karasuv1.GetElasticJobResponse], error) {
	id := model.NormalizeName(req.Msg.GetJob())
	state, err := s.Elastic.Job(id)
	var finished time.Time
	if req.Msg.GetFinished() || errors.Is(err, optimizer.ErrUnknownJob) {
		var f elastic.Finished
		f, err = s.Elastic.Last(id)
		state, finished = f.State, f.At
	}
	if err != nil {
		return nil, s.withHint(id, err)
	}
	out := elastic.FromState(state, finished, true)
	if err := s.waits(out); err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.GetElasticJobResponse{Status: out}), nil
}

// ListElasticJobs implements the service.
func (s *Service) ListElasticJobs(_ context.Context, req *connect.Request[karasuv1.ListElasticJobsRequest]) (*connect.Response[karasuv1.ListElasticJobsResponse], error) {
	out := &karasuv1.ListElasticJobsResponse{}
	for _, state := range s.Elastic.Jobs() {
		out.Jobs = append(out.Jobs, elastic.FromState(state, time.Time{}, false))
	}
	if err := s.waits(out.Jobs...); err != nil {
		return nil, err
	}
	if req.Msg.GetFinished() {
		for _, f := range slices.Backward(s.Elastic.Finished()) {
			out.Jobs = append(out.Jobs, elastic.FromState(f.State, f.At, false))
		}
	}
	return connect.NewResponse(out), nil
}

// waits marks the jobs that run and wait for room.
func (s *Service) waits(jobs ...*karasuv1.ElasticStatus) error {
	ids, err := s.Elastic.Waiting()
	if err != nil {
		return err
	}
	for _, m := range jobs {
		_, m.Waits = slices.BinarySearch(ids, m.GetJob().GetId())
		m.Waits = m.GetWaits() && m.GetFinished() == nil
	}
	return nil
}

// ReportElastic implements the service.
func (s *Service) ReportElastic(ctx context.Context, req *connect.Request[karasuv1.ReportElasticRequest]) (*connect.Response[karasuv1.ReportElasticResponse], error) {
	now := s.Elastic.Now()
	jobs := map[string]bool{}
	var news elastic.News
	for i, m := range req.Msg.GetReports() {
		r, err := elastic.ToReport(m, now)
		if err == nil && m.GetTime() == nil {
			err = news.Now("report", r.Job)
		}
		if err != nil {
			return nil, elastic.Plain(fmt.Errorf("report %d of %d: %w", i+1, len(req.Msg.GetReports()), err))
		}
		news.Reports = append(news.Reports, r)
		jobs[r.Job] = true
	}
	for i, m := range req.Msg.GetEvents() {
		e, err := elastic.ToEvent(m, now)
		if err == nil && m.GetTime() == nil {
			err = news.Now("event", e.Job, string(e.Kind), string(e.Role), e.Pod)
		}
		if err != nil {
			return nil, elastic.Plain(fmt.Errorf("event %d of %d: %w", i+1, len(req.Msg.GetEvents()), err))
		}
		news.Events = append(news.Events, e)
		jobs[e.Job] = true
	}
	for i, m := range req.Msg.GetStarts() {
		b, err := elastic.ToStart(m)
		if err != nil {
			return nil, elastic.Plain(fmt.Errorf("start %d of %d: %w", i+1, len(req.Msg.GetStarts()), err))
		}
		news.Starts = append(news.Starts, b)
		jobs[b.Job.ID] = true
	}
	for i, m := range req.Msg.GetEnds() {
		e, err := elastic.ToEnd(m, now)
		if err != nil {
			return nil, elastic.Plain(fmt.Errorf("end %d of %d: %w", i+1, len(req.Msg.GetEnds()), err))
		}
		news.Ends = append(news.Ends, e)
		jobs[e.Job] = true
	}
	taken, notes, err := s.Elastic.Tell(ctx, news)
	if err != nil {
		id, _ := news.Single()
		return nil, s.withHint(id, err)
	}
	out := &karasuv1.ReportElasticResponse{Taken: uint32(taken.Taken), Repeated: uint32(taken.Repeated), Late: uint32(taken.Late), Notes: notes}
	for _, id := range slices.Sorted(maps.Keys(jobs)) {
		d, err := s.Elastic.Plan(ctx, id)
		if errors.Is(err, optimizer.ErrUnknownJob) {
			continue // it was finished meanwhile
		}
		if err != nil {
			return nil, err
		}
		out.Decisions = append(out.Decisions, elastic.FromDecision(d))
	}
	return connect.NewResponse(out), nil
}

// FinishElasticJob implements the service.
func (s *Service) FinishElasticJob(ctx context.Context, req *connect.Request[karasuv1.FinishElasticJobRequest]) (*connect.Response[karasuv1.FinishElasticJobResponse], error) {
	id := model.NormalizeName(req.Msg.GetJob())
	if req.Msg.GetForget() {
		return reply(&karasuv1.FinishElasticJobResponse{}, s.withHint(id, s.Elastic.Forget(ctx, id)))
	}
	summary, err := s.Elastic.Finish(ctx, id)
	return reply(&karasuv1.FinishElasticJobResponse{Reports: uint32(summary.Reports), Summary: elastic.FromSummary(summary)}, s.withHint(id, err))
}

// withHint says what to do about a job that does not run, or runs already.
func (s *Service) withHint(id string, err error) error {
	if last, ended := s.Elastic.Last(id); errors.Is(err, optimizer.ErrUnknownJob) && ended == nil {
		return fmt.Errorf("job %q is not running: it finished at %s (%w); start it again with `karasu elastic plan --start`, or size its next run with `karasu elastic plan --fixed-size`",
			model.Clip(id), last.At.Format(time.RFC3339), optimizer.ErrUnknownJob)
	}
	if errors.Is(err, optimizer.ErrUnknownJob) {
		return fmt.Errorf("%w; see `karasu elastic status --finished`, or start it with `karasu elastic plan --start`", err)
	}
	if errors.Is(err, optimizer.ErrJobExists) {
		return fmt.Errorf("%w; choose another name, change its bounds without --start, or end it first with `karasu elastic finish`", err)
	}
	return elastic.Plain(err)
}
