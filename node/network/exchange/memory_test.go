package exchange

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// memory is an in-memory [Replica]. It has no real records: a record's envelope is simply its id.
type memory struct {
	held     map[commons.ID]model.Topic
	index    *commons.Index
	patterns []Pattern
	firstDay commons.Day
	name     byte
	sent     int
}

func newMemory(name byte, patterns ...string) *memory {
	p, err := ParsePatterns(patterns)
	if err != nil {
		panic(err)
	}
	return &memory{held: make(map[commons.ID]model.Topic), index: commons.NewIndex(time.Now), patterns: p, name: name}
}

func (m *memory) put(t model.Topic, ids ...commons.ID) {
	for _, id := range ids {
		m.held[id] = t
		m.index.Insert(commons.Entry{ID: id, Topic: t, Created: created(id)})
	}
}

// created returns a creation time for a test record. The id selects one of three consecutive days.
func created(id commons.ID) time.Time { return time.Unix(100*86400, 0).AddDate(0, 0, int(id[31])%3) }

func (m *memory) Peer() peer.ID         { return peer.ID([]byte{m.name}) }
func (m *memory) Patterns() []Pattern   { return m.patterns }
func (m *memory) Sent(n int)            { m.sent += n }
func (m *memory) Since() commons.Day    { return m.firstDay }
func (m *memory) Index() *commons.Index { return m.index }

func (*memory) offers(model.Topic, commons.ID) bool { return true }
func (*memory) NamesTopic(model.Topic) bool         { return true }
func (*memory) isPartial() bool                     { return false }
func (*memory) statedRecords() map[model.Topic]int  { return nil }

func (m *memory) Claim(ids []commons.ID) (fetch []commons.ID, busy int) {
	for _, id := range ids {
		if _, ok := m.held[id]; !ok {
			fetch = append(fetch, id)
		}
	}
	return fetch, 0
}

func (m *memory) Envelope(id commons.ID) ([]byte, error) {
	if _, ok := m.held[id]; !ok {
		return nil, commons.ErrNotFound
	}
	return id[:], nil
}

func (m *memory) Admit(_ context.Context, asked map[commons.ID]model.Topic, envelopes [][]byte) (stored, refused int, err error) {
	for _, env := range envelopes {
		if len(env) != len(commons.ID{}) {
			return stored, refused, ErrProtocol
		}
		id := commons.ID(env)
		topic, ok := asked[id]
		if !ok {
			return stored, refused, ErrProtocol
		}
		delete(asked, id)
		m.put(topic, id)
		stored++
	}
	return stored, refused, nil
}

func id(n int) (out commons.ID) {
	// Fill the id with pseudo-random bytes, so that ids are spread evenly, like real hashes.
	for i := range out {
		n = n*1103515245 + 12345
		out[i] = byte(n >> 16)
	}
	return out
}

// union returns the records that replica m should have after a session with replica o.
func union(m, o *memory) map[commons.ID]model.Topic {
	out := make(map[commons.ID]model.Topic)
	for id, t := range m.held {
		out[id] = t
	}
	for id, t := range o.held {
		if matchAny(m.patterns, t) {
			out[id] = t
		}
	}
	return out
}

// TestSessionsOfManyRecords checks that two replicas converge over several sessions if they differ in more
// records than one session may transfer.
func TestSessionsOfManyRecords(t *testing.T) {
	a, b := newMemory('a'), newMemory('b')
	const each = 3*maxSessionWants/2 + 1
	for n := range each {
		a.put(pagerank, id(2*n))
		b.put(pagerank, id(2*n+1))
	}
	rounds := 0
	for more := true; more && rounds < 10; rounds++ {
		ra, rb, _ := measure(t, a, b)
		more = ra.More
		if ra.Stored > maxSessionWants || rb.Stored > maxSessionWants {
			t.Fatalf("one session moved %d and %d records", ra.Stored, rb.Stored)
		}
	}
	if len(a.held) != 2*each || len(b.held) != 2*each || rounds != 2 {
		t.Errorf("after %d rounds %d and %d of %d records", rounds, len(a.held), len(b.held), 2*each)
	}
}

func TestUnpackIDs(t *testing.T) {
	ids := []commons.ID{id(1), id(2)}
	got, err := unpackIDs(packIDs(ids))
	if err != nil || !slices.Equal(got, ids) {
		t.Errorf("%v, %v", got, err)
	}
	if _, err := unpackIDs(make([]byte, 33)); !errors.Is(err, ErrProtocol) {
		t.Errorf("33 bytes: %v", err)
	}
}

func (m *memory) clone() *memory {
	out := newMemory(m.name)
	out.patterns, out.firstDay = m.patterns, m.firstDay
	for id, t := range m.held {
		out.put(t, id)
	}
	return out
}
