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
	// Hub is a node that all other nodes can dial. It accepts many connections, relays for nodes that
	// cannot be dialled, and answers AutoNAT reachability tests.
	Hub Role = "hub"
)

// Defaults of [Limits], for a leaf and for a hub.
const (
	// The connection manager trims idle connections from the high watermark down to the low one. A leaf
	// keeps 64 connections, because it needs up to 12 mesh peers per topic and different topics have
	// different peers. A hub keeps enough to stay connected to every member of a network of a few hundred
	// nodes.
	leafConnectionsLow, leafConnectionsHigh = 64, 128
	hubConnectionsLow, hubConnectionsHigh   = 512, 1024
	// These values limit the connections from one IP address, unless it is in [Limits.ExemptPrefixes]. One
	// peer may open 8 connections by dialling in parallel, and an office commonly has four daemons behind
	// one NAT. A hub allows more, because a whole cluster may connect to it from one address.
	leafConnectionsPerAddress = 32
	hubConnectionsPerAddress  = 256
	// These values limit the memory that libp2p reserves for buffers. libp2p raises a leaf's value to its
	// minimum of 128 MiB, as it does any lower one. A hub's limit is half a MiB per connection.
	leafMemoryBytes = 96 << 20
	hubMemoryBytes  = 512 << 20
	// These values limit the file descriptors for sockets. A leaf uses at most half of the usual process
	// limit of 1024. A hub can use more, because its systemd unit raises the process limit.
	leafFileDescriptors = 512
	hubFileDescriptors  = 4096
)

// Limits cap the network's resource use. Zero fields use the role's defaults.
type Limits struct {
	// ConnectionsLow and ConnectionsHigh are the connection manager's watermarks.
	ConnectionsLow, ConnectionsHigh int
	// ConnectionsPerAddress bounds connections from one IPv4 address or IPv6 /56.
	ConnectionsPerAddress int
	// ExemptPrefixes lists the members' IP networks, such as "10.1.0.0/16". The per-address limits on
	// connection count and rate do not apply to these networks. Loopback is always exempt.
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

// connectionsPerSecond limits the sustained rate of new connections from one IP address, unless the
// address is exempt. A burst of twice ConnectionsPerAddress is allowed, because a restarting peer opens
// several connections at once.
const connectionsPerSecond = 0.5

const (
	// streamWindow is the receive window that yamux reserves per stream, in bytes. The memory is actually
	// used only while data is waiting to be read.
	streamWindow = 256 << 10
	// streamsPerPeer is the number of streams budgeted per directly connected peer: one in each direction
	// for gossip, the DHT and reconciliation.
	streamsPerPeer = 6
	// windowOvercommit is the factor by which a hub's memory reservations may exceed [Limits.MemoryBytes].
	// Overcommitting works because most stream windows are empty. With the defaults, reservations total at
	// most 1.5 GiB, which is below MemoryMax in the hub's systemd unit.
	windowOvercommit = 3
)

// reservations returns the maximum number of relay reservations that a hub grants, one per leaf.
func (l Limits) reservations() int { return l.ConnectionsHigh / 2 }

type limitExtension func(*rcmgr.PartialLimitConfig, Limits)

// withRelay adds the stream and memory limits that a hub needs as a relay. They cap the memory held by
// yamux receive windows, which fill up when receivers stall.
//
// Relayed streams may use only half of that memory, so a hub can still serve its own protocols when its
// relay is full. Each relayed connection (circuit) takes two streams, one to each leaf.
func withRelay(c *rcmgr.PartialLimitConfig, l Limits) {
	streams := func(n int, bytes int64) rcmgr.ResourceLimits {
		v := rcmgr.LimitVal(n)
		return rcmgr.ResourceLimits{Streams: v, StreamsInbound: v, StreamsOutbound: v, Memory: rcmgr.LimitVal64(bytes)}
	}
	memory := windowOvercommit * l.MemoryBytes
	relayed, direct := int(memory/2/streamWindow), l.ConnectionsHigh*streamsPerPeer
	// Budget three times circuitBuffer per relayed stream: one for the copy buffer, one for a handshake
	// message, and one as headroom. The headroom is needed because the resource manager lets only
	// top-priority memory reservations use the whole limit.
	service := streams(relayed+l.reservations(), int64(relayed)*3*circuitBuffer)
	c.Service = map[string]rcmgr.ResourceLimits{relay.ServiceName: service}
	// Each circuit has one STOP stream, so the STOP limit caps the number of circuits. The HOP limit is
	// higher, because leaves also use HOP streams to renew their reservations.
	c.Protocol = map[protocol.ID]rcmgr.ResourceLimits{proto.ProtoIDv2Hop: service, proto.ProtoIDv2Stop: streams(relayed/2, int64(service.Memory))}
	c.ProtocolDefault = streams(direct, 0)
	c.System.Apply(streams(relayed+direct, memory))
}

// newResourceManager returns a libp2p resource manager that enforces l. It overrides the library's default
// of 8 connections per IP address, which would lock out clusters behind one NAT. Tests on loopback cannot
// reveal that problem, because loopback is exempt.
func newResourceManager(l Limits, exempt []netip.Prefix, extend ...limitExtension) (network.ResourceManager, error) {
	scaling := rcmgr.DefaultLimits
	libp2p.SetDefaultServiceLimits(&scaling)
	// Set the connection limit explicitly. The library would derive it from memory, allowing only 96
	// inbound connections for half a GiB. The limit is twice the high watermark because, when a whole
	// network restarts, two peers may dial each other and briefly hold two connections.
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
