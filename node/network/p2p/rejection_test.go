package p2p

import (
	"context"
	"errors"
	"log/slog"
	"syscall"
	"testing"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/quic-go/quic-go"
)

// failingHost is a host whose dials fail before the gater has seen a handshake.
type failingHost struct {
	host.Host
	err error
}

func (h failingHost) Connect(context.Context, peer.AddrInfo) error { return h.err }

// A real peer's rejection rarely arrives before the dial returns, so this test supplies the dial's error.
func TestRejectionDuringTheDial(t *testing.T) {
	closed := func(code network.ConnErrorCode, remote bool) error {
		return &quic.ApplicationError{ErrorCode: quic.ApplicationErrorCode(code), Remote: remote}
	}
	gated := closed(network.ConnGated, true)
	dialler := start(t, newKey(t), nil)
	for name, c := range map[string]struct {
		causes   []error
		rejected bool
	}{
		"gated":                       {[]error{gated}, true},
		"gated, and a closed port":    {[]error{syscall.ECONNREFUSED, gated}, true},
		"gated, and a silent address": {[]error{gated, context.DeadlineExceeded}, true},
		"gated by this node":          {[]error{closed(network.ConnGated, false)}, false},
		"a busy peer":                 {[]error{closed(network.ConnResourceLimitExceeded, true)}, false},
		"a closed port":               {[]error{syscall.ECONNREFUSED}, false},
	} {
		t.Run(name, func(t *testing.T) {
			failure := new(swarm.DialError)
			for _, err := range c.causes {
				failure.DialErrors = append(failure.DialErrors, swarm.TransportError{Cause: err})
			}
			n := &Network{
				ctx: t.Context(), host: failingHost{dialler.host, failure},
				gater: newGater(nil), logger: slog.New(slog.DiscardHandler),
			}
			var want error = failure
			if c.rejected {
				want = ErrRejected
			}
			if err := n.dialNamed(peer.AddrInfo{ID: idOf(t, newKey(t))}); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		})
	}
}
