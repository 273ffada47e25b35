package admin

import (
	"slices"
	"testing"
)

func TestJoinAddressIsTheOneThatMostPeersCanDial(t *testing.T) {
	bestFirst := []string{
		"/dns/hub.example.org/tcp/4747",
		"/ip4/192.168.1.7/tcp/4747",
		"/ip4/192.168.1.7/udp/4747/quic-v1",
		"/dns/relay.example.org/tcp/4747/p2p-circuit",
		"/ip4/127.0.0.1/tcp/4747",
		"/ip6/::1/tcp/4747",
	}
	for i, want := range bestFirst {
		addresses := slices.Clone(bestFirst[i:])
		slices.Reverse(addresses)
		if got, err := joinAddress(addresses); got != want || err != nil {
			t.Errorf("of %q: got %q (%v), want %q", addresses, got, err, want)
		}
	}
}
