package advisor

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/node/advisor/searches"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// Next says which configuration to try next. With claim it is taken: until it is
// reported or given up, others are suggested.
func (a *Advisor) Next(ctx context.Context, job string, claim bool) (*karasuv1.Suggestion, error) {
	return a.Suggest(ctx, &karasuv1.NextConfigurationRequest{Job: job, Claim: claim})
}

// Suggest is [Advisor.Next] with all options of a request.
func (a *Advisor) Suggest(ctx context.Context, req *karasuv1.NextConfigurationRequest) (*karasuv1.Suggestion, error) {
	if req.GetClaim() && req.GetAtLimit() {
		return nil, badInput("at_limit", "cannot be combined with a claim")
	}
	if n := len(req.GetUnavailable()); n > search.MaxCandidates || n > 0 && !req.GetAtLimit() {
		return nil, badInput("unavailable", "needs at_limit, and cannot have more entries than a search can have candidates")
	}
	if _, err := jobs.ToConfigurations(req.GetUnavailable()); err != nil {
		return nil, err
	}
	if !req.GetClaim() && !req.GetAtLimit() {
		state, err := a.Get(ctx, req.GetJob())
		return state.GetNext(), err
	}
	t, unlock, err := a.openLocked(ctx, req.GetJob())
	if err != nil {
		return nil, err
	}
	defer unlock()
	ev, state, err := a.evaluatedState(ctx, t)
	next := state.GetNext()
	if err != nil || next.GetExhausted() && req.GetClaim() {
		return next, err
	}
	switch {
	case req.GetAtLimit():
		t.Halt("", slices.Concat(req.GetUnavailable(), jobs.FromConfigurations(ev.gate.Closed())))
		if t.Remeasurement() != nil { // the halt may end it
			if _, err := a.evaluateSearch(ctx, t); err != nil {
				return nil, err
			}
		}
	case next.GetStop() && req.GetKeepStopped():
		return a.claimSpare(ctx, t, next)
	default:
		t.Claim(jobs.Configuration(next.GetPrediction().GetConfiguration()), next.GetRepeat())
	}
	return next, a.searches.Save(ctx, t.Search)
}

// claimSpare claims a configuration of a search that advises to stop. A client that ignores the stop gets
// a distinct one each time.
func (a *Advisor) claimSpare(ctx context.Context, t *session, next *karasuv1.Suggestion) (*karasuv1.Suggestion, error) {
	if len(t.Spares) > 0 {
		busy := *t
		busy.Search = new(*t.Search)
		busy.Claims = slices.Concat(t.Claims, t.Spares)
		state, err := a.state(ctx, &busy)
		if err != nil {
			return nil, err
		}
		stop := next
		next = state.GetNext()
		next.Stop, next.Advice = true, stop.GetAdvice()
	}
	if next.GetExhausted() {
		return next, nil
	}
	t.ClaimSpare(jobs.Configuration(next.GetPrediction().GetConfiguration()))
	return next, a.searches.Save(ctx, t.Search)
}

// TrialService returns the service that directs the trials of karasu search run. A daemon needs only one.
func (a *Advisor) TrialService() karasuv1connect.TrialServiceHandler {
	return searches.NewDirector(&a.searches, a.openForTrials, a.Now)
}

// openForTrials is a [searches.Opener].
func (a *Advisor) openForTrials(ctx context.Context, job string) (*searches.Session, error) {
	t, unlock, err := a.openLocked(ctx, job)
	if err != nil {
		return nil, err
	}
	evaluate := func(ctx context.Context) (*karasuv1.SearchState, searches.Gate, error) {
		if err := a.jobs.Rebill(ctx, t.workload.Job, t.Billing()); err != nil {
			return nil, searches.Gate{}, err
		}
		ev, state, err := a.evaluatedState(ctx, t)
		if err != nil {
			return nil, searches.Gate{}, err
		}
		return state, ev.gate, nil
	}
	save := func(ctx context.Context) error { return a.searches.Save(ctx, t.Search) }
	return &searches.Session{Search: t.Search, Evaluate: evaluate, Save: save, Close: unlock}, nil
}
