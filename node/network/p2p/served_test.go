package p2p

import (
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestServedMemberAdvertisesNoTopic(t *testing.T) {
	const topic = "/karasu/1/x/y/one"
	hub := start(t, newKey(t), func(c *Config) { c.DHT, c.Role = true, Hub })
	member := start(t, newKey(t), func(c *Config) { c.DHT, c.Bootstrap = true, []string{addrOf(hub, "/tcp/")} })
	if _, err := member.PubSub().Subscribe(topic); err != nil { //nolint:staticcheck // the test needs no handle of the topic
		t.Fatal(err)
	}
	eventually(t, "the hub is connected", func() bool { return len(member.Hubs()) == 1 && member.dht.RoutingTable().Size() == 1 })
	discovery := newDHTDiscovery(member)
	for _, served := range []bool{true, false} {
		member.RelyOn(func(peer.ID) bool { return served })
		discovery.findTopicPeers(time.Now())
		if advertised := !discovery.advertised[topic].IsZero(); advertised == served {
			t.Errorf("served: %t, but advertised: %t", served, advertised)
		}
	}
}
