package api

import (
	"context"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/advisor/searches"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// An answer that names a job's size begins with the job's standing, which has its doubts and its size in production.

// Sharing is what the service asks about the publication of jobs.
type Sharing interface {
	// Doubts returns those that hold the named jobs.
	Doubts(ctx context.Context, jobs ...string) ([]*karasuv1.Doubt, error)
	// DoubtsOfSearch returns those of the runs that a search is based on.
	DoubtsOfSearch(ctx context.Context, state *karasuv1.SearchState) ([]*karasuv1.Doubt, error)
	// PublishSoon publishes a job in the background.
	PublishSoon(job string)
}

// doubtsOf returns those of a job. A question about a new job has no name, and no doubts.
func (s *Service) doubtsOf(ctx context.Context, job string) ([]*karasuv1.Doubt, error) {
	if job = model.NormalizeName(job); job == "" {
		return nil, nil
	}
	return s.Sharing.Doubts(ctx, job)
}

// standingOf completes an inquiry with the job's doubts, and answers it.
func (s *Service) standingOf(ctx context.Context, in tuning.Inquiry) (_ handover.Standing, err error) {
	if in.Doubts, err = s.doubtsOf(ctx, in.Workload.Job); err != nil {
		return handover.Standing{}, err
	}
	return s.Tuning.Standing(ctx, in)
}

// Recommend implements the service.
func (s *Service) Recommend(ctx context.Context, req *connect.Request[karasuv1.RecommendRequest]) (*connect.Response[karasuv1.RecommendResponse], error) {
	asked := req.Msg.GetSettings()
	standing, err := s.standingOf(ctx, tuning.Inquiry{
		Workload: wire.ToLabels(asked.GetWorkload().GetJob(), asked.GetWorkload()), Script: req.Msg.GetScript(), Unavailable: req.Msg.GetUnavailableMachineTypes(),
	})
	if err != nil {
		return nil, err
	}
	if standing.IsSweep {
		answer := rationale.Ruling{Reason: karasuv1.AnswerReason_ANSWER_REASON_SWEEP}.Answer(nil)
		return reply(&karasuv1.RecommendResponse{Answer: answer, Request: standing.Request}, nil)
	}
	r, err := s.Advisor.RecommendFor(ctx, standing, asked, req.Msg.GetCurrent())
	if err != nil {
		return nil, err
	}
	r.Doubts, r.FirstExchangeUnfinished = standing.Doubts, !asked.GetSolo() && s.FirstExchangeUnfinished()
	// A question about listed sizes is answered by their forecasts, which advice on fewer cores would contradict.
	contradictsRanking := standing.IdleOn != nil && report.IsAsRanked(r.GetAnswer())
	if !contradictsRanking {
		r.Request = standing.Request
	}
	if r.GetRequest() != nil && !report.AdvisesOnlyRequest(r.GetAnswer()) {
		r.Notes = append(r.Notes, advice.AsClause(r.GetRequest().GetText()))
	}
	if r.GetAnalysis() != nil {
		r.Analysis, err = s.Analyses.MarkInactive(ctx, r.GetAnalysis())
	}
	if err == nil && req.Msg.GetVerdicts() {
		err = s.Advisor.AddVerdicts(ctx, r.GetWeights())
	}
	return reply(r, err)
}

// proposalOf returns what a search would advise.
func proposalOf(state *karasuv1.SearchState) rationale.Proposal {
	return rationale.Proposal{Size: searches.BestSize(state), IsOfSearch: true}
}

func inquiryOf(state *karasuv1.SearchState) tuning.Inquiry {
	return tuning.Inquiry{Workload: model.Workload{Job: state.GetSettings().GetWorkload().GetJob()}, Doubts: state.GetDoubts()}
}

// addDoubts completes a search, which may be nil, with its doubts, and says whether they make its incumbent a mere
// suggestion. A token that may not list runs does not get their figures.
func (s *Service) addDoubts(ctx context.Context, state *karasuv1.SearchState) (err error) {
	if state == nil {
		return nil
	}
	if state.Doubts, err = s.Sharing.DoubtsOfSearch(ctx, state); err != nil {
		return err
	}
	if rationale.MayDecide(state.GetDoubts()) { // every trial asks for this, and most jobs have no doubt
		standing, err := s.Tuning.Standing(ctx, inquiryOf(state))
		if err != nil {
			return err
		}
		state.InDoubt = standing.Rule(proposalOf(state)).IsInDoubt()
	}
	if !mayListRuns(ctx) {
		for _, d := range state.GetDoubts() {
			d.Finding = "this token may not read the details"
			if d.GetWithholding() != nil {
				d.Withholding.FirstTrial = nil
			}
		}
	}
	return nil
}

// GetSearch implements the service.
func (s *Service) GetSearch(ctx context.Context, req *connect.Request[karasuv1.GetSearchRequest]) (*connect.Response[karasuv1.GetSearchResponse], error) {
	state, err := s.Advisor.Describe(ctx, req.Msg)
	if err != nil {
		return nil, err
	}
	if state.Doubts, err = s.Sharing.DoubtsOfSearch(ctx, state); err != nil {
		return nil, err
	}
	in := inquiryOf(state)
	in.Script = req.Msg.GetScript()
	standing, err := s.Tuning.Standing(ctx, in)
	if err != nil {
		return nil, err
	}
	proposal := proposalOf(state)
	ruling := standing.Rule(proposal)
	state.InDoubt, state.Production, state.Request = ruling.IsInDoubt(), ruling.Production, standing.Request
	if proposal.Size != nil {
		state.Answer = answerOfSearch(state, proposal.Size, ruling)
	}
	if req.Msg.GetVerdicts() {
		err = s.Advisor.AddVerdicts(ctx, state.GetWeights())
	}
	if err == nil && req.Msg.GetCompareForecasts() && !state.GetSettings().GetSolo() {
		state.ForecastComparison, err = s.Advisor.CompareJob(ctx, state.GetSettings().GetWorkload().GetJob())
	}
	return reply(&karasuv1.GetSearchResponse{State: state}, err)
}

// answerOfSearch returns what a job gets of its search's best size.
func answerOfSearch(state *karasuv1.SearchState, best *karasuv1.Configuration, r rationale.Ruling) *karasuv1.Answer {
	if r.Replaces() {
		return r.Answer(best)
	}
	prediction := state.GetIncumbent()
	if !proto.Equal(prediction.GetConfiguration(), best) {
		prediction = &karasuv1.Prediction{Configuration: best}
	}
	return &karasuv1.Answer{Action: karasuv1.AnswerAction_ANSWER_ACTION_USE, Reason: karasuv1.AnswerReason_ANSWER_REASON_SEARCH_RESULT, Prediction: prediction, Notes: r.Notes}
}

// ListSearches implements the service. Its states lack their doubts.
func (s *Service) ListSearches(ctx context.Context, _ *connect.Request[karasuv1.ListSearchesRequest]) (*connect.Response[karasuv1.ListSearchesResponse], error) {
	list, err := s.Advisor.List(ctx)
	if err != nil {
		return nil, err
	}
	for _, state := range list {
		job := state.GetSettings().GetWorkload().GetJob()
		doubted, err := s.Tuning.DoubtedJobs(ctx, job)
		if err != nil {
			return nil, err
		}
		state.InDoubt = doubted[job].Rule(proposalOf(state)).IsInDoubt()
	}
	return reply(&karasuv1.ListSearchesResponse{Searches: list}, nil)
}
