package exchange

import (
	"fmt"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
)

// meshLinks counts the mesh peers of n over all topics.
func meshLinks(n *node) (links int) {
	for _, peers := range n.net.GossipStats().Mesh {
		links += peers
	}
	return links
}

// meshedPair returns two nodes that are in each other's meshes of many topics.
func meshedPair(t *testing.T, topics int) (a, b *node) {
	t.Helper()
	a, b = startNode(t, nil), startNode(t, nil)
	a.connect(b)
	for i := range topics {
		b.publish(model.Topic{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: fmt.Sprint("program", i)}, i)
	}
	eventually(t, "the meshes form", func() bool { return meshLinks(a) == topics+1 && meshLinks(b) == topics+1 })
	return a, b
}

// Released nodes leave their topics when they stop, and graft again within the backoff after a restart.
func TestRestartCostsNoScore(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the gossip layer's interval")
	}
	a, b := meshedPair(t, 100)
	if err := b.ex.Close(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the peer has left the meshes", func() bool { return meshLinks(a) == 0 })
	b.stop()
	b.start()
	b.connect(a)
	eventually(t, "the peer has grafted", func() bool { return len(b.ex.TopicPeers(b.ex.Topics()[0])) == 1 })
	// A marker in the application's term shows when the scores have been computed again.
	for _, marker := range []float64{100, 200} {
		a.net.ScoreBy(func(peer.ID) float64 { return marker * 1e6 })
		eventually(t, "the score is computed again", func() bool { return a.net.Peers()[0].Score > (marker-50)*1e6 })
	}
	if score := a.net.Peers()[0].Score - 200e6; score < 0 {
		t.Errorf("the score after a restart is %g", score)
	}
}

// A node that prunes its meshes when it stops would be penalised by released peers after a restart.
func TestShutdownPrunesNoMesh(t *testing.T) {
	a, b := meshedPair(t, 3)
	if err := b.ex.Shutdown(); err != nil {
		t.Fatal(err)
	}
	b.net.PubSub().GetTopics() // returns after GossipSub has handled all earlier requests
	if links := meshLinks(b); links != 4 {
		t.Errorf("%d of 4 mesh links remain", links)
	}
	b.stop()
	eventually(t, "the peer drops the node with the connection", func() bool { return meshLinks(a) == 0 })
}
