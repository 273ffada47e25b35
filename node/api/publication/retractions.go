package publication

import (
	"context"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/network/exchange"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// receiptWait bounds how long a retraction waits for peers to confirm it.
	receiptWait = 10 * time.Second
	// connectionWait is the part of that time which a daemon without peers, such as one that has just started, waits for one.
	connectionWait, connectionPoll = 5 * time.Second, 50 * time.Millisecond
	// recentAge covers the retractions of the last day, since a record may be dated to the start of its day.
	recentAge = 48 * time.Hour
	// lastDeliveryWait bounds how long unconfirmed retractions delay a stopping daemon.
	lastDeliveryWait = 5 * time.Second
)

// deliverRetractions sends all of the node's retractions to its peers, and returns a receipt for each peer
// that subscribes to any of their topics.
func (s *Service) deliverRetractions(ctx context.Context) []*karasuv1.RetractionReceipt {
	ctx, cancel := context.WithTimeout(ctx, receiptWait)
	defer cancel()
	s.awaitPeer(ctx)
	deliveries := s.Exchange.Deliver(ctx, s.Commons.OwnRetractions(), exchange.AllPeers)
	if len(deliveries) == 0 {
		return nil
	}
	authors := s.Commons.Authors()
	var receipts []*karasuv1.RetractionReceipt
	for _, d := range deliveries {
		if d.Stored+d.Missing == 0 {
			continue
		}
		receipts = append(receipts, &karasuv1.RetractionReceipt{
			PeerId: d.Peer.String(), Organisation: authors[s.Circle.OrganisationOf(d.Peer)].Organisation,
			Stored: uint32(d.Stored), Missing: uint32(d.Missing),
		})
	}
	return receipts
}

// awaitPeer dials the node's hubs at once if a retraction awaits its delivery, and waits briefly for a connection.
func (s *Service) awaitPeer(ctx context.Context) {
	lacksPeer := func() bool { return s.Exchange.Partners() == 0 && len(s.Network.Unreached()) > 0 }
	if !lacksPeer() || !s.AwaitsDelivery() {
		return
	}
	s.Network.Redial()
	for deadline := time.Now().Add(connectionWait); lacksPeer() && time.Now().Before(deadline) && ctx.Err() == nil; {
		time.Sleep(connectionPoll)
	}
}

// AwaitsDelivery reports whether a network that the node has joined may lack one of its retractions, which the running
// daemon would deliver. That is never so for a home without a network, nor while sharing is on hold.
func (s *Service) AwaitsDelivery() bool {
	if !s.Config.HasJoined() || s.Hold.Active() {
		return false
	}
	return len(s.PendingRetractions()) > 0 || len(s.Network.Unreached()) > 0 && len(s.recentForSeveralNetworks()) > 0
}

// recentForSeveralNetworks returns the recent retractions of a node in several networks. A confirmation does not say
// which network it is from, and no peer carries a retraction into the others.
func (s *Service) recentForSeveralNetworks() []commons.Entry {
	if !s.Network.Position().Several {
		return nil
	}
	return slices.DeleteFunc(s.Commons.OwnRetractions(), func(r commons.Entry) bool { return s.Commons.Now().Sub(r.Created) > recentAge })
}

// PendingRetractions lists the retractions that no peer has confirmed, except those of records that no peer
// can have.
func (s *Service) PendingRetractions() []commons.Entry {
	unconfirmed := s.Commons.Unconfirmed()
	if len(unconfirmed) == 0 {
		return unconfirmed
	}
	topics := make(map[model.Topic]bool)
	for _, r := range unconfirmed {
		topics[r.Topic] = true
	}
	unneeded := make(map[commons.ID]bool)
	for _, h := range s.Commons.Held(func(t model.Topic) bool { return topics[t] }) {
		if s.NeverLeft(h) {
			unneeded[h.ID] = true
		}
	}
	return slices.DeleteFunc(unconfirmed, func(r commons.Entry) bool { return unneeded[r.ID] })
}

// NeverLeft reports whether a record is the node's own, and no revision of it has been sent or exported.
func (s *Service) NeverLeft(h commons.Held) bool {
	return h.Own && !s.wasRestored() && s.AuditLog.NeverSent(h.Topic, h.Key)
}

// wasRestored reports whether the audit log may lack what was sent after a backup.
func (s *Service) wasRestored() bool { return s.Commons.SigningRevision(1) > 1 }

// DeliverBeforeStop makes a last attempt to deliver the retractions that a network may lack.
func (s *Service) DeliverBeforeStop(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lastDeliveryWait)
	defer cancel()
	s.Exchange.Deliver(ctx, slices.Concat(s.PendingRetractions(), s.recentForSeveralNetworks()), exchange.AllPeers)
	if n := len(s.PendingRetractions()); n > 0 {
		s.Logger.WarnContext(ctx, "no peer has confirmed some retractions; start the daemon again to deliver them", "retractions", n)
	}
}
