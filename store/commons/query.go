package commons

import (
	"errors"
	"fmt"
	"slices"
	"time"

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
	return d.readUsable(func() []slotSet { return []slotSet{d.own.inTopics(matchTopic)} }, func(m *meta) bool { return m.own })
}

// all is like [DB.All] but returns only the records that matchRecord accepts.
func (d *DB) all(matchTopic func(model.Topic) bool, matchRecord func(*meta) bool) ([]*Record, error) {
	return d.readUsable(func() []slotSet { return d.slotsIn(matchTopic) }, matchRecord)
}

// readUsable returns the usable records of some slots that matchRecord accepts. It calls slots while it holds d.mu.
func (d *DB) readUsable(slots func() []slotSet, matchRecord func(*meta) bool) ([]*Record, error) {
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
		metas := d.pick(slots(), func(held []*meta) []*meta {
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

// current is [DB.pick] for the slots of the topics that match, or of all topics if matchTopic is nil.
func (d *DB) current(matchTopic func(model.Topic) bool, pickRecords func([]*meta) []*meta) []*meta {
	return d.pick(d.slotsIn(matchTopic), pickRecords)
}

// pick passes the records of each slot to pickRecords, and returns the combined results in sorted
// order. If all records in a slot have expired, pickRecords receives nil. The caller must hold d.mu.
func (d *DB) pick(sets []slotSet, pickRecords func([]*meta) []*meta) []*meta {
	now := d.kv.Now().Unix()
	var out []*meta
	for _, slots := range sets {
		for first := range slots {
			out = append(out, pickRecords(live(d.recordsOf(first), now))...)
		}
	}
	slices.SortFunc(out, (*meta).compare)
	return out
}
