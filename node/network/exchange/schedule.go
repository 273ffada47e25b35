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
	// answerDelay is how long the node with the higher peer id waits after connecting before it starts a
	// session. The node with the lower id starts one immediately. One session updates both nodes, so the
	// delay usually avoids a redundant second one.
	answerDelay = 2 * time.Second
	// nudgeDelay is how long a session triggered by new records is delayed, so that it covers several
	// changes.
	nudgeDelay = 200 * time.Millisecond
	// nudgeGap is how long a queued session waits after the previous session with the same peer has ended.
	nudgeGap = time.Second
	// maxNudged limits the number of peers that one call of nudge schedules sessions with.
	maxNudged = 16
	// recentDays is how many days of records a routine session compares: today and yesterday, in UTC. The
	// period is in whole days because records are indexed by creation day.
	recentDays = 2
	// fullSyncEvery is the number of sync intervals between full comparisons with a peer. A full
	// comparison covers all records, not only recent ones. It finds old records that entered the network
	// late, for example from a node that was offline for a long time.
	fullSyncEvery = 20
	// maxFull limits the concurrent outbound sessions that compare all records. A session over the limit
	// compares only recent records, and the full comparison is retried later. A new node therefore
	// downloads the history from only two peers, and little is missing by the time it turns to the others.
	maxFull = 2
	// fullWait is the average delay before retrying a full comparison that maxFull has prevented.
	fullWait = 5 * time.Second
	// anyPeerEvery is the number of sync intervals between a served node's sessions with a random peer. They find
	// the records that its hub has refused or holds back.
	anyPeerEvery = 4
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
		// The peer has the lower id and should start the session. Schedule a fallback, which is skipped if
		// a session has finished by then.
		e.schedule(id, answerDelay, time.Now(), e.scope(id))
	}
}

// recent returns the earliest creation day of the records that a routine session compares.
func (e *Exchange) recent() commons.Day {
	return commons.DayOf(e.opts.Now().AddDate(0, 0, 1-recentDays))
}

// scope returns the first creation day that the next routine session with a peer should cover. It returns
// 0, meaning all records, if a full comparison with the peer is due. Otherwise the session covers the last
// recentDays days.
func (e *Exchange) scope(id peer.ID) commons.Day {
	e.mu.Lock()
	defer e.mu.Unlock()
	if full := e.state(id).full; !full.IsZero() && time.Since(full) < fullSyncEvery*e.opts.SyncInterval {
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

// schedule starts a session with a peer after a delay. The session compares the records created on or
// after firstDay. If a session with the peer is already scheduled, the two are merged.
//
// A non-zero skipIfSyncedAfter makes the session optional: it is skipped if another session with the peer
// ends after that time.
func (e *Exchange) schedule(id peer.ID, delay time.Duration, skipIfSyncedAfter time.Time, firstDay commons.Day) {
	e.mu.Lock()
	defer e.mu.Unlock()
	st := e.state(id)
	st.force = st.force || skipIfSyncedAfter.IsZero()
	if st.pending || e.closed {
		st.firstDay = min(st.firstDay, firstDay)
		return
	}
	st.pending, st.firstDay = true, firstDay
	e.work.Go(func() {
		ok := sleep(e.ctx, delay) && e.awaitInbound(id)
		e.mu.Lock()
		ok = ok && (st.force || !st.last.After(skipIfSyncedAfter))
		st.pending, st.force = false, false
		firstDay := st.firstDay
		e.mu.Unlock()
		if !ok || e.opts.Host.Network().Connectedness(id) != network.Connected {
			return
		}
		if firstDay == 0 {
			select {
			case e.full <- struct{}{}:
				defer release(e.full)
			default:
				firstDay = e.recent()
				e.schedule(id, jitter(fullWait), time.Time{}, 0)
			}
		}
		if _, err := e.syncWith(e.ctx, id, firstDay, true); err != nil && e.ctx.Err() == nil {
			e.opts.Logger.Debug("sync failed", "peer", id, "error", err)
		}
	})
}

// awaitInbound waits for the peer's inbound sessions to finish, because they may leave little to
// reconcile. It waits at most graceFrames times the frame timeout, which is enough for an honest peer. It
// returns false if the exchange closes.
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

// periodicLoop reconciles about once per sync interval: with a hub that stores all of this node's topics, or else with
// a random peer. Neighbours may store none of those topics, so choosing among all would delay a retraction by minutes.
func (e *Exchange) periodicLoop() {
	for round := 1; sleep(e.ctx, jitter(e.opts.SyncInterval)); round++ {
		e.prune()
		peers, hubs := e.syncPeers(), e.servingHubs()
		e.scheduleWithOne(hubs)
		if len(hubs) == 0 || round%anyPeerEvery == 0 {
			e.scheduleWithOne(slices.DeleteFunc(peers, func(id peer.ID) bool { return slices.Contains(hubs, id) }))
		}
	}
}

// servingHubs lists the connected hubs that store every topic that this node wants.
func (e *Exchange) servingHubs() []peer.ID {
	if e.opts.Hubs == nil {
		return nil
	}
	hubs := e.opts.Hubs()
	return slices.DeleteFunc(e.syncPeers(), func(id peer.ID) bool { return !slices.Contains(hubs, id) || !e.StoresAll(id) })
}

// scheduleWithOne starts a routine session with a random one of some peers, if there are any.
func (e *Exchange) scheduleWithOne(peers []peer.ID) {
	if len(peers) > 0 {
		id := peers[rand.IntN(len(peers))]
		e.schedule(id, 0, time.Time{}, e.scope(id))
	}
}

// nudge schedules sync sessions with the peers that have not joined a topic, because gossip does not reach
// them. The sessions cover the records created on or after firstDay. Peers whose patterns exclude the
// topic are skipped.
func (e *Exchange) nudge(topic model.Topic, firstDay commons.Day) {
	peers := e.syncPeers()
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
			e.scheduleSoon(id, firstDay)
			nudged++
		}
	}
}

// connected lists the connected peers, except those of other networks.
func (e *Exchange) connected() []peer.ID {
	return slices.DeleteFunc(e.opts.Host.Network().Peers(), e.opts.Outside)
}

// syncPeers lists the connected peers that are known to support the sync
// protocol.
func (e *Exchange) syncPeers() []peer.ID {
	var out []peer.ID
	for _, id := range e.connected() {
		if got, err := e.opts.Host.Peerstore().SupportsProtocols(id, e.opts.Reconciler.Protocol()); err == nil && len(got) > 0 {
			out = append(out, id)
		}
	}
	return out
}

// SyncNow reconciles all records with all connected peers, a few peers at a time, and waits until it is
// done. Peers that do not support the sync protocol are skipped. The error joins the errors of all failed
// sessions.
func (e *Exchange) SyncNow(ctx context.Context) error {
	if err := e.checkRunning(); err != nil {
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
	for _, id := range e.connected() {
		if acquire(ctx, slots) != nil {
			break
		}
		wg.Go(func() {
			defer release(slots)
			if _, err := e.syncWith(ctx, id, 0, false); err != nil && !isUnsupported(err) {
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
