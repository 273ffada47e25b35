package commons

import (
	"bytes"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// PeerTopic is a topic that has usable records of other writers.
type PeerTopic struct {
	Topic model.Topic
	// Records is the number of those records.
	Records int
	// Version changes whenever the topic's usable records do, also by an expiry or an [Exclusion]. It is never
	// zero, and no two topics share one.
	Version uint64
}

// TopicsOfOthers lists the topics in which a writer other than localWriter has a usable record, in no order. It
// omits the control topic.
func (d *DB) TopicsOfOthers(localWriter Writer) []PeerTopic {
	d.mu.RLock()
	defer d.mu.RUnlock()
	now := d.kv.Now().Unix()
	local := make(map[model.Topic]int)
	for first := range d.slotsBy(localWriter.Organisation) {
		if localWriter.signed(first.author, first.writer) {
			local[first.topic] += len(d.usable(live(d.recordsOf(first), now)))
		}
	}
	var out []PeerTopic
	for _, c := range d.countTopics(now) {
		if n := c.usable.Own + c.usable.Received - local[c.usable.Topic]; n > 0 {
			out = append(out, PeerTopic{Topic: c.usable.Topic, Records: n, Version: c.version})
		}
	}
	return out
}

// IDsOfOthers returns the lowest IDs among a topic's usable records that localWriter did not sign: at most limit,
// in ascending order.
func (d *DB) IDsOfOthers(localWriter Writer, topic model.Topic, limit int) []ID {
	d.mu.RLock()
	defer d.mu.RUnlock()
	g := d.topics[topic]
	if g == nil || limit <= 0 {
		return nil
	}
	now := d.kv.Now().Unix()
	var (
		ids []ID
		// bound is an ID above which none is among the lowest. Most records are passed over by this comparison alone.
		bound *ID
	)
	keepLowest := func() {
		slices.SortFunc(ids, CompareIDs)
		ids = ids[:min(len(ids), limit)]
	}
	for first := range g.slots {
		if bound != nil && CompareIDs(first.id, *bound) > 0 || localWriter.signed(first.author, first.writer) {
			continue
		}
		for _, m := range d.usable(live(d.recordsOf(first), now)) {
			ids = append(ids, m.id)
		}
		if len(ids)/2 >= limit {
			keepLowest()
			bound = new(ids[limit-1])
		}
	}
	keepLowest()
	return ids
}

// CompareIDs orders IDs by their bytes.
func CompareIDs(a, b ID) int { return bytes.Compare(a[:], b[:]) }

// UsableFromOthers returns an entry for each usable record in any topic, except the records that
// localWriter signed.
func (d *DB) UsableFromOthers(localWriter Writer) []Entry {
	d.mu.RLock()
	defer d.mu.RUnlock()
	metas := d.current(nil, d.usable)
	return entries(slices.DeleteFunc(metas, func(m *meta) bool { return localWriter.signed(m.author, m.writer) }))
}
