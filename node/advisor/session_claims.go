package advisor

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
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
	state, err := a.state(ctx, t)
	next := state.GetNext()
	if err != nil || next.GetExhausted() && req.GetClaim() {
		return next, err
	}
	c := jobs.Configuration(next.GetPrediction().GetConfiguration())
	t.result.atLimit, t.result.unavailable = req.GetAtLimit(), req.GetUnavailable()
	switch {
	case req.GetAtLimit():
	case next.GetStop() && req.GetKeepStopped():
		return a.claimSpare(ctx, t, next)
	case next.GetRepeat():
		t.repeatClaims = append(t.repeatClaims, c)
	default:
		t.claims = append(t.claims, c)
	}
	return next, a.save(ctx, t)
}

// claimSpare claims a configuration of a search that advises to stop. A client that obeys the stop never
// releases it, so it affects only other spare claims. A client that ignores the stop gets a distinct one each time.
func (a *Advisor) claimSpare(ctx context.Context, t *session, next *karasuv1.Suggestion) (*karasuv1.Suggestion, error) {
	if len(t.result.spares) > 0 {
		busy := *t
		busy.claims = slices.Concat(t.claims, t.result.spares)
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
	t.result.spares = append(t.result.spares, jobs.Configuration(next.GetPrediction().GetConfiguration()))
	return next, a.save(ctx, t)
}

// resumeOnSpare turns all spare claims into ordinary ones if a configuration is among them. Its run shows
// that the client ignores the stop, so the others are under way too.
func (t *session) resumeOnSpare(ranOn model.Configuration) {
	if !slices.Contains(t.result.spares, ranOn) {
		return
	}
	for _, c := range t.result.spares {
		if !slices.Contains(t.claims, c) {
			t.claims = append(t.claims, c)
		}
	}
	t.result.spares = nil
}

// release takes a configuration out of the claims, and reports whether it was one.
func (t *session) release(c model.Configuration) bool {
	return remove(&t.claims, c) || remove(&t.repeatClaims, c)
}

func (r *result) releaseSpare(c model.Configuration) bool { return remove(&r.spares, c) }

func remove(from *[]model.Configuration, c model.Configuration) bool {
	i := slices.Index(*from, c)
	if i >= 0 {
		*from = slices.Delete(*from, i, i+1)
	}
	return i >= 0
}
