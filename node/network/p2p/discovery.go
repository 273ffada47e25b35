package p2p

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	dht "github.com/libp2p/go-libp2p-kad-dht"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/discovery/mdns"
)

const (
	// dhtPrefix is the protocol prefix that separates Karasu's DHT from the public IPFS DHT.
	dhtPrefix protocol.ID = "/karasu"
	// memberMDNSService is the mDNS service name of an open network's hubs and members.
	memberMDNSService = "_karasu-member._udp"
)

// startDiscovery starts the configured discovery services. The caller holds
// n.mu.
func (n *Network) startDiscovery() error {
	if n.settings.DHT {
		// Act as a DHT server unless this node is known to be unreachable. A private network has no public
		// DHT servers to rely on. The DHT stores only addresses and adverts, and no summary or model.
		mode := dht.ModeAutoServer
		switch {
		case n.settings.Role == Hub:
			mode = dht.ModeServer
		case !n.listens():
			mode = dht.ModeClient
		}
		d, err := dht.New(boundedHost{n.host, n.admitToDHT},
			dht.RoutingTableFilter(func(_ any, id peer.ID) bool { return n.isDialable(id) }),
			dht.Mode(mode),
			dht.ProtocolPrefix(dhtPrefix),
			dht.DisableValues(),
			dht.ProviderDatastore(newAdverts()),
			dht.BootstrapPeersFunc(n.bootstrapPeers),
		)
		if err != nil {
			return fmt.Errorf("DHT: %w", err)
		}
		if err := d.Bootstrap(n.ctx); err != nil {
			return fmt.Errorf("DHT: %w", err)
		}
		n.dht = d
	}
	// Multicast DNS opens a port, and only helps the nodes of one network to find each other.
	if p := n.position(); n.settings.MDNS && n.listens() && !p.Alone() && !p.Withdrawn() {
		s := mdns.NewMdnsService(n.host, n.mdnsService(), newMDNSDialer(n.dialNeighbour))
		if err := s.Start(); err != nil {
			// Carry on without mDNS. Containers and cloud networks often lack multicast, and the other
			// discovery methods still work.
			n.logger.Warn("multicast DNS is unavailable, so peers on the local network are not discovered; network.mdns = false turns it off", "error", err)
			return nil
		}
		n.mdns = s
	}
	return nil
}

func (n *Network) mdnsService() string {
	switch {
	case n.settings.MDNSService != "":
		return n.settings.MDNSService
	case n.isClosed():
		return DefaultMDNSService
	}
	return memberMDNSService
}

// dialNeighbour dials a peer on the local network.
func (n *Network) dialNeighbour(info peer.AddrInfo) error {
	if err := n.host.Peerstore().Put(info.ID, neighbourKey, true); err != nil {
		return err
	}
	err := n.dial(info)
	if err != nil && len(n.host.Network().ConnsToPeer(info.ID)) == 0 {
		n.host.Peerstore().RemovePeer(info.ID) // libp2p removes the mark only after a connection
	}
	return err
}

// maxPendingFound limits the peers found by mDNS that are being dialled or are waiting to be dialled.
const maxPendingFound = 256

// mdnsDialer dials the peers that mDNS discovers, at most [parallelDials] at a time.
type mdnsDialer struct {
	dial            func(peer.AddrInfo) error
	pending, active chan struct{}
}

func newMDNSDialer(dial func(peer.AddrInfo) error) mdnsDialer {
	return mdnsDialer{dial, make(chan struct{}, maxPendingFound), make(chan struct{}, parallelDials)}
}

// HandlePeerFound dials a peer that mDNS has discovered. go-libp2p calls it in a new goroutine for every
// result. If maxPendingFound peers are already pending, the result is dropped; that peer can still
// discover and dial this node.
func (f mdnsDialer) HandlePeerFound(info peer.AddrInfo) {
	select {
	case f.pending <- struct{}{}:
	default:
		return
	}
	f.active <- struct{}{}
	_ = f.dial(info) // dial logs the error
	<-f.active
	<-f.pending
}

// dial connects to a peer unless it is already connected.
func (n *Network) dial(info peer.AddrInfo) error {
	switch {
	case info.ID == n.host.ID():
		return errSelf
	case !n.gater.allowed(info.ID):
		return ErrNotAllowed
	case n.host.Network().Connectedness(info.ID) == network.Connected:
		return nil
	}
	ctx, cancel := context.WithTimeout(n.ctx, dialTimeout)
	defer cancel()
	if err := n.host.Connect(ctx, info); err != nil {
		n.logger.Debug("dial failed", "peer", info.ID, "error", err)
		return err
	}
	return nil
}

// sleep waits for d. It returns false if the network closes first.
func (n *Network) sleep(d time.Duration) bool { return n.sleepOr(d, nil) }

// sleepOr is like sleep, but returns true early if a value arrives on the channel.
func (n *Network) sleepOr(d time.Duration, signal <-chan struct{}) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-signal:
		return true
	case <-n.ctx.Done():
		return false
	}
}

// jitter returns a random duration between 0.5 and 1.5 times d.
func jitter(d time.Duration) time.Duration {
	return d/2 + rand.N(d+1)
}
