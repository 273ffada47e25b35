package commons

import (
	"slices"
	"time"
	"unique"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// Rotation returns an organisation's latest rotation, or false if it has none.
func (d *DB) Rotation(organisation peer.ID) (Rotation, bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	r, ok := d.rotations[organisation]
	return r, ok
}

// Ended reports whether r is invalid because it was signed under a revoked delegation. Only records
// created at or after [Rotation.Since] or [Revocation.Since] are invalid; earlier records stay valid.
// [DB.Put] does not store an invalid record.
func (d *DB) Ended(r *Record) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.ended(metaOf(r, false))
}

// ended is like [DB.Ended], but the caller must hold d.mu.
func (d *DB) ended(m *meta) bool {
	if m.signedUnder == (unique.Handle[delegationTerms]{}) {
		return false
	}
	under := m.signedUnder.Value()
	if r, ok := d.rotations[m.author]; ok && under.epoch < r.Epoch && m.created >= r.Since.Unix() {
		return true
	}
	r, ok := d.revocations[revoked{m.author, under.host}]
	return ok && r.ends(under.notBefore) && m.created >= r.Since.Unix()
}

func isRotation(s slot) bool { return s.key == RotationKey && s.topic == ControlTopic() }

// noteRotation updates d.rotations just before the records in slot s are replaced with newRecords. If
// newRecords contains two conflicting rotations, they are combined into the strictest one, which has the
// higher Epoch and the earlier Since. The caller must hold d.mu.
func (d *DB) noteRotation(s slot, newRecords []*meta) {
	if !isRotation(s) {
		return
	}
	delete(d.rotations, s.author)
	for _, m := range newRecords {
		if m.rotation == nil {
			continue
		}
		r, ok := d.rotations[s.author]
		if !ok {
			r = *m.rotation
		}
		r.Epoch = max(r.Epoch, m.rotation.Epoch)
		if m.rotation.Since.Before(r.Since) {
			r.Since = m.rotation.Since
		}
		d.rotations[s.author] = r
	}
}

// DropSince deletes each received record that was created at or after its author's cutoff time, and
// returns how many it deleted. It keeps the records of authors that have no cutoff.
func (d *DB) DropSince(cutoffs map[peer.ID]time.Time) (int, error) {
	return d.drop(func(m *meta) bool {
		from, ok := cutoffs[m.author]
		return ok && !m.own && m.created >= from.Unix()
	})
}

// Control lists the usable membership lists, delegations, rotations and revocations. It does not read from
// disk.
func (d *DB) Control() []Entry {
	d.mu.RLock()
	defer d.mu.RUnlock()
	metas := d.current(func(t model.Topic) bool { return t == ControlTopic() }, inEffect)
	return entries(slices.DeleteFunc(metas, func(m *meta) bool {
		return m.kind != karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP && m.kind != karasuv1.RecordKind_RECORD_KIND_DELEGATION
	}))
}

// drop deletes the records for which shouldDrop returns true, and returns how many it deleted. If it
// deletes one record of an equivocation, it deletes the other too, which would otherwise become usable.
func (d *DB) drop(shouldDrop func(*meta) bool) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.dropLocked(shouldDrop)
}

// dropLocked is like [DB.drop], but the caller must hold d.mu.
func (d *DB) dropLocked(shouldDrop func(*meta) bool) (int, error) {
	var slots []slot
	for s, held := range d.slots {
		for _, m := range held {
			if shouldDrop(m) {
				slots = append(slots, s)
				break
			}
		}
	}
	return d.deleteSlots(slots)
}

// deleteSlots deletes all records in the given slots, and returns how many records it deleted. It may use
// several transactions. The caller must hold d.mu.
func (d *DB) deleteSlots(slots []slot) (int, error) {
	const batch = 1000
	done := 0
	for len(slots) > 0 {
		part := slots[:min(len(slots), batch)]
		slots = slots[len(part):]
		err := d.kv.Update(func(t *kv.Txn) error {
			for _, s := range part {
				for _, m := range d.slots[s] {
					if err := t.Delete(recordKey(m.id)); err != nil {
						return err
					}
				}
			}
			return nil
		})
		if err != nil {
			return done, err
		}
		for _, s := range part {
			done += len(d.slots[s])
			d.replace(s, nil)
		}
	}
	if done > 0 {
		d.kv.Notify()
	}
	return done, nil
}

// Valid reports whether the delegation g is in effect at the given time. It is in effect if its period has
// begun, it has not expired, and no rotation or revocation applies to it. The start of the period has a
// tolerance of [MaxAhead].
func (d *DB) Valid(g *Delegation, now time.Time) bool {
	if now.Add(MaxAhead).Before(g.NotBefore) || now.After(g.NotAfter) {
		return false
	}
	r, ok := d.Rotation(g.Organisation)
	return (!ok || g.Epoch >= r.Epoch) && !d.Revoked(g)
}
