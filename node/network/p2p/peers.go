package p2p

import (
	"cmp"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// PeerInfo is what is known about a peer.
type PeerInfo struct {
	ID        peer.ID
	Addrs     []ma.Multiaddr
	Connected bool
	// Latency is a moving average of the round-trip time; 0 means unknown.
	Latency time.Duration
	// Bootstrap reports whether the peer is in [Config.Bootstrap], either directly or through a DNS name.
	Bootstrap bool
	// LastError is the last dial error of a bootstrap peer or relay. It is empty
	// before the first attempt and while the peer is connected.
	LastError string
	// Inbound reports whether the peer dialled this node.
	Inbound bool
	// Relayed reports whether the peer is connected through relays only.
	Relayed bool
	// Score is the peer's gossip score; 0 is neutral.
	Score float64
	// ScoreReason gives the causes and the effect of a negative score. It is empty otherwise.
	ScoreReason string
	// Scored reports whether Score is known.
	Scored bool
	// Hub reports whether the peer is among [Network.Hubs].
	Hub bool
}

// Peers lists the connected peers, then the unconnected ones that the node
// tries to reach. Each group is sorted by id.
func (n *Network) Peers() []PeerInfo {
	net := n.host.Network()
	ids, hubs := slices.DeleteFunc(net.Peers(), n.Outside), n.Hubs()
	for _, t := range n.targets() {
		ids = append(ids, t.ID)
	}
	bootstrap := make(map[peer.ID][]ma.Multiaddr)
	for _, b := range n.bootstrapPeers() {
		bootstrap[b.ID] = append(bootstrap[b.ID], b.Addrs...)
		ids = append(ids, b.ID)
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	out := make([]PeerInfo, 0, len(ids))
	for _, id := range ids {
		if id == n.host.ID() || n.gater.guest(id) {
			continue
		}
		named, isBootstrap := bootstrap[id]
		p := PeerInfo{
			ID:        id,
			Addrs:     n.host.Peerstore().Addrs(id),
			Connected: net.Connectedness(id) == network.Connected && !n.Outside(id),
			Hub:       slices.Contains(hubs, id),
			Latency:   n.host.Peerstore().LatencyEWMA(id),
			Bootstrap: isBootstrap,
		}
		if len(p.Addrs) == 0 {
			p.Addrs = named
		}
		score, scored := n.scores.of(id)
		p.Score, p.ScoreReason, p.Scored = score.value, score.reason, scored
		conns := net.ConnsToPeer(id)
		p.Addrs = connectionFirst(p.Addrs, conns)
		p.Inbound = slices.ContainsFunc(conns, func(c network.Conn) bool {
			return c.Stat().Direction == network.DirInbound && !isCircuit(c.RemoteMultiaddr())
		})
		p.Relayed = len(conns) > 0 && !slices.ContainsFunc(conns, func(c network.Conn) bool { return !isCircuit(c.RemoteMultiaddr()) })
		if (isBootstrap || n.isRelay(id)) && !p.Connected {
			p.LastError = n.failures.of(id)
			if !n.gater.allowed(id) {
				p.LastError = ErrNotAllowed.Error()
			}
		}
		out = append(out, p)
	}
	slices.SortStableFunc(out, func(a, b PeerInfo) int {
		if a.Connected != b.Connected {
			if a.Connected {
				return -1
			}
			return 1
		}
		return cmp.Compare(a.ID, b.ID)
	})
	return out
}

// connectionFirst returns addrs with the address of a current connection at the front. It prefers a direct
// connection to a relayed one.
func connectionFirst(addrs []ma.Multiaddr, conns []network.Conn) []ma.Multiaddr {
	if len(conns) == 0 {
		return addrs
	}
	direct := slices.IndexFunc(conns, func(c network.Conn) bool { return !isCircuit(c.RemoteMultiaddr()) })
	first := conns[max(direct, 0)].RemoteMultiaddr()
	return append([]ma.Multiaddr{first}, slices.DeleteFunc(slices.Clone(addrs), first.Equal)...)
}
