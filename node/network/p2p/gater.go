package p2p

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/control"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// maxTurnedAway limits how many denied peers are remembered.
const maxTurnedAway = 256

// gater is a connection gater that denies the peers excluded by the allowlist or the circle. An outbound
// connection is checked before dialling. An inbound connection is checked as soon as the handshake has
// authenticated the peer. Without an allowlist or a circle, all peers are accepted. gater is safe for
// concurrent use.
type gater struct {
	allow   atomic.Pointer[map[peer.ID]struct{}]
	permit  atomic.Pointer[func(peer.ID) bool]
	guests  atomic.Pointer[func(peer.ID) bool]
	refused atomic.Uint64
	// isProbe, if set, recognises the denied connections that are not worth reporting. It is set before
	// the host listens.
	isProbe func(from ma.Multiaddr) bool
	// mayDial, if set, selects the addresses that are dialled. It is set before the host dials.
	mayDial func(peer.ID, ma.Multiaddr) bool
	// handshakes has an entry for each peer that [Network.dialNamed] is currently dialling. The value is
	// true once the security handshake has completed.
	handshakes sync.Map

	mu         sync.Mutex
	turnedAway map[peer.ID]*TurnedAway
}

var _ connmgr.ConnectionGater = (*gater)(nil)

// TurnedAway is a peer whose inbound connection was denied.
type TurnedAway struct {
	ID    peer.ID
	Times uint64
	Last  time.Time
}

func newGater(allow []peer.ID) *gater {
	g := &gater{turnedAway: make(map[peer.ID]*TurnedAway)}
	g.set(allow)
	return g
}

// set replaces the allowlist.
func (g *gater) set(allow []peer.ID) {
	m := make(map[peer.ID]struct{}, len(allow))
	for _, id := range allow {
		m[id] = struct{}{}
	}
	g.allow.Store(&m)
}

// allowed reports whether the node may communicate with a peer.
func (g *gater) allowed(id peer.ID) bool {
	if m := *g.allow.Load(); len(m) > 0 {
		if _, ok := m[id]; !ok {
			return false
		}
	}
	permit := g.permit.Load()
	return permit == nil || (*permit)(id)
}

// guest reports whether a peer is a non-member with an invitation to join the circle; see
// [Network.ServeGuests].
func (g *gater) guest(id peer.ID) bool {
	guests := g.guests.Load()
	return guests != nil && (*guests)(id)
}

func (g *gater) check(id peer.ID) bool {
	if g.allowed(id) {
		return true
	}
	g.refused.Add(1)
	return false
}

// note remembers a denied peer. At the limit, it evicts the peer whose last
// attempt is oldest.
func (g *gater) note(id peer.ID, now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	t := g.turnedAway[id]
	if t == nil {
		if len(g.turnedAway) >= maxTurnedAway {
			oldest := id
			for other, x := range g.turnedAway {
				if oldest == id || x.Last.Before(g.turnedAway[oldest].Last) {
					oldest = other
				}
			}
			delete(g.turnedAway, oldest)
		}
		t = &TurnedAway{ID: id}
		g.turnedAway[id] = t
	}
	t.Times++
	t.Last = now
}

// deniedPeers lists the peers whose inbound connections were denied and that are still not allowed, sorted
// by id.
func (g *gater) deniedPeers() []TurnedAway {
	g.mu.Lock()
	out := make([]TurnedAway, 0, len(g.turnedAway))
	for _, t := range g.turnedAway {
		out = append(out, *t)
	}
	g.mu.Unlock()
	out = slices.DeleteFunc(out, func(t TurnedAway) bool { return g.allowed(t.ID) })
	slices.SortFunc(out, func(a, b TurnedAway) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// InterceptPeerDial denies dials to peers that are not allowed.
func (g *gater) InterceptPeerDial(id peer.ID) bool { return g.check(id) }

// InterceptAddrDial denies the addresses that are not worth dialling.
func (g *gater) InterceptAddrDial(id peer.ID, a ma.Multiaddr) bool {
	return g.mayDial == nil || g.mayDial(id, a)
}

// InterceptAccept accepts every address, since the peer id is not known yet.
func (g *gater) InterceptAccept(network.ConnMultiaddrs) bool { return true }

// InterceptSecured denies an authenticated peer unless it is allowed or has an invitation to join the
// circle.
func (g *gater) InterceptSecured(d network.Direction, id peer.ID, addrs network.ConnMultiaddrs) bool {
	if d == network.DirOutbound {
		g.handshakes.CompareAndSwap(id, false, true)
	}
	if g.guest(id) || g.check(id) {
		return true
	}
	probe := g.isProbe != nil && g.isProbe(addrs.RemoteMultiaddr())
	if d == network.DirInbound && !probe {
		g.note(id, time.Now())
	}
	return false
}

// InterceptUpgraded accepts every connection that InterceptSecured has
// accepted.
func (g *gater) InterceptUpgraded(network.Conn) (bool, control.DisconnectReason) { return true, 0 }
