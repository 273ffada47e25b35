package p2p

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/quic-go/quic-go"
)

// closeDelay is how long dialNamed waits to see whether the peer has closed a new connection. The identify
// stream can fail shortly before libp2p marks the connection as closed.
const closeDelay = 100 * time.Millisecond

// errSelf means that a node was about to dial itself.
var errSelf = errors.New("is this node's own address")

// errGatedByPeer matches the error with which a peer's gater closes a QUIC connection. The close can arrive
// before the dial returns, and this node's gater then never sees the handshake.
var errGatedByPeer = &quic.ApplicationError{Remote: true, ErrorCode: quic.ApplicationErrorCode(network.ConnGated)}

// dialFailures remembers the last dial error of each peer.
type dialFailures struct {
	mu     sync.Mutex
	reason map[peer.ID]string
}

// set stores the dial error of a peer, and reports whether it differs from the peer's previous error.
func (f *dialFailures) set(id peer.ID, reason string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.reason[id] == reason {
		return false
	}
	if f.reason == nil {
		f.reason = make(map[peer.ID]string)
	}
	f.reason[id] = reason
	return true
}

func (f *dialFailures) clear(id peer.ID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.reason, id)
}

func (f *dialFailures) of(id peer.ID) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.reason[id]
}

func (f *dialFailures) reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.reason)
}

// isRelay reports whether a peer is a configured relay.
func (n *Network) isRelay(id peer.ID) bool {
	return hasPeer(n.settings.relays, id)
}

// dialNamed is like dial, but returns [ErrRejected] if the peer completes the handshake and then closes
// the connection. Calls for the same peer must not overlap.
func (n *Network) dialNamed(info peer.AddrInfo) error {
	n.gater.handshakes.Store(info.ID, false)
	err := n.dial(info)
	completed := n.gater.handshakes.CompareAndDelete(info.ID, true)
	n.gater.handshakes.Delete(info.ID)
	if errors.Is(err, errGatedByPeer) {
		return ErrRejected
	}
	if !completed || errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	if protocols, _ := n.host.Peerstore().GetProtocols(info.ID); err == nil && len(protocols) == 0 {
		n.sleep(closeDelay)
	}
	if !slices.ContainsFunc(n.host.Network().ConnsToPeer(info.ID), func(c network.Conn) bool { return !c.IsClosed() }) {
		return ErrRejected
	}
	return err
}

// dialMember is like dialNamed, but also returns [ErrOtherNetwork] if the boundary refuses the peer.
func (n *Network) dialMember(info peer.AddrInfo) error {
	if err := n.dialNamed(info); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(n.ctx, dialTimeout)
	defer cancel()
	return n.awaitDecision(ctx, info.ID)
}

// awaitDecision waits until the boundary has decided about a connected peer. Its only error is
// [ErrOtherNetwork], since a connection whose greeting fails is closed and dialled again.
func (n *Network) awaitDecision(ctx context.Context, id peer.ID) error {
	for _, c := range n.host.Network().ConnsToPeer(id) {
		if err := n.awaitAdmission(ctx, c); isOutside(err) {
			return err
		}
	}
	return nil
}

// noteDial records the result of dialling a bootstrap peer or relay. It logs a
// warning on the first failure and whenever the reason changes.
func (n *Network) noteDial(t peer.AddrInfo, err error) {
	kind := "bootstrap peer"
	if n.isRelay(t.ID) {
		kind = "relay"
	}
	named := kind == "relay" || slices.ContainsFunc(n.bootstrapPeers(), func(b peer.AddrInfo) bool { return b.ID == t.ID })
	switch {
	case !named || n.ctx.Err() != nil:
	case err == nil:
		n.failures.clear(t.ID)
	default:
		if reason := dialReason(err); n.failures.set(t.ID, reason) {
			n.logger.Warn(kind+" is not connected; retrying", "peer", t.ID, "error", reason)
		}
	}
}

// dialReason formats a dial error as one line, with the reason for each
// address.
func dialReason(err error) string {
	var all *swarm.DialError
	if !errors.As(err, &all) || len(all.DialErrors) == 0 {
		return cause(err)
	}
	parts := make([]string, len(all.DialErrors))
	for i, e := range all.DialErrors {
		parts[i] = fmt.Sprintf("%s: %s", e.Address, cause(e.Cause))
	}
	slices.Sort(parts) // keep the message stable, since addresses are dialled in varying order
	return strings.Join(slices.Compact(parts), "; ")
}

// cause returns a short description of a dial error. If err wraps a system error, only that error's
// message is used.
func cause(err error) string {
	var errno syscall.Errno
	switch {
	case errors.Is(err, swarm.ErrNoGoodAddresses):
		return "no usable address: the host name does not resolve, or the transport is unsupported"
	case errors.As(err, &errno):
		return errno.Error()
	case errors.Is(err, context.DeadlineExceeded):
		return "timed out"
	}
	return strings.ReplaceAll(err.Error(), "\n", ";")
}
