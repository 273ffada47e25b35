package exchange

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// A session gives either side a receipt for exactly those compared records that the other side already had.
func TestReceiptsAreExact(t *testing.T) {
	patterns := rapid.SampledFrom([]string{EveryTopic, "aws-ec2/*/*", "none/none/none"})
	rapid.Check(t, func(rt *rapid.T) {
		a, b := newMemory('a', patterns.Draw(rt, "a wants")), newMemory('b', patterns.Draw(rt, "b wants"))
		a.firstDay = rapid.SampledFrom([]commons.Day{0, 102}).Draw(rt, "first day")
		records := 0
		for range rapid.IntRange(1, 6).Draw(rt, "groups") {
			topic := rapid.SampledFrom([]model.Topic{pagerank, kmeans, wordsort}).Draw(rt, "topic")
			holders := [][]*memory{{a}, {b}, {a, b}}[rapid.IntRange(0, 2).Draw(rt, "holders")]
			for range rapid.SampledFrom([]int{1, 30, 300}).Draw(rt, "records") {
				records++
				for _, m := range holders {
					m.put(topic, crowdedID(records))
				}
			}
		}
		beforeA, beforeB := a.clone(), b.clone()
		resultA, resultB, _ := measure(t, a, b)
		check := func(res Result, self, peer *memory) {
			for id, topic := range self.held {
				_, had := peer.held[id]
				compared := matchAny(peer.patterns, topic) && commons.DayOf(created(id)) >= a.firstDay
				if got := res.storedByPeer(commons.Entry{ID: id, Topic: topic, Created: created(id)}); got != (had && compared) {
					rt.Fatalf("side %c has receipt %t, but the peer had the record: %t, and compared it: %t", self.name, got, had, compared)
				}
			}
		}
		check(resultA, beforeA, beforeB)
		check(resultB, beforeB, beforeA)
	})
}

func TestReceiptInABusyTopicThatTheAuthorDoesNotWant(t *testing.T) {
	author, hub := newMemory('a', "none/none/none"), newMemory('b')
	for n := range 1000 {
		hub.put(kmeans, id(n))
	}
	for n := range 10 {
		author.put(kmeans, id(n))
	}
	res, _, _ := measure(t, author, hub)
	for id := range author.held {
		if !res.storedByPeer(commons.Entry{ID: id, Topic: kmeans, Created: created(id)}) {
			t.Errorf("no receipt for %s", id)
		}
	}
}

func TestDeliverReportsWhatEachPeerStored(t *testing.T) {
	t.Parallel()
	author := startNode(t, nil)
	hub := startNode(t, nil)
	selective := startNode(t, func(o *Options) { o.Patterns = []string{"gcp/*/*"} })
	refusing := startNode(t, func(o *Options) { o.Admit = func(*commons.Record) error { return errors.New("a stranger") } })
	for _, n := range []*node{hub, selective, refusing} {
		author.connect(n)
		waitConnected(t, author, n)
	}
	eventually(t, "three peers", func() bool { return author.ex.Partners() == 3 })
	author.publish(pagerank, 1)
	author.publish(wordsort, 2)

	want := []Delivery{{Peer: hub.net.ID(), Stored: 2}, {Peer: selective.net.ID(), Stored: 1}, {Peer: refusing.net.ID(), Missing: 2}}
	slices.SortFunc(want, func(a, b Delivery) int { return strings.Compare(string(a.Peer), string(b.Peer)) })
	if diff := cmp.Diff(want, author.ex.Deliver(t.Context(), author.db.Usable(nil), AllPeers)); diff != "" {
		t.Errorf("deliveries (-want +got):\n%s", diff)
	}
}
