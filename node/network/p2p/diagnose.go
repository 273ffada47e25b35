package p2p

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// Diagnosis describes the current state of the network.
type Diagnosis struct {
	Role Role
	// Listening holds the addresses that the node listens on.
	Listening []ma.Multiaddr
	// Announced holds the addresses that the node advertises to peers.
	Announced []ma.Multiaddr
	// Reachability is the AutoNAT result: whether peers were able to dial this node. AutoNAT tests public
	// addresses only.
	Reachability network.Reachability
	Peers        []PeerInfo
	// TopicPeers counts the connected peers in each joined topic.
	TopicPeers map[string]int
	Relays     []RelayState
	// DHT reports whether the DHT is enabled.
	DHT bool
	// DHTPeers is the number of peers in the DHT's routing table.
	DHTPeers int
	// TurnedAway are the non-members whose connections were rejected.
	TurnedAway []TurnedAway
	// Clocks are the clock offsets of some connected peers.
	Clocks []Clock
	// Names holds the lookup state of each DNS name in [Config.Bootstrap].
	Names    []NameState
	Position Position
}

// RelayState is the state of a configured relay.
type RelayState struct {
	ID peer.ID
	// Connected reports whether this node is connected to the relay.
	Connected bool
	// Reserved reports whether this node holds a reservation on the relay, which lets peers reach it
	// through the relay.
	Reserved bool
	// LastError explains why the node has no reservation. It is empty if Reserved is true.
	LastError string
}

// Diagnose collects a [Diagnosis]. Querying the peers' clocks takes a few
// seconds at most.
func (n *Network) Diagnose(ctx context.Context) Diagnosis {
	d := Diagnosis{
		Role: n.settings.Role, Announced: n.Addrs(), Peers: n.Peers(),
		Reachability: network.Reachability(n.reachability.Load()),
		TopicPeers:   make(map[string]int),
		Clocks:       n.clocks(ctx),
		TurnedAway:   n.TurnedAway(),
		Names:        n.names.all(),
		Position:     n.Position(),
	}
	for _, a := range n.host.Network().ListenAddresses() {
		if !isCircuit(a) {
			d.Listening = append(d.Listening, a)
		}
	}
	for _, t := range n.gossip.GetTopics() {
		d.TopicPeers[t] = len(n.gossip.ListPeers(t))
	}
	for _, r := range n.relays() {
		s := RelayState{
			ID:        r.ID,
			Connected: n.host.Network().Connectedness(r.ID) == network.Connected,
			Reserved:  n.reserved.holds(r.ID, time.Now()),
		}
		if !s.Reserved {
			s.LastError = cmp.Or(n.failures.of(r.ID), n.relayFailures.of(r.ID))
		}
		d.Relays = append(d.Relays, s)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.dht != nil {
		d.DHT, d.DHTPeers = true, n.dht.RoutingTable().Size()
	}
	return d
}

// watchReachability keeps n.reachability up to date with the results of AutoNAT.
func (n *Network) watchReachability(sub event.Subscription) {
	for {
		select {
		case <-n.ctx.Done():
			return
		case ev, ok := <-sub.Out():
			if !ok {
				return
			}
			if e, ok := ev.(event.EvtLocalReachabilityChanged); ok {
				n.reachability.Store(int32(e.Reachability))
				n.logger.Info("reachability", "is", e.Reachability.String())
			}
		}
	}
}

// WaitForNamed waits until every bootstrap peer and configured relay has either connected or failed, or
// until the timeout expires. A relay counts as connected only once it has granted a reservation.
func (n *Network) WaitForNamed(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		waiting := slices.ContainsFunc(n.names.all(), func(s NameState) bool { return s.lookedUp.IsZero() })
		for _, named := range [][]peer.AddrInfo{n.bootstrapPeers(), n.settings.relays} {
			for _, p := range named {
				// Wait for the identify protocol to finish, not just for the connection. A peer that
				// rejects this node is briefly connected, but never reports its protocols.
				protocols, err := n.host.Peerstore().GetProtocols(p.ID)
				relay := slices.ContainsFunc(n.relays(), func(r peer.AddrInfo) bool { return r.ID == p.ID })
				done := err == nil && len(protocols) > 0 && (!relay || n.reserved.holds(p.ID, time.Now()))
				waiting = waiting || !done && n.failures.of(p.ID) == "" && n.relayFailures.of(p.ID) == ""
			}
		}
		if !waiting {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}
