package members

import (
	"context"
	"fmt"
	"time"

	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// delegationWarning is how long before a delegation's end a daemon that starts says so.
const delegationWarning = 21 * 24 * time.Hour

// ReloadDelegation signs under the delegation that the home has now, tells others of it,
// and shares anew what needs it. Where the home's key is another one than the daemon's
// that has to wait for the next start. The error wraps [membership.ErrDelegation] where there is none,
// or where its organisation has ended it.
func (s *Service) ReloadDelegation(ctx context.Context) (*karasuv1.ReloadDelegationResponse, error) {
	s.reloading.Lock()
	defer s.reloading.Unlock()
	g, err := s.Home.Grant()
	switch {
	case err != nil:
		return nil, err
	case g == nil:
		return nil, fmt.Errorf("%w: none found at %s; install one with karasu org import", membership.ErrDelegation, s.Home.DelegationFile())
	}
	d := g.Delegation
	res := &karasuv1.ReloadDelegationResponse{
		OrganisationId: d.Organisation.String(), HostId: d.Host.String(), NotAfter: d.NotAfter.Unix(), RestartNeeded: d.Host != s.Signer.Host(),
	}
	if res.GetRestartNeeded() {
		return res, nil
	}
	if !s.Commons.Valid(d, time.Now()) {
		return nil, fmt.Errorf("%w: it is %s", membership.ErrDelegation, s.ending(d))
	}
	if err := s.Sharing.Publisher().Adopt(d); err != nil {
		return nil, err
	}
	s.Grant.Store(g)
	s.Logger.InfoContext(ctx, "signing under a new delegation", "organisation", d.Organisation.String(), "until", d.NotAfter.Format(time.DateOnly))
	s.IntroduceSelf(ctx)
	if err := s.Circle.Update(ctx); err != nil {
		return nil, err
	}
	// Whose records are this node's own has changed, also where the circle has not.
	s.Changed(ctx)
	s.Sharing.RefreshSoon()
	return res, nil
}

// IntroduceSelf tells others that this host is its organisation's.
func (s *Service) IntroduceSelf(ctx context.Context) {
	g := s.Grant.Load()
	if g == nil {
		return
	}
	if left := time.Until(g.Delegation.NotAfter); left < delegationWarning {
		s.Logger.WarnContext(ctx, "this host's delegation has expired or expires soon, and its records expire with it; renew it with: karasu org request",
			"until", g.Delegation.NotAfter.Format(time.DateOnly), "left", max(left, 0).Round(time.Hour))
		if left < 0 {
			return
		}
	}
	_, err := s.Exchange.Introduce(ctx, g.Record)
	watchdog.Complain(ctx, s.Logger, "announcing this host", err)
}

// checkDelegation says in the log, once, that this host's delegation has been ended.
func (s *Service) checkDelegation(ctx context.Context) {
	d := s.Signer.Delegation()
	if d == nil || s.Commons.Valid(d, time.Now()) || s.saidEnded.Swap(d) == d {
		return
	}
	s.Logger.ErrorContext(ctx, "peers now reject this host's records; request a new delegation with: karasu org request",
		"delegation", s.ending(d), "organisation", d.Organisation.String())
}

// ending says why a delegation does not hold.
func (s *Service) ending(d *commons.Delegation) string {
	switch {
	case s.Commons.Revoked(d):
		return "invalid: its organisation has revoked the host"
	case time.Now().After(d.NotAfter):
		return "expired: it was valid until " + d.NotAfter.Format(time.DateOnly)
	case time.Now().Before(d.NotBefore):
		return "not valid before " + d.NotBefore.Format(time.RFC3339) + "; check the clocks"
	}
	return "invalid: its organisation has started a new epoch"
}
