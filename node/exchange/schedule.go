package exchange

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// answerDelay is how long, after connecting, the node with the higher id
	// waits for the other to start a session. One session updates both.
	answerDelay = 2 * time.Second
	// nudgeDelay lets changes accumulate before peers are notified. nudgeGap is
	// the minimum time between two such sessions with one peer.
	nudgeDelay = 200 * time.Millisecond
	nudgeGap   = time.Second
	// maxNudged limits the peers that are notified directly of one change.
	maxNudged = 16
	// recentDays is the period that most sessions cover: today and yesterday in
	// UTC, since records are dated by day.
	recentDays = 2
	// fullEvery is the number of sync intervals after which the next session with
	// a peer compares all records again. That finds old records brought in by a
	// peer that was offline for a long time.
	fullEvery = 20
	// maxFull limits the concurrent outbound sessions that compare all records. A
	// new node thus fetches everything from two peers and only recent records
	// from the rest. It compares all records with the rest fullWait later, when
	// little is missing.
	maxFull  = 2
	fullWait = 5 * time.Second
)

// eventLoop schedules a session with every newly connected peer that supports
// the protocol.
func (e *Exchange) eventLoop(sub event.Subscription) {
	for {
		select {
		case <-e.ctx.Done():
			return
		case ev, ok := <-sub.Out():
			if !ok {
				return
			}
			switch ev := ev.(type) {
			case event.EvtPeerIdentificationCompleted:
				if slices.Contains(ev.Protocols, e.opts.Reconciler.Protocol()) {
					e.greet(ev.Peer)
				}
			case event.EvtPeerProtocolsUpdated:
				if slices.Contains(ev.Added, e.opts.Reconciler.Protocol()) {
					e.greet(ev.Peer)
				}
			case event.EvtPeerConnectednessChanged:
				if ev.Connectedness == network.NotConnected {
					e.forget(ev.Peer)
				}
			}
		}
	}
}

// greet schedules the first session with a peer.
func (e *Exchange) greet(id peer.ID) {
	if e.self < id {
		e.schedule(id, 0, time.Time{}, e.scope(id))
	} else {
		// The session is skipped if the peer has run one by then.
		e.schedule(id, answerDelay, time.Now(), e.scope(id))
	}
}

// recent returns the first day that most sessions cover.
func (e *Exchange) recent() commons.Day {
	return commons.DayOf(e.opts.Now().AddDate(0, 0, 1-recentDays))
}

// scope returns the first day that the next regular session with a peer covers.
// It is 0, meaning all days, unless a full comparison was done recently.
func (e *Exchange) scope(id peer.ID) commons.Day {
	e.mu.Lock()
	defer e.mu.Unlock()
	if full := e.state(id).full; !full.IsZero() && time.Since(full) < fullEvery*e.opts.SyncInterval {
		return e.recent()
	}
	return 0
}

// forget drops the state of a disconnected peer, unless a session is still
// running or scheduled.
func (e *Exchange) forget(id peer.ID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if st := e.peers[id]; st != nil && st.inbound == 0 && len(st.outbound) == 0 && !st.pending {
		delete(e.peers, id)
	}
}

// prune drops the state of peers that disconnected during a session.
func (e *Exchange) prune() {
	e.mu.Lock()
	ids := slices.Collect(maps.Keys(e.peers))
	e.mu.Unlock()
	for _, id := range ids {
		if e.opts.Host.Network().Connectedness(id) == network.NotConnected {
			e.forget(id)
		}
	}
}

// schedule starts a session after a delay, covering the records created since
// the given day. If one is already scheduled, the two are merged. If unless is
// not zero, the session is skipped when another has ended after that time.
func (e *Exchange) schedule(id peer.ID, delay time.Duration, unless time.Time, since commons.Day) {
	e.mu.Lock()
	defer e.mu.Unlock()
	st := e.state(id)
	st.force = st.force || unless.IsZero()
	if st.pending || e.closed {
		st.since = min(st.since, since)
		return
	}
	st.pending, st.since = true, since
	e.work.Go(func() {
		ok := sleep(e.ctx, delay) && e.awaitInbound(id)
		e.mu.Lock()
		ok = ok && (st.force || !st.last.After(unless))
		st.pending, st.force = false, false
		since := st.since
		e.mu.Unlock()
		if !ok || e.opts.Host.Network().Connectedness(id) != network.Connected {
			return
		}
		if since == 0 {
			select {
			case e.full <- struct{}{}:
				defer release(e.full)
			default:
				since = e.recent()
				e.schedule(id, jitter(fullWait), time.Time{}, 0)
			}
		}
		if err := e.syncWith(e.ctx, id, since, true); err != nil && e.ctx.Err() == nil {
			e.opts.Logger.Debug("sync failed", "peer", id, "error", err)
		}
	})
}

// awaitInbound waits for the peer's inbound session to end, since that may
// leave little to reconcile. It waits no longer than an honest session takes,
// and returns false if the exchange closes.
func (e *Exchange) awaitInbound(id peer.ID) bool {
	for begin := time.Now(); time.Since(begin) < graceFrames*e.opts.FrameTimeout; {
		e.mu.Lock()
		busy := e.state(id).inbound > 0
		e.mu.Unlock()
		if !busy {
			break
		}
		if !sleep(e.ctx, nudgeDelay) {
			return false
		}
	}
	return e.ctx.Err() == nil
}

// periodicLoop reconciles with a random peer about once per sync interval.
func (e *Exchange) periodicLoop() {
	for sleep(e.ctx, jitter(e.opts.SyncInterval)) {
		e.prune()
		peers := e.speakers()
		if len(peers) > 0 {
			id := peers[rand.IntN(len(peers))]
			e.schedule(id, 0, time.Time{}, e.scope(id))
		}
	}
}

// nudge schedules sessions with peers that have not joined a topic, so that
// either side learns of the other's records in it since the given day. It skips
// peers whose patterns exclude the topic.
func (e *Exchange) nudge(topic model.Topic, since commons.Day) {
	peers := e.speakers()
	in := e.TopicPeers(topic)
	rand.Shuffle(len(peers), func(i, j int) { peers[i], peers[j] = peers[j], peers[i] })
	nudged := 0
	for _, id := range peers {
		if nudged == maxNudged {
			return
		}
		e.mu.Lock()
		st := e.state(id)
		wanted := st.wants == nil || matchAny(st.wants, topic)
		e.mu.Unlock()
		if wanted && !slices.Contains(in, id) {
			e.scheduleSoon(id, since)
			nudged++
		}
	}
}

// speakers lists the connected peers that are known to support the sync
// protocol.
func (e *Exchange) speakers() []peer.ID {
	var out []peer.ID
	for _, id := range e.opts.Host.Network().Peers() {
		if got, err := e.opts.Host.Peerstore().SupportsProtocols(id, e.opts.Reconciler.Protocol()); err == nil && len(got) > 0 {
			out = append(out, id)
		}
	}
	return out
}

// SyncNow reconciles all records with all connected peers, a few at a time, and
// waits for the result. It skips peers that do not support the protocol, and
// joins the errors of the others.
func (e *Exchange) SyncNow(ctx context.Context) error {
	if err := e.running(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(e.ctx, cancel) //nolint:contextcheck // closing the exchange ends the call too
	defer stop()
	var (
		wg    sync.WaitGroup
		mu    sync.Mutex
		errs  []error
		slots = make(chan struct{}, maxOutbound)
	)
	for _, id := range e.opts.Host.Network().Peers() {
		if acquire(ctx, slots) != nil {
			break
		}
		wg.Go(func() {
			defer release(slots)
			if err := e.syncWith(ctx, id, 0, false); err != nil && !notSpoken(err) {
				mu.Lock()
				errs = append(errs, err)
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	if err := ctx.Err(); err != nil {
		errs = append(errs, fmt.Errorf("sync: %w", err))
	}
	return errors.Join(errs...)
}

// sleep waits for d. It returns false if the context is done first.
func sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// jitter returns a random duration between 0.5 and 1.5 times d.
func jitter(d time.Duration) time.Duration { return d/2 + rand.N(d+1) }
