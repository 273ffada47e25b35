package exchange

import (
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// spreadWait is how long a slow peer can delay the others in spreadLoop.
const spreadWait = 3 * time.Second

// spread forwards the records that gossip does not carry: large batches, and
// records received by reconciliation. It queues a session, covering the days
// since oldest, with every other peer that wants one of the topics. A peer that
// is up to date costs one small message.
func (e *Exchange) spread(from peer.ID, topics map[model.Topic]struct{}, oldest commons.Day) {
	if len(topics) == 0 {
		return
	}
	for _, id := range e.speakers() {
		e.mu.Lock()
		wanted := id != from && e.state(id).wantsAny(topics)
		e.mu.Unlock()
		if wanted {
			e.scheduleSoon(id, oldest)
		}
	}
}

// scheduleSoon queues a session with a peer for the records created since a
// day.
func (e *Exchange) scheduleSoon(id peer.ID, since commons.Day) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if st := e.state(id); st.behind.IsZero() {
		st.behind, st.lacks = time.Now(), since
	} else {
		st.lacks = min(st.lacks, since)
	}
	select {
	case e.news <- struct{}{}:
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

// spreadLoop runs the queued sessions one after another. In parallel, each
// would be offered the records that another is already fetching.
func (e *Exchange) spreadLoop() {
	var again <-chan time.Time
	for {
		select {
		case <-e.ctx.Done():
			return
		case <-e.news:
		case <-again:
		}
		id, since, queued := e.nextBehind()
		for ; id != "" && e.ctx.Err() == nil; id, since, queued = e.nextBehind() {
			e.spreadTo(id, since)
		}
		if again = nil; queued {
			again = time.After(jitter(nudgeDelay))
		}
	}
}

// nextBehind dequeues the peer that has waited longest among those without a running or
// very recent session. The id is empty if there is none; queued reports whether any wait.
func (e *Exchange) nextBehind() (id peer.ID, since commons.Day, queued bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	var next *peerState
	for candidate, st := range e.peers {
		if st.behind.IsZero() {
			continue
		}
		queued = true
		ready := st.inbound == 0 && len(st.outbound) == 0 && time.Since(st.last) >= nudgeGap && time.Since(st.behind) >= nudgeDelay
		if ready && (next == nil || st.behind.Before(next.behind)) {
			id, next = candidate, st
		}
	}
	if next != nil {
		since, next.behind = next.lacks, time.Time{}
	}
	return id, since, queued
}

// spreadTo reconciles with a peer, and returns when that is done or after spreadWait.
func (e *Exchange) spreadTo(id peer.ID, since commons.Day) {
	e.awaitFetches(spreadWait)
	done := make(chan struct{})
	e.work.Go(func() {
		defer close(done)
		if err := e.syncWith(e.ctx, id, since, true); err != nil && e.ctx.Err() == nil {
			e.opts.Logger.Debug("sync failed", "peer", id, "error", err)
		}
	})
	select {
	case <-done:
	case <-time.After(spreadWait):
	}
}

// awaitFetches delays a session while others are fetching in bulk, since it
// would be offered the same records. It waits up to patience for peers to
// deliver, and up to half the frame timeout for local validation.
func (e *Exchange) awaitFetches(patience time.Duration) {
	for begin := time.Now(); time.Since(begin) < e.opts.FrameTimeout/2; {
		claimed, validating := e.fetches.pending()
		if claimed <= maxGossipBatch || !validating && time.Since(begin) >= patience || !sleep(e.ctx, jitter(nudgeDelay)) {
			return
		}
	}
}
