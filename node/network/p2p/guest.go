package p2p

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/pnet"
	"github.com/libp2p/go-libp2p/core/protocol"
)

const (
	// joinProtocol is the protocol with which an invited peer asks to join a circle. A stream carries one
	// request and one response. Each side closes its end of the stream to mark the end of its message.
	joinProtocol protocol.ID = "/karasu/join/1"
	// maxGuestMessage limits the request and the response, in bytes.
	maxGuestMessage = 16 << 10
	// guestTimeout limits how long an invited non-member may stay connected.
	guestTimeout = time.Minute
)

// ServeGuests lets guests connect and ask to join the circle. A guest is a non-member with an invitation,
// as reported by isGuest. Each [GuestCall] is passed to handleRequest, which returns the response.
//
// Guests cannot use any other protocol, so they see no records, topics or peers. Both callbacks must be
// safe for concurrent use.
func (n *Network) ServeGuests(isGuest func(peer.ID) bool, handleRequest func(ctx context.Context, guest peer.ID, request []byte) ([]byte, error)) {
	n.gater.guests.Store(&isGuest)
	n.host.SetStreamHandler(joinProtocol, func(s network.Stream) {
		message, err := readMessage(s, maxGuestMessage)
		if err == nil {
			message, err = handleRequest(n.ctx, s.Conn().RemotePeer(), message)
		}
		if err == nil {
			_, err = s.Write(message)
		}
		if err != nil || s.Close() != nil {
			n.logger.Debug("join request failed", "error", errors.Join(err, s.Reset()))
		}
	})
}

// GuestCall sends a join request to a node that runs [Network.ServeGuests], and returns the response. It
// dials from a temporary host that has the given key and does not listen. The error is [ErrRejected] if
// the node has no invitation for that key.
func GuestCall(ctx context.Context, key crypto.PrivKey, psk pnet.PSK, to peer.AddrInfo, request []byte) ([]byte, error) {
	return callOnce(ctx, key, psk, to, joinProtocol, request, maxGuestMessage)
}

// callOnce sends one request from a temporary host, on a stream of the given protocol. It returns the
// response, which may be at most maxBytes long.
func callOnce(ctx context.Context, key crypto.PrivKey, psk pnet.PSK, to peer.AddrInfo, id protocol.ID, request []byte, maxBytes int) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, guestTimeout)
	defer cancel()
	n, err := New(ctx, key, Config{DialOnly: true, PSK: psk}, nil)
	if err != nil {
		return nil, err
	}
	defer n.Close() //nolint:errcheck // the temporary host has no state to save
	n.visitor.Store(true)
	defer context.AfterFunc(ctx, func() { _ = n.Close() })()
	//nolint:contextcheck // ctx closes the network, which ends the dial
	switch err := n.dialNamed(to); {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, ErrRejected):
		return nil, err
	case err != nil:
		return nil, errors.New(dialReason(err))
	}
	// A peer that does not greet would answer this call, and then be refused by the caller's daemon.
	if id == overviewProtocol && n.lacksGreeting(to.ID) { //nolint:contextcheck // ctx closes the network, which ends the greeting
		return nil, ErrNoGreeting
	}
	s, err := n.host.NewStream(ctx, to.ID, id)
	if err != nil {
		return nil, err
	}
	if _, err := s.Write(request); err != nil {
		return nil, err
	}
	if err := s.CloseWrite(); err != nil {
		return nil, err
	}
	return readMessage(s, maxBytes)
}

func readMessage(s network.Stream, maxBytes int) ([]byte, error) {
	if err := s.SetDeadline(time.Now().Add(guestTimeout)); err != nil {
		return nil, err
	}
	message, err := io.ReadAll(io.LimitReader(s, int64(maxBytes)+1))
	if len(message) > maxBytes {
		return nil, fmt.Errorf("message exceeds %d bytes", maxBytes)
	}
	return message, err
}

// guestLimits wraps a resource manager so that the only streams allowed with a non-member are inbound
// [joinProtocol] streams. The check is made here because every stream passes through the resource manager,
// including the streams of libp2p's own services.
type guestLimits struct {
	network.ResourceManager
	gater *gater
}

func (g guestLimits) OpenStream(p peer.ID, direction network.Direction) (network.StreamManagementScope, error) {
	member := g.gater.allowed(p)
	if !member && direction != network.DirInbound {
		return nil, ErrNotAllowed
	}
	scope, err := g.ResourceManager.OpenStream(p, direction)
	if member || err != nil {
		return scope, err
	}
	return guestStream{scope}, nil
}

type guestStream struct{ network.StreamManagementScope }

func (s guestStream) SetProtocol(id protocol.ID) error {
	if id != joinProtocol {
		return ErrNotAllowed
	}
	return s.StreamManagementScope.SetProtocol(id)
}

// Visit connects to a peer with a throwaway key, and lets use open streams to it. The peer need not be in any of the
// caller's networks, and learns only its IP address and what use sends.
func Visit(ctx context.Context, to peer.AddrInfo, use func(host.Host) error) error {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return err
	}
	n, err := New(ctx, key, Config{DialOnly: true}, nil)
	if err != nil {
		return err
	}
	defer n.Close() //nolint:errcheck // the temporary host has no state to save
	defer context.AfterFunc(ctx, func() { _ = n.Close() })()
	n.chosen.Store(to.ID, true)
	if err := n.host.Connect(ctx, to); err != nil {
		return fmt.Errorf("connect to %s: %w", to.ID, err)
	}
	return use(n.Host())
}
