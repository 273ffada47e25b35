package p2p

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/connmgr"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
	libp2pquic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	ma "github.com/multiformats/go-multiaddr"
)

const (
	protocolVersion = "karasu/1"
	// dialTimeout bounds one attempt to connect, handshakes included.
	dialTimeout = 10 * time.Second
	// trimGrace is how long a new connection is safe from being trimmed, so that the node has time to
	// start using it.
	trimGrace = time.Minute
)

// newHost builds the libp2p host. It sets the options explicitly instead of relying on defaults, so that a
// new go-libp2p release does not change the node's behaviour.
func newHost(priv crypto.PrivKey, s settings, g *gater, circuits func() []ma.Multiaddr) (host.Host, error) {
	var extend []limitExtension
	if s.Role == Hub {
		extend = append(extend, withRelay)
	}
	resources, err := newResourceManager(s.Limits, s.exempt, extend...)
	if err != nil {
		return nil, err
	}
	conns, err := connmgr.NewConnManager(s.Limits.ConnectionsLow, s.Limits.ConnectionsHigh, connmgr.WithGracePeriod(trimGrace))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("connection manager: %w", err), resources.Close())
	}
	opts := []libp2p.Option{
		libp2p.Identity(priv),
		libp2p.NoListenAddrs,
		// Disable port reuse. Otherwise a second daemon could listen on the same port without an error.
		libp2p.Transport(tcp.NewTCPTransport, tcp.DisableReuseport()),
		webSocketOption(s.TLS),
		libp2p.Security(noise.ID, noise.New),
		libp2p.Security(libp2ptls.ID, libp2ptls.New),
		libp2p.Muxer(yamux.ID, yamux.DefaultTransport),
		libp2p.ResourceManager(guestLimits{resources, g}),
		libp2p.ConnectionManager(conns),
		libp2p.ConnectionGater(g),
		libp2p.UserAgent("karasu/" + s.Version),
		libp2p.ProtocolVersion(protocolVersion),
		libp2p.WithDialTimeout(dialTimeout),
		// Every node can dial peers behind a relay and try hole punching to connect
		// directly.
		libp2p.EnableRelay(),
		libp2p.EnableHolePunching(),
		libp2p.DisableMetrics(),
		libp2p.Ping(true),
		libp2p.AddrsFactory(func(found []ma.Multiaddr) []ma.Multiaddr {
			if len(s.announce) > 0 {
				found = slices.Clone(s.announce)
			}
			return append(found, circuits()...)
		}),
	}
	if len(s.PSK) > 0 {
		opts = append(opts, libp2p.PrivateNetwork(s.PSK))
	} else {
		opts = append(opts, libp2p.Transport(libp2pquic.NewTransport))
	}
	switch {
	case s.Role == Hub:
		// Assume that a hub is publicly reachable, since its operator chose that role. A hub runs the
		// relay and AutoNAT services for other nodes.
		opts = append(opts, libp2p.ForceReachabilityPublic(), libp2p.EnableRelayService(relayService(s.Limits, g)...), libp2p.EnableNATService())
	case len(s.relays) > 0:
		opts = append(opts, libp2p.ForceReachabilityPrivate())
	}
	if s.Bandwidth != nil {
		opts = append(opts, libp2p.BandwidthReporter(s.Bandwidth))
	}
	h, err := libp2p.New(opts...)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("libp2p host: %w", err), conns.Close(), resources.Close())
	}
	return h, nil
}
