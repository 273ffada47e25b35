package config

import (
	"slices"

	"github.com/karasu-project/karasu/node/network/p2p"
)

// P2P returns the settings of the libp2p host.
//
// Anyone who can reach a home's port can join that home, unless it has a circle or an allowlist. The port is therefore
// open only if the owner has asked for it, as a hub's operator has. Any other home keeps the default port on standby,
// until others have joined it or it invites someone.
func (c Config) P2P() p2p.Config {
	n := c.Network
	if c.Circle.PSKFile != "" && slices.Equal(n.Listen, DefaultListen()) {
		n.Listen = n.Listen[:1] // a private network is TCP only
	}
	out := p2p.Config{
		Role: n.Role, Announce: n.Announce, Bootstrap: n.Bootstrap, Relays: n.Relays, MDNS: n.MDNS, DHT: n.DHT,
		Allowlist: n.Allow, Limits: p2p.Limits{ExemptPrefixes: n.ExemptPrefixes}, Circle: c.Circle.Name,
	}
	if c.Network.statesListen() || n.Role == p2p.Hub || len(n.Announce) > 0 {
		out.Listen, out.ListenIfAvailable, out.DialOnly = n.Listen, c.listenIPv6(), len(n.Listen) == 0
		out.StartsWithoutPort = c.Daemon.OnDemand && !out.DialOnly // a personal home also holds its owner's daily work
		return out
	}
	out.Standby, out.DialOnly = slices.Concat(n.Listen, c.listenIPv6()), true
	// The peers on an allowlist may have no other way in, and neither have the members of a circle whose home dials nobody.
	out.Awaited = len(n.Allow) > 0 || c.Circle.Name != "" && len(n.Bootstrap)+len(n.Relays) == 0
	return out
}

// statesListen reports that the operator has chosen the listen addresses.
func (n NetworkConfig) statesListen() bool {
	return n.PinsDefaultPort || !slices.Equal(n.Listen, DefaultListen())
}

// listenIPv6 returns the IPv6 counterparts of [DefaultListen], if the node uses them.
func (c Config) listenIPv6() []string {
	if !c.Network.IPv6 || c.Network.statesListen() {
		return nil
	}
	addresses := []string{"/ip6/::/tcp/4747"}
	if c.Circle.PSKFile == "" { // a private network is TCP only
		addresses = append(addresses, "/ip6/::/udp/4747/quic-v1")
	}
	return addresses
}
