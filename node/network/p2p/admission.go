package p2p

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"

	"github.com/karasu-project/karasu/node/network/boundary"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ErrOtherNetwork means that a peer is not in a network that this node has joined.
var ErrOtherNetwork = errors.New("the peer is in another network, or has left this one")

// ErrNoGreeting means that a peer cannot say which network it is in.
var ErrNoGreeting = errors.New("the peer does not say which network it is in; it needs Karasu 0.9.0 or later")

// isOutside reports whether an error says that the boundary refuses a peer.
func isOutside(err error) bool {
	return errors.Is(err, ErrOtherNetwork) || errors.Is(err, ErrNoGreeting)
}

const (
	// helloAttempts is how often a greeting is tried. A busy peer may lack the resources for a stream.
	helloAttempts = 3
	// helloPause separates the attempts. It also lets a refused peer finish its own greeting.
	helloPause = time.Second
)

// admission is the boundary's decision about one connection. A decision per peer would outlive a
// restart in which the peer has moved to another network.
type admission struct {
	// decided is closed once err is set.
	decided chan struct{}
	err     error
}

// admit returns the decision about a connection, and starts making it on the first call.
func (n *Network) admit(c network.Conn) *admission {
	stored, known := n.admissions.LoadOrStore(c, &admission{decided: make(chan struct{})})
	a := stored.(*admission)
	if known {
		return a
	}
	go func() {
		a.err = n.decide(c)
		close(a.decided)
		if c.IsClosed() { // onDisconnected may have run before the decision was stored
			n.admissions.Delete(c)
		} else if a.err != nil {
			n.dismiss(c, a.err)
		}
	}()
	return a
}

// awaitAdmission returns nil once a connection is known to lie inside the boundary.
func (n *Network) awaitAdmission(ctx context.Context, c network.Conn) error {
	a := n.admit(c) //nolint:contextcheck // the decision serves every stream of the connection
	select {
	case <-a.decided:
		return a.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// decide greets a peer, applies the boundary, and remembers what that has shown.
func (n *Network) decide(c network.Conn) error {
	if n.visitor.Load() || !n.gater.allowed(c.RemotePeer()) {
		return ErrNotAllowed
	}
	hello, err := n.askHello(c)
	for attempt := 1; err != nil; attempt++ {
		if attempt == helloAttempts || c.IsClosed() || !n.sleep(helloPause) {
			return fmt.Errorf("greeting: %w", err)
		}
		hello, err = n.askHello(c)
	}
	if hello == nil {
		return ErrNoGreeting
	}
	n.awaitIdentify(c)
	other, position := n.describe(c, hello), n.position()
	if !position.Accepts(other) {
		n.noteOutsider(c, other, position)
		return ErrOtherNetwork
	}
	if err := n.noteSource(c.RemotePeer(), other, position); err != nil {
		n.logger.Error("cannot save the home's networks, so no records are exchanged with a peer", "peer", c.RemotePeer(), "error", err)
		return err
	}
	if n.keepApart != nil && !n.Forwards() {
		n.keepApart()
	}
	n.remember(c.RemotePeer())
	n.followExclusions(c.RemotePeer(), hello)
	n.learnHubs(hello)
	n.noteCircleHub(c.RemotePeer())
	return nil
}

// awaitIdentify waits until the peerstore has the protocols, addresses and release of a connection's peer.
func (n *Network) awaitIdentify(c network.Conn) {
	h, ok := n.host.(interface{ IDService() identify.IDService })
	if !ok {
		return
	}
	select {
	case <-h.IDService().IdentifyWait(c):
	case <-n.ctx.Done():
	}
}

func (n *Network) describe(c network.Conn, hello *karasuv1.Hello) boundary.Peer {
	id := c.RemotePeer()
	return boundary.Peer{
		ID: id.String(), Hello: hello, Hub: hello.GetHub() || n.offersRelay(id),
		Chosen: n.isChosen(id), Earlier: n.good.isEarlier(id),
	}
}

// isChosen reports whether a peer was passed to [Network.Connect].
func (n *Network) isChosen(id peer.ID) bool {
	_, chosen := n.chosen.Load(id)
	return chosen
}

// dismiss closes a connection that was not admitted. A guest, or a caller from another network, first gets
// time to ask for membership or for the overview.
func (n *Network) dismiss(c network.Conn, reason error) {
	n.logger.Debug("not exchanging with a peer", "peer", c.RemotePeer(), "reason", reason)
	wait := helloPause
	isCaller := isOutside(reason) && c.Stat().Direction == network.DirInbound
	if isCaller || errors.Is(reason, ErrNotAllowed) {
		wait = guestTimeout
	}
	time.AfterFunc(wait, func() { _ = c.Close() })
}

// decisions reports whether any connection to a peer has been admitted, and whether any has been refused.
func (n *Network) decisions(id peer.ID) (admitted, refused bool) {
	for _, c := range n.host.Network().ConnsToPeer(id) {
		stored, known := n.admissions.Load(c)
		if !known {
			continue
		}
		a := stored.(*admission)
		select {
		case <-a.decided:
			admitted = admitted || a.err == nil
			refused = refused || a.err != nil
		default:
		}
	}
	return admitted, refused
}

// Outside reports that a peer is still connected, although the node exchanges no records with it.
func (n *Network) Outside(id peer.ID) bool {
	admitted, refused := n.decisions(id)
	return refused && !admitted
}

// inside reports that a peer is connected and admitted.
func (n *Network) inside(id peer.ID) bool {
	admitted, _ := n.decisions(id)
	return admitted
}

// boundedHost is a host that has streams only on the connections that pass a check. Gossip,
// reconciliation and the DHT all run on one.
type boundedHost struct {
	host.Host
	check func(context.Context, network.Conn) error
}

// NewStream implements [host.Host].
func (h boundedHost) NewStream(ctx context.Context, id peer.ID, protocols ...protocol.ID) (network.Stream, error) {
	s, err := h.Host.NewStream(ctx, id, protocols...)
	if err != nil {
		return nil, err
	}
	if err := h.check(ctx, s.Conn()); err != nil {
		_ = s.Reset()
		return nil, err
	}
	return s, nil
}

// SetStreamHandler implements [host.Host].
func (h boundedHost) SetStreamHandler(id protocol.ID, handler network.StreamHandler) {
	h.Host.SetStreamHandler(id, h.guard(handler))
}

// SetStreamHandlerMatch implements [host.Host].
func (h boundedHost) SetStreamHandlerMatch(id protocol.ID, match func(protocol.ID) bool, handler network.StreamHandler) {
	h.Host.SetStreamHandlerMatch(id, match, h.guard(handler))
}

func (h boundedHost) guard(handler network.StreamHandler) network.StreamHandler {
	return func(s network.Stream) {
		if h.check(context.Background(), s.Conn()) != nil { // a greeting has its own deadline
			_ = s.Reset()
			return
		}
		handler(s)
	}
}
