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

// ErrNoOverview means that a peer accepts connections, but does not describe its network. Releases
// up to 0.3.0 do not.
var ErrNoOverview = errors.New("the peer does not describe its network")

const (
	// overviewProtocol carries one response and no request.
	overviewProtocol protocol.ID = "/karasu/overview/1"
	// maxOverview limits the response, in bytes: 512 topics with the longest names take 85 KiB.
	maxOverview = 128 << 10
)

// ServeOverview answers [AskOverview]. describe must be safe for concurrent use, and cheap, since
// anyone who can connect may ask.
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

// AskOverview asks a peer to describe its network. It uses a new key, so that the peer learns
// nothing but the caller's IP address. The error is [ErrRejected] if the peer has a circle or an
// allowlist, and [ErrNoOverview] if it cannot answer.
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
