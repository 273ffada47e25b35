package p2p

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/pnet"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"
)

// ErrNoOverview means that a peer accepted the connection but does not answer [AskOverview], as after leaving its network.
var ErrNoOverview = errors.New("the peer does not describe its network")

const (
	// overviewProtocol lets anyone fetch a summary of a node's network. The caller sends nothing, and the
	// node sends one response.
	overviewProtocol protocol.ID = "/karasu/overview/1"
	// maxOverview limits the size of the response, in bytes. A response that lists 512 topics with names
	// of maximum length takes 85 KiB.
	maxOverview = 128 << 10
)

// ServeOverview answers each [AskOverview] call with the bytes that the callback returns. The callback
// must be safe for concurrent use. It must also be cheap, because any peer that can connect may trigger
// it.
func (n *Network) ServeOverview(describe func() ([]byte, error)) {
	n.host.SetStreamHandler(overviewProtocol, func(s network.Stream) {
		message, err := describe()
		if err == nil {
			err = s.SetDeadline(time.Now().Add(guestTimeout))
		}
		if err == nil {
			_, err = s.Write(message)
		}
		if err != nil || s.Close() != nil {
			n.logger.Debug("overview request failed", "error", errors.Join(err, s.Reset()))
		}
	})
}

// AskOverview fetches a summary of a peer's network; see [Network.ServeOverview]. It connects with a
// throwaway key, so the peer learns only the caller's IP address. The error is [ErrRejected] if the peer
// has a circle or an allowlist, [ErrNoGreeting] if a daemon would refuse it, and [ErrNoOverview] if it gives none.
func AskOverview(ctx context.Context, psk pnet.PSK, to peer.AddrInfo) ([]byte, error) {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return nil, err
	}
	message, err := callOnce(ctx, key, psk, to, overviewProtocol, nil, maxOverview)
	if errors.Is(err, multistream.ErrNotSupported[protocol.ID]{}) {
		return nil, ErrNoOverview
	}
	return message, err
}
