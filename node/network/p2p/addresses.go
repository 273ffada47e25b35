package p2p

import (
	"cmp"
	"slices"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// neighbourKey marks, in the peerstore, a peer that multicast DNS has found.
const neighbourKey = "karasu-neighbour"

// mayDial reports whether the node dials a peer at an address. Addresses that the operator gave always pass.
func (n *Network) mayDial(id peer.ID, a ma.Multiaddr) bool {
	switch {
	case n.isChosen(id), n.isRelay(id), hasPeer(n.bootstrapPeers(), id):
		return true
	case isCircuit(a):
		return !n.Served()
	case isPrivate(a) && n.isPublicHub():
		// Hosting providers take packets to private addresses for a scan.
		_, err := n.host.Peerstore().Get(id, neighbourKey)
		return err == nil
	}
	return true
}

// isPublicHub reports that the node is a hub on the internet. A cloud machine may not know its public
// address, so a connection with a public address counts too.
func (n *Network) isPublicHub() bool {
	return n.settings.Role == Hub && (n.metInternet.Load() || slices.ContainsFunc(n.host.Addrs(), isPublicIPv4))
}

func isPublic(a ma.Multiaddr) bool  { return !isCircuit(a) && manet.IsPublicAddr(a) }
func isPrivate(a ma.Multiaddr) bool { return !isCircuit(a) && manet.IsPrivateAddr(a) }

// isPublicIPv4 also accepts a name. A global IPv6 address says nothing, as machines behind a firewall have one too.
func isPublicIPv4(a ma.Multiaddr) bool { return isPublic(a) && a[0].Code() != ma.P_IP6 }

// usableAddrs returns the addresses at which a connected peer can probably be reached again, the best first.
// It omits the private addresses of a peer that is connected only across the internet.
func (n *Network) usableAddrs(id peer.ID) []ma.Multiaddr {
	var worked []ma.Multiaddr
	nearby := false
	for _, c := range n.host.Network().ConnsToPeer(id) {
		nearby = nearby || !manet.IsPublicAddr(c.RemoteMultiaddr())
		if c.Stat().Direction == network.DirOutbound {
			worked = append(worked, c.RemoteMultiaddr())
		}
	}
	others := slices.DeleteFunc(n.host.Peerstore().Addrs(id), func(a ma.Multiaddr) bool {
		return isPrivate(a) && !nearby || slices.ContainsFunc(worked, a.Equal)
	})
	slices.SortFunc(others, func(a, b ma.Multiaddr) int { return cmp.Or(cmp.Compare(rank(a), rank(b)), a.Compare(b)) })
	return slices.Concat(worked, others)
}

// rank orders addresses by how likely they are to work from elsewhere, starting at 0.
func rank(a ma.Multiaddr) int {
	switch {
	case isPublic(a):
		return 0
	case isCircuit(a):
		return 2
	case manet.IsIPLoopback(a):
		return 3
	}
	return 1
}

// isDialable reports whether a connected peer can be reached without a relay. Only such peers enter the
// DHT's routing table, since every query makes other nodes dial them.
func (n *Network) isDialable(id peer.ID) bool {
	wasDialled := slices.ContainsFunc(n.host.Network().ConnsToPeer(id), func(c network.Conn) bool {
		return c.Stat().Direction == network.DirOutbound && !isCircuit(c.RemoteMultiaddr())
	})
	return slices.ContainsFunc(n.usableAddrs(id), func(a ma.Multiaddr) bool {
		mayBeFirewalled := isPublic(a) && !isPublicIPv4(a) && !wasDialled && !n.offersRelay(id)
		return !isCircuit(a) && !mayBeFirewalled
	})
}
