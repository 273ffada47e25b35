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

// Entry identifies a record for reconciliation.
type Entry struct {
	ID      ID
	Topic   model.Topic
	Created time.Time
}

// TopicCount counts the usable records of a topic.
type TopicCount struct {
	Topic model.Topic
	// Own and Received are this node's and others' records.
	Own, Received int
	// Authors is the number of distinct authors, including this node.
	Authors int
}

// AuthorInfo is what is known of an author from its records.
type AuthorInfo struct {
	// Organisation is the unverified display name in the author's latest record.
	Organisation string
	// Usable counts the records outside the control topic that are neither
	// retracted nor equivocating.
	Usable int
	// Records counts all stored records of the author, including retractions and
	// proofs of equivocation. Bytes is the total size of their envelopes.
	Records, Bytes int
	// Equivocations counts keys under which two bodies have one revision.
	Equivocations int
}

// Get returns a stored record, even if it is retracted, or expired but not yet
// swept. The error wraps [ErrNotFound] or [ErrCorrupt].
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

// Withdrawable reports whether a key holds a record that its writer has not
// retracted.
func (d *DB) Withdrawable(by Writer, topic model.Topic, key string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return slices.ContainsFunc(d.slots[slot{by.Organisation, by.Name, topic, key}], func(m *meta) bool {
		return m.kind != karasuv1.RecordKind_RECORD_KIND_RETRACTION
	})
}

// ByTopic returns the usable records of a topic, sorted by author and key. A
// record is usable if it is the newest under its key and is not retracted,
// equivocating or expired. Records of unknown kinds are included.
func (d *DB) ByTopic(topic model.Topic) ([]*Record, error) {
	return d.All(func(t model.Topic) bool { return t == topic })
}

// All returns the usable records of the matching topics, sorted by topic,
// author and key. A nil match selects every topic.
func (d *DB) All(match func(model.Topic) bool) ([]*Record, error) {
	return d.all(match, func(*meta) bool { return true })
}

// Own is [DB.All] restricted to this node's records; it does not read those of peers.
func (d *DB) Own(match func(model.Topic) bool) ([]*Record, error) {
	return d.all(match, func(m *meta) bool { return m.own })
}

// all is [DB.All] restricted to the records that want selects.
func (d *DB) all(match func(model.Topic) bool, want func(*meta) bool) ([]*Record, error) {
	// Hold the lock until the snapshot is taken, so that every record in the
	// index is also in the snapshot.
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
		metas := slices.DeleteFunc(d.current(match, usable), func(m *meta) bool { return !want(m) })
		unlock()
		out = make([]*Record, 0, len(metas))
		for _, m := range metas {
			r, err := read(t, m.id)
			if err != nil {
				return err
			}
			out = append(out, r)
		}
		return nil
	})
	return out, err
}

// Usable lists the records that All returns, without reading them. A nil match
// selects every topic.
func (d *DB) Usable(match func(model.Topic) bool) []Entry {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return entries(d.current(match, usable))
}

// UsableFromOthers is [DB.Usable] for all topics, without the records of one writer.
func (d *DB) UsableFromOthers(self Writer) []Entry {
	d.mu.RLock()
	defer d.mu.RUnlock()
	now := d.kv.Now().Unix()
	var metas []*meta
	for s, held := range d.slots {
		if s.author != self.Organisation || s.writer != self.Name {
			metas = append(metas, usable(live(held, now))...)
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

// Entries returns the records of the matching topics that reconciliation
// offers: unexpired records, retractions and both sides of an equivocation.
// They are sorted by topic, author and key. A nil match selects every topic.
func (d *DB) Entries(match func(model.Topic) bool) ([]Entry, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	now := d.kv.Now().Unix()
	metas := d.current(match, func(held []*meta) []*meta {
		return slices.DeleteFunc(slices.Clone(held), func(m *meta) bool { return m.expired(now) })
	})
	return entries(metas), nil
}

// shared matches every topic except the control topic.
func shared(t model.Topic) bool { return t != ControlTopic() }

// Topics counts the usable records by topic, sorted by name. It omits the
// control topic and topics without any.
func (d *DB) Topics() []TopicCount {
	d.mu.RLock()
	defer d.mu.RUnlock()
	var out []TopicCount
	now := d.kv.Now().Unix()
	for topic, firsts := range d.topics {
		c, authors := TopicCount{Topic: topic}, make(map[peer.ID]bool)
		for first := range firsts {
			for _, m := range usable(live(d.slots[first.slot], now)) {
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
			if a.latest == nil || a.latest.created < m.created ||
				a.latest.created == m.created && bytes.Compare(m.id[:], a.latest.id[:]) < 0 {
				a.latest = m
			}
		}
		if held[0].topic != ControlTopic() {
			a.Usable += len(usable(held))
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

// current applies pick to every slot of the matching topics and returns the
// sorted results. The caller holds the lock.
func (d *DB) current(match func(model.Topic) bool, pick func([]*meta) []*meta) []*meta {
	now := d.kv.Now().Unix()
	var out []*meta
	for topic, firsts := range d.topics {
		if match != nil && !match(topic) {
			continue
		}
		for m := range firsts {
			out = append(out, pick(live(d.slots[m.slot], now))...)
		}
	}
	slices.SortFunc(out, (*meta).compare)
	return out
}
