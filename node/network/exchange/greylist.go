package exchange

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

const (
	// maxOffences is how many times a peer's data may be rejected within greylistTime before the peer is
	// greylisted. The value is high enough to tolerate an occasional bug, and low enough that a flood of
	// invalid records causes little work.
	maxOffences = 64
	// greylistTime is how long all input from a greylisted peer is ignored.
	greylistTime = 10 * time.Minute
	// maxWatched limits the peers whose offences are tracked.
	maxWatched = 4096
)

// greylist tracks the peers that sent invalid data. An honest peer is never greylisted, because it
// validates records before forwarding them. greylist is safe for concurrent use.
type greylist struct {
	mu    sync.Mutex
	peers map[peer.ID]*offender
}

type offender struct {
	offences int
	since    time.Time
	// reasons counts the offences by reason.
	reasons map[Reason]uint64
	last    string
}

// Offender is a peer that sent invalid data.
type Offender struct {
	ID peer.ID
	// Greylisted is the remaining time on the greylist, or 0 if the peer is not
	// on it.
	Greylisted time.Duration
	// Refused counts the peer's recent offences by reason.
	Refused map[Reason]uint64
	// Last describes the latest offence. It may quote text from the peer.
	Last string
}

func newGreylist() *greylist { return &greylist{peers: make(map[peer.ID]*offender)} }

// offence records that data from a peer was rejected. It reports whether this is the first recent
// rejection of that peer with this reason.
func (g *greylist) offence(id peer.ID, refusal *RefusalError, now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	o := g.peers[id]
	switch {
	case o == nil:
		if len(g.peers) >= maxWatched {
			g.evict(now)
		}
		o = &offender{since: now, reasons: make(map[Reason]uint64)}
		g.peers[id] = o
	case now.Sub(o.since) > greylistTime:
		*o = offender{since: now, reasons: make(map[Reason]uint64)}
	}
	o.offences++
	o.reasons[refusal.Reason]++
	o.last = refusal.text()
	if o.offences == maxOffences {
		o.since = now // The time on the greylist starts now.
	}
	return o.reasons[refusal.Reason] == 1
}

// timeLeft returns the peer's remaining time on the greylist.
func (o *offender) timeLeft(now time.Time) time.Duration {
	if o == nil || o.offences < maxOffences {
		return 0
	}
	return max(o.since.Add(greylistTime).Sub(now), 0)
}

// watches reports whether any offence of a peer is on record.
func (g *greylist) watches(id peer.ID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.peers[id] != nil
}

// listed reports whether a peer is greylisted.
func (g *greylist) listed(id peer.ID, now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.peers[id].timeLeft(now) > 0
}

// offenders lists the peers with recent offences, sorted by id.
func (g *greylist) offenders(now time.Time) []Offender {
	g.mu.Lock()
	defer g.mu.Unlock()
	var out []Offender
	for _, id := range slices.Sorted(maps.Keys(g.peers)) {
		if o := g.peers[id]; now.Sub(o.since) <= greylistTime {
			out = append(out, Offender{id, o.timeLeft(now), maps.Clone(o.reasons), o.last})
		}
	}
	return out
}

// pardon clears all offences and returns the number of peers that were
// greylisted.
func (g *greylist) pardon(now time.Time) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	n := 0
	for _, o := range g.peers {
		if o.timeLeft(now) > 0 {
			n++
		}
	}
	clear(g.peers)
	return n
}

// evict makes space for another peer by removing the expired entries. If none has expired, it removes the
// peer with the fewest offences. The caller holds g.mu.
func (g *greylist) evict(now time.Time) {
	var any peer.ID
	for id, o := range g.peers {
		if now.Sub(o.since) > greylistTime {
			delete(g.peers, id)
		} else if any == "" || o.offences < g.peers[any].offences {
			any = id
		}
	}
	if len(g.peers) >= maxWatched {
		delete(g.peers, any)
	}
}

// offence records that data from a peer was rejected, and logs a warning because honest peers never cause
// a rejection. Only the first rejection per peer and reason is logged, so that a malicious peer cannot
// fill the log.
func (e *Exchange) offence(id peer.ID, refusal *RefusalError, now time.Time) {
	if e.greylist.offence(id, refusal, now) {
		e.opts.Logger.Warn("rejected data from a peer; karasu peers counts further rejections", "peer", id, "reason", refusal.Reason, "error", refusal.text())
	}
}

// Offenders lists the peers that sent invalid data in the last few minutes.
func (e *Exchange) Offenders() []Offender { return e.greylist.offenders(e.opts.Now()) }

// Greylisted reports whether a peer is currently ignored because it sent too
// much invalid data.
func (e *Exchange) Greylisted(id peer.ID) bool {
	// GossipSub asks for every peer of every topic in each heartbeat, so spare the clock for honest peers.
	return e.greylist.watches(id) && e.greylist.listed(id, e.opts.Now())
}

// Pardon removes all peers from the greylist and returns how many there were.
func (e *Exchange) Pardon() int { return e.greylist.pardon(e.opts.Now()) }
