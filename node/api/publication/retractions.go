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
	// lastDeliveryWait bounds how long unconfirmed retractions delay a stopping daemon.
	lastDeliveryWait = 5 * time.Second
)

// deliverRetractions sends all of the node's retractions to its peers, and returns a receipt for each peer
// that subscribes to any of their topics.
func (s *Service) deliverRetractions(ctx context.Context) []*karasuv1.RetractionReceipt {
	ctx, cancel := context.WithTimeout(ctx, receiptWait)
	defer cancel()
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

// DeliverBeforeStop makes a last attempt to deliver the retractions that no peer has confirmed.
func (s *Service) DeliverBeforeStop(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lastDeliveryWait)
	defer cancel()
	s.Exchange.Deliver(ctx, s.PendingRetractions(), exchange.AllPeers)
	if n := len(s.PendingRetractions()); n > 0 {
		s.Logger.WarnContext(ctx, "no peer has confirmed some retractions; start the daemon again to deliver them", "retractions", n)
	}
}
