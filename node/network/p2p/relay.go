package p2p

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	ma "github.com/multiformats/go-multiaddr"
)

const (
	// relayTag is the connection manager tag that protects connections to relays from being trimmed.
	relayTag = "karasu-relay"
	// relayCheck is how often relayLoop checks the relays. It is short so that a reservation is requested
	// soon after a relay connects.
	relayCheck = time.Second
	// reserveTimeout limits one reservation request.
	reserveTimeout = 10 * time.Second
	// renewBefore is how long before expiry a relay reservation is renewed. A reservation lasts one hour.
	renewBefore = 10 * time.Minute
	// maxRelayAddresses limits the circuit addresses that this node advertises per relay.
	maxRelayAddresses = 4
	// maxCircuitsPerPeer limits the relayed connections of one peer to twice the
	// maximum mesh size.
	maxCircuitsPerPeer = 2 * meshDegreeHigh
	// circuitBuffer is the size in bytes of the relay's copy buffer for each direction of a relayed
	// connection.
	circuitBuffer = 4 << 10
)

// everyCircuit is the listen address that accepts connections through any relay.
var everyCircuit = ma.StringCast("/p2p-circuit")

// relayService returns the options of a hub's relay service. With an allowlist or a circle, the hub relays
// only for members.
//
// Relayed connections have no data or time limit, because GossipSub ignores connections that have one. The
// quotas on records bound the traffic instead.
func relayService(l Limits, g *gater) []relay.Option {
	r := relay.DefaultResources()
	r.Limit = nil
	r.MaxReservations = l.reservations()
	r.MaxCircuits = maxCircuitsPerPeer
	r.BufferSize = circuitBuffer
	// In effect, disable the relay's reservation limits per IP address and per ASN.
	// [Limits.ConnectionsPerAddress] already bounds the reservations from one address. An address that is
	// exempt from it, such as a reverse proxy, must be able to hold many.
	r.MaxReservationsPerIP = r.MaxReservations
	r.MaxReservationsPerASN = r.MaxReservations
	return []relay.Option{relay.WithResources(r), relay.WithACL(relayACL{g})}
}

// relayACL restricts a relay to the peers that the gater allows.
type relayACL struct{ g *gater }

func (m relayACL) AllowReserve(p peer.ID, _ ma.Multiaddr) bool { return m.g.allowed(p) }
func (m relayACL) AllowConnect(src peer.ID, _ ma.Multiaddr, dest peer.ID) bool {
	return m.g.allowed(src) && m.g.allowed(dest)
}

// reservations holds this node's relay reservations. It is safe for concurrent use.
//
// The node manages reservations itself because libp2p's AutoRelay is meant for the public internet.
// AutoRelay does not advertise a relay that has only private addresses, as is common in a company network.
type reservations struct {
	mu    sync.Mutex
	until map[peer.ID]time.Time
	addrs map[peer.ID][]ma.Multiaddr
}

func (r *reservations) set(id peer.ID, until time.Time, addrs []ma.Multiaddr) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.until == nil {
		r.until, r.addrs = make(map[peer.ID]time.Time), make(map[peer.ID][]ma.Multiaddr)
	}
	r.until[id], r.addrs[id] = until, addrs
}

func (r *reservations) drop(id peer.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.until, id)
	delete(r.addrs, id)
}

func (r *reservations) keepOnly(ids []peer.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id := range r.until {
		if !slices.Contains(ids, id) {
			delete(r.until, id)
			delete(r.addrs, id)
		}
	}
}

// holds reports whether a reservation is still valid at the given time.
func (r *reservations) holds(id peer.ID, at time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.until[id].After(at)
}

// circuits returns the addresses at which peers can reach this node through its relays.
func (r *reservations) circuits() []ma.Multiaddr {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []ma.Multiaddr
	for _, id := range slices.Sorted(maps.Keys(r.addrs)) {
		out = append(out, r.addrs[id]...)
	}
	return out
}

// relays returns the relays that this node should use. If none is configured, a leaf uses those of its
// bootstrap peers that offer the relay service.
func (n *Network) relays() []peer.AddrInfo {
	if n.settings.Role == Hub || len(n.settings.relays) > 0 {
		return n.settings.relays
	}
	return slices.DeleteFunc(n.bootstrapPeers(), func(b peer.AddrInfo) bool {
		return !n.offersRelay(b.ID) && !n.reserved.holds(b.ID, time.Time{})
	})
}

// relayLoop obtains and renews a reservation on every connected relay. Connecting to the relays is left to
// redialLoop.
func (n *Network) relayLoop() {
	for _, r := range n.settings.relays {
		n.host.ConnManager().Protect(r.ID, relayTag)
	}
	again := make(map[peer.ID]time.Time) // earliest time of the next request to each relay
	for n.sleep(min(relayCheck, n.settings.RedialInterval)) {
		relays := n.relays()
		n.reserved.keepOnly(peer.AddrInfosToIDs(relays)) // forget hubs that DNS no longer lists
		for _, r := range relays {
			switch now := time.Now(); {
			case n.host.Network().Connectedness(r.ID) != network.Connected:
				n.reserved.drop(r.ID) // a relay drops the reservation on disconnect
				n.relayFailures.clear(r.ID)
			case n.reserved.holds(r.ID, now.Add(renewBefore)) || now.Before(again[r.ID]):
			default:
				n.reserve(r)
				again[r.ID] = now.Add(jitter(n.settings.RedialInterval))
			}
		}
	}
}

func (n *Network) reserve(r peer.AddrInfo) {
	ctx, cancel := context.WithTimeout(n.ctx, reserveTimeout)
	defer cancel()
	// A relay grants nothing over a relayed connection, which a restarted hub may have opened through another.
	place, err := client.Reserve(network.WithForceDirectDial(ctx, "relay reservation"), n.host, r)
	if err != nil {
		if n.ctx.Err() == nil && n.relayFailures.set(r.ID, "relay reservation failed: "+dialReason(err)) {
			n.logger.Warn("relay reservation failed; retrying", "peer", r.ID, "error", err)
		}
		return
	}
	n.relayFailures.clear(r.ID)
	n.host.ConnManager().Protect(r.ID, relayTag)
	n.reserved.set(r.ID, place.Expiration, circuitsThrough(r))
	n.logger.Info("reachable through a relay", "relay", r.ID, "until", place.Expiration.UTC().Format(time.RFC3339))
}

// circuitsThrough returns the addresses at which peers can reach this node through the relay r. They are
// based on the relay's configured addresses, because those are known to work from other networks.
func circuitsThrough(r peer.AddrInfo) []ma.Multiaddr {
	var out []ma.Multiaddr
	for _, a := range r.Addrs[:min(len(r.Addrs), maxRelayAddresses)] {
		circuit, err := ma.NewMultiaddr(fmt.Sprintf("%s/p2p/%s/p2p-circuit", a, r.ID))
		if err == nil {
			out = append(out, circuit)
		}
	}
	return out
}

// isCircuit reports whether an address goes through a relay.
func isCircuit(a ma.Multiaddr) bool {
	_, err := a.ValueForProtocol(ma.P_CIRCUIT)
	return err == nil
}
