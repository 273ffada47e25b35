package p2p

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	circuit "github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
)

// TestBootstrapHubRelaysForAllLeaves connects every pair of 21 leaves through one hub, which takes 210
// relayed connections. With go-libp2p's default limits, the 193rd would fail.
func TestBootstrapHubRelaysForAllLeaves(t *testing.T) {
	if testing.Short() {
		t.Skip("210 relayed connections")
	}
	hub := start(t, newKey(t), func(c *Config) { c.Role = Hub })
	var leaves []*Network
	for range 21 {
		leaf := start(t, newKey(t), func(c *Config) { c.Listen, c.DialOnly, c.Bootstrap = nil, true, []string{addrOf(hub, "/tcp/")} })
		eventually(t, "the leaf has a relay address", func() bool { return addrOf(leaf, "/p2p-circuit") != "" })
		for _, other := range leaves {
			if err := connectDespiteStalls(t, leaf, other); err != nil {
				t.Fatalf("leaf %d: %v", len(leaves)+1, err)
			}
		}
		leaves = append(leaves, leaf)
	}
}

// connectDespiteStalls dials through a relay, and repeats a dial that used up its time. libp2p allows a
// private address five seconds, for which a busy machine can stall a test. A refusal is returned at once.
func connectDespiteStalls(t *testing.T, from, to *Network) (err error) {
	const attempts, localDialTimeout = 3, 5 * time.Second
	for range attempts {
		begin := time.Now()
		err = from.Connect(t.Context(), addrOf(to, "/p2p-circuit"))
		if err == nil || time.Since(begin) < localDialTimeout {
			break
		}
		from.host.Network().(*swarm.Swarm).Backoff().Clear(to.ID())
	}
	return err
}

// TestHubBuffersAreBounded checks a hub's worst-case memory use, in which every leaf opens its maximum
// number of circuits and stalled receivers fill every stream window. The test makes the same resource
// reservations as the relay service and yamux would.
func TestHubBuffersAreBounded(t *testing.T) {
	l := Limits{}.withDefaults(Hub)
	m, err := newResourceManager(l, nil, withRelay)
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close() //nolint:errcheck // the test is over
	relayed := 0
	for i := range l.reservations() * maxCircuitsPerPeer {
		id := peer.ID(fmt.Sprint(i / maxCircuitsPerPeer))
		s, err := m.OpenStream(id, network.DirInbound)
		if err != nil {
			t.Fatalf("stream %d: %v", i, err)
		}
		if s.SetProtocol([]protocol.ID{circuit.ProtoIDv2Stop, circuit.ProtoIDv2Hop}[relayed%2]) != nil || s.SetService(relay.ServiceName) != nil {
			s.Done()
			continue
		}
		if err := errors.Join(s.ReserveMemory(circuitBuffer, network.ReservationPriorityHigh), reserveWindow(m, id)); err != nil {
			t.Fatalf("stream %d: %v", i, err)
		}
		relayed++
	}
	if s, err := m.OpenStream("leaf", network.DirInbound); err != nil || s.SetProtocol(circuit.ProtoIDv2Hop) != nil || s.SetService(relay.ServiceName) != nil {
		t.Error("a full relay cannot renew reservations")
	}
	direct := 0
	for direct < 100_000 && reserveWindow(m, peer.ID(fmt.Sprint(direct%l.ConnectionsHigh))) == nil {
		direct++
	}
	if mib := (relayed + direct) * (streamWindow >> 10) >> 10; relayed != 2*1536 || direct < 3000 || mib > 1536 {
		t.Errorf("%d relayed and %d direct streams can buffer %d MiB", relayed, direct, mib)
	}
}

func reserveWindow(m network.ResourceManager, id peer.ID) error {
	return m.ViewPeer(id, func(p network.PeerScope) error {
		return p.ReserveMemory(streamWindow, network.ReservationPriorityAlways)
	})
}
