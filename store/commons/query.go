package commons

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// Entry identifies a record when two nodes reconcile their sets of records.
type Entry struct {
	ID      ID
	Topic   model.Topic
	Created time.Time
}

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

// Get returns the stored record with the given id. The record need not be in effect: it may be a
// retraction, or have expired without being deleted yet. The error wraps [ErrNotFound] or [ErrCorrupt].
func (d *DB) Get(id ID) (*Record, error) {
	var r *Record
	err := d.kv.View(func(t *kv.Txn) error {
		var err error
		r, err = read(t, id)
		return err
	})
	return r, err
}

func read(t *kv.Txn, id ID) (*Record, error) {
	value, err := t.Get(recordKey(id))
	if errors.Is(err, ErrNotFound) {
		return nil, fmt.Errorf("%w: record %s", ErrNotFound, id)
	}
	if err != nil {
		return nil, err
	}
	r, _, err := decodeStored(recordKey(id), value)
	return r, err
}

// Has reports whether a record is stored.
func (d *DB) Has(id ID) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.byID[id] != nil
}

// IsOwn reports whether a record was stored as this node's own.
func (d *DB) IsOwn(id ID) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	m := d.byID[id]
	return m != nil && m.own
}

// Withdrawable reports whether the writer has a record under the given topic and key that it has not
// retracted.
func (d *DB) Withdrawable(by Writer, topic model.Topic, key string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return slices.ContainsFunc(d.slots[slot{by.Organisation, by.Name, topic, key}], func(m *meta) bool {
		return m.kind != karasuv1.RecordKind_RECORD_KIND_RETRACTION
	})
}

// ByTopic returns the usable records of a topic, sorted by author and key. It omits retractions, expired
// records and both records of an equivocation. It includes records of unknown kinds.
func (d *DB) ByTopic(topic model.Topic) ([]*Record, error) {
	return d.All(func(t model.Topic) bool { return t == topic })
}

// All returns the usable records, sorted by topic, author and key. If matchTopic is not nil, only the
// topics that it accepts are included.
func (d *DB) All(matchTopic func(model.Topic) bool) ([]*Record, error) {
	return d.all(matchTopic, func(*meta) bool { return true })
}

// Own is like [DB.All] but returns only this node's records. It does not read other nodes' records from
// disk. The records may be shared with other callers, and must not be modified.
func (d *DB) Own(matchTopic func(model.Topic) bool) ([]*Record, error) {
	return d.all(matchTopic, func(m *meta) bool { return m.own })
}

// all is like [DB.All] but returns only the records that matchRecord accepts.
func (d *DB) all(matchTopic func(model.Topic) bool, matchRecord func(*meta) bool) ([]*Record, error) {
	// Hold the lock until View has taken its snapshot of the disk. Otherwise the in-memory metadata could
	// list a record that the snapshot lacks.
	d.mu.RLock()
	locked := true
	unlock := func() {
		if locked {
			d.mu.RUnlock()
			locked = false
		}
	}
	defer unlock()
	var out []*Record
	err := d.kv.View(func(t *kv.Txn) error {
		metas := d.current(matchTopic, func(held []*meta) []*meta {
			if records := d.usable(held); slices.ContainsFunc(records, matchRecord) { // a slot has at most one usable record
				return records
			}
			return nil
		})
		unlock()
		out = make([]*Record, 0, len(metas))
		for _, m := range metas {
			r, err := d.ownCache.read(t, m)
			if err != nil {
				return err
			}
			out = append(out, r)
		}
		return nil
	})
	return out, err
}

// Usable returns an entry for each record that [DB.All] would return. It does not read from disk.
func (d *DB) Usable(matchTopic func(model.Topic) bool) []Entry {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return entries(d.current(matchTopic, d.usable))
}

// UsableFromOthers returns an entry for each usable record in any topic, except the records that
// localWriter signed.
func (d *DB) UsableFromOthers(localWriter Writer) []Entry {
	d.mu.RLock()
	defer d.mu.RUnlock()
	now := d.kv.Now().Unix()
	var metas []*meta
	for s, held := range d.slots {
		if !localWriter.signed(s.author, s.writer) {
			metas = append(metas, d.usable(live(held, now))...)
		}
	}
	slices.SortFunc(metas, (*meta).compare)
	return entries(metas)
}

func entries(metas []*meta) []Entry {
	out := make([]Entry, len(metas))
	for i, m := range metas {
		out[i] = Entry{ID: m.id, Topic: m.topic, Created: time.Unix(m.created, 0).UTC()}
	}
	return out
}

// Entries lists the records that this node offers to peers during reconciliation. It includes every
// unexpired record, even retractions and both records of an equivocation. The result is sorted by topic,
// author and key. If matchTopic is not nil, only the topics that it accepts are included.
func (d *DB) Entries(matchTopic func(model.Topic) bool) ([]Entry, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	now := d.kv.Now().Unix()
	metas := d.current(matchTopic, func(held []*meta) []*meta {
		return slices.DeleteFunc(slices.Clone(held), func(m *meta) bool { return m.expired(now) })
	})
	return entries(metas), nil
}

// shared reports whether t is any topic other than the control topic.
func shared(t model.Topic) bool { return t != ControlTopic() }

// Topics returns the number of usable records in each topic, sorted by topic name. It omits the control
// topic and topics that have no usable records.
func (d *DB) Topics() []TopicCount {
	d.mu.RLock()
	defer d.mu.RUnlock()
	var out []TopicCount
	now := d.kv.Now().Unix()
	for topic, firsts := range d.topics {
		c, authors := TopicCount{Topic: topic}, make(map[peer.ID]bool)
		for first := range firsts {
			for _, m := range d.usable(live(d.slots[first.slot], now)) {
				if authors[m.author] = true; m.own {
					c.Own++
				} else {
					c.Received++
				}
			}
		}
		if c.Authors = len(authors); c.Authors > 0 && shared(topic) {
			out = append(out, c)
		}
	}
	slices.SortFunc(out, func(a, b TopicCount) int {
		x, y := a.Topic, b.Topic
		return slices.Compare([]string{x.Infrastructure, x.Framework, x.Algorithm}, []string{y.Infrastructure, y.Framework, y.Algorithm})
	})
	return out
}

// Authors describes every author that has an unexpired record.
func (d *DB) Authors() map[peer.ID]AuthorInfo {
	d.mu.RLock()
	defer d.mu.RUnlock()
	type author struct {
		AuthorInfo
		latest *meta
	}
	found := make(map[peer.ID]*author)
	now := d.kv.Now().Unix()
	for _, all := range d.slots {
		held := live(all, now)
		if len(held) == 0 {
			continue
		}
		a := found[held[0].author]
		if a == nil {
			a = new(author)
			found[held[0].author] = a
		}
		for _, m := range held {
			a.Records++
			a.Bytes += m.size
			if a.latest == nil || m.hasNewerNameThan(a.latest) {
				a.latest = m
			}
		}
		if held[0].topic != ControlTopic() {
			a.Usable += len(inEffect(held))
		}
		if len(held) > 1 {
			a.Equivocations++
		}
	}
	out := make(map[peer.ID]AuthorInfo, len(found))
	for id, a := range found {
		a.Organisation = a.latest.organisation
		out[id] = a.AuthorInfo
	}
	return out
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

// current passes the records of each slot to pickRecords, and returns the combined results in sorted
// order. If all records in a slot have expired, pickRecords receives nil. If matchTopic is not nil, only
// the topics that it accepts are visited. The caller must hold d.mu.
func (d *DB) current(matchTopic func(model.Topic) bool, pickRecords func([]*meta) []*meta) []*meta {
	now := d.kv.Now().Unix()
	var out []*meta
	for topic, firsts := range d.topics {
		if matchTopic != nil && !matchTopic(topic) {
			continue
		}
		for m := range firsts {
			out = append(out, pickRecords(live(d.slots[m.slot], now))...)
		}
	}
	slices.SortFunc(out, (*meta).compare)
	return out
}
