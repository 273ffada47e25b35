package exchange

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/encoding/protodelim"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// maxInbound limits the concurrent sessions that peers initiate. Each session may hold a few MiB of
	// ids and a batch of records in memory.
	maxInbound = 16
	// maxOutbound limits the concurrent sessions that this node initiates.
	maxOutbound = 8
	// maxInboundPerPeer limits the concurrent inbound sessions of one peer, so that a stalled peer cannot
	// use up maxInbound.
	maxInboundPerPeer = 1
	// sessionBurst is how many sessions a peer may open in quick succession. A new node needs several
	// sessions in a row to catch up with a large network.
	sessionBurst = 32
	// sessionEvery is the interval at which a peer may open further sessions once it has used up its
	// burst.
	sessionEvery = time.Second
	// maxRounds limits the consecutive sessions that one call of syncWith runs.
	maxRounds = 256
	// retryWait is the delay before the first retry of a session, and doubles with each further retry. A
	// session is retried if the peer refused it, or if another session was fetching the missing records.
	retryWait = 250 * time.Millisecond
	// maxRetries limits the retries of a session. The delays before all retries add up to about 8 s.
	maxRetries = 5
	// refuseTimeout limits the time for sending a refusal frame on an inbound stream.
	refuseTimeout = 5 * time.Second
	// maxRefusing limits how many refusal frames are sent at once. Further streams are reset without one.
	maxRefusing = 16
)

// peerState is the sync state of a connected peer.
type peerState struct {
	inbound        int
	bucket         *rate.Limiter
	outbound       chan struct{} // holds a token while an outbound session runs
	pending        bool          // a session is scheduled
	force          bool          // the scheduled session cannot be skipped
	firstDay       commons.Day   // earliest creation day that the scheduled session covers
	last           time.Time     // when the last session ended, either direction
	full           time.Time     // when the last finished comparison of all records ended
	wants          []Pattern     // the peer's patterns; nil if unknown
	queuedAt       time.Time     // when the peer was queued for spreadLoop; zero if it is not queued
	queuedFirstDay commons.Day   // earliest creation day that the queued session must cover
	asked          time.Time     // since when a question has waited for a sign of the peer; zero if none has
	// listed has the peer's topics as of the last partial session with it; see [Exchange.Listed].
	listed map[model.Topic]int
}

// state returns a peer's state, creating it if necessary. The caller holds
// e.mu.
func (e *Exchange) state(id peer.ID) *peerState {
	s := e.peers[id]
	if s == nil {
		s = &peerState{
			bucket:   rate.NewLimiter(rate.Every(sessionEvery), sessionBurst),
			outbound: make(chan struct{}, 1),
		}
		e.peers[id] = s
	}
	return s
}

// handleStream serves an inbound session. libp2p calls it in a new goroutine.
func (e *Exchange) handleStream(s network.Stream) {
	id := s.Conn().RemotePeer()
	e.mu.Lock()
	if e.closed {
		e.mu.Unlock()
		_ = s.Reset()
		return
	}
	e.work.Add(1)
	defer e.work.Done()
	st := e.state(id)
	reason := Reason("")
	switch {
	case e.greylist.listed(id, e.opts.Now()):
		reason = Greylisted
	case e.inbound >= maxInbound || st.inbound >= maxInboundPerPeer:
		reason = Busy
	case !st.bucket.Allow():
		reason = TooOften
	default:
		e.inbound++
		st.inbound++
	}
	e.mu.Unlock()
	if reason != "" {
		e.counters.refused(reason)
		select {
		case e.refusing <- struct{}{}:
			e.refuseStream(s, reason)
			release(e.refusing)
		default:
			_ = s.Reset()
		}
		return
	}
	defer func() {
		e.mu.Lock()
		e.inbound--
		st.inbound--
		e.mu.Unlock()
	}()
	e.awaitFetches(0)
	_, err := e.run(e.ctx, s, 0, scope{}, e.opts.Reconciler.Respond)
	if err != nil {
		e.opts.Logger.Debug("sync request served", "peer", id, "error", err)
	}
}

// refuseStream sends a refusal frame and closes the stream.
func (e *Exchange) refuseStream(s network.Stream, reason Reason) {
	defer s.Reset() //nolint:errcheck // the stream is abandoned either way
	if s.SetDeadline(time.Now().Add(refuseTimeout)) != nil {
		return
	}
	frame := &karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_Refusal{Refusal: &karasuv1.SyncRefusal{Reason: string(reason)}}}
	if _, err := protodelim.MarshalTo(&tapped{Stream: s, e: e}, frame); err != nil || s.CloseWrite() != nil {
		return
	}
	// Wait until the peer closes its side; otherwise the reset could arrive
	// before the refusal.
	var scrap [1 << 10]byte
	for range maxControlFrame / len(scrap) {
		if _, err := s.Read(scrap[:]); err != nil {
			return
		}
	}
}

// run runs one session over an open stream. runSide is the reconciler's Initiate or Respond method. Only
// the initiator uses the scope and firstDay, the earliest creation day of the records to compare.
func (e *Exchange) run(ctx context.Context, s network.Stream, firstDay commons.Day, of scope, runSide func(context.Context, Stream, Replica) (Result, error)) (Result, error) {
	id := s.Conn().RemotePeer()
	stop := context.AfterFunc(ctx, func() { _ = s.Reset() })
	defer stop()
	r := &replica{
		e: e, peer: id, fetcher: fetcher{peer: id}, learned: make(map[model.Topic]struct{}),
		firstDay: firstDay, scope: of, oldest: e.recent(), Disclosure: e.Disclosure(),
	}
	defer func() { e.fetches.release(&r.fetcher, time.Now()) }()
	awaited, reconsidered := e.awaited(), e.reconsidered.Load()
	res, err := runSide(ctx, &tapped{Stream: s, e: e, isPartial: of.isPartial}, r)
	if res.Partial = res.Partial || of.isPartial; res.Partial {
		res.Full, res.Comparison = false, nil // the topics that were left out may differ
	}
	if err != nil {
		_ = s.Reset()
	} else {
		e.collectReceipts(id, res, awaited)
		_ = s.Close() // The session is complete. QUIC reports an error if the peer has closed the stream first.
	}
	// A newcomer to a circle gets the list of members together with their records, which it has therefore refused.
	if !e.CaughtUp() {
		e.opts.ApplyControl(ctx)
	}
	if e.reconsidered.Load() != reconsidered {
		res.Busy++
	}
	e.joinLearned(slices.Collect(maps.Keys(r.learned)))
	switch {
	case errors.Is(err, errYielded):
		e.resumeLater(id)
	case of.isPartial && err == nil:
		e.noteListing(id, res)
	case of.isPartial && ctx.Err() != nil: // another peer was faster
	case res.Partial && err == nil: // it shows neither what the peer wants nor that the two are up to date
	default:
		e.account(id, res, err)
	}
	if res.Stored > 0 {
		e.spread(id, r.learned, r.oldest)
	}
	return res, err
}

// noteListing records the outcome of a partial session that this node initiated.
func (e *Exchange) noteListing(id peer.ID, res Result) {
	e.mu.Lock()
	defer e.mu.Unlock()
	st := e.state(id)
	st.wants, st.listed = res.Wants, res.listed
}

// account records the outcome of a session.
func (e *Exchange) account(id peer.ID, res Result, err error) {
	switch {
	case errors.Is(err, ErrProtocol):
		e.counters.refused(Protocol)
		e.offence(id, reject(Protocol, err), e.opts.Now())
	case errors.Is(err, ErrTooSlow):
		e.counters.refused(TooSlow)
	}
	e.counters.add(func(s *Stats) {
		if err == nil {
			s.Syncs++
			s.LastSync = time.Now()
		} else {
			s.SyncsFailed++
		}
	})
	wanted := e.interests()
	e.mu.Lock()
	defer e.mu.Unlock()
	st := e.state(id)
	st.last = time.Now()
	if err != nil {
		return
	}
	st.wants, st.asked = res.Wants, time.Time{}
	if res.Full && !res.More {
		st.full = st.last
		e.caughtUp = e.caughtUp || res.Busy == 0 && e.isBestSource(st, wanted)
	}
}

// isBestSource reports that a peer stores all that this node wants, or that no other peer might. A neighbour that keeps
// only a few programs must not end a newcomer's first exchange while its hub is still sending. The caller holds e.mu.
func (e *Exchange) isBestSource(st *peerState, wanted []Pattern) bool {
	mayStoreAll := func(other *peerState) bool { return other.mayStore(wanted) }
	return mayStoreAll(st) || !slices.ContainsFunc(slices.Collect(maps.Values(e.peers)), mayStoreAll)
}

// syncWith reconciles with one peer, covering the records created on or after firstDay. It runs as many
// sessions as the per-session limits require, and returns the result of the last.
//
// If the peer refuses a session, syncWith waits and retries. It does the same if it skipped records that
// another session was fetching. If queueRetry is true, it hands that second kind of retry to spreadLoop
// and returns without waiting.
func (e *Exchange) syncWith(ctx context.Context, id peer.ID, firstDay commons.Day, queueRetry bool) (Result, error) {
	res, err := e.syncScope(ctx, id, firstDay, scope{}, queueRetry)
	if err != nil {
		return res, err
	}
	// The patterns that did not fit into that session follow in partial ones.
	wanted := e.interests()
	for patterns := range slices.Chunk(wanted[min(len(wanted), maxSessionPatterns):], maxSessionPatterns) {
		if _, err := e.syncScope(ctx, id, 0, scope{isPartial: true, patterns: patterns}, false); err != nil {
			return res, err
		}
	}
	return res, nil
}

// syncScope is syncWith for the patterns of one session, in any scope.
func (e *Exchange) syncScope(ctx context.Context, id peer.ID, firstDay commons.Day, of scope, queueRetry bool) (res Result, err error) {
	e.mu.Lock()
	st := e.state(id)
	e.mu.Unlock()
	if err := acquire(ctx, st.outbound); err != nil {
		return res, err
	}
	defer release(st.outbound)
	retries := 0
	for range maxRounds {
		res, err = e.session(ctx, id, firstDay, of)
		switch {
		case err == nil && res.More && res.Stored+res.Sent > 0:
			continue
		case err == nil && res.Busy > 0 && queueRetry:
			e.scheduleSoon(id, firstDay)
			return res, nil
		case err == nil && res.Busy == 0, err != nil && !errors.Is(err, ErrRefused), retries == maxRetries:
			return res, err
		}
		if !sleep(ctx, jitter(retryWait<<retries)) {
			return res, ctx.Err()
		}
		retries++
	}
	return res, nil
}

// session initiates one session with a connected peer.
func (e *Exchange) session(ctx context.Context, id peer.ID, firstDay commons.Day, of scope) (Result, error) {
	if err := acquire(ctx, e.outbound); err != nil {
		return Result{}, err
	}
	defer release(e.outbound)
	open, cancel := context.WithTimeout(network.WithNoDial(ctx, "sync"), e.opts.FrameTimeout)
	defer cancel()
	s, err := e.opts.Host.NewStream(open, id, e.opts.Reconciler.Protocol())
	if err != nil {
		return Result{}, fmt.Errorf("sync with %s: %w", id, err)
	}
	res, err := e.run(ctx, s, firstDay, of, e.opts.Reconciler.Initiate)
	if err != nil {
		return res, fmt.Errorf("sync with %s: %w", id, err)
	}
	if res.Stored+res.Sent+res.Refused > 0 {
		e.opts.Logger.Debug("synced", "peer", id, "stored", res.Stored, "refused", res.Refused, "sent", res.Sent, "more", res.More)
	}
	return res, nil
}

// isUnsupported reports whether an error means that the peer does not support the
// protocol.
func isUnsupported(err error) bool {
	var unsupported multistream.ErrNotSupported[protocol.ID]
	return errors.As(err, &unsupported)
}

// tapped wraps a sync stream. It counts the bytes and round trips, and passes everything written to
// [Options.Tap]. It also makes a bulk session yield to a partial one.
type tapped struct {
	network.Stream
	e *Exchange
	// wrote is set by a write and cleared by the next read. A write followed by a read counts as one round
	// trip.
	wrote atomic.Bool
	// isPartial reports that this node initiated the session as a partial one.
	isPartial bool
	// received counts the bytes read.
	received atomic.Int64
}

func (t *tapped) Read(b []byte) (int, error) {
	if isBulk := !t.isPartial && t.received.Load() > bulkBytes; isBulk && t.e.hasPriorityFetch() {
		return 0, errYielded
	}
	n, err := t.Stream.Read(b)
	t.received.Add(int64(n))
	if t.isPartial && n > 0 {
		t.e.renewPriority()
	}
	round := n > 0 && t.wrote.Swap(false)
	if round {
		t.e.heardFrom(t.Conn().RemotePeer())
	}
	t.e.counters.add(func(s *Stats) {
		s.SyncBytesIn += uint64(n)
		if round {
			s.SyncRounds++
		}
	})
	return n, err
}

func (t *tapped) Write(b []byte) (int, error) {
	t.wrote.Store(true)
	t.e.opts.Tap(string(t.e.opts.Reconciler.Protocol()), b)
	n, err := t.Stream.Write(b)
	t.e.counters.add(func(s *Stats) { s.SyncBytesOut += uint64(n) })
	return n, err
}

func acquire(ctx context.Context, slots chan struct{}) error {
	select {
	case slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func release(slots chan struct{}) { <-slots }
