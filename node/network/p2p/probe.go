package p2p

import (
	"slices"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/p2p/host/autonat"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// isProbe reports whether an inbound connection from an unknown key is probably a hub's test of this node's
// reachability. An AutoNAT server dials back under a random key, so only its IP address identifies it.
//
// The answer decides only whether a denied connection is reported. A stranger that shares a hub's public
// address is denied like any other.
func (n *Network) isProbe(from ma.Multiaddr) bool {
	// AutoNAT tests neither private addresses nor relayed ones, which begin with the hub's address too.
	if isCircuit(from) || !manet.IsPublicAddr(from) {
		return false
	}
	ip, err := manet.ToIP(from)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(n.host.Network().Conns(), func(c network.Conn) bool {
		remote, err := manet.ToIP(c.RemoteMultiaddr())
		if err != nil || !remote.Equal(ip) || isCircuit(c.RemoteMultiaddr()) {
			return false
		}
		service, err := n.host.Peerstore().FirstSupportedProtocol(c.RemotePeer(), autonat.AutoNATProto)
		return err == nil && service != ""
	})
}
