package exchange

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/metrics"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	benchHubs   = 2
	benchTopics = 20
	// gossipTail covers the 12 heartbeats for which GossipSub advertises a message.
	gossipTail = 15 * time.Second
)

// receivedBytes counts what nodes receive by gossip and by reconciliation.
type receivedBytes struct {
	metrics.BandwidthCounter
	gossip, sync atomic.Int64
}

func (r *receivedBytes) LogRecvMessageStream(bytes int64, id protocol.ID, _ peer.ID) {
	switch {
	case id == RangeProtocol:
		r.sync.Add(bytes)
	case strings.HasPrefix(string(id), "/meshsub/"):
		r.gossip.Add(bytes)
	}
}

// BenchmarkNewTopic measures the bytes that a member receives after another has published one record in a
// new topic. With announce=all, members announce every stored topic, as release 0.4.0 does.
func BenchmarkNewTopic(b *testing.B) {
	for _, c := range []struct {
		nodes, dials int
		announce     string
	}{{10, 7, "own"}, {10, 7, "all"}, {100, 4, "own"}} {
		b.Run(fmt.Sprintf("nodes=%d/announce=%s", c.nodes, c.announce), func(b *testing.B) {
			var received receivedBytes
			nodes := startCommunity(b, c.nodes, c.dials, c.announce == "own", &received)
			members := nodes[benchHubs:]
			awaitSilence(b, nodes, benchTopics)
			received.gossip.Store(0)
			received.sync.Store(0)
			topics := benchTopics
			for b.Loop() {
				members[topics%len(members)].publish(benchTopic(topics), topics)
				topics++
				awaitSilence(b, nodes, topics)
			}
			peers := 0
			for _, n := range members {
				peers += n.ex.Partners()
			}
			samples := float64(b.N * len(members))
			b.ReportMetric(float64(received.gossip.Load())/samples, "gossip-B/member")
			b.ReportMetric(float64(received.sync.Load())/samples, "sync-B/member")
			b.ReportMetric(float64(peers)/float64(len(members)), "peers/member")
			b.ReportMetric(float64(announcementBytes(nodes[0])), "B/hub-announcement")
			b.ReportMetric(0, "ns/op")
		})
	}
}

func announcementBytes(n *node) int {
	held, _ := n.db.Describe(ownAnnouncement(n).record.ID) // the size is 0 if it was just replaced
	return held.Bytes
}

func benchTopic(i int) model.Topic {
	return model.Topic{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: fmt.Sprint("program", i)}
}

// startCommunity returns the hubs, and then the members. Each member has published in three topics, and
// has dialled the hubs and some other members.
func startCommunity(b *testing.B, size, dials int, ownOnly bool, received *receivedBytes) []*node {
	nodes := make([]*node, size)
	for i := range nodes {
		n := newAnnouncer(b, fmt.Sprint("organisation", i))
		n.opts.AnnounceInterval = announceDelay
		if i >= benchHubs {
			n.opts.AnnounceOwnOnly, n.bandwidth = ownOnly, received
		}
		n.start()
		nodes[i] = n
	}
	hubs, members := nodes[:benchHubs], nodes[benchHubs:]
	hubs[0].connect(hubs[1])
	rng := rand.New(rand.NewPCG(1, 1))
	for i, n := range members {
		others := slices.Delete(slices.Clone(members), i, i+1)
		rng.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
		for _, other := range slices.Concat(hubs, others[:dials]) {
			eventually(b, "a connection", func() bool { return n.net.Connect(b.Context(), other.net.Addrs()[0].String()) == nil })
		}
	}
	// Storing the earlier records directly is much faster than exchanging them.
	var records []*commons.Record
	for i, n := range members {
		for j := range 3 {
			records = append(records, seal(b, n.key, benchTopic((3*i+j)%benchTopics), j, nil))
		}
	}
	for _, n := range nodes {
		if _, err := n.ex.store(b.Context(), records); err != nil {
			b.Fatal(err)
		}
	}
	for _, n := range nodes {
		for _, s := range n.db.Served() {
			n.ex.joinLearned([]model.Topic{s.Topic})
		}
	}
	return nodes
}

// awaitSilence waits until all nodes have the same records of all topics, and none has changed for gossipTail.
func awaitSilence(b *testing.B, nodes []*node, topics int) {
	var agreed commons.Fingerprint
	changed := time.Now()
	for deadline := time.Now().Add(5 * patience); time.Since(changed) < gossipTail; time.Sleep(time.Second) {
		if time.Now().After(deadline) {
			b.Fatal("the community does not settle")
		}
		root := nodes[0].db.Index().Root(0)
		differs := func(n *node) bool { return n.db.Index().Root(0) != root || len(n.db.Served()) != topics }
		if root != agreed || slices.ContainsFunc(nodes, differs) {
			agreed, changed = root, time.Now()
		}
	}
}
