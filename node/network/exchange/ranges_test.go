package exchange

import (
	"context"
	"fmt"
	"maps"
	"net"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// countingConn wraps a connection and counts the bytes written to it.
type countingConn struct {
	net.Conn
	bytes *int
}

func (c countingConn) Write(b []byte) (int, error) {
	*c.bytes += len(b)
	return c.Conn.Write(b)
}

// measure runs one range-based session and returns the bytes transferred.
func measure(t testing.TB, a, b *memory) (ra, rb Result, bytes int) {
	t.Helper()
	ca, cb := net.Pipe()
	defer func() { _, _ = ca.Close(), cb.Close() }()
	g := NewRanges(patience)
	var sent, answered int
	errs := make(chan error, 1)
	go func() {
		var err error
		rb, err = g.Respond(context.Background(), countingConn{cb, &answered}, b)
		if err != nil {
			_ = cb.Close()
		}
		errs <- err
	}()
	ra, err := g.Initiate(context.Background(), countingConn{ca, &sent}, a)
	if err != nil {
		_ = ca.Close()
	}
	if rerr := <-errs; err != nil || rerr != nil {
		t.Fatalf("initiator: %v, responder: %v", err, rerr)
	}
	return ra, rb, sent + answered
}

// crowdedID returns the n-th test id, with up to 8 leading bytes set to a fixed value. The shared prefixes
// make the index tree deep.
func crowdedID(n int) commons.ID {
	out := id(n)
	copy(out[:n%9], []byte{0xab, 0xab, 0xab, 0xab, 0xab, 0xab, 0xab, 0xab})
	return out
}

// TestRangesAgreeWithTheOracle checks that each side gets all of the other's records in the topics that it
// wants, for any records and patterns. A second session must transfer nothing.
func TestRangesAgreeWithTheOracle(t *testing.T) {
	topics := []model.Topic{pagerank, kmeans, wordsort}
	patterns := []string{EveryTopic, "aws-ec2/*/*", "gcp/hadoop/sort", "none/none/none"}
	rapid.Check(t, func(rt *rapid.T) {
		a := newMemory('a', rapid.SampledFrom(patterns).Draw(rt, "a wants"))
		b := newMemory('b', rapid.SampledFrom(patterns).Draw(rt, "b wants"))
		// Add records in groups, so that some ranges are large. The records of a group have the same topic
		// and are stored in the same replicas.
		for n := 0; n < 600; {
			topic := rapid.SampledFrom(topics).Draw(rt, "topic")
			where := rapid.IntRange(0, 2).Draw(rt, "where")
			name := rapid.SampledFrom([]func(int) commons.ID{id, crowdedID}).Draw(rt, "ids")
			for range rapid.SampledFrom([]int{1, 2, 30, 300}).Draw(rt, "records") {
				if where != 1 {
					a.put(topic, name(n))
				}
				if where != 0 {
					b.put(topic, name(n))
				}
				n++
			}
		}
		wantA, wantB := union(a, b), union(b, a)
		ra, rb, _ := measure(t, a, b)
		if diff := cmp.Diff(wantA, a.held); diff != "" {
			rt.Fatalf("initiator (-oracle +ranges):\n%s", diff)
		}
		if diff := cmp.Diff(wantB, b.held); diff != "" {
			rt.Fatalf("responder (-oracle +ranges):\n%s", diff)
		}
		if ra.Stored != rb.Sent || rb.Stored != ra.Sent || ra.More || rb.More || !ra.Full || !rb.Full {
			rt.Fatalf("results %+v and %+v", ra, rb)
		}
		if ra, rb, _ = measure(t, b, a); ra.Stored+rb.Stored+ra.Sent+rb.Sent > 0 {
			rt.Fatalf("second session moved records: %+v, %+v", ra, rb)
		}
	})
}

// TestRangesWithinAScope checks that a session limited to recent days transfers no older records.
func TestRangesWithinAScope(t *testing.T) {
	a, b := newMemory('a'), newMemory('b')
	for n := range 300 {
		a.put(pagerank, id(3*n), id(3*n+1))
		b.put(pagerank, id(3*n), id(3*n+2))
	}
	a.firstDay = 102
	wantA, wantB := maps.Clone(a.held), maps.Clone(b.held)
	for _, side := range []struct{ from, to map[commons.ID]model.Topic }{{a.held, wantB}, {b.held, wantA}} {
		for id, t := range side.from {
			if commons.DayOf(created(id)) >= a.firstDay {
				side.to[id] = t
			}
		}
	}
	ra, rb, _ := measure(t, a, b)
	if diff := cmp.Diff(wantA, a.held); diff != "" {
		t.Errorf("initiator (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(wantB, b.held); diff != "" {
		t.Errorf("responder (-want +got):\n%s", diff)
	}
	if ra.Full || rb.Full {
		t.Error("a session about two days says that it was about everything")
	}
}

// TestRangesCost checks that a session's traffic depends on how many records differ, not on how many are
// stored. Two replicas with the same 200,000 records may exchange at most 200 bytes in total.
func TestRangesCost(t *testing.T) {
	if testing.Short() {
		t.Skip("hundreds of thousands of records")
	}
	const held = 200_000
	topics := make([]model.Topic, 20)
	for i := range topics {
		topics[i] = model.Topic{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: fmt.Sprint("job", i)}
	}
	a, b := newMemory('a'), newMemory('b')
	for n := range held {
		a.put(topics[n%len(topics)], id(n))
		b.put(topics[n%len(topics)], id(n))
	}
	if _, _, bytes := measure(t, a, b); bytes > 200 {
		t.Errorf("%d bytes between nodes in sync", bytes)
	}
	for _, differ := range []int{1, 10, 100, 1000} {
		for n := range differ {
			from := a
			if n%2 == 1 {
				from = b
			}
			from.put(topics[n%len(topics)], id(held+10*differ+n))
		}
		_, _, bytes := measure(t, a, b)
		if len(a.held) != len(b.held) {
			t.Fatalf("%d and %d records", len(a.held), len(b.held))
		}
		// The byte limit covers both the comparison and the transfer. Transferring a test record takes 3 x
		// 32 bytes: its id is offered, requested, and then sent as the envelope.
		if most := 3000 + differ*1000; bytes > most {
			t.Errorf("%d differ: %d bytes, at most %d", differ, bytes, most)
		}
	}
}

// TestRangesOfANewcomer checks that an empty replica catches up over several sessions, each within the
// session limit. The empty replica may be the initiator or the responder.
func TestRangesOfANewcomer(t *testing.T) {
	if testing.Short() {
		t.Skip("tens of thousands of records")
	}
	const held = 2*maxSessionWants + maxSessionWants/2
	for name, full := range map[string]byte{"initiator": 'a', "responder": 'b'} {
		t.Run(name, func(t *testing.T) {
			a, b := newMemory('a'), newMemory('b')
			for n := range held {
				if full == a.name {
					a.put(pagerank, id(n))
				} else {
					b.put(pagerank, id(n))
				}
			}
			rounds := 0
			for more := true; more && rounds < 10; rounds++ {
				ra, rb, _ := measure(t, a, b)
				more = ra.More
				if ra.More != rb.More {
					t.Fatalf("one side knows of more: %+v, %+v", ra, rb)
				}
				if ra.Stored > maxSessionWants || rb.Stored > maxSessionWants {
					t.Fatalf("one session moved %d and %d records", ra.Stored, rb.Stored)
				}
			}
			if len(a.held) != held || len(b.held) != held || rounds > 5 {
				t.Errorf("after %d rounds %d and %d of %d records", rounds, len(a.held), len(b.held), held)
			}
		})
	}
}

// TestRangesOfManyTopics reconciles more topics than fit in one frame. Some of the topics exist on only
// one side.
func TestRangesOfManyTopics(t *testing.T) {
	a, b := newMemory('a'), newMemory('b')
	for n := range 3000 {
		topic := model.Topic{Infrastructure: "i", Framework: "f", Algorithm: fmt.Sprint("alg", n)}
		switch n % 3 {
		case 0:
			a.put(topic, id(n))
		case 1:
			b.put(topic, id(n))
		default:
			a.put(topic, id(n), id(n+10000))
			b.put(topic, id(n), id(n+20000))
		}
	}
	measure(t, a, b)
	if len(a.held) != 5000 || len(b.held) != 5000 {
		t.Errorf("%d and %d of 5000 records", len(a.held), len(b.held))
	}
}

// BenchmarkRanges measures a session between two replicas that have a million records each and differ in a
// hundred. All records are in one topic and were created over three days.
func BenchmarkRanges(b *testing.B) {
	x, y := newMemory('x'), newMemory('y')
	for n := range 1_000_000 {
		x.put(pagerank, id(n))
		y.put(pagerank, id(n))
	}
	next := 1_000_000
	for b.Loop() {
		for range 50 {
			x.put(pagerank, id(next))
			y.put(pagerank, id(next+1))
			next += 2
		}
		_, _, bytes := measure(b, x, y)
		b.ReportMetric(float64(bytes), "bytes/op")
	}
}
