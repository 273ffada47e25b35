package node

import (
	"context"
	"fmt"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/api/browse"
	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// serveOverview lets newcomers see what an open network knows before they join it.
func (a *App) serveOverview() {
	if !a.circle.Open() || a.network.Position().Withdrawn {
		return
	}
	overview := &browse.Overview{Commons: a.commons}
	a.network.ServeOverview(func() ([]byte, error) {
		if a.hold.Active() {
			return nil, membership.ErrHeld
		}
		encoded, err := overview.Encoded()
		position := a.network.Position()
		if err != nil || !position.Forwards {
			return encoded, err
		}
		return proto.MarshalOptions{}.MarshalAppend(slices.Clip(encoded), &karasuv1.CommunityOverview{ForwardsTo: position.Joined})
	})
}

// leaving is called before one of this node's records is sent. A node that has become a reader
// may connect before it has retracted its records, and must not send them in between.
func (a *App) leaving(r *commons.Record, via string, peers []peer.ID) error {
	runData := r.Topic != commons.ControlTopic() && r.Kind != karasuv1.RecordKind_RECORD_KIND_RETRACTION
	if runData && a.config.Share.PublishesNothing() {
		return fmt.Errorf("%w: sharing is off", commons.ErrNotFound)
	}
	if a.departures.Withholds(r.ID, peers) {
		return fmt.Errorf("%w: the retraction is for another network", commons.ErrNotFound)
	}
	return a.audit.Leaving(r, via, peers)
}

// discardUnsent deletes, in a home that has never met a peer, the retractions of records that it has not exported. They
// would reveal their topics to the first peer. A reader that has exported nothing loses all its records.
func (a *App) discardUnsent(ctx context.Context) error {
	// After a restore, the audit log lacks what was sent since the backup.
	if a.hold.Active() || a.commons.HasReceived() {
		return nil
	}
	exported := make(map[commons.ID]bool)
	for _, h := range a.commons.HeldOwn(nil) {
		hasLeft := !a.audit.NeverNamed(h.Topic, h.Key)
		hasMetPeer := hasLeft && h.Kind == karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT
		if hasMetPeer {
			return nil
		}
		exported[h.ID] = hasLeft
	}
	if !a.config.Share.PublishesNothing() || !a.audit.Empty() {
		if a.wasRestored() {
			return nil
		}
		a.complain(ctx, "delete unneeded retractions", a.commons.DiscardOwnRetractionsExcept(exported)) // queries must work on a full disk
		return nil
	}
	n, err := a.commons.DiscardOwn()
	if n > 0 {
		a.logger.InfoContext(ctx, "sharing is off; deleted the records that were never sent", "records", n)
	}
	return err
}
