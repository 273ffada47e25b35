package p2p

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/pnet"
	ma "github.com/multiformats/go-multiaddr"
)

// hubTag protects connections to a circle's hubs from being trimmed.
const hubTag = "karasu-hub"

// Restrict additionally limits the node to the peers that a circle permits, and
// protects connections to the circle's hubs. It disconnects peers that are no
// longer permitted, so call it again when the membership changes. permit must
// be safe for concurrent use.
func (n *Network) Restrict(permit func(peer.ID) bool, hubs []peer.ID) error {
	n.gater.permit.Store(&permit)
	for _, id := range n.host.Peerstore().Peers() {
		if slices.Contains(hubs, id) {
			n.host.ConnManager().Protect(id, hubTag)
		} else {
			n.host.ConnManager().Unprotect(id, hubTag)
		}
	}
	return n.disconnectStrangers()
}

// disconnectStrangers closes connections to peers that are not allowed.
func (n *Network) disconnectStrangers() error {
	var errs []error
	for _, id := range n.host.Network().Peers() {
		if !n.gater.allowed(id) && !n.gater.guest(id) {
			errs = append(errs, n.host.Network().ClosePeer(id))
		}
	}
	return errors.Join(errs...)
}

// TurnedAway lists the peers whose inbound connections were denied, at most
// 256.
func (n *Network) TurnedAway() []TurnedAway { return n.gater.callers() }

// ParsePSK parses the key of a private network, in libp2p's standard format, as
// written by `karasu members psk`.
func ParsePSK(file []byte) (pnet.PSK, error) {
	key, err := pnet.DecodeV1PSK(bytes.NewReader(file))
	if err != nil {
		return nil, fmt.Errorf("%w: pre-shared key: %w; generate a new one with: karasu members psk", ErrConfig, err)
	}
	return key, nil
}

// checkPrivate rejects UDP addresses in a private network. The pre-shared key
// encrypts TCP streams and does not work with QUIC.
func (c Config) checkPrivate(field string, addrs []ma.Multiaddr) error {
	for _, a := range addrs {
		if s := a.String(); len(c.PSK) > 0 && strings.Contains(s, "/udp/") {
			return fmt.Errorf("%w: a network with a pre-shared key is TCP only; remove %s from %s", ErrConfig, s, field)
		}
	}
	return nil
}
