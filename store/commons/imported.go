package commons

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// origin says how a record has come to this node. One that has neither mark is from a peer.
type origin struct {
	// own marks the node's own records, and imported those of others that came in a file.
	own, imported bool
}

// PutImported is like [DB.PutAll] for the records of others that came in a file. The mark stays with that revision,
// and a record that is stored already does not get it.
func (d *DB) PutImported(ctx context.Context, records []*Record) ([]Outcome, error) {
	return d.putAll(ctx, records, origin{imported: true})
}

// IsImportedContent reports whether a stored record came in a file, and is no retraction.
func (d *DB) IsImportedContent(id ID) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	m := d.byID[id]
	return m != nil && m.imported && m.kind != karasuv1.RecordKind_RECORD_KIND_RETRACTION
}

// HasRecordsIn reports whether a topic has a stored record or retraction that is not withheld. Those from files count
// only with countImported.
func (d *DB) HasRecordsIn(topic model.Topic, countImported bool) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	g := d.topics[topic]
	return g != nil && d.hasAny(g.slots, countImported)
}

// HasRecordsBy is like [DB.HasRecordsIn] for an author.
func (d *DB) HasRecordsBy(author peer.ID, countImported bool) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.hasAny(d.slotsBy(author), countImported)
}

func (d *DB) hasAny(slots slotSet, countImported bool) bool {
	for first := range slots {
		if (countImported || !first.imported) && !d.withheld(first) {
			return true
		}
	}
	return false
}
