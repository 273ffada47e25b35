package p2p

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	dht "github.com/libp2p/go-libp2p-kad-dht"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/discovery/mdns"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/karasu-project/karasu/node/network/boundary"
)

// Network is a node's libp2p host and the services that keep it connected.
// Create it with [New], then call Start and finally Close. All methods are safe
// for concurrent use.
type Network struct {
	settings settings
	logger   *slog.Logger
	host     host.Host
	gossip   *pubsub.PubSub
	gater    *gater
	filter   *subscriptionFilter
	good     *goodPeers
	names    *nameStates
	failures dialFailures
	// relayFailures holds why a connected relay granted no reservation.
	relayFailures dialFailures
	reserved      *reservations
	scores        *scores
	// reachability holds the latest AutoNAT result, as a [network.Reachability] value.
	reachability atomic.Int32
	// portTaken is the result of PortTaken.
	portTaken atomic.Bool
	// opening is held during OpenPort.
	opening sync.Mutex
	// resets counts the calls of Reset.
	resets atomic.Int64
	// redialNow wakes redialLoop.
	redialNow chan struct{}
	// lookUpNow wakes nameLoop.
	lookUpNow chan struct{}

	mesh *mesh

	self peer.ID
	// memory holds what the boundary knows of the node's networks.
	memory *boundary.Memory
	// admissions maps each [network.Conn] to its [*admission].
	admissions sync.Map
	// chosen has the peers that were passed to Connect as its keys.
	chosen sync.Map
	// visitor is true for a temporary host, which makes one call and exchanges no records.
	visitor atomic.Bool
	// metInternet is true once the node has had a connection with a public address.
	metInternet atomic.Bool
	circleHubs  circleHubs
	// listedHubs holds the hubs that were passed to Restrict.
	listedHubs atomic.Pointer[[]peer.ID]
	exclusions exclusions
	// keepApart is the function that was passed to KeepApartBy, or nil.
	keepApart func()
	// storesAll is the function that was passed to RelyOn.
	storesAll atomic.Pointer[func(peer.ID) bool]

	// ctx is cancelled when the network closes, which stops the gossip layer and
	// all loops.
	ctx    context.Context
	cancel context.CancelFunc
	loops  sync.WaitGroup

	mu      sync.Mutex
	started bool
	closed  bool
	mdns    mdns.Service
	dht     *dht.IpfsDHT
	reach   event.Subscription
}

// New validates the configuration and builds the host, which does not listen until Start is called. The
// network inherits the values of ctx but not its cancellation, so it runs until Close. Configuration
// errors wrap [ErrConfig].
func New(ctx context.Context, priv crypto.PrivKey, cfg Config, logger *slog.Logger) (*Network, error) {
	if priv == nil {
		return nil, fmt.Errorf("%w: a private key is required", ErrConfig)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	s, err := cfg.parse()
	if err != nil {
		return nil, err
	}
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	n := &Network{
		settings:  s,
		logger:    logger.With("component", "p2p"),
		gater:     newGater(s.allow),
		filter:    newSubscriptionFilter(),
		reserved:  new(reservations),
		mesh:      newMesh(),
		names:     loadNames(s.names, s.Hubs),
		redialNow: make(chan struct{}, 1),

		lookUpNow: make(chan struct{}, 1),
	}
	if n.good, err = loadGoodPeers(s.GoodPeersPath); err != nil {
		// Start anyway: the file only speeds up reconnecting.
		n.logger.Warn("cannot load remembered peers; starting without them", "path", s.GoodPeersPath, "error", err)
	}
	if s.Role != Hub { // if it becomes one later, it must not link itself to the hubs that it once met
		n.good.forgetEarlier()
	}
	if s.Circle != "" {
		if err := n.circleHubs.load(s.CircleHubsPath); err != nil {
			n.logger.Warn("cannot load the circle's hubs; starting without them", "error", err)
		}
	}
	if n.self, err = peer.IDFromPrivateKey(priv); err != nil {
		return nil, err
	}
	if n.memory, err = boundary.Open(s.BoundaryDir); err != nil {
		return nil, err
	}
	if n.host, err = newHost(priv, s, n.gater, n.advertisedCircuits); err != nil {
		return nil, err
	}
	n.gater.isProbe = n.isProbe
	n.gater.mayDial = n.mayDial
	n.ctx, n.cancel = context.WithCancel(context.WithoutCancel(ctx))
	n.scores = &scores{logger: n.logger}
	n.host.SetStreamHandler(helloProtocol, n.serveHello)
	//nolint:contextcheck // the gossip layer lives as long as the network
	if n.gossip, err = newGossip(n.ctx, n.Host(), s.Role, n.filter, n.scores, n.mesh, n.logger.With("layer", "gossip")); err != nil {
		n.cancel()
		return nil, errors.Join(err, n.host.Close())
	}
	return n, nil
}

// Start listens and starts peer discovery. It returns once the node is
// listening; peers connect in the background.
func (n *Network) Start(ctx context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case n.closed:
		return ErrClosed
	case n.started:
		return ErrStarted
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	n.host.Network().Notify(&network.NotifyBundle{
		ConnectedF:    n.onConnected,
		DisconnectedF: n.onDisconnected,
	})
	sub, err := n.host.EventBus().Subscribe(new(event.EvtLocalReachabilityChanged), eventbus.Name("karasu/p2p"))
	if err != nil {
		return fmt.Errorf("watching reachability: %w", err)
	}
	n.reach = sub
	n.loops.Go(func() { n.watchReachability(sub) })
	n.host.SetStreamHandler(clockProtocol, serveClock)
	if err := n.startListening(); err != nil {
		return err
	}
	if len(n.settings.relays) > 0 {
		if err := n.host.Network().Listen(everyCircuit); err != nil {
			return fmt.Errorf("listen behind relays: %w", err)
		}
	}
	if err := n.startDiscovery(); err != nil {
		return err
	}
	n.started = true
	n.loops.Go(n.redialLoop)
	n.loops.Go(n.pingLoop)
	if len(n.settings.names) > 0 {
		n.loops.Go(n.nameLoop)
	}
	if len(n.settings.relays)+len(n.settings.Bootstrap) > 0 {
		n.loops.Go(n.relayLoop)
	}
	if n.dht != nil {
		n.loops.Go(n.rendezvousLoop)
	}
	if n.listens() {
		n.logger.Info("listening", "peer", n.host.ID(), "addresses", n.Addrs())
	}
	return nil
}

// Close leaves the network and waits for all background work to stop. It is
// idempotent.
func (n *Network) Close() error {
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		return nil
	}
	n.closed = true
	n.mu.Unlock()

	var errs []error
	if n.mdns != nil {
		errs = append(errs, n.mdns.Close())
	}
	n.rememberConnected()
	errs = append(errs, n.good.save())
	n.cancel()
	n.loops.Wait()
	if n.reach != nil {
		errs = append(errs, n.reach.Close())
	}
	if n.dht != nil {
		errs = append(errs, n.dht.Close())
	}
	errs = append(errs, n.host.Close())
	return errors.Join(errs...)
}

// Host returns the libp2p host, for protocols on top of it. Its streams reach only the peers in this node's
// networks.
func (n *Network) Host() host.Host { return boundedHost{n.host, n.awaitAdmission} }

// PubSub returns the gossip layer.
func (n *Network) PubSub() *pubsub.PubSub { return n.gossip }

// ID returns the node's peer id.
func (n *Network) ID() peer.ID { return n.host.ID() }

// Addrs returns the addresses that the node advertises. Each ends in /p2p/<peer id>, so other nodes can
// use it as a bootstrap address. The result is empty before Start.
func (n *Network) Addrs() []ma.Multiaddr {
	addrs := n.host.Addrs()
	if len(addrs) == 0 {
		return nil
	}
	full, err := peer.AddrInfoToP2pAddrs(&peer.AddrInfo{ID: n.host.ID(), Addrs: addrs})
	if err != nil {
		return nil // Not possible: the host's id is valid.
	}
	return full
}

// Refused returns the number of inbound and outbound connections that the allowlist or the circle has
// denied.
func (n *Network) Refused() uint64 { return n.gater.refused.Load() }

// Allow replaces the allowlist and disconnects the peers that are no longer on it. An empty list disables
// the allowlist.
func (n *Network) Allow(peers []peer.ID) error {
	n.gater.set(peers)
	return n.disconnectStrangers()
}

// Connect dials a multiaddress that ends in /p2p/<peer id>. The error wraps
// [ErrConfig] for an invalid address and [ErrNotAllowed] for a peer that is not
// allowed. The node exchanges records with that peer, whatever either has joined.
func (n *Network) Connect(ctx context.Context, addr string) error {
	info, err := peer.AddrInfoFromString(addr)
	if err != nil {
		return fmt.Errorf("%w: address %q must end in /p2p/<peer id>: %w", ErrConfig, addr, err)
	}
	if !n.gater.allowed(info.ID) {
		return fmt.Errorf("%w: %s", ErrNotAllowed, info.ID)
	}
	n.chosen.Store(info.ID, true)
	if n.Outside(info.ID) {
		_ = n.host.Network().ClosePeer(info.ID) // the next connection gets a new decision
	}
	if err := n.host.Connect(ctx, *info); err != nil {
		return fmt.Errorf("connect to %s: %w", info.ID, err)
	}
	return n.awaitDecision(ctx, info.ID)
}

func (n *Network) onConnected(net network.Network, c network.Conn) {
	if n.gater.guest(c.RemotePeer()) {
		time.AfterFunc(guestTimeout, func() { _ = c.Close() }) // the invited peer has usually disconnected by then
		return
	}
	if isPublicIPv4(c.RemoteMultiaddr()) {
		n.metInternet.Store(true)
	}
	n.admit(c)
	level := slog.LevelDebug
	if len(net.ConnsToPeer(c.RemotePeer())) == 1 {
		level = slog.LevelInfo // further connections to the same peer, as from simultaneous dials, are logged at Debug
	}
	n.logger.Log(n.ctx, level, "peer connected", "peer", c.RemotePeer(), "address", c.RemoteMultiaddr(), "direction", c.Stat().Direction.String())
	// Check access again. The peer may have been removed after it passed the gater, but before
	// disconnectStrangers could see this connection.
	if !n.gater.allowed(c.RemotePeer()) {
		if err := c.Close(); err != nil {
			n.logger.Debug("closing the connection of a non-member", "peer", c.RemotePeer(), "error", err)
		}
	}
}

func (n *Network) onDisconnected(net network.Network, c network.Conn) {
	n.admissions.Delete(c)
	if id := c.RemotePeer(); net.Connectedness(id) != network.Connected {
		n.filter.forget(id)
		level := slog.LevelInfo
		if n.ctx.Err() != nil || n.gater.guest(id) {
			level = slog.LevelDebug // this node is stopping, or the peer only came to request membership
		}
		n.logger.Log(n.ctx, level, "peer disconnected", "peer", id, "address", c.RemoteMultiaddr())
	}
}
