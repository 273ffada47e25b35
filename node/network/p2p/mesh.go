package p2p

import (
	"sync"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
)

// mesh tracks the peers in each topic's gossip mesh. It is a pubsub.RawTracer because GossipSub exposes
// its meshes in no other way. It is safe for concurrent use.
type mesh struct {
	mu      sync.Mutex
	topics  map[string]map[peer.ID]struct{}
	dropped uint64
}

var _ pubsub.RawTracer = (*mesh)(nil)

func newMesh() *mesh { return &mesh{topics: make(map[string]map[peer.ID]struct{})} }

// Join starts tracking a topic.
func (m *mesh) Join(topic string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.topics[topic] == nil {
		m.topics[topic] = make(map[peer.ID]struct{})
	}
}

// Leave forgets a topic.
func (m *mesh) Leave(topic string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.topics, topic)
}

// Graft adds a peer to a topic's mesh.
func (m *mesh) Graft(p peer.ID, topic string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if peers := m.topics[topic]; peers != nil {
		peers[p] = struct{}{}
	}
}

// Prune removes a peer from a topic's mesh.
func (m *mesh) Prune(p peer.ID, topic string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.topics[topic], p)
}

// OnClosedOutboundStream removes a disconnected peer from all meshes.
func (m *mesh) OnClosedOutboundStream(p peer.ID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, peers := range m.topics {
		delete(peers, p)
	}
}

// DropRPC counts a message that was dropped for a slow peer.
func (m *mesh) DropRPC(*pubsub.RPC, peer.ID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.dropped++
}

// The remaining tracer events are ignored.

func (*mesh) OnNewOutboundStream(peer.ID, protocol.ID)             {}
func (*mesh) ValidateMessage(*pubsub.Message)                      {}
func (*mesh) DeliverMessage(*pubsub.Message)                       {}
func (*mesh) RejectMessage(*pubsub.Message, string)                {}
func (*mesh) DuplicateMessage(*pubsub.Message)                     {}
func (*mesh) ThrottlePeer(peer.ID)                                 {}
func (*mesh) RecvRPC(*pubsub.RPC)                                  {}
func (*mesh) SendRPC(*pubsub.RPC, peer.ID)                         {}
func (*mesh) SendRPCCompleted(*pubsub.RPC, peer.ID, time.Duration) {}
func (*mesh) UndeliverableMessage(*pubsub.Message)                 {}

// GossipStats are the statistics of the gossip layer.
type GossipStats struct {
	// Mesh holds the number of mesh peers in each joined topic.
	Mesh map[string]int
	// Dropped counts the messages that were dropped because a peer was too slow.
	Dropped uint64
}

// GossipStats returns the current statistics of the gossip layer.
func (n *Network) GossipStats() GossipStats {
	n.mesh.mu.Lock()
	defer n.mesh.mu.Unlock()
	out := GossipStats{Mesh: make(map[string]int, len(n.mesh.topics)), Dropped: n.mesh.dropped}
	for topic, peers := range n.mesh.topics {
		out.Mesh[topic] = len(peers)
	}
	return out
}
