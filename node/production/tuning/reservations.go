package tuning

import (
	"cmp"
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// This file adds to analyses and runs what a job's search has left open. None of it changes a size.

// AddSearch adds to the analysis of one job, which must not be shared, its size in production, the advice on its
// request and the reservations of its search.
func (s *Service) AddSearch(ctx context.Context, j *karasuv1.JobAnalysis) error {
	w := model.Workload{Job: j.GetJob()}
	standing, err := s.Standing(ctx, Inquiry{Workload: w})
	if err != nil {
		return err
	}
	j.Production, j.Request = cmp.Or(j.GetProduction(), standing.Next.Message()), standing.Request
	if standing.IdleOn != nil && !report.IsInDoubt(j) { // the forecasts assume that the job uses its cores
		j.Advice = &karasuv1.SizingAdvice{Action: report.ActionNone, Reason: &karasuv1.AnalysisFinding{Kind: string(report.FindingIdleCores)}}
		j.Scaling, j.AlsoTried, j.ScalingBasis = nil, nil, ""
	}
	if searched, err := s.jobs.Search(ctx, w); searched == nil {
		return err
	}
	return s.addReservations(ctx, j)
}

// addReservations warns in an analysis that the job's runs may be out of date. Otherwise, if it repeats a search's
// result, it gets what that search has left open.
func (s *Service) addReservations(ctx context.Context, j *karasuv1.JobAnalysis) error {
	clauses, err := s.advisor.ChangeCaveats(ctx, j.GetJob())
	if err != nil {
		return err
	}
	if len(clauses) == 0 && report.AdvisesSearchResult(j) {
		state, err := s.advisor.Get(ctx, j.GetJob())
		isGone := errors.Is(err, advisor.ErrNotFound) || errors.Is(err, advisor.ErrMachinesGone) // karasu search status reports that
		if err != nil && !isGone {
			return err
		}
		clauses = report.Reservations(state)
	}
	if j.GetAdvice() != nil {
		j.Advice.Warnings = append(j.Advice.Warnings, advice.SearchWarnings(clauses)...)
	}
	return nil
}

// markOutdatedBaseline tells a run on its search's result that an edit may have outdated that. The run has begun, so
// an error must not fail it.
func (s *Service) markOutdatedBaseline(ctx context.Context, job string, begun *karasuv1.BeginRunResponse) {
	runsOnResult := begun.GetBaselineFromSearch() && proto.Equal(begun.GetConfiguration(), begun.GetBaseline())
	if !runsOnResult {
		return
	}
	if clauses, err := s.advisor.ChangeCaveats(ctx, job); err == nil && len(clauses) > 0 {
		begun.Reason += "; the job may have changed since its search, and karasu recommend says why"
	}
}

// MarkOutdatedResults warns in a list of analyses of each search's result that an edit may have outdated. It evaluates
// no search, so it is quick enough for hundreds of jobs.
func (s *Service) MarkOutdatedResults(ctx context.Context, list []*karasuv1.JobAnalysis) {
	for i, j := range list {
		if !report.AdvisesSearchResult(j) {
			continue
		}
		// One job must not hide the others, and its own analysis reports the error.
		if clauses, err := s.advisor.ChangeCaveats(ctx, j.GetJob()); err == nil && len(clauses) > 0 {
			list[i] = proto.CloneOf(j) // analyses are cached
			list[i].Advice.Warnings = append(list[i].Advice.Warnings, advice.SearchWarnings(clauses)...)
		}
	}
}
