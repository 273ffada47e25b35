package advisor

import (
	"cmp"
	"context"
	"slices"

	"github.com/karasu-project/karasu/node/advisor/searches"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// List returns the caller's searches without predictions, by job.
func (a *Advisor) List(ctx context.Context) ([]*karasuv1.SearchState, error) {
	all, err := a.Runs.SelectSearches(ctx, users.From(ctx).Prefix())
	if err != nil {
		return nil, err
	}
	out := make([]*karasuv1.SearchState, 0, len(all))
	for _, s := range all {
		t, err := a.resume(ctx, s)
		if err != nil {
			return nil, err
		}
		state, err := a.listed(ctx, t)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil { // it must not hide the others
			state = &karasuv1.SearchState{Settings: t.settings, Problem: err.Error()}
			for _, r := range t.runs {
				state.Steps = append(state.Steps, &karasuv1.SearchStep{Run: wire.FromRun(r)})
			}
		}
		out = append(out, state)
	}
	return out, nil
}

// listed returns the steps of a search and its number of candidates. Its incumbent has no prediction.
func (a *Advisor) listed(ctx context.Context, t *session) (*karasuv1.SearchState, error) {
	e, err := a.assess(ctx, t.request, t.progress())
	if err != nil {
		return nil, err
	}
	listed, err := a.candidates(ctx, e.request, e.runs, a.jobTariff(e))
	if err != nil {
		return nil, err
	}
	open, _ := e.throughGate(listed.all)
	p := e.problemOf(open)
	known := a.storedResult(t, e, p)
	var scaling *karasuv1.Scaling
	if known == nil {
		ev, err := a.evaluateSearch(ctx, t)
		if err != nil {
			return nil, err
		}
		p, known = ev.problem, ev.result
		if e.goal.IsStudy() {
			scaling = ev.ownScaling(ev.curveOf(p, known.Predictions), ev.incumbentSize())
		}
	}
	state := &karasuv1.SearchState{Settings: t.settings, Candidates: uint32(len(p.Candidates)), Problem: withoutGone(a.gone(t.request, t.runs))}
	state.CostUnit = string(e.unitAmong(p.Candidates))
	state.Scaling, state.WarmStart = scaling, t.followedWarmStart()
	state.UnmeasuredCommand = t.CommandPhase() == searches.Unmeasured
	described := &karasuv1.SearchState{Next: &karasuv1.Suggestion{Stop: t.Result.Stopped, Advice: t.Result.Advice}}
	t.Describe(described)
	state.Problem = cmp.Or(state.GetProblem(), described.GetProblem())
	state.StopReason, state.Claims = described.GetStopReason(), jobs.FromConfigurations(slices.Concat(t.Claims, t.RepeatClaims))
	state.Steps, _ = a.steps(e, p, known)
	if known.Incumbent >= 0 {
		state.Incumbent = option{Candidate: p.Candidates[known.Incumbent]}.message()
	}
	return state, nil
}

// storedResult returns a search's stored result as the incumbent of a problem, or nil if the search has to be evaluated.
// The result stands until the job's runs show something new. If it needs a probability of meeting the limits, every run
// may change that, so the job's own forecasts of its tried sizes must confirm it. That takes a small part of an
// evaluation, which also forecasts the untried sizes and consults other jobs.
func (a *Advisor) storedResult(t *session, e *evidence, p *search.Problem) *search.Evaluation {
	if e.goal.IsStudy() || t.Result.Basis != searches.BasisOf(t.runs) {
		return nil
	}
	known := &search.Evaluation{Incumbent: candidateIndex(p, t.Result.Size)}
	if p.Confidence == 0 {
		return known
	}
	isBusy := len(t.Claims)+len(t.RepeatClaims) > 0 || t.Remeasurement() != nil || t.CheckOutcome() == versions.Pending
	if isBusy || !e.forecastByEngine() || a.hasOtherRates(t) {
		return nil
	}
	tried := *p
	tried.Candidates = slices.DeleteFunc(slices.Clone(p.Candidates), func(c search.Candidate) bool { return len(e.job.On(c.Configuration)) == 0 })
	known.Predictions = make([]search.Prediction, len(p.Candidates))
	for i, forecast := range e.job.Predictions(&tried) {
		known.Predictions[candidateIndex(p, tried.Candidates[i].Configuration)] = forecast
	}
	_, isAnswer := e.answers(p, known)[t.Result.Size]
	// Outside production, the search's method chooses among the answers, and it has done so for the stored result.
	keepsAnyAnswer := t.Result.Stopped || !e.job.InProduction()
	if isAnswer && keepsAnyAnswer {
		return known
	}
	anew := &evaluation{evidence: e, problem: p, result: &search.Evaluation{Predictions: known.Predictions, Incumbent: e.incumbent(p, known, known.Predictions)}}
	if anew.withLawfulIncumbent().result.Incumbent == known.Incumbent {
		return known
	}
	return nil
}
