package commons

import (
	"math"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
)

// The database groups its slots by topic, by author, and by whether they are its own. A query visits only the
// groups that it concerns, and a change discards only the counts of its own topic and author. No operation
// but the start and the deletion of records therefore costs what the whole community does.

// slotSet is a set of slots. To identify a slot, it stores the slot's first record.
type slotSet map[*meta]struct{}

// topicGroup holds the slots of one topic.
type topicGroup struct {
	slots  slotSet
	counts cached[topicCounts]
}

// authorGroup holds the slots of one author. Its running totals include expired records until they are swept.
type authorGroup struct {
	slots   slotSet
	records int
	bytes   int64
	// topics has the number of slots in each topic.
	topics map[model.Topic]int
	info   cached[AuthorInfo]
}

// cached holds a value that was computed from the live records of some slots. Readers of the database share
// it, and a writer discards it.
type cached[T any] struct{ atomic.Pointer[computed[T]] }

// computed is a value that holds between two times, in Unix seconds: until a record expires, or a clock that
// was set back revives one.
type computed[T any] struct {
	value       T
	from, until int64
}

// get returns the cached value, or calls compute with the live slots. The caller must hold d.mu.
func (c *cached[T]) get(d *DB, slots slotSet, now int64, compute func(live [][]*meta) T) T {
	if known := c.Load(); known != nil && known.from <= now && now <= known.until {
		return known.value
	}
	fresh := &computed[T]{from: math.MinInt64, until: math.MaxInt64}
	all := make([][]*meta, 0, len(slots))
	for first := range slots {
		held := d.recordsOf(first)
		expiry := first.notAfter
		for _, m := range held {
			expiry = max(expiry, m.notAfter)
		}
		if expiry < now {
			fresh.from = max(fresh.from, expiry+1)
			continue
		}
		all, fresh.until = append(all, held), min(fresh.until, expiry)
	}
	fresh.value = compute(all)
	c.Store(fresh)
	return fresh.value
}

// hasNoneExpired reports that the cached value was computed from all of its slots, and that none has expired by a time.
func (c *cached[T]) hasNoneExpired(now int64) bool {
	known := c.Load()
	return known != nil && known.from == math.MinInt64 && now <= known.until
}

// recordsOf returns the records of the slot that a record is in. The caller must hold d.mu.
func (d *DB) recordsOf(m *meta) []*meta {
	if m.isAlone { // almost all are, and a look-up among a million slots is slow
		return []*meta{m}
	}
	return d.slots[m.slot]
}

// group adds a slot, which has at least one record, to its groups. The caller must hold d.mu for writing.
func (d *DB) group(held []*meta) {
	first := held[0]
	topic, author := d.topics[first.topic], d.authors[first.author]
	if topic == nil {
		topic = &topicGroup{slots: slotSet{}}
		d.topics[first.topic] = topic
	}
	if author == nil {
		author = &authorGroup{slots: slotSet{}, topics: map[model.Topic]int{}}
		d.authors[first.author] = author
	}
	topic.slots[first], author.slots[first] = struct{}{}, struct{}{}
	author.topics[first.topic]++
	for _, m := range held {
		author.records, author.bytes, d.bytes = author.records+1, author.bytes+int64(m.size), d.bytes+int64(m.size)
		m.isAlone = len(held) == 1
		if m.own {
			d.own[first] = struct{}{}
		}
	}
	topic.counts.Store(nil)
	author.info.Store(nil)
}

// ungroup undoes group.
func (d *DB) ungroup(held []*meta) {
	first := held[0]
	topic, author := d.topics[first.topic], d.authors[first.author]
	delete(topic.slots, first)
	delete(author.slots, first)
	delete(d.own, first)
	if author.topics[first.topic]--; author.topics[first.topic] == 0 {
		delete(author.topics, first.topic)
	}
	for _, m := range held {
		author.records, author.bytes, d.bytes = author.records-1, author.bytes-int64(m.size), d.bytes-int64(m.size)
	}
	topic.counts.Store(nil)
	author.info.Store(nil)
	if len(topic.slots) == 0 {
		delete(d.topics, first.topic)
	}
	if len(author.slots) == 0 {
		delete(d.authors, first.author)
	}
}

// slotsBy returns the slots of an author. The caller must hold d.mu.
func (d *DB) slotsBy(author peer.ID) slotSet {
	if g := d.authors[author]; g != nil {
		return g.slots
	}
	return nil
}

// slotsIn returns the slots of the topics that match, or of all topics if matchTopic is nil. The caller must hold d.mu.
func (d *DB) slotsIn(matchTopic func(model.Topic) bool) (sets []slotSet) {
	for topic, g := range d.topics {
		if matchTopic == nil || matchTopic(topic) {
			sets = append(sets, g.slots)
		}
	}
	return sets
}

// inTopics returns those of some slots whose topic matches, or all of them if matchTopic is nil.
func (s slotSet) inTopics(matchTopic func(model.Topic) bool) slotSet {
	if matchTopic == nil {
		return s
	}
	matching := slotSet{}
	for first := range s {
		if matchTopic(first.topic) {
			matching[first] = struct{}{}
		}
	}
	return matching
}
