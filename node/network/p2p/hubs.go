package p2p

import (
	"slices"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	circuit "github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
)

// offersRelay reports whether a peer relays for others, which a hub of any release does.
func (n *Network) offersRelay(id peer.ID) bool {
	hop, err := n.host.Peerstore().FirstSupportedProtocol(id, circuit.ProtoIDv2Hop)
	return err == nil && hop != ""
}

// anchors returns the peers on which the node relies: its bootstrap peers, its relays and its circle's hubs.
// A peer may appear more than once.
func (n *Network) anchors() []peer.AddrInfo {
	return slices.Concat(n.bootstrapPeers(), n.settings.relays, n.circleHubs.all())
}

// Hubs lists the connected hubs on which this node relies. A discovered peer is not among them, because
// anyone in an open network can claim to be a hub.
func (n *Network) Hubs() []peer.ID {
	ids := peer.AddrInfosToIDs(n.anchors())
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id peer.ID) bool { return !n.inside(id) || !n.isHub(id) })
}

// MissingHubs lists the unconnected peers on which this node relies, unless one of its hubs is connected. Any of them
// may be a hub, since only a connection shows that.
func (n *Network) MissingHubs() []peer.ID {
	if len(n.Hubs()) > 0 {
		return nil
	}
	return n.Unreached()
}

// Unreached lists the unconnected peers on which this node relies.
func (n *Network) Unreached() []peer.ID {
	return slices.DeleteFunc(peer.AddrInfosToIDs(n.anchors()), func(id peer.ID) bool { return id == n.ID() || n.inside(id) })
}

// isHub reports whether a peer is a hub by its own configuration or by the circle's membership list.
func (n *Network) isHub(id peer.ID) bool {
	listed := n.listedHubs.Load()
	return n.offersRelay(id) || listed != nil && slices.Contains(*listed, id)
}

// RelyOn sets the function that reports whether a hub stores every topic that this node wants. While such a
// hub is connected, a leaf seeks no other peers. The function must be safe for concurrent use.
func (n *Network) RelyOn(storesAll func(hub peer.ID) bool) { n.storesAll.Store(&storesAll) }

// Served reports that further peers would bring this node nothing that its hubs do not.
func (n *Network) Served() bool {
	storesAll := n.storesAll.Load()
	return storesAll != nil && n.settings.Role == Leaf && slices.ContainsFunc(n.Hubs(), *storesAll)
}

// closeNeedlessCircuits closes the relayed connections that this node opened before it was served.
func (n *Network) closeNeedlessCircuits() {
	for _, c := range n.host.Network().Conns() {
		dialledByRelay := c.Stat().Direction == network.DirOutbound && isCircuit(c.RemoteMultiaddr())
		if dialledByRelay && !n.mayDial(c.RemotePeer(), c.RemoteMultiaddr()) {
			_ = c.Close() // an error means that it is closed already
		}
	}
}
