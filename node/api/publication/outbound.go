package publication

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api/browse"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// ServeOverview lets newcomers see what an open network knows before they join it.
func (s *Service) ServeOverview() {
	if !s.Circle.Open() || s.Network.Position().Withdrawn {
		return
	}
	overview := &browse.Overview{Commons: s.Commons, Disclosure: s.Exchange.Disclosure}
	s.Network.ServeOverview(func() ([]byte, error) {
		if s.Hold.Active() {
			return nil, membership.ErrHeld
		}
		encoded, err := overview.Encoded()
		position := s.Network.Position()
		if err != nil || !position.Forwards {
			return encoded, err
		}
		return proto.MarshalOptions{}.MarshalAppend(slices.Clip(encoded), &karasuv1.CommunityOverview{ForwardsTo: position.Joined})
	})
}

// Leaving is called before one of this node's records is sent. A node that has become a reader
// may connect before it has retracted its records, and must not send them in between.
func (s *Service) Leaving(r *commons.Record, via string, peers []peer.ID) error {
	runData := r.Topic != commons.ControlTopic() && r.Kind != karasuv1.RecordKind_RECORD_KIND_RETRACTION
	if runData && s.Config.Share.PublishesNothing() {
		return fmt.Errorf("%w: sharing is off", commons.ErrNotFound)
	}
	if s.Departures.Withholds(r.ID, peers) {
		return fmt.Errorf("%w: the retraction is for another network", commons.ErrNotFound)
	}
	return s.AuditLog.Leaving(r, via, peers)
}

// DiscardUnsent deletes, in a home that has never met a peer, the retractions of records that it has not exported. They
// would reveal their topics to the first peer. A reader that has exported nothing loses all its records.
func (s *Service) DiscardUnsent(ctx context.Context) error {
	// After a restore, the audit log lacks what was sent since the backup.
	if s.Hold.Active() || s.Commons.HasReceived() {
		return nil
	}
	exported := make(map[commons.ID]bool)
	for _, h := range s.Commons.HeldOwn(nil) {
		hasLeft := !s.AuditLog.NeverNamed(h.Topic, h.Key)
		hasMetPeer := hasLeft && h.Kind == karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT
		if hasMetPeer {
			return nil
		}
		exported[h.ID] = hasLeft
	}
	if !s.Config.Share.PublishesNothing() || !s.AuditLog.Empty() {
		if s.wasRestored() {
			return nil
		}
		watchdog.Complain(ctx, s.Logger, "delete unneeded retractions", s.Commons.DiscardOwnRetractionsExcept(exported)) // queries must work on a full disk
		return nil
	}
	n, err := s.Commons.DiscardOwn()
	if n > 0 {
		s.Logger.InfoContext(ctx, "sharing is off; deleted the records that were never sent", "records", n)
	}
	return err
}

// Seal signs a record of this node's own that says something about the node.
func (s *Service) Seal(draft *karasuv1.Record) (*commons.Record, error) {
	topic, err := model.ParseTopic(draft.GetTopic())
	if err != nil {
		return nil, err
	}
	signer := s.Sharing.Publisher().Signer
	draft.Revision = s.Commons.SigningRevision(s.Commons.NextRevision(signer.Writer(), topic, draft.GetKey()))
	draft.Organisation = s.Config.Organisation
	draft.NotAfter = signer.Until(time.Unix(draft.GetNotAfter(), 0)).Unix()
	return signer.Seal(draft)
}
