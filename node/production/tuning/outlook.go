package tuning

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// Every answer that names a job's size in production takes it from the decision that its next run would get. None of this is stored.

// expectedRequest returns that of the job's next run, if its command is that of its latest run or of a later search.
func (l *ledger) expectedRequest() *karasuv1.BeginRunRequest {
	r := proto.CloneOf(l.state.GetSettings())
	searchIsLater := len(l.status.GetHistory()) == 0 || l.hasNewTrial()
	if l.hasSearchedDeparture() {
		r.PossibleSizes = nil
	}
	if size := l.terms.GetProductionScaleOut(); size > 0 && searchIsLater {
		r.PossibleSizes = &karasuv1.PossibleSizes{MachineType: l.terms.GetScript().GetMachineType(), ScaleOuts: []uint32{size}}
	}
	return r
}

// hasSearchedDeparture reports whether a script that had left its search has been searched since its latest run.
func (l *ledger) hasSearchedDeparture() bool {
	return l.state.GetAwaitsScript() && len(l.status.GetHistory()) > 0 && l.hasNewTrial()
}

// expect returns the decision for the job's next run. Unless withReasons is true, it lacks an objection that changes no size.
func (l *ledger) expect(ctx context.Context, withReasons bool) (_ handover.Decision, hasSearch bool, err error) {
	r := l.expectedRequest()
	f := l.facts(r, change{})
	f.Present.AwaitsSearch = f.Present.AwaitsSearch || l.hasSearchedDeparture()
	if withReasons || f.NeedsSearch() {
		err = l.addSearch(ctx, r, &f)
	}
	d := handover.Decide(f)
	if !d.Origin.FollowsSearch() { // the search has stated only what becomes of its result
		f.Possible = f.PossibleBefore
		d = handover.Decide(f)
	}
	return d, f.Search != nil, err
}

// anticipate gives the ledger the baseline of the job's next run.
func (l *ledger) anticipate(ctx context.Context) error {
	d, _, err := l.expect(ctx, false)
	if err == nil {
		l.setBaseline(d)
	}
	return err
}

// anticipated returns a stored status, or a fresh one if the job's search has changed its next baseline. One job
// that cannot be evaluated must not hide the others, so it keeps its stored status.
func (s *Service) anticipated(ctx context.Context, stored *karasuv1.TuningStatus) *karasuv1.TuningStatus {
	if mayFollow := stored.GetFollowsStudy() || s.jobs.Summary(stored.GetJob()).GetWorkSinceUnixMillis() > 0; !mayFollow {
		return stored
	}
	l, err := s.open(ctx, stored.GetJob())
	if err != nil || l.anticipate(ctx) != nil || proto.Equal(l.status.GetBaseline(), stored.GetBaseline()) {
		return stored
	}
	if _, err := l.review(ctx, false); err != nil {
		return stored
	}
	l.status.History = nil
	return l.status
}

// outlook is what answers say about a job's production. Any part may be nil.
type outlook struct {
	ledger  *ledger
	size    *karasuv1.ProductionSize
	request *karasuv1.RequestAdvice
}

func (s *Service) outlookOf(ctx context.Context, job string) (outlook, error) {
	searched, err := s.jobs.Search(ctx, model.Workload{Job: job})
	if searched == nil {
		return outlook{request: s.jobs.Summary(job).GetStatus().GetRequest()}, err
	}
	l, err := s.open(ctx, job)
	if err != nil {
		return outlook{}, err
	}
	o := outlook{ledger: l, request: l.requestAdvice()}
	d, hasSearch, err := l.expect(ctx, true)
	if hasSearch {
		if d.Objection == rationale.Doubtful {
			d = l.afterTuning(d)
		}
		o.size = d.Message()
	}
	return o, err
}

// Production returns the decision on a job's size, or nil unless it has a search with a result.
func (s *Service) Production(ctx context.Context, job string) (*karasuv1.ProductionSize, error) {
	o, err := s.outlookOf(ctx, job)
	return o.size, err
}

// Annotate adds a job's size in production, and the advice on its request, to an answer of the API that is about that job.
// The answer must not be shared with other requests.
func (s *Service) Annotate(ctx context.Context, request, response any) error {
	switch answer := response.(type) {
	case *karasuv1.RecommendResponse:
		question, _ := request.(*karasuv1.RecommendRequest)
		return s.annotateRecommendation(ctx, question, answer)
	case *karasuv1.AnalyzeJobResponse:
		o, err := s.outlookOf(ctx, answer.GetJob().GetJob())
		answer.Job.Production, answer.Job.Request = cmp.Or(answer.GetJob().GetProduction(), o.size), o.request
		if hasSearch := o.ledger != nil; err != nil || !hasSearch {
			return err
		}
		return s.addReservations(ctx, answer.GetJob())
	case *karasuv1.BeginRunResponse:
		question, _ := request.(*karasuv1.BeginRunRequest)
		s.markOutdatedBaseline(ctx, model.NormalizeName(question.GetJob()), answer)
	case *karasuv1.FinishRunResponse: // the run is stored, so an error must not make its client report it again
		answer.BetterSize, _ = s.betterSize(ctx, answer.GetTuning().GetJob(), answer.GetRun())
	case *karasuv1.AnalyzeFleetResponse:
		s.markOutdatedResults(ctx, answer.GetJobs())
	case *karasuv1.GetSearchResponse:
		o, err := s.outlookOf(ctx, answer.GetState().GetSettings().GetWorkload().GetJob())
		answer.State.Production, answer.State.Request = o.size, o.request
		return errors.Join(err, s.markSearch(ctx, answer.GetState()))
	case interface{ GetState() *karasuv1.SearchState }:
		return s.markSearch(ctx, answer.GetState())
	case *karasuv1.ListSearchesResponse:
		return s.markSearches(ctx, answer.GetSearches())
	case *karasuv1.SweepResponse:
		return s.withholdSweep(ctx, answer)
	}
	switch question := request.(type) {
	case *karasuv1.ConfirmRunsRequest:
		return s.reconsider(ctx, question.GetJob())
	case *karasuv1.ApproveJobsRequest:
		return s.reconsider(ctx, question.GetJobs()...)
	}
	return nil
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

// markOutdatedResults warns in a list of analyses of each search's result that an edit may have outdated. It evaluates
// no search, so it is quick enough for hundreds of jobs.
func (s *Service) markOutdatedResults(ctx context.Context, list []*karasuv1.JobAnalysis) {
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

func (s *Service) annotateRecommendation(ctx context.Context, question *karasuv1.RecommendRequest, answer *karasuv1.RecommendResponse) error {
	asked := question.GetSettings()
	w := wire.ToLabels(asked.GetWorkload().GetJob(), asked.GetWorkload())
	o, err := s.outlookOf(ctx, w.Job)
	if err != nil {
		return err
	}
	if o.request != nil {
		answer.Notes = append(answer.Notes, advice.AsClause(o.request.GetText()))
	}
	if isWithheld, err := s.withholdRecommendation(ctx, question, answer); isWithheld || err != nil {
		return err
	}
	if searched, err := s.jobs.Search(ctx, w); searched == nil || o.size == nil { // the question may be about another workload
		return err
	}
	answer.Production = o.size
	o.size.Overrides = o.size.GetOverrides() && o.overrides(asked, answer)
	if rationale.ReplacesAnswer(o.size) {
		o.ledger.leadWith(ctx, report.ProductionConfiguration(o.size), asked, answer)
	}
	return o.ledger.omitGoneTypes(ctx, question, answer)
}

// listsCandidates reports whether a question restricts its answer to some machine types or sizes.
func listsCandidates(asked *karasuv1.SearchSettings) bool {
	return len(asked.GetMachineTypes())+len(asked.GetScaleOuts())+len(asked.GetConfigurations()) > 0
}

// overrides reports whether an objection to the job's search also concerns an answer. Other advice for a tuned job stays visible.
func (o outlook) overrides(asked *karasuv1.SearchSettings, answer *karasuv1.RecommendResponse) bool {
	first := cmp.Or(answer.GetPredictions()...).GetConfiguration()
	listsSizes := listsCandidates(asked)
	isOfSearch := answer.GetSearchResult() || answer.GetScaling() != nil || o.ledger.terms.GetScript() != nil
	lost := o.ledger.failedProbation()
	switch {
	case listsSizes && first.GetMachineType() != o.size.GetMachineType():
		return false
	case isOfSearch, rationale.ObjectionIn(o.size) == rationale.Uncompared && !listsSizes:
		return true
	case lost == nil, answer.GetAnalysis().GetAdvice().GetAction() == report.ActionAddMemory:
		return false
	}
	offersLostSize := first.GetMachineType() == lost.GetConfiguration().GetMachineType() && first.GetScaleOut() <= lost.GetConfiguration().GetScaleOut()
	awaitsNextRun := !listsSizes && !o.ledger.measured(nil)
	return offersLostSize || awaitsNextRun
}

// leadWith makes a size the first prediction, so that clients of earlier releases get it too.
func (l *ledger) leadWith(ctx context.Context, size *karasuv1.Configuration, asked *karasuv1.SearchSettings, answer *karasuv1.RecommendResponse) {
	const maxPredictions = 5
	compared, _ := l.advisor.Recommend(ctx, asked, size) // a script needs the size even without its forecast
	first := cmp.Or(compared.GetCurrent(), &karasuv1.Prediction{Configuration: size})
	others := slices.DeleteFunc(answer.GetPredictions(), func(p *karasuv1.Prediction) bool { return proto.Equal(p.GetConfiguration(), size) })
	answer.Predictions = append([]*karasuv1.Prediction{first}, others[:min(len(others), maxPredictions-1)]...)
	hasCompleted := slices.ContainsFunc(l.runs, func(r model.Run) bool { return r.Outcome == model.OK && r.Configuration == jobs.Configuration(size) })
	if isListed := slices.ContainsFunc(answer.GetTried(), func(c *karasuv1.Configuration) bool { return proto.Equal(c, size) }); hasCompleted && !isListed {
		answer.Tried = append(answer.Tried, size)
	}
	forgetFirstPrediction(answer)
}

// forgetFirstPrediction removes what an answer says about the size that has led it so far.
func forgetFirstPrediction(answer *karasuv1.RecommendResponse) {
	answer.SearchResult, answer.FirstOutgrown = false, ""
	answer.Basis = strings.TrimSuffix(answer.GetBasis(), advice.ResultComesFirst)
	answer.Analysis, answer.Backtest, answer.Safe, answer.Peers = nil, nil, nil, nil
	answer.CloseCall, answer.UnmeasuredNeighbours = nil, nil
}
