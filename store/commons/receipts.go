package commons

import (
	"slices"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// OwnRetractions lists this node's unexpired retractions, sorted by topic and key. It does not read from
// disk.
func (d *DB) OwnRetractions() []Entry {
	return d.ownRetractions(func(*meta) bool { return true })
}

// Unconfirmed is like [DB.OwnRetractions], but omits the retractions that were passed to [DB.Confirm].
func (d *DB) Unconfirmed() []Entry {
	return d.ownRetractions(func(m *meta) bool { return !m.confirmed })
}

func (d *DB) ownRetractions(match func(*meta) bool) []Entry {
	d.mu.RLock()
	defer d.mu.RUnlock()
	now := d.kv.Now().Unix()
	var metas []*meta
	// Only this node's slots have a floor, so the cost does not grow with the records of others.
	for s := range d.floors {
		for _, m := range d.slots[s] {
			isRetraction := m.kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION
			if m.own && isRetraction && !m.expired(now) && match(m) {
				metas = append(metas, m)
			}
		}
	}
	slices.SortFunc(metas, (*meta).compare)
	return entries(metas)
}

// Confirm notes durably that a peer has stored the given records. It skips those that are no longer stored
// here.
func (d *DB) Confirm(records []Entry) error {
	const batch = 1000
	for part := range slices.Chunk(records, batch) {
		if err := d.confirm(part); err != nil {
			return err
		}
	}
	return nil
}

// confirm marks records in one transaction.
func (d *DB) confirm(records []Entry) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	var metas []*meta
	for _, r := range records {
		if m := d.byID[r.ID]; m != nil && !m.confirmed {
			metas = append(metas, m)
		}
	}
	if len(metas) == 0 {
		return nil
	}
	err := d.kv.Update(func(t *kv.Txn) error {
		for _, m := range metas {
			value, err := t.Get(recordKey(m.id))
			if err != nil {
				return err
			}
			if err := t.Set(recordKey(m.id), append([]byte{value[0] | flagConfirmed}, value[1:]...)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, m := range metas {
		m.confirmed = true
	}
	return nil
}
