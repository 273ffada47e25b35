package commons

import (
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

// Two nodes whose indexes differ compare them in every session, which costs several times the traffic of two that
// agree. A record that is kept from a peer on purpose is therefore left out of the index that is compared with it.

// NoteRefused replaces the exclusions with which the node's hubs block records. It does not affect which records are
// usable. Like [DB.Exclude], it is not saved.
func (d *DB) NoteRefused(exclusions []Exclusion) {
	d.mu.Lock()
	defer d.mu.Unlock()
	before := d.refusals
	d.refusals = byAuthor(exclusions)
	switch {
	case len(exclusions) == 0:
		d.hubIndex = nil
	case d.hubIndex == nil:
		d.hubIndex = NewIndex(d.kv.Now)
		for _, m := range d.byID {
			d.reindex(m)
		}
	default:
		d.reindexAuthors(before, d.refusals)
	}
}

// HubIndex is [DB.Index] without the received records that [DB.NoteRefused] has named.
func (d *DB) HubIndex() *Index {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.hubIndex == nil {
		return d.index
	}
	return d.hubIndex
}

// IsWithheld reports whether a stored record is kept from peers by [Exclusion.Withhold].
func (d *DB) IsWithheld(id ID) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	m := d.byID[id]
	return m != nil && d.withheld(m)
}

// The caller of each function below must hold d.mu.

func (d *DB) withheld(m *meta) bool {
	return !m.own && slices.ContainsFunc(d.exclusions[m.author], func(x Exclusion) bool { return x.Withhold })
}

func (d *DB) refusedByHub(m *meta) bool {
	return !m.own && slices.ContainsFunc(d.refusals[m.author], func(x Exclusion) bool { return x.covers(m.slot, m.kind) })
}

// reindex adds a stored record to the indexes that should have it, and removes it from the others.
func (d *DB) reindex(m *meta) {
	isOffered := !d.withheld(m)
	d.index.include(m, isOffered)
	if d.hubIndex != nil {
		d.hubIndex.include(m, isOffered && !d.refusedByHub(m))
	}
}

func (d *DB) unindex(m *meta) {
	d.index.remove(m)
	if d.hubIndex != nil {
		d.hubIndex.remove(m)
	}
}

// reindexAuthors follows a change of some exclusions.
func (d *DB) reindexAuthors(before, after map[peer.ID][]Exclusion) {
	for _, exclusions := range []map[peer.ID][]Exclusion{before, after} {
		for author := range exclusions {
			for first := range d.slotsBy(author) {
				for _, m := range d.recordsOf(first) {
					d.reindex(m)
				}
			}
		}
	}
}

func (x *Index) include(m *meta, isIncluded bool) {
	if isIncluded {
		x.insert(m)
	} else {
		x.remove(m)
	}
}
