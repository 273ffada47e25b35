package exchange

import (
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

const (
	// silenceLimit is how long a question waits for the first response of a peer, once the node has caught
	// up. It allows two round trips between continents.
	silenceLimit = 750 * time.Millisecond
	// silenceCheck is how often a waiting question looks for silent peers.
	silenceCheck = 50 * time.Millisecond
)

// CaughtUp reports whether the node has received everything that some peer had, at least once since it started.
func (e *Exchange) CaughtUp() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.caughtUp
}

// CatchUp fetches the records that a question needs, until ctx is done. One of the given hubs is enough if it
// stores all of this node's topics. Otherwise it reconciles with every peer that is not silent.
func (e *Exchange) CatchUp(ctx context.Context, hubs []peer.ID) {
	if e.reconcileUntil(ctx, hubs, e.StoresAll) {
		return
	}
	others := slices.DeleteFunc(e.connected(), func(id peer.ID) bool { return slices.Contains(hubs, id) })
	e.reconcileUntil(ctx, others, func(peer.ID) bool { return false })
}

// reconciled is the end of a reconciliation that a question has started.
type reconciled struct {
	peer peer.ID
	err  error
}

// reconcileUntil reconciles with peers in parallel. It returns true as soon as that has succeeded with one that
// suffices, and false when there is nobody left to wait for.
func (e *Exchange) reconcileUntil(ctx context.Context, peers []peer.ID, suffices func(peer.ID) bool) bool {
	waiting := slices.DeleteFunc(slices.Clone(peers), e.isSilent)
	ended := make(chan reconciled, len(waiting))
	for _, id := range waiting {
		e.ask(id, ended) // the transfer continues after the answer
	}
	tick := time.NewTicker(silenceCheck)
	defer tick.Stop()
	for len(waiting) > 0 {
		select {
		case r := <-ended:
			if r.err == nil && suffices(r.peer) {
				return true
			}
			waiting = slices.DeleteFunc(waiting, func(id peer.ID) bool { return id == r.peer })
		case <-tick.C:
			waiting = slices.DeleteFunc(waiting, e.isSilent)
		case <-ctx.Done():
			return false
		}
	}
	return false
}

// ask has all records reconciled with a peer in the background, and sends the result to a buffered channel.
// Questions that arrive during one reconciliation share the next.
func (e *Exchange) ask(id peer.ID, ended chan<- reconciled) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.started || e.closed {
		ended <- reconciled{id, ErrNotStarted}
		return
	}
	if st := e.state(id); st.asked.IsZero() {
		st.asked = time.Now()
	}
	_, running := e.questions[id]
	e.questions[id] = append(e.questions[id], ended)
	if !running {
		e.work.Go(func() { e.answerQuestions(id) })
	}
}

// answerQuestions reconciles with a peer until no question waits for it.
func (e *Exchange) answerQuestions(id peer.ID) {
	for waiting := e.takeQuestions(id); len(waiting) > 0; waiting = e.takeQuestions(id) {
		_, err := e.syncWith(e.ctx, id, 0, false)
		for _, ended := range waiting {
			ended <- reconciled{id, err}
		}
	}
}

func (e *Exchange) takeQuestions(id peer.ID) []chan<- reconciled {
	e.mu.Lock()
	defer e.mu.Unlock()
	waiting := e.questions[id]
	e.questions[id] = nil
	if len(waiting) == 0 {
		delete(e.questions, id)
	}
	return waiting
}

// isSilent reports that a peer has left a question unanswered, and that little is lost by not waiting for it.
func (e *Exchange) isSilent(id peer.ID) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	st := e.peers[id]
	return e.caughtUp && st != nil && !st.asked.IsZero() && time.Since(st.asked) > silenceLimit
}

// heardFrom notes that a peer has responded in a session.
func (e *Exchange) heardFrom(id peer.ID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if st := e.peers[id]; st != nil {
		st.asked = time.Time{}
	}
}
