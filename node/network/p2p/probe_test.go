package p2p

import (
	"testing"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/host/autonat"
	mocknet "github.com/libp2p/go-libp2p/p2p/net/mock"
	ma "github.com/multiformats/go-multiaddr"
)

// The hosts are linked in memory, so nothing is sent to these addresses.
func TestOnlyAHubsPublicAddressCountsAsAProbe(t *testing.T) {
	links := mocknet.New()
	t.Cleanup(func() { _ = links.Close() })
	add := func(ip string, protocols ...protocol.ID) host.Host {
		h, err := links.AddPeer(newKey(t), ma.StringCast("/ip4/"+ip+"/tcp/4747"))
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range protocols {
			h.SetStreamHandler(id, serveClock)
		}
		return h
	}
	n := &Network{host: add("11.0.0.1")}
	hub, privateHub, member := add("11.0.0.2", autonat.AutoNATProto), add("10.0.0.2", autonat.AutoNATProto), add("11.0.0.3")
	if err := links.LinkAll(); err != nil {
		t.Fatal(err)
	}
	for _, h := range []host.Host{hub, privateHub, member} {
		if err := n.host.Connect(t.Context(), peer.AddrInfo{ID: h.ID()}); err != nil {
			t.Fatal(err)
		}
	}
	// A host announces a new handler asynchronously, so that may follow its first answer.
	for _, h := range []host.Host{hub, privateHub} {
		eventually(t, "a hub's protocols are known", func() bool {
			service, err := n.host.Peerstore().FirstSupportedProtocol(h.ID(), autonat.AutoNATProto)
			return err == nil && service != ""
		})
	}
	for from, want := range map[string]bool{
		"/ip4/11.0.0.2/tcp/50000":         true,
		"/ip4/11.0.0.2/udp/50000/quic-v1": true,
		"/ip4/10.0.0.2/tcp/50000":         false,
		"/ip4/11.0.0.3/tcp/50000":         false,
		"/ip4/11.0.0.4/tcp/50000":         false,

		"/ip4/11.0.0.2/tcp/4747/p2p/" + hub.ID().String() + "/p2p-circuit": false,
	} {
		if got := n.isProbe(ma.StringCast(from)); got != want {
			t.Errorf("%s: %t, want %t", from, got, want)
		}
	}
}
