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

// hubTag is the connection manager tag that protects connections to a circle's hubs from being trimmed.
const hubTag = "karasu-hub"

// Restrict limits the node's connections to the members of a circle, as reported by isMember. Any
// allowlist still applies as well. Connections to the given hubs are protected from trimming.
//
// Restrict also disconnects current non-members, so call it again when the membership changes. isMember
// must be safe for concurrent use.
func (n *Network) Restrict(isMember func(peer.ID) bool, hubs []peer.ID) error {
	n.gater.permit.Store(&isMember)
	n.listedHubs.Store(&hubs)
	for _, id := range n.host.Peerstore().Peers() {
		if slices.Contains(hubs, id) {
			n.host.ConnManager().Protect(id, hubTag)
		} else {
			n.host.ConnManager().Unprotect(id, hubTag)
		}
	}
	return n.disconnectStrangers()
}

// disconnectStrangers closes the connections to peers that the allowlist or the circle excludes. Peers
// with an invitation to join stay connected.
func (n *Network) disconnectStrangers() error {
	var errs []error
	for _, id := range n.host.Network().Peers() {
		if !n.gater.allowed(id) && !n.gater.guest(id) {
			errs = append(errs, n.host.Network().ClosePeer(id))
		}
	}
	return errors.Join(errs...)
}

// TurnedAway lists up to 256 peers whose inbound connections were denied.
func (n *Network) TurnedAway() []TurnedAway { return n.gater.deniedPeers() }

// ParsePSK parses the pre-shared key of a private network. The file has libp2p's standard format, which
// `karasu members psk` writes.
func ParsePSK(file []byte) (pnet.PSK, error) {
	key, err := pnet.DecodeV1PSK(bytes.NewReader(file))
	if err != nil {
		return nil, fmt.Errorf("%w: pre-shared key: %w; generate a new one with: karasu members psk", ErrConfig, err)
	}
	return key, nil
}

// checkPrivate rejects UDP addresses if a pre-shared key is set. libp2p's private networks work over TCP
// but not over QUIC.
func (c Config) checkPrivate(field string, addrs []ma.Multiaddr) error {
	for _, a := range addrs {
		if s := a.String(); len(c.PSK) > 0 && strings.Contains(s, "/udp/") {
			return fmt.Errorf("%w: a network with a pre-shared key is TCP only; remove %s from %s", ErrConfig, s, field)
		}
	}
	return nil
}
