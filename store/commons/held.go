package commons

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// State describes whether a stored record is in effect and, if not, why.
type State int

// The states of a stored record.
const (
	// Counts means that the record is in effect. It is the newest revision under its key, and is neither
	// retracted nor expired.
	Counts State = iota + 1
	// Withdraws means that the record is a retraction.
	Withdraws
	// Equivocates means that the author signed two different bodies with the same revision, and this
	// record is one of them. Neither record takes effect.
	Equivocates
	// Lapsed means that the record has expired but has not been deleted yet.
	Lapsed
	// Ignored means that the record is in effect for other nodes, but an [Exclusion] covers it.
	Ignored
)

// Held is the in-memory metadata of a stored record.
type Held struct {
	ID                ID
	Author            peer.ID
	Organisation      string
	Topic             model.Topic
	Kind              karasuv1.RecordKind
	Key               string
	Revision          uint64
	Created, NotAfter time.Time
	// Bytes is the size of the envelope.
	Bytes int
	// Own reports whether this node stored the record as its own.
	Own   bool
	State State
	// Published is [Record.Published].
	Published time.Time
}

// Held returns the metadata of the stored records, including those that are not in effect. The result is
// sorted by topic, author and key. If matchTopic is not nil, only the topics that it accepts are included.
func (d *DB) Held(matchTopic func(model.Topic) bool) []Held {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.describeSlots(d.slotsIn(matchTopic)...)
}

// HeldBy is like [DB.Held], but returns only the records of one author.
func (d *DB) HeldBy(author peer.ID, matchTopic func(model.Topic) bool) []Held {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.describeSlots(d.slotsBy(author).inTopics(matchTopic))
}

// HeldOwn is like [DB.Held], but returns only the records that this node stored as its own.
func (d *DB) HeldOwn(matchTopic func(model.Topic) bool) []Held {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return slices.DeleteFunc(d.describeSlots(d.own.inTopics(matchTopic)), func(h Held) bool { return !h.Own })
}

// ExpiringBefore is like [DB.Held], but returns only the slots that have a record which expires before a time.
func (d *DB) ExpiringBefore(t time.Time) []Held {
	d.mu.RLock()
	defer d.mu.RUnlock()
	expiring := slotSet{}
	for _, m := range d.byID {
		if m.notAfter < t.Unix() {
			expiring[d.recordsOf(m)[0]] = struct{}{}
		}
	}
	return d.describeSlots(expiring)
}

// HasReceived reports whether any stored record is not this node's own.
func (d *DB) HasReceived() bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	for _, m := range d.byID {
		if !m.own {
			return true
		}
	}
	return false
}

// describeSlots describes the records of some slots in the order of [DB.Held]. The caller must hold d.mu.
func (d *DB) describeSlots(sets ...slotSet) []Held {
	now := d.kv.Now().Unix()
	var out []Held
	names := make(map[model.Topic]string)
	for _, slots := range sets {
		for first := range slots {
			if names[first.topic] == "" {
				names[first.topic] = first.topic.String()
			}
			held := d.recordsOf(first)
			for _, m := range held {
				out = append(out, d.describe(m, held, now))
			}
		}
	}
	slices.SortFunc(out, func(a, b Held) int {
		if a.Topic != b.Topic {
			return cmp.Compare(names[a.Topic], names[b.Topic])
		}
		return cmp.Or(cmp.Compare(a.Author, b.Author), cmp.Compare(a.Key, b.Key), bytes.Compare(a.ID[:], b.ID[:]))
	})
	return out
}

// describe returns m's metadata and state. slotRecords must list all records in m's slot, including m. The
// current time is given in Unix seconds. The caller must hold d.mu.
func (d *DB) describe(m *meta, slotRecords []*meta, now int64) Held {
	h := Held{
		ID: m.id, Author: m.author, Organisation: m.organisation, Topic: m.topic, Kind: m.kind, Key: m.key, Revision: m.revision,
		Created: time.Unix(m.created, 0).UTC(), NotAfter: time.Unix(m.notAfter, 0).UTC(), Bytes: m.size, Own: m.own, State: Counts,
		Published: time.Unix(m.published, 0).UTC(),
	}
	switch {
	case len(live(slotRecords, now)) == 0:
		h.State = Lapsed
	case len(slotRecords) > 1:
		h.State = Equivocates
	case m.kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION:
		h.State = Withdraws
	case d.excluded(m):
		h.State = Ignored
	}
	return h
}

// Describe returns the metadata of one stored record. If there is no such record, the error wraps
// [ErrNotFound].
func (d *DB) Describe(id ID) (Held, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	m := d.byID[id]
	if m == nil {
		return Held{}, fmt.Errorf("%w: record %s", ErrNotFound, id)
	}
	return d.describe(m, d.slots[m.slot], d.kv.Now().Unix()), nil
}

// Find returns the ids of the stored records whose id, in hexadecimal, starts with the given digits. It
// returns at most two ids, which is enough to show that the prefix is ambiguous.
func (d *DB) Find(digits string) []ID {
	d.mu.RLock()
	defer d.mu.RUnlock()
	var out []ID
	for id := range d.byID {
		if strings.HasPrefix(hex.EncodeToString(id[:]), digits) {
			if out = append(out, id); len(out) == 2 {
				break
			}
		}
	}
	return out
}

// Len returns the number of stored records in any state.
func (d *DB) Len() int {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return len(d.byID)
}
