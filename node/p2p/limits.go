package p2p

import (
	"fmt"
	"math"
	"net/netip"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"
	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/libp2p/go-libp2p/x/rate"
)

// Role selects the services that a node offers to others.
type Role string

const (
	// Leaf is an ordinary node that offers no services.
	Leaf Role = "leaf"
	// Hub is a node that all others can dial. It relays for nodes that cannot be
	// dialled, tests their reachability, and accepts many connections.
	Hub Role = "hub"
)

// Defaults of [Limits], for a leaf and for a hub.
const (
	// Idle connections are trimmed from the high watermark down to the low one. A
	// mesh needs 12 peers per topic, and 64 allows for topics with different
	// members. A hub is connected to each of a few hundred members.
	leafConnectionsLow, leafConnectionsHigh = 64, 128
	hubConnectionsLow, hubConnectionsHigh   = 512, 1024
	// These limit connections from one address outside the exempt prefixes. One
	// peer's parallel dials may use 8, and an office commonly has four daemons
	// behind one NAT. A whole cluster may reach a hub from one address.
	leafConnectionsPerAddress = 32
	hubConnectionsPerAddress  = 256
	// These limit the memory that libp2p reserves for buffers. A leaf gets two
	// thirds of the 150 MB that an idle daemon may use, and a hub gets half a MiB
	// per connection.
	leafMemoryBytes = 96 << 20
	hubMemoryBytes  = 512 << 20
	// These limit the file descriptors for sockets. A leaf gets half of the usual
	// 1024; a hub's service raises the system limit.
	leafFileDescriptors = 512
	hubFileDescriptors  = 4096
)

// Limits cap the network's resource use. Zero fields use the role's defaults.
type Limits struct {
	// ConnectionsLow and ConnectionsHigh are the connection manager's watermarks.
	ConnectionsLow, ConnectionsHigh int
	// ConnectionsPerAddress bounds connections from one IPv4 address or IPv6 /56.
	ConnectionsPerAddress int
	// ExemptPrefixes, such as "10.1.0.0/16", are members' networks, where no
	// per-address connection or rate limit applies. Loopback is always exempt.
	ExemptPrefixes []string
	// MemoryBytes and FileDescriptors size the resource manager.
	MemoryBytes     int64
	FileDescriptors int
}

func (l Limits) withDefaults(role Role) Limits {
	d := Limits{
		ConnectionsLow: leafConnectionsLow, ConnectionsHigh: leafConnectionsHigh, ConnectionsPerAddress: leafConnectionsPerAddress,
		MemoryBytes: leafMemoryBytes, FileDescriptors: leafFileDescriptors,
	}
	if role == Hub {
		d = Limits{
			ConnectionsLow: hubConnectionsLow, ConnectionsHigh: hubConnectionsHigh, ConnectionsPerAddress: hubConnectionsPerAddress,
			MemoryBytes: hubMemoryBytes, FileDescriptors: hubFileDescriptors,
		}
	}
	orNumber(&l.ConnectionsLow, d.ConnectionsLow)
	orNumber(&l.ConnectionsHigh, max(d.ConnectionsHigh, 2*l.ConnectionsLow))
	orNumber(&l.ConnectionsPerAddress, d.ConnectionsPerAddress)
	orNumber(&l.MemoryBytes, d.MemoryBytes)
	orNumber(&l.FileDescriptors, d.FileDescriptors)
	return l
}

// connectionsPerSecond is the sustained rate of new connections from one
// address outside the exempt prefixes. A restarting peer needs several at once,
// so a burst of twice ConnectionsPerAddress is allowed first.
const connectionsPerSecond = 0.5

const (
	// streamWindow is what yamux reserves per stream, in bytes. Only unread data occupies it.
	streamWindow = 256 << 10
	// streamsPerPeer covers gossip, the DHT and reconciliation in both directions.
	streamsPerPeer = 6
	// windowOvercommit times MemoryBytes is what a hub may reserve, since most windows are empty.
	// By default that is 1.5 GiB, below the systemd unit's MemoryMax.
	windowOvercommit = 3
)

// reservations is the number of leaves that a hub relays for.
func (l Limits) reservations() int { return l.ConnectionsHigh / 2 }

type limitExtension func(*rcmgr.PartialLimitConfig, Limits)

// withRelay bounds a hub's stream windows, which stalled receivers fill. Circuits get half of
// them, so that a full relay still serves its own streams. A circuit is one stream to each leaf.
func withRelay(c *rcmgr.PartialLimitConfig, l Limits) {
	streams := func(n int, bytes int64) rcmgr.ResourceLimits {
		v := rcmgr.LimitVal(n)
		return rcmgr.ResourceLimits{Streams: v, StreamsInbound: v, StreamsOutbound: v, Memory: rcmgr.LimitVal64(bytes)}
	}
	memory := windowOvercommit * l.MemoryBytes
	relayed, direct := int(memory/2/streamWindow), l.ConnectionsHigh*streamsPerPeer
	// Per stream: a copy buffer, a handshake message, and headroom for reservation priorities.
	service := streams(relayed+l.reservations(), int64(relayed)*3*circuitBuffer)
	c.Service = map[string]rcmgr.ResourceLimits{relay.ServiceName: service}
	// Stop streams limit the circuits; hop streams also renew reservations.
	c.Protocol = map[protocol.ID]rcmgr.ResourceLimits{proto.ProtoIDv2Hop: service, proto.ProtoIDv2Stop: streams(relayed/2, int64(service.Memory))}
	c.ProtocolDefault = streams(direct, 0)
	c.System.Apply(streams(relayed+direct, memory))
}

// newResourceManager returns libp2p's resource manager, scaled to the limits.
// The library's default of 8 connections per address would cut off clusters
// behind one NAT, which tests on loopback never show.
func newResourceManager(l Limits, exempt []netip.Prefix, extend ...limitExtension) (network.ResourceManager, error) {
	scaling := rcmgr.DefaultLimits
	libp2p.SetDefaultServiceLimits(&scaling)
	// The library derives the connection limit from memory, and half a GiB would
	// allow only 96 inbound connections. The limit must cover the high watermark,
	// and twice that while a network restarts, when both sides dial until one
	// connection is dropped.
	connections := rcmgr.LimitVal(2 * l.ConnectionsHigh)
	own := rcmgr.ResourceLimits{Conns: connections, ConnsInbound: connections, ConnsOutbound: connections}
	transient := rcmgr.LimitVal(max(l.ConnectionsHigh/2, 64)) // concurrent handshakes
	handshakes := rcmgr.ResourceLimits{Conns: transient, ConnsInbound: transient, ConnsOutbound: transient}
	config := rcmgr.PartialLimitConfig{System: own, Transient: handshakes}
	for _, apply := range extend {
		apply(&config, l)
	}
	limiter := rcmgr.NewFixedLimiter(config.Build(scaling.Scale(l.MemoryBytes, l.FileDescriptors)))

	exempt = append([]netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}, exempt...)
	var v4, v6 []rcmgr.NetworkPrefixLimit
	rates := make([]rate.PrefixLimit, 0, len(exempt))
	for _, p := range exempt {
		limit := rcmgr.NetworkPrefixLimit{Network: p, ConnCount: math.MaxInt}
		if p.Addr().Is4() {
			v4 = append(v4, limit)
		} else {
			v6 = append(v6, limit)
		}
		rates = append(rates, rate.PrefixLimit{Prefix: p}) // A zero limit means unlimited.
	}
	perAddress := rate.Limit{RPS: connectionsPerSecond, Burst: 2 * l.ConnectionsPerAddress}
	m, err := rcmgr.NewResourceManager(limiter,
		rcmgr.WithMetricsDisabled(),
		rcmgr.WithNetworkPrefixLimit(v4, v6),
		rcmgr.WithLimitPerSubnet(
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 32, ConnCount: l.ConnectionsPerAddress}},
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 56, ConnCount: l.ConnectionsPerAddress}},
		),
		rcmgr.WithConnRateLimiters(&rate.Limiter{
			NetworkPrefixLimits: rates,
			SubnetRateLimiter: rate.SubnetLimiter{
				IPv4SubnetLimits: []rate.SubnetLimit{{PrefixLength: 32, Limit: perAddress}},
				IPv6SubnetLimits: []rate.SubnetLimit{{PrefixLength: 56, Limit: perAddress}},
			},
		}),
	)
	if err != nil {
		return nil, fmt.Errorf("resource manager: %w", err)
	}
	return m, nil
}
