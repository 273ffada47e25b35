package exchange

import (
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// spreadWait is how long spreadLoop waits for a slow peer before it moves on to the next peer.
const spreadWait = 3 * time.Second

// spread passes on records that gossip does not carry: large batches, and records received by
// reconciliation. It queues a sync session with every peer that wants one of the topics, except the peer
// that the records came from. The sessions cover the records created on or after firstDay. A session with
// a peer that is already up to date costs one small message each way.
func (e *Exchange) spread(from peer.ID, topics map[model.Topic]struct{}, firstDay commons.Day) {
	if len(topics) == 0 {
		return
	}
	for _, id := range e.syncPeers() {
		e.mu.Lock()
		wanted := id != from && e.state(id).wantsAny(topics)
		e.mu.Unlock()
		if wanted {
			e.scheduleSoon(id, firstDay)
		}
	}
}

// scheduleSoon queues a session with a peer for spreadLoop to run. The session covers the records created
// on or after firstDay.
func (e *Exchange) scheduleSoon(id peer.ID, firstDay commons.Day) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if st := e.state(id); st.queuedAt.IsZero() {
		st.queuedAt, st.queuedFirstDay = time.Now(), firstDay
	} else {
		st.queuedFirstDay = min(st.queuedFirstDay, firstDay)
	}
	select {
	case e.sessionQueued <- struct{}{}:
	default:
	}
}

func (st *peerState) wantsAny(topics map[model.Topic]struct{}) bool {
	for t := range topics {
		if st.wants == nil || matchAny(st.wants, t) {
			return true
		}
	}
	return false
}

// spreadLoop runs the queued sync sessions one after another. If they ran in parallel, several peers would
// offer this node the same missing records.
func (e *Exchange) spreadLoop() {
	var again <-chan time.Time
	for {
		select {
		case <-e.ctx.Done():
			return
		case <-e.sessionQueued:
		case <-again:
		}
		id, firstDay, anyQueued := e.dequeuePeer()
		for ; id != "" && e.ctx.Err() == nil; id, firstDay, anyQueued = e.dequeuePeer() {
			e.spreadTo(id, firstDay)
		}
		if again = nil; anyQueued {
			again = time.After(jitter(nudgeDelay))
		}
	}
}

// dequeuePeer removes and returns the ready peer that has waited longest for a session, or an empty id if
// none is ready. A peer is not ready if it was only just queued, is in a session, or has just finished
// one. anyQueued reports whether the queue held any peer, ready or not.
func (e *Exchange) dequeuePeer() (id peer.ID, firstDay commons.Day, anyQueued bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	var next *peerState
	for candidate, st := range e.peers {
		if st.queuedAt.IsZero() {
			continue
		}
		anyQueued = true
		idle := st.inbound == 0 && len(st.outbound) == 0
		due := time.Since(st.last) >= nudgeGap && time.Since(st.queuedAt) >= nudgeDelay
		if idle && due && (next == nil || st.queuedAt.Before(next.queuedAt)) {
			id, next = candidate, st
		}
	}
	if next != nil {
		firstDay, next.queuedAt = next.queuedFirstDay, time.Time{}
	}
	return id, firstDay, anyQueued
}

// spreadTo starts reconciling with a peer and waits for at most spreadWait. A slower session continues in
// the background.
func (e *Exchange) spreadTo(id peer.ID, firstDay commons.Day) {
	e.awaitFetches(spreadWait)
	done := make(chan struct{})
	e.work.Go(func() {
		defer close(done)
		if _, err := e.syncWith(e.ctx, id, firstDay, true); err != nil && e.ctx.Err() == nil {
			e.opts.Logger.Debug("sync failed", "peer", id, "error", err)
		}
	})
	select {
	case <-done:
	case <-time.After(spreadWait):
	}
}

// awaitFetches delays a new session while other sessions are fetching many records, because the new
// session's peer would offer the same records again. If those records are still in transit, it waits at
// most maxTransitWait. If they are being validated locally, it waits at most half the frame timeout.
func (e *Exchange) awaitFetches(maxTransitWait time.Duration) {
	for begin := time.Now(); time.Since(begin) < e.opts.FrameTimeout/2; {
		claimed, validating := e.fetches.pending()
		transitTooSlow := !validating && time.Since(begin) >= maxTransitWait
		if claimed <= maxGossipBatch || transitTooSlow {
			return
		}
		if !sleep(e.ctx, jitter(nudgeDelay)) {
			return
		}
	}
}
