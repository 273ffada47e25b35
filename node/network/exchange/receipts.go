package exchange

import (
	"context"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/store/commons"
)

// maxDeliveryRounds limits how often [Exchange.Deliver] reconciles with one peer. The first round sends the
// records and the second confirms them. Further rounds wait for a peer that is fetching them from others.
const maxDeliveryRounds = 5

// Receipts remembers which records no peer is known to have stored. [commons.DB] implements it for the
// node's retractions. It must be safe for concurrent use.
type Receipts interface {
	// Unconfirmed lists the records that await a receipt. It is called before every session.
	Unconfirmed() []commons.Entry
	// Confirm notes that a peer has stored the records.
	Confirm(records []commons.Entry) error
}

// Comparison is what a session revealed about the peer's records before any were transferred. It needs no
// message of its own, so peers of every release give receipts.
type Comparison struct {
	// Since is the earliest creation day of the records that were compared.
	Since commons.Day
	// Lacking holds the ids of this node's records that the peer wants and did not have.
	Lacking map[commons.ID]bool
}

// storedByPeer reports whether a session showed that the peer has a record. This node must have had the
// record throughout the session.
func (r Result) storedByPeer(record commons.Entry) bool {
	complete := r.Comparison != nil && !r.More
	if !complete {
		return false
	}
	compared := matchAny(r.Wants, record.Topic) && commons.DayOf(record.Created) >= r.Comparison.Since
	return compared && !r.Comparison.Lacking[record.ID]
}

// sortByReceipt divides records that were stored before a session into those that the peer has, and those
// that it wants but is not known to have.
func (e *Exchange) sortByReceipt(res Result, records []commons.Entry) (stored, missing []commons.Entry) {
	for _, r := range records {
		switch {
		case !e.opts.Store.Has(r.ID): // a newer revision has replaced it
		case res.storedByPeer(r):
			stored = append(stored, r)
		case matchAny(res.Wants, r.Topic):
			missing = append(missing, r)
		}
	}
	return stored, missing
}

// awaited returns the records that await a receipt.
func (e *Exchange) awaited() []commons.Entry {
	if e.opts.Receipts == nil {
		return nil
	}
	return e.opts.Receipts.Unconfirmed()
}

// collectReceipts confirms the awaited records that a successful session found at the peer. A peer can
// refuse what it is sent, so sending confirms nothing, and only causes another session.
func (e *Exchange) collectReceipts(id peer.ID, res Result, awaited []commons.Entry) {
	e.collectHubReceipts(id, res)
	stored, missing := e.sortByReceipt(res, awaited)
	if len(missing) > 0 && res.Sent > 0 {
		e.scheduleSoon(id, oldestDay(missing))
	}
	if len(stored) == 0 {
		return
	}
	if err := e.opts.Receipts.Confirm(stored); err != nil {
		e.opts.Logger.Error("cannot save receipts", "peer", id, "error", err)
	}
}

// oldestDay returns the earliest creation day of one or more records.
func oldestDay(records []commons.Entry) commons.Day {
	oldest := slices.MinFunc(records, func(a, b commons.Entry) int { return a.Created.Compare(b.Created) })
	return commons.DayOf(oldest.Created)
}

// Delivery is what one peer has confirmed to [Exchange.Deliver].
type Delivery struct {
	Peer peer.ID
	// Stored counts the records that the peer has.
	Stored int
	// Missing counts the other records in the topics that the peer wants. If the peer did not answer, it
	// counts all records.
	Missing int
}

// AllPeers makes [Exchange.Deliver] send to every connected peer.
func AllPeers(peer.ID) bool { return true }

// Deliver sends stored records to some of the connected peers, and waits until they confirm them or ctx is done. It
// returns one result for each peer, sorted by id. While sending is paused, it returns none.
func (e *Exchange) Deliver(ctx context.Context, records []commons.Entry, isRecipient func(peer.ID) bool) []Delivery {
	if len(records) == 0 || e.checkRunning() != nil || e.opts.Held() {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(e.ctx, cancel) //nolint:contextcheck // closing the exchange ends the call too
	defer stop()
	peers := slices.DeleteFunc(e.syncPeers(), func(id peer.ID) bool { return !isRecipient(id) })
	slices.Sort(peers)
	deliveries := make([]Delivery, len(peers))
	var wg sync.WaitGroup
	for i, id := range peers {
		wg.Go(func() { deliveries[i] = e.deliverTo(ctx, id, records) }) // e.outbound limits the sessions
	}
	wg.Wait()
	return deliveries
}

func (e *Exchange) deliverTo(ctx context.Context, id peer.ID, records []commons.Entry) Delivery {
	delivery := Delivery{Peer: id, Missing: len(records)}
	for range maxDeliveryRounds {
		res, err := e.syncWith(ctx, id, oldestDay(records), false)
		if err != nil {
			e.opts.Logger.Debug("sync failed", "peer", id, "error", err)
			break
		}
		stored, missing := e.sortByReceipt(res, records)
		delivery.Stored, delivery.Missing = delivery.Stored+len(stored), len(missing)
		if len(missing) == 0 {
			break
		}
		records = missing
		if res.Sent == 0 && !sleep(ctx, retryWait) {
			break
		}
	}
	return delivery
}
