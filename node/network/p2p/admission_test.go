package p2p

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"github.com/libp2p/go-libp2p"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/karasu-project/karasu/node/network/boundary"
)

func asHub(c *Config) { c.Role = Hub }

func joining(hub *Network) func(*Config) {
	return func(c *Config) { c.Bootstrap = []string{addrOf(hub, "/tcp/")} }
}

func infoOf(n *Network) peer.AddrInfo { return peer.AddrInfo{ID: n.ID(), Addrs: n.host.Addrs()} }

func TestDiscoveredPeersMustShareANetwork(t *testing.T) {
	north, south := start(t, newKey(t), asHub), start(t, newKey(t), asHub)
	member := start(t, newKey(t), joining(north))
	if err := start(t, newKey(t), joining(north)).dialMember(infoOf(member)); err != nil {
		t.Errorf("a member of the same network: %v", err)
	}
	for name, change := range map[string]func(*Config){"no network": nil, "another network": joining(south)} {
		stranger := start(t, newKey(t), change)
		if err := stranger.dialMember(infoOf(member)); !errors.Is(err, ErrOtherNetwork) {
			t.Errorf("a node of %s: %v", name, err)
		}
		if _, err := member.Host().NewStream(t.Context(), stranger.ID(), clockProtocol); err == nil {
			t.Errorf("a node of %s gets a stream", name)
		}
	}
}

func TestFormerNeighbourNamesWhatToJoin(t *testing.T) {
	hub, site := start(t, newKey(t), asHub), start(t, newKey(t), nil)
	site.good.markSeen(hub.ID(), hub.host.Addrs(), Contact{At: time.Now()})
	eventually(t, "the hub is named", func() bool { return strings.HasSuffix(site.Position().Unjoined, hub.ID().String()) })
	if len(site.good.infos()) > 0 {
		t.Error("the hub is still remembered")
	}
}

func TestAddressesThatAreNotDialled(t *testing.T) {
	hub := start(t, newKey(t), asHub)
	member, other := start(t, newKey(t), joining(hub)), idOf(t, newKey(t))
	eventually(t, "the hub is connected", func() bool { return len(member.Hubs()) == 1 })
	for _, storesAll := range []bool{false, true} {
		member.RelyOn(func(peer.ID) bool { return storesAll })
		if member.gater.InterceptAddrDial(other, circuitsThrough(infoOf(hub))[0]) == storesAll {
			t.Errorf("wrong decision about a relayed address, if the hub stores all topics: %t", storesAll)
		}
	}
	for _, public := range []bool{false, true} {
		hub.metInternet.Store(public)
		if hub.gater.InterceptAddrDial(other, ma.StringCast("/ip4/10.0.0.2/tcp/4747")) == public {
			t.Errorf("wrong decision about a private address, if the hub is public: %t", public)
		}
	}
}

func TestRememberedPeersExpire(t *testing.T) {
	var g goodPeers
	id, seen := idOf(t, newKey(t)), time.Now()
	g.markSeen(id, nil, Contact{At: seen, Release: "1.2.3"})
	g.expire(seen.AddDate(0, 0, 29))
	if g.contact(id).Release != "1.2.3" {
		t.Error("forgotten after 29 days")
	}
	g.expire(seen.AddDate(0, 0, 31))
	if !g.contact(id).At.IsZero() {
		t.Error("remembered after 31 days")
	}
}

func FuzzDecodeHello(f *testing.F) {
	f.Add([]byte("\n\x05a.org"))
	f.Add(bytes.Repeat([]byte("\n\x01a"), boundary.MaxIdentifiers+1))
	f.Fuzz(func(t *testing.T, raw []byte) {
		m, err := decodeHello(raw)
		if err == nil && max(len(m.GetJoined()), len(m.GetInherited())) > boundary.MaxIdentifiers {
			t.Errorf("accepted %v", m)
		}
	})
}

func TestAPeerWithoutAGreetingIsRefusedEvenAsABootstrapPeer(t *testing.T) {
	silent, err := libp2p.New(libp2p.ListenAddrStrings("/ip4/127.0.0.1/tcp/0"), libp2p.DisableRelay(), libp2p.DisableMetrics())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = silent.Close() })
	n := start(t, newKey(t), func(c *Config) { c.Bootstrap = []string{fmt.Sprint(silent.Addrs()[0], "/p2p/", silent.ID())} })
	if err := n.dialMember(peer.AddrInfo{ID: silent.ID(), Addrs: silent.Addrs()}); !errors.Is(err, ErrNoGreeting) {
		t.Errorf("got %v, want %v", err, ErrNoGreeting)
	}
	silent.SetStreamHandler(overviewProtocol, func(s network.Stream) { _ = s.Close() })
	if _, err := AskOverview(t.Context(), nil, peer.AddrInfo{ID: silent.ID(), Addrs: silent.Addrs()}); !errors.Is(err, ErrNoGreeting) {
		t.Errorf("before joining: got %v, want %v", err, ErrNoGreeting)
	}
}
