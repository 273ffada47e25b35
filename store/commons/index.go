package commons

import (
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
)

// Index lets two nodes find the records in which they differ. It is a tree that groups records by topic,
// then by creation day, then by id prefix. Each group is a [Range] and has a [Fingerprint] that nodes can
// compare.
//
// A leaf holds up to 32 records, and the tree takes about 20 bytes per record. The index exists only in
// memory, so there is no copy on disk that could be lost or become inconsistent. It is built when the
// database is opened and updated with every change.
//
// Fingerprints are computed on demand and cached until their range changes. An Index is safe for
// concurrent use.
type Index struct {
	now func() time.Time

	mu     sync.Mutex
	topics map[model.Topic]*topicNode
	root   Fingerprint // cached fingerprint of all records
	known  bool        // whether root is up to date
}

// topicNode holds a topic's records by day.
type topicNode struct {
	days map[Day]*node
	// all and recent cache the fingerprints of the whole topic, and of the later first day that was last asked for.
	all, recent topicSum
}

// topicSum is the fingerprint of a topic's records from one day on.
type topicSum struct {
	firstDay Day
	sum      Fingerprint
	known    bool
}

// NewIndex returns an empty index. The given clock function decides which records have expired.
func NewIndex(now func() time.Time) *Index {
	return &Index{now: now, topics: make(map[model.Topic]*topicNode)}
}

// Index returns the index of all records that are offered to peers.
func (d *DB) Index() *Index { return d.index }

// Insert adds e to the index if it is not already present. An entry added this way never expires.
func (x *Index) Insert(e Entry) {
	x.insert(&meta{slot: slot{topic: e.Topic}, id: e.ID, created: e.Created.Unix(), notAfter: math.MaxInt64})
}

func (x *Index) insert(m *meta) {
	x.mu.Lock()
	defer x.mu.Unlock()
	t := x.topics[m.topic]
	if t == nil {
		t = &topicNode{days: make(map[Day]*node)}
		x.topics[m.topic] = t
	}
	day := m.day()
	n := t.days[day]
	if n == nil {
		n = new(node)
		t.days[day] = n
	}
	if n.insert(m, DayDepth) {
		x.known, t.all.known, t.recent.known = false, false, false
	}
}

func (x *Index) remove(m *meta) {
	x.mu.Lock()
	defer x.mu.Unlock()
	t := x.topics[m.topic]
	if t == nil {
		return
	}
	day := m.day()
	n := t.days[day]
	if n == nil || !n.remove(m.id, DayDepth) {
		return
	}
	x.known, t.all.known, t.recent.known = false, false, false
	if n.count == 0 {
		delete(t.days, day)
	}
	if len(t.days) == 0 {
		delete(x.topics, m.topic)
	}
}

func (m *meta) day() Day { return Day(m.created / secondsPerDay) }

// Root returns the fingerprint of all records created on or after firstDay.
func (x *Index) Root(firstDay Day) Fingerprint {
	x.mu.Lock()
	defer x.mu.Unlock()
	if firstDay == 0 && x.known {
		return x.root
	}
	sum := fingerprintOfTopics(x.topicParts(firstDay))
	if firstDay == 0 {
		x.root, x.known = sum, true
	}
	return sum
}

// RootOf is like [Index.Root], but covers only the topics that match. It equals the root of an index that has no
// others.
func (x *Index) RootOf(firstDay Day, matchTopic func(model.Topic) bool) Fingerprint {
	return fingerprintOfTopics(slices.DeleteFunc(x.Topics(firstDay), func(p Part) bool { return !matchTopic(p.Range.Topic) }))
}

// Topics returns the range and fingerprint of each topic, sorted by name. It considers only records
// created on or after firstDay, and omits topics that have no such records.
func (x *Index) Topics(firstDay Day) []Part {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.topicParts(firstDay)
}

func (x *Index) topicParts(firstDay Day) []Part {
	parts := make([]Part, 0, len(x.topics))
	for topic, t := range x.topics {
		if sum := t.fingerprint(topic, firstDay); sum != (Fingerprint{}) {
			parts = append(parts, Part{Range{Topic: topic}, sum})
		}
	}
	slices.SortFunc(parts, func(a, b Part) int { return compareTopics(a.Range.Topic, b.Range.Topic) })
	return parts
}

func (t *topicNode) fingerprint(topic model.Topic, firstDay Day) Fingerprint {
	cached := &t.all
	if firstDay > 0 {
		cached = &t.recent
	}
	if !cached.known || cached.firstDay != firstDay {
		*cached = topicSum{firstDay, fingerprintOfDays(t.dayParts(topic, firstDay)), true}
	}
	return cached.sum
}

// dayParts returns the range and fingerprint of each day on which the topic has records, oldest first. It
// omits the days before firstDay.
func (t *topicNode) dayParts(topic model.Topic, firstDay Day) []Part {
	days := slices.DeleteFunc(slices.Sorted(maps.Keys(t.days)), func(d Day) bool { return d < firstDay })
	parts := make([]Part, len(days))
	for i, d := range days {
		parts[i] = Part{Range{Topic: topic}.OfDay(d), t.days[d].fingerprint()}
	}
	return parts
}

// Days returns the range and fingerprint of each day on which the topic has records, oldest first. It
// omits the days before firstDay.
func (x *Index) Days(topic model.Topic, firstDay Day) []Part {
	x.mu.Lock()
	defer x.mu.Unlock()
	t := x.topics[topic]
	if t == nil {
		return nil
	}
	return t.dayParts(topic, firstDay)
}

// Parts returns the number of records in r and the fingerprints of r's subranges. r must be a day or part
// of a day. An empty subrange has the zero fingerprint.
//
// If r has at most [Leaf] records or is at [MaxDepth], it has no subranges and the returned slice is nil.
func (x *Index) Parts(r Range) (count int, parts []Fingerprint) {
	x.mu.Lock()
	defer x.mu.Unlock()
	n := x.find(r)
	if n == nil {
		return 0, nil
	}
	if n.parts == nil {
		// The leaf may cover more than r, so count only the records inside r.
		return len(within(n.held, r)), nil
	}
	parts = make([]Fingerprint, Fanout)
	for i, p := range n.parts {
		if p != nil {
			parts[i] = p.fingerprint()
		}
	}
	return n.count, parts
}

// IDs returns one page of the ids in r, in sorted order. r must be a day or part of a day.
//
// The page starts at the given offset and covers at most pageSize records. An expired record occupies a
// position like any other, but its id is not returned. If pageSize is 0 or less, the result is empty.
func (x *Index) IDs(r Range, offset, pageSize int) []ID {
	x.mu.Lock()
	defer x.mu.Unlock()
	n := x.find(r)
	if n == nil {
		return nil
	}
	now := x.now().Unix()
	var out []ID
	take := func(held []*meta) bool {
		for _, m := range held {
			switch {
			case offset > 0:
				offset--
				continue
			case pageSize <= 0:
				return false
			}
			pageSize--
			if !m.expired(now) {
				out = append(out, m.id)
			}
		}
		return true
	}
	if n.parts == nil {
		take(within(n.held, r))
		return out
	}
	n.walk(&offset, take)
	return out
}

// find returns the tree node for r, which must be a day or part of a day. If the tree is not subdivided as
// deeply as r, find returns the leaf that contains r. It returns nil if there is no such node.
func (x *Index) find(r Range) *node {
	t := x.topics[r.Topic]
	if t == nil || r.Depth < DayDepth {
		return nil
	}
	n := t.days[r.Day]
	for depth := DayDepth; n != nil && n.parts != nil && depth < r.Depth; depth++ {
		n = n.parts[r.Prefix>>(64-nibble*depth)&(Fanout-1)]
	}
	return n
}
