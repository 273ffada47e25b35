package p2p

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/metrics"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/pnet"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// Errors that callers test for with errors.Is.
var (
	// ErrConfig is wrapped by every error about an invalid [Config].
	ErrConfig = errors.New("network configuration")
	// ErrNotAllowed means that a peer is not on the allowlist, or not in the circle.
	ErrNotAllowed = errors.New("peer is not on the allowlist or not in the circle")
	// ErrRejected means that a peer was reachable, but closed the connection after the handshake.
	ErrRejected = errors.New("the peer rejected this node after the handshake")
	// ErrClosed means that the network has been closed.
	ErrClosed = errors.New("network is closed")
	// ErrStarted means that Start was called twice.
	ErrStarted = errors.New("network is already started")
)

// Defaults of a [Config].
const (
	// DefaultListenTCP and DefaultListenQUIC use any free port on all interfaces.
	DefaultListenTCP  = "/ip4/0.0.0.0/tcp/0"
	DefaultListenQUIC = "/ip4/0.0.0.0/udp/0/quic-v1"
	// DefaultMDNSService is the mDNS service name. It keeps Karasu nodes from discovering other libp2p
	// applications.
	DefaultMDNSService = "_karasu._udp"
	// DefaultRendezvous is the namespace under which nodes find each other in the
	// DHT; 1 is the major wire version.
	DefaultRendezvous = "/karasu/1"
	// DefaultRedialInterval is how often the node dials the bootstrap peers and remembered peers that are
	// not connected. The actual wait is a random 0.5 to 1.5 times the interval, so that nodes that start
	// together do not dial together.
	DefaultRedialInterval = 15 * time.Second
	// DefaultDiscoveryInterval is how often the DHT is queried for peers. It is
	// minutes long because a lookup costs tens of messages.
	DefaultDiscoveryInterval = 2 * time.Minute
	// DefaultVersion is used in the user agent if the caller sets no version.
	DefaultVersion = "dev"
)

// Config configures a node's networking. The zero value listens on free ports on all interfaces and
// has joined no network. It has no discovery and no bootstrap peers.
type Config struct {
	// Version is part of the user agent, "karasu/<version>".
	Version string
	// Role selects the services that the node offers to others; empty means
	// [Leaf].
	Role Role
	// Listen lists the multiaddresses to listen on. Empty means TCP and QUIC on all IPv4 interfaces.
	Listen []string
	// ListenIfAvailable lists further addresses, which are skipped if the machine cannot listen on them.
	ListenIfAvailable []string
	// StartsWithoutPort makes Listen an awaited Standby, so that the node also starts while that port is taken.
	StartsWithoutPort bool
	// DialOnly disables listening. The node can then be reached only through its
	// relays.
	DialOnly bool
	// Standby lists the addresses on which a DialOnly node listens after all, once others need to reach it; see
	// [Network.OpenPort]. All but the first are skipped if the machine cannot listen on them.
	Standby []string
	// Awaited reports that others need to reach the node from its start. So do the members that it remembers.
	Awaited bool
	// Announce lists the addresses to advertise to peers. If it is empty, the listen addresses are
	// advertised.
	Announce []string
	// Bootstrap lists the peers that the node dials until they are connected. Each entry is a multiaddress
	// that ends in /p2p/<peer id>, or a community name: a DNS name that lists hubs (see [ParseName]).
	Bootstrap []string
	// Hubs is the file that caches the results of resolving the DNS names in Bootstrap.
	Hubs HubFile
	// Resolver resolves the DNS names in Bootstrap. Nil means the system's resolver.
	Resolver *net.Resolver
	// Relays lists the hubs through which peers can reach this node, as multiaddresses that end in
	// /p2p/<peer id>. Only a node that cannot be dialled directly needs relays. A hub must not have any.
	Relays []string
	// MDNS finds the peers of the node's networks on the local network, if the node listens.
	MDNS bool
	// MDNSService overrides [DefaultMDNSService].
	MDNSService string
	// DHT enables peer discovery through Karasu's Kademlia DHT.
	DHT bool
	// Rendezvous overrides [DefaultRendezvous].
	Rendezvous string
	// Allowlist holds the ids of the only peers that the node may connect with. Empty means any peer.
	Allowlist []string
	// PSK, if set, is the pre-shared key of a private network; see [ParsePSK]. A private network supports
	// only TCP.
	PSK pnet.PSK
	// TLS has the certificate for listening on /tls/ws addresses.
	TLS *tls.Config
	// GoodPeersPath is the file that remembers peers across restarts. Empty
	// disables it.
	GoodPeersPath string
	// Circle names the node's circle, if it has one. The caller must then call [Network.Restrict].
	Circle string
	// CircleHubsPath is the file that remembers the circle's hubs. Empty disables it.
	CircleHubsPath string
	// BoundaryDir is the folder that remembers which networks the node has records of, and which it has
	// left. Empty disables it.
	BoundaryDir string
	// RedialInterval and DiscoveryInterval override the defaults.
	RedialInterval, DiscoveryInterval time.Duration
	// Limits cap the network's resource use.
	Limits Limits
	// Bandwidth, if set, counts the bytes of all streams.
	Bandwidth metrics.Reporter
}

// Loopback returns the configuration that tests and the demo use. It listens on free ports on 127.0.0.1
// only, and has no discovery.
func Loopback() Config {
	return Config{
		Listen:         []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"},
		RedialInterval: time.Second,
	}
}

// Validate checks the configuration without touching the network. Errors wrap
// [ErrConfig].
func (c Config) Validate() error {
	_, err := c.parse()
	return err
}

// settings is a Config with its strings parsed and its defaults filled in.
type settings struct {
	Config
	listen, announce  []ma.Multiaddr
	listenIfAvailable []ma.Multiaddr
	standby           []ma.Multiaddr
	bootstrap, relays []peer.AddrInfo
	names             []string
	allow             []peer.ID
	exempt            []netip.Prefix
}

func (c Config) parse() (settings, error) {
	s := settings{Config: c}
	if s.Role == "" {
		s.Role = Leaf
	}
	switch {
	case s.Role != Leaf && s.Role != Hub:
		return s, fmt.Errorf("%w: role must be %q or %q: %q", ErrConfig, Leaf, Hub, c.Role)
	case s.Role == Hub && (c.DialOnly || len(c.Relays) > 0):
		return s, fmt.Errorf("%w: a hub must listen and cannot use relays; otherwise set its role to %q", ErrConfig, Leaf)
	case c.DialOnly && len(c.Listen) > 0:
		return s, fmt.Errorf("%w: an outbound-only node cannot have listen addresses", ErrConfig)
	}
	if len(c.Listen) == 0 && !c.DialOnly {
		s.Listen = []string{DefaultListenTCP}
		if len(c.PSK) == 0 {
			s.Listen = append(s.Listen, DefaultListenQUIC)
		}
	}
	orString(&s.Version, DefaultVersion)
	orString(&s.Rendezvous, DefaultRendezvous)
	orNumber(&s.RedialInterval, DefaultRedialInterval)
	orNumber(&s.DiscoveryInterval, DefaultDiscoveryInterval)
	s.Limits = s.Limits.withDefaults(s.Role)

	if s.RedialInterval < 0 || s.DiscoveryInterval < 0 {
		return s, fmt.Errorf("%w: intervals must be positive", ErrConfig)
	}
	l := s.Limits
	if l.ConnectionsLow < 0 || l.ConnectionsHigh < l.ConnectionsLow || l.ConnectionsPerAddress < 0 || l.MemoryBytes < 0 || l.FileDescriptors < 0 {
		return s, fmt.Errorf("%w: limits must be positive, and the high watermark at least the low watermark: %+v", ErrConfig, l)
	}
	var err error
	if s.listen, err = parseAddrs("listen", s.Listen); err != nil {
		return s, err
	}
	if s.listenIfAvailable, err = parseAddrs("listen", c.ListenIfAvailable); err != nil {
		return s, err
	}
	if s.standby, err = parseAddrs("listen", c.Standby); err != nil {
		return s, err
	}
	if s.announce, err = parseAddrs("announce", c.Announce); err != nil {
		return s, err
	}
	if err = cmp.Or(c.checkPrivate("listen", s.listen), c.checkPrivate("announce", s.announce)); err != nil {
		return s, err
	}
	if c.StartsWithoutPort {
		s.standby, s.listen, s.listenIfAvailable, s.Awaited = slices.Concat(s.listen, s.listenIfAvailable), nil, nil, true
	}
	var addresses []string
	for _, entry := range c.Bootstrap {
		if name, ok := ParseName(entry); !ok {
			addresses = append(addresses, entry)
		} else if !slices.Contains(s.names, name) {
			s.names = append(s.names, name)
		}
	}
	if s.bootstrap, err = parsePeers("bootstrap peer", addresses); err != nil {
		return s, fmt.Errorf("%w; a community's host name, without a port, also works", err)
	}
	if s.relays, err = parsePeers("relay", c.Relays); err != nil {
		return s, err
	}
	for _, a := range c.Allowlist {
		id, err := peer.Decode(a)
		if err != nil {
			return s, fmt.Errorf("%w: %q on the allowlist is not a peer id: %w", ErrConfig, a, err)
		}
		s.allow = append(s.allow, id)
	}
	for _, p := range c.Limits.ExemptPrefixes {
		prefix, err := netip.ParsePrefix(p)
		if err != nil {
			return s, fmt.Errorf("%w: exempt prefix %q: %w", ErrConfig, p, err)
		}
		s.exempt = append(s.exempt, prefix.Masked())
	}
	return s, nil
}

// parsePeers parses peer addresses and returns one entry per peer.
func parsePeers(field string, in []string) ([]peer.AddrInfo, error) {
	addrs := make([]ma.Multiaddr, 0, len(in))
	for _, a := range in {
		m, err := ma.NewMultiaddr(a)
		if err == nil {
			_, err = peer.AddrInfoFromP2pAddr(m)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %s %q must end in /p2p/<peer id>: %w", ErrConfig, field, a, err)
		}
		addrs = append(addrs, m)
	}
	infos, err := peer.AddrInfosFromP2pAddrs(addrs...)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrConfig, field, err)
	}
	slices.SortFunc(infos, func(a, b peer.AddrInfo) int { return cmp.Compare(a.ID, b.ID) })
	return infos, nil
}

func parseAddrs(field string, in []string) ([]ma.Multiaddr, error) {
	out := make([]ma.Multiaddr, 0, len(in))
	for _, a := range in {
		m, err := ma.NewMultiaddr(a)
		if err != nil {
			return nil, fmt.Errorf("%w: %s address %q is not a multiaddress such as %s", ErrConfig, field, a, example(a))
		}
		out = append(out, m)
	}
	return out, nil
}

// example returns a valid multiaddress to suggest in an error message. If badAddr has the form IP:port, it
// returns the equivalent multiaddress. Otherwise it returns a fixed example.
func example(badAddr string) ma.Multiaddr {
	if addr, err := netip.ParseAddrPort(badAddr); err == nil {
		if m, err := manet.FromNetAddr(net.TCPAddrFromAddrPort(addr)); err == nil {
			return m
		}
	}
	return ma.StringCast("/ip4/127.0.0.1/tcp/4747")
}

func orString(s *string, def string) {
	if *s == "" {
		*s = def
	}
}

func orNumber[T ~int | ~int64](n *T, def T) {
	if *n == 0 {
		*n = def
	}
}
