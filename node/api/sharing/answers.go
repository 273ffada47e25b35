package sharing

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Annotate adds the doubts about a job to an answer of the API that is based on the job's runs. If the
// answer is that of a search's last report or of its limit, it also has the search published.
func (s *Service) Annotate(ctx context.Context, request, response any) (err error) {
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
