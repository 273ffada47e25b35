package exchange

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
)

func TestServedNodeGossipsInFewTopics(t *testing.T) {
	t.Parallel()
	const others = 3 * servedTopics
	hub := startNode(t, nil)
	for i := range others {
		hub.publish(model.Topic{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: fmt.Sprint("program", i)}, i)
	}
	var served atomic.Bool
	served.Store(true)
	member := startNode(t, func(o *Options) { o.Served, o.SyncInterval = served.Load, 200*time.Millisecond })
	member.publish(pagerank, 1)
	member.stop()
	member.start()
	if err := member.ex.Join(kmeans); err != nil {
		t.Fatal(err)
	}
	member.connect(hub)
	joins := func(unused int) func() bool {
		return func() bool {
			topics := member.ex.Topics()
			return len(topics) == unused+2 && slices.Contains(topics, pagerank) && slices.Contains(topics, kmeans)
		}
	}
	eventually(t, "all records arrive", func() bool { return member.db.Len() == others+1 })
	eventually(t, "it joins the topics that it uses, and few others", joins(servedTopics))
	if refused := member.ex.Stats().Rejected; refused[TopicLimit] > 0 {
		t.Errorf("omitted topics count as refusals: %v", refused)
	}

	served.Store(false)
	eventually(t, "it joins all topics without a hub", joins(others))
	served.Store(true)
	eventually(t, "it leaves them when the hub returns", joins(servedTopics))

	all := hub.ex.Topics()
	left := all[slices.IndexFunc(all, func(t model.Topic) bool { return !slices.Contains(member.ex.Topics(), t) })]
	eventually(t, "the hub knows that", func() bool { return len(hub.ex.TopicPeers(left)) == 0 })
	late := seal(t, newKey(t), left, 1, nil)
	if _, err := hub.db.Put(t.Context(), late, false); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a record of such a topic still arrives", func() bool { return member.holds(late) })
}

// A retraction waits for the next session with the hub, so neighbours must not take the hub's turns.
func TestMemberAmongTenReconcilesWithItsHub(t *testing.T) {
	t.Parallel()
	hub := startNode(t, nil)
	member := startNode(t, func(o *Options) {
		o.Hubs, o.SyncInterval = func() []peer.ID { return []peer.ID{hub.net.ID()} }, 100*time.Millisecond
	})
	member.connect(hub)
	var neighbours []*node
	for range 9 {
		neighbours = append(neighbours, startNode(t, func(o *Options) { o.Patterns = []string{"*/flink/*"} }))
		member.connect(neighbours[len(neighbours)-1])
	}
	withNeighbours := func() (sessions int) {
		for _, n := range neighbours {
			sessions += int(n.ex.Stats().Syncs)
		}
		return sessions
	}
	// The first sessions include one with each neighbour, and some that compare all records.
	eventually(t, "the neighbours have been greeted", func() bool {
		return !slices.ContainsFunc(neighbours, func(n *node) bool { return n.ex.Stats().Syncs == 0 })
	})
	hubBefore, neighboursBefore := hub.ex.Stats().Syncs, withNeighbours()
	eventually(t, "the hub has had 20 sessions", func() bool { return hub.ex.Stats().Syncs >= hubBefore+20 })
	if sessions := withNeighbours() - neighboursBefore; sessions == 0 || sessions > 60 {
		t.Errorf("the neighbours had %d sessions meanwhile, want about 5; a random choice gives them 180", sessions)
	}
}

func TestNodeThatSeldomReconcilesGossipsInAllTopics(t *testing.T) {
	n := startNode(t, func(o *Options) { o.Served, o.SyncInterval = func() bool { return true }, time.Hour })
	if got := n.ex.maxUnused(); got != DefaultMaxTopics {
		t.Errorf("it joins at most %d topics", got)
	}
}
