package node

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
func (a *App) deliverRetractions(ctx context.Context) []*karasuv1.RetractionReceipt {
	ctx, cancel := context.WithTimeout(ctx, receiptWait)
	defer cancel()
	deliveries := a.exchange.Deliver(ctx, a.commons.OwnRetractions(), exchange.AllPeers)
	if len(deliveries) == 0 {
		return nil
	}
	authors := a.commons.Authors()
	var receipts []*karasuv1.RetractionReceipt
	for _, d := range deliveries {
		if d.Stored+d.Missing == 0 {
			continue
		}
		receipts = append(receipts, &karasuv1.RetractionReceipt{
			PeerId: d.Peer.String(), Organisation: authors[a.circle.OrganisationOf(d.Peer)].Organisation,
			Stored: uint32(d.Stored), Missing: uint32(d.Missing),
		})
	}
	return receipts
}

// pendingRetractions lists the retractions that no peer has confirmed, except those of records that no peer
// can have.
func (a *App) pendingRetractions() []commons.Entry {
	unconfirmed := a.commons.Unconfirmed()
	if len(unconfirmed) == 0 {
		return unconfirmed
	}
	topics := make(map[model.Topic]bool)
	for _, r := range unconfirmed {
		topics[r.Topic] = true
	}
	unneeded := make(map[commons.ID]bool)
	for _, h := range a.commons.Held(func(t model.Topic) bool { return topics[t] }) {
		if a.neverLeft(h) {
			unneeded[h.ID] = true
		}
	}
	return slices.DeleteFunc(unconfirmed, func(r commons.Entry) bool { return unneeded[r.ID] })
}

// neverLeft reports whether a record is the node's own, and no revision of it has been sent or exported.
func (a *App) neverLeft(h commons.Held) bool {
	return h.Own && !a.wasRestored() && a.audit.NeverSent(h.Topic, h.Key)
}

// wasRestored reports whether the audit log may lack what was sent after a backup.
func (a *App) wasRestored() bool { return a.commons.SigningRevision(1) > 1 }

// deliverBeforeStop makes a last attempt to deliver the retractions that no peer has confirmed.
func (a *App) deliverBeforeStop(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lastDeliveryWait)
	defer cancel()
	a.exchange.Deliver(ctx, a.pendingRetractions(), exchange.AllPeers)
	if n := len(a.pendingRetractions()); n > 0 {
		a.logger.WarnContext(ctx, "no peer has confirmed some retractions; start the daemon again to deliver them", "retractions", n)
	}
}
