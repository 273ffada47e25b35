package exchange

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// stock stores records of a new author in a topic, without telling any peer.
func (n *node) stock(topic model.Topic, count int) (records []*commons.Record) {
	n.t.Helper()
	key := newKey(n.t)
	for i := range count {
		records = append(records, seal(n.t, key, topic, i, nil))
	}
	if _, err := n.db.PutAll(n.t.Context(), records, false); err != nil {
		n.t.Fatal(err)
	}
	return records
}

func wantsNothing(o *Options) { o.Patterns = []string{"none/none/none"} }

// The hub's bulk transfer would take hours, and it ends only because the question interrupts it.
func TestAQuestionInterruptsTheFirstExchange(t *testing.T) {
	t.Parallel()
	var isSlow atomic.Bool
	var sent atomic.Int64
	var newcomer *node
	isSlow.Store(true)
	hub := startNode(t, func(o *Options) {
		o.Tap = func(_ string, data []byte) {
			isBulk := sent.Add(int64(len(data))) > 2*bulkBytes && len(data) > 2048
			for begin := time.Now(); isBulk && isSlow.Load() && !newcomer.ex.hasPriorityFetch() && time.Since(begin) < patience; {
				time.Sleep(10 * time.Millisecond)
			}
		}
	})
	bulk := hub.stock(wordsort, 4000)
	asked := append(hub.stock(kmeans, 2), hub.stock(model.Topic{Infrastructure: "gcp", Framework: "spark", Algorithm: "kmeans"}, 2)...)
	newcomer = startNode(t, nil)
	newcomer.connect(hub)
	eventually(t, "the transfer is under way", func() bool { return sent.Load() > 2*bulkBytes })

	if !newcomer.ex.FetchFirst(t.Context(), []peer.ID{hub.net.ID()}, []Pattern{ProgramOf(kmeans)}) || !newcomer.holds(asked...) {
		t.Fatal("the program has not arrived under both infrastructures")
	}
	if newcomer.holds(bulk...) || newcomer.ex.CaughtUp() {
		t.Error("the question has waited for the whole first exchange")
	}
	isSlow.Store(false)
	eventually(t, "the first exchange resumes by itself", func() bool { return newcomer.ex.CaughtUp() && newcomer.holds(bulk...) })
	if offenders := append(hub.ex.Offenders(), newcomer.ex.Offenders()...); len(offenders) > 0 {
		t.Errorf("the interruption counts as an offence: %v", offenders)
	}
}

func TestAPartialSessionSaysNothingOfOtherTopics(t *testing.T) {
	t.Parallel()
	hub := startNode(t, func(o *Options) { o.Seal = func(*karasuv1.Record) (*commons.Record, error) { return nil, ErrOutdated } })
	member := startNode(t, nil)
	member.connect(hub)
	waitConnected(t, member, hub)
	syncNow(t, member)
	hub.stock(kmeans, 1)
	hub.stock(wordsort, 3)

	res, err := member.ex.syncScope(t.Context(), hub.net.ID(), 0, scope{isPartial: true, patterns: []Pattern{ProgramOf(kmeans)}}, false)
	if err != nil || res.Full {
		t.Fatalf("got %+v and %v", res, err)
	}
	if res.storedByPeer(commons.Entry{Topic: pagerank, Created: time.Now()}) {
		t.Error("a record that was not compared has a receipt")
	}
	if !hub.ex.StoresAll(member.net.ID()) {
		t.Error("the hub takes the question's program for all that the member wants")
	}
	if listed := member.ex.Listed(); listed[kmeans] != 1 || listed[wordsort] != 3 {
		t.Errorf("the hub's topics are %v", listed)
	}
}

func TestASessionComparesOnlyWhatAMemberWants(t *testing.T) {
	t.Parallel()
	hub := startNode(t, nil)
	for i := range 100 {
		hub.stock(model.Topic{Infrastructure: "gcp", Framework: "mpi", Algorithm: fmt.Sprint("solver", i)}, 1)
	}
	wanted := hub.stock(kmeans, 3)
	member := startNode(t, func(o *Options) {
		wantsNothing(o)
		o.Wanted = func() []Pattern { return []Pattern{ProgramOf(kmeans)} }
	})
	member.connect(hub)
	waitConnected(t, member, hub)
	syncNow(t, member)
	if !member.holds(wanted...) || member.db.Len() != len(wanted) {
		t.Fatalf("the member has %d records", member.db.Len())
	}
	// A session that the hub starts may add to the count, so the cheapest of several is taken.
	least := ^uint64(0)
	for range 5 {
		before := member.ex.Stats().SyncBytesIn
		syncNow(t, member)
		least = min(least, member.ex.Stats().SyncBytesIn-before)
	}
	if least > 200 {
		t.Errorf("a member that is up to date receives %d bytes in a session", least)
	}
}

func TestANodeWantsItsOwnRecords(t *testing.T) {
	t.Parallel()
	hub, snapshot := startNode(t, nil), startNode(t, wantsNothing)
	snapshot.publish(kmeans, 0)
	retraction := seal(t, snapshot.key, kmeans, 0, func(r *karasuv1.Record) {
		r.Kind, r.Body, r.Revision = karasuv1.RecordKind_RECORD_KIND_RETRACTION, nil, 2
	})
	if _, err := hub.db.Put(t.Context(), retraction, false); err != nil {
		t.Fatal(err)
	}
	snapshot.connect(hub)
	waitConnected(t, snapshot, hub)
	syncNow(t, snapshot)
	if !snapshot.holds(retraction) {
		t.Error("the node has not got its retraction back")
	}
}

func TestANeighbourWithFewProgramsDoesNotEndTheFirstExchange(t *testing.T) {
	t.Parallel()
	newcomer, neighbour := startNode(t, nil), startNode(t, wantsNothing)
	newcomer.ex.mu.Lock()
	newcomer.ex.state("a hub that has not answered yet")
	newcomer.ex.mu.Unlock()
	newcomer.connect(neighbour)
	waitConnected(t, newcomer, neighbour)
	syncNow(t, newcomer)
	if newcomer.ex.CaughtUp() {
		t.Error("the newcomer has caught up while a better source remains")
	}
	newcomer.ex.prune()
	syncNow(t, newcomer)
	if !newcomer.ex.CaughtUp() {
		t.Error("the newcomer has not caught up with its only peer")
	}
}
