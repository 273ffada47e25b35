package exchange

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
)

// A partial session fetches the few topics that a question is waiting for. While it runs, the node ends its bulk
// sessions, which would take up the link and reserve the same records. It keeps what they have received, and resumes
// them afterwards. Peers of every release can respond, since to an older one the node merely seems to want less.

const (
	// bulkBytes is how much a session must have received to count as bulk. A smaller one is left to finish.
	bulkBytes = 128 << 10
	// priorityLease is how long bulk sessions yield to a partial one that receives nothing, so that a silent peer
	// does not hold them up for its whole timeout.
	priorityLease = 5 * time.Second
)

// errYielded ends a bulk session in favour of a partial one.
var errYielded = errors.New("interrupted for the records that a question needs")

// scope says which records an outbound session compares.
type scope struct {
	// isPartial limits the session to the topics that patterns select, which may be none.
	isPartial bool
	patterns  []Pattern
}

// FetchFirst fetches the records of some patterns ahead of all others, and reports whether it got all that a peer has.
// One of the given hubs is enough if it stores them. Otherwise it asks every peer. A hub that is not connected counts
// as one that did not answer. It also updates [Exchange.Listed], which is all that it does without patterns.
func (e *Exchange) FetchFirst(ctx context.Context, hubs []peer.ID, patterns []Pattern) (isComplete bool) {
	if e.checkRunning() != nil {
		return false
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(e.ctx, cancel) //nolint:contextcheck // closing the exchange ends the call too
	defer stop()
	e.fetchingFirst.Add(1)
	defer e.fetchingFirst.Add(-1)
	e.renewPriority()

	partial := scope{isPartial: true, patterns: patterns}
	connected := e.connected()
	connectedHubs := slices.DeleteFunc(slices.Clone(hubs), func(id peer.ID) bool { return !slices.Contains(connected, id) })
	fromHub, suffices := e.fetchFromAny(ctx, connectedHubs, partial, patterns)
	if suffices {
		return true
	}
	others := slices.DeleteFunc(e.syncPeers(), func(id peer.ID) bool { return slices.Contains(hubs, id) })
	// Peers that store only some programs are no substitute for a hub that did not answer. Even one that wants this
	// program may lack its other spellings, or be waiting for the same hub.
	required := patterns
	if len(hubs) > 0 {
		required = []Pattern{{Wildcard, Wildcard, Wildcard}}
	}
	fromOther, suffices := e.fetchFromAny(ctx, others, partial, required)
	return suffices || fromHub || fromOther && len(hubs) == 0
}

// fetchFromAny runs partial sessions with peers in parallel, until one is complete with a peer that stores the required
// patterns, which suffices. It also reports whether any was complete.
func (e *Exchange) fetchFromAny(ctx context.Context, peers []peer.ID, partial scope, required []Pattern) (anyComplete, suffices bool) {
	type outcome struct{ isComplete, suffices bool }
	outcomes := make(chan outcome, len(peers))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, id := range peers {
		go func() {
			res, err := e.syncScope(ctx, id, 0, partial, false)
			isComplete := err == nil && res.Busy == 0
			stores := (&peerState{wants: res.Wants}).mayStore(required)
			outcomes <- outcome{isComplete, isComplete && stores}
		}()
	}
	for range peers {
		o := <-outcomes
		anyComplete, suffices = anyComplete || o.isComplete, suffices || o.suffices
		if suffices {
			cancel()
		}
	}
	return anyComplete, suffices
}

// renewPriority makes bulk sessions yield for another priorityLease.
func (e *Exchange) renewPriority() { e.priorityUntil.Store(new(time.Now().Add(priorityLease))) }

// hasPriorityFetch reports whether bulk sessions must yield now.
func (e *Exchange) hasPriorityFetch() bool {
	until := e.priorityUntil.Load()
	return e.fetchingFirst.Load() > 0 && until != nil && time.Now().Before(*until)
}

// resumeLater compares all records with a peer once bulk sessions no longer have to yield.
func (e *Exchange) resumeLater(id peer.ID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	e.work.Go(func() {
		for e.hasPriorityFetch() && sleep(e.ctx, nudgeDelay) {
		}
		e.scheduleSoon(id, 0)
	})
}

// Listed returns the topics that connected peers listed in their latest sessions of [Exchange.FetchFirst], with the
// largest number of records that one of them stated. The number is 0 if only peers that state none have the topic.
func (e *Exchange) Listed() map[model.Topic]int {
	e.mu.Lock()
	defer e.mu.Unlock()
	all := make(map[model.Topic]int)
	for st := range maps.Values(e.peers) {
		for topic, records := range st.listed {
			all[topic] = max(all[topic], records)
		}
	}
	return all
}
