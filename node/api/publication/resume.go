package publication

import (
	"cmp"
	"context"
	"time"

	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// recoveryWait bounds the synchronisation before sharing resumes.
const recoveryWait = 30 * time.Second

// WarnOfHold logs that a restored node sends nothing.
func (s *Service) WarnOfHold(ctx context.Context) {
	if s.Hold.Active() {
		s.Logger.WarnContext(ctx, "no records are sent", "reason", cmp.Or(s.Hold.Warning(), membership.ErrHeld.Error()))
	}
}

// Resume ends the hold that follows [config.Home.Restore] or the start of a second history, after recovering
// the removals, exclusions and retractions that connected peers know. A dry run recovers them too, but keeps the hold.
func (s *Service) Resume(ctx context.Context, dryRun bool) (*karasuv1.ResumeSharingResponse, error) {
	if !s.Hold.Active() {
		return &karasuv1.ResumeSharingResponse{}, nil
	}
	syncing, cancel := context.WithTimeout(ctx, recoveryWait)
	defer cancel()
	peers := s.Exchange.Partners()
	if err := s.Exchange.SyncNow(syncing); err != nil {
		s.Logger.WarnContext(ctx, "cannot synchronise with every peer", "error", err)
		peers = 0
	}
	if err := cmp.Or(s.Circle.Update(ctx), s.Evidence.Update(ctx)); err != nil {
		return nil, err
	}
	out, err := s.Sharing.Resume(ctx, dryRun)
	if err != nil {
		return nil, err
	}
	if !dryRun {
		s.History.Remember(ctx)
	}
	s.Exchange.Reconsider()
	out.SynchronisedPeers = uint32(peers)
	if out.Exclusions, err = s.Evidence.Blocked(); err != nil {
		return nil, err
	}
	out.Members, err = s.Members.Members(ctx)
	return out, err
}
