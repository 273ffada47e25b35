package doctor

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
)

func TestTopicWithoutPeersNamesTheCause(t *testing.T) {
	for want, d := range map[string]p2p.Diagnosis{
		"network.dht = true":   {Relays: []p2p.RelayState{{Reserved: true}}},
		`network.role = "hub"`: {DHTPeers: 1},
		"topics --all":         {DHTPeers: 1, Relays: []p2p.RelayState{{Reserved: true}}},
	} {
		d.Peers, d.TopicPeers = []p2p.PeerInfo{{Connected: true}}, map[string]int{"/karasu/1/a/b/c": 0}
		var c checks
		if c.topics(d); !strings.Contains(c[0].GetAdvice(), want) {
			t.Errorf("%v, want %s", c, want)
		}
	}
}

func TestPlainHTTPIsReportedUnlessStated(t *testing.T) {
	for cfg, want := range map[config.APIConfig]int{
		{}: 0, {TCP: ":1"}: 0, {TCP: ":1", PlainHTTP: new(true)}: 0, {TCP: ":1", KeepsPlainHTTP: true}: 1, {TCP: ":1", KeepsPlainHTTP: true, TLSCert: "a.pem"}: 0,
	} {
		var c checks
		if c.api(cfg); len(c) != want {
			t.Errorf("%+v: %v", cfg, c)
		}
	}
}
