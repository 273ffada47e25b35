package commons

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// TopicCount counts the usable records of a topic.
type TopicCount struct {
	Topic model.Topic
	// Own is the number of this node's records.
	Own int
	// Received is the number of records from other nodes.
	Received int
	// Authors is the number of distinct authors, including this node.
	Authors int
}

// topicCounts counts the live records of a topic.
type topicCounts struct {
	usable TopicCount
	served Served
	// version differs from that of every earlier count in the database.
	version uint64
	// lowest are the usable records with the lowest IDs, at most keptLowest.
	lowest []*meta
}

// countTopic returns the counts of a topic. The caller must hold d.mu.
func (d *DB) countTopic(topic model.Topic, now int64) topicCounts {
	g := d.topics[topic]
	return g.counts.get(d, g.slots, now, func(live [][]*meta) topicCounts {
		c := topicCounts{usable: TopicCount{Topic: topic}, served: Served{Topic: topic}, version: d.versions.Add(1)}
		hasUsable := make(map[peer.ID]bool) // has a key for each author of a record in effect
		lowest := lowestIDs{limit: keptLowest}
		for _, held := range live {
			for _, m := range inEffect(held) {
				if d.withheld(m) {
					continue
				}
				c.served.Records++
				isUsable := !d.excluded(m)
				hasUsable[m.author] = hasUsable[m.author] || isUsable
				if isUsable {
					lowest.offer(m)
				}
				if m.own {
					c.usable.Own++
				} else if isUsable {
					c.usable.Received++
				}
			}
		}
		c.served.Organisations, c.lowest = len(hasUsable), lowest.sorted()
		maps.DeleteFunc(hasUsable, func(_ peer.ID, has bool) bool { return !has })
		c.usable.Authors = len(hasUsable)
		return c
	})
}

// countTopics returns the counts of every topic but the control topic, in no order. The caller must hold d.mu.
func (d *DB) countTopics(now int64) []topicCounts {
	all := make([]topicCounts, 0, len(d.topics))
	for topic := range d.topics {
		if shared(topic) {
			all = append(all, d.countTopic(topic, now))
		}
	}
	return all
}

// Topics returns the number of usable records in each topic, sorted by topic name. It omits the control
// topic and topics that have no usable records.
func (d *DB) Topics() []TopicCount {
	d.mu.RLock()
	defer d.mu.RUnlock()
	var out []TopicCount
	for _, c := range d.countTopics(d.kv.Now().Unix()) {
		if c.usable.Authors > 0 {
			out = append(out, c.usable)
		}
	}
	slices.SortFunc(out, func(a, b TopicCount) int { return compareTopics(a.Topic, b.Topic) })
	return out
}

// compareTopics orders by infrastructure, framework and algorithm.
func compareTopics(a, b model.Topic) int {
	return cmp.Or(cmp.Compare(a.Infrastructure, b.Infrastructure), cmp.Compare(a.Framework, b.Framework), cmp.Compare(a.Algorithm, b.Algorithm))
}

// Served returns the numbers of usable records and of their organisations in each topic, sorted by topic
// name. It omits the control topic and topics that have no usable records. It also counts the records that an
// [Exclusion] hides, unless they are withheld. It does not read from disk.
func (d *DB) Served() []Served {
	d.mu.RLock()
	defer d.mu.RUnlock()
	byName := make(map[string]Served, len(d.topics))
	for _, c := range d.countTopics(d.kv.Now().Unix()) {
		if c.served.Records > 0 {
			byName[c.served.Topic.String()] = c.served
		}
	}
	var out []Served
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		out = append(out, byName[name])
	}
	return out
}

// AuthorInfo summarises the stored records of one author.
type AuthorInfo struct {
	// Organisation is the unverified display name in the author's latest record.
	Organisation string
	// Usable is the number of the author's records that are in effect, not counting those on the control
	// topic.
	Usable int
	// Records counts all of the author's stored records, including retractions and proofs of equivocation.
	Records int
	// Bytes is the total size of the author's stored records.
	Bytes int
	// Equivocations is the number of keys under which the author signed two different bodies with the same
	// revision.
	Equivocations int
}

// Authors describes every author that has an unexpired record.
func (d *DB) Authors() map[peer.ID]AuthorInfo {
	d.mu.RLock()
	defer d.mu.RUnlock()
	now := d.kv.Now().Unix()
	out := make(map[peer.ID]AuthorInfo, len(d.authors))
	for id, g := range d.authors {
		if info := g.info.get(d, g.slots, now, describeAuthor); info.Records > 0 {
			out[id] = info
		}
	}
	return out
}

// describeAuthor summarises the live slots of one author.
func describeAuthor(live [][]*meta) (info AuthorInfo) {
	var latest *meta
	for _, held := range live {
		for _, m := range held {
			info.Records++
			info.Bytes += m.size
			if latest == nil || m.hasNewerNameThan(latest) {
				latest, info.Organisation = m, m.organisation
			}
		}
		if shared(held[0].topic) {
			info.Usable += len(inEffect(held))
		}
		if len(held) > 1 {
			info.Equivocations++
		}
	}
	return info
}

// hasNewerNameThan reports whether a record is likelier than another to have its author's present name. Most are dated
// only to the day. After a change of name, the author signs its records again, but not its retractions.
func (m *meta) hasNewerNameThan(other *meta) bool {
	const retraction = karasuv1.RecordKind_RECORD_KIND_RETRACTION
	switch {
	case m.created != other.created:
		return m.created > other.created
	case (m.kind == retraction) != (other.kind == retraction):
		return other.kind == retraction
	}
	return bytes.Compare(m.id[:], other.id[:]) < 0
}

// Usage is the size of the database. It includes retractions, and expired records until [DB.Sweep] deletes them.
type Usage struct {
	Records, Authors int
	// Bytes is the total size of the envelopes.
	Bytes int64
}

// Usage returns the running totals of the database.
func (d *DB) Usage() Usage {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return Usage{Records: len(d.byID), Authors: len(d.authors), Bytes: d.bytes}
}

// AuthorUsage is one author's part of [Usage].
type AuthorUsage struct {
	Records int
	Bytes   int64
	// Topics are in no particular order, and may include the control topic.
	Topics []model.Topic
}

// UsageOf returns the running totals of one author, which are zero if none of its records is stored.
func (d *DB) UsageOf(author peer.ID) AuthorUsage {
	d.mu.RLock()
	defer d.mu.RUnlock()
	g := d.authors[author]
	if g == nil {
		return AuthorUsage{}
	}
	return AuthorUsage{Records: g.records, Bytes: g.bytes, Topics: slices.Collect(maps.Keys(g.topics))}
}
