package sharing

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Annotate adds the doubts about a job to an answer of the API that is based on the job's runs. If the
// answer is that of a search's last report or of its limit, it also has the search published.
func (s *Service) Annotate(ctx context.Context, request, response any) (err error) {
	if begun, isRun := response.(*karasuv1.BeginRunResponse); isRun {
		question, _ := request.(*karasuv1.BeginRunRequest)
		s.warnRun(ctx, model.NormalizeName(question.GetJob()), begun)
	}
	if next, isNext := request.(*karasuv1.NextConfigurationRequest); isNext && next.GetAtLimit() {
		s.PublishSoon(model.NormalizeName(next.GetJob()))
	}
	job, doubts := subjectOf(request, response)
	if job == "" {
		return nil
	}
	*doubts, err = s.doubtsFor(ctx, job, response)
	if report, isReport := response.(*karasuv1.ReportRunResponse); isReport {
		if state := report.GetState(); state.GetNext().GetStop() && len(state.GetClaims()) == 0 {
			s.PublishSoon(job)
		}
	}
	return err
}

// warnRun tells a run on the baseline of a doubt, since that size may be the result of a doubtful search. It
// gives no figures, which the caller may not read. The run has begun, so an error must not fail it.
func (s *Service) warnRun(ctx context.Context, job string, begun *karasuv1.BeginRunResponse) {
	if begun.GetState() != string(search.TuningBaseline) {
		return
	}
	isAboutRuns := func(d *karasuv1.Doubt) bool { return !model.DoubtReason(d.GetReason()).AwaitsConfirmation() }
	if doubts, err := s.Doubts(ctx, job); err == nil && slices.ContainsFunc(doubts, isAboutRuns) {
		begun.Reason += "; the job's runs are in doubt, and karasu recommend says why"
	}
}

// hasKnownUnit reports whether all of a workload's sizes count cores, ranks or GPUs, so that its hours need no machine type.
func (s *Service) hasKnownUnit(ctx context.Context, w model.Workload) bool {
	_, runs, err := s.runsOf(ctx, w)
	countsOther := func(r model.Run) bool {
		name := r.Configuration.MachineType
		return name != "core" && name != "rank" && name != "gpu" && catalog.IsUnit(name)
	}
	return err == nil && !slices.ContainsFunc(runs, countsOther)
}

// subjectOf returns the job of an answer and its field for doubts. The job is "" if there is none.
func subjectOf(request, response any) (job string, doubts *[]*karasuv1.Doubt) {
	switch answer := response.(type) {
	case *karasuv1.RecommendResponse:
		question, _ := request.(*karasuv1.RecommendRequest)
		return model.NormalizeName(question.GetSettings().GetWorkload().GetJob()), &answer.Doubts
	case *karasuv1.PredictResponse:
		return answer.GetTarget().GetJob(), &answer.Doubts
	case *karasuv1.SweepResponse:
		return answer.GetTarget().GetJob(), &answer.Doubts
	case *karasuv1.AnalyzeJobResponse:
		answer.Job = proto.CloneOf(answer.GetJob()) // analyses are cached
		return answer.GetJob().GetJob(), &answer.Job.Doubts
	case interface{ GetState() *karasuv1.SearchState }:
		if state := answer.GetState(); state != nil {
			return state.GetSettings().GetWorkload().GetJob(), &state.Doubts
		}
	}
	return "", nil
}
