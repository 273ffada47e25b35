package commons

import "strings"

const (
	// slabRecords is the number of records that share an allocation.
	slabRecords = 1024
	// usualKeyBytes is the length of a summary's key. Longer ones only make the block of keys grow.
	usualKeyBytes = 40
)

// slab allocates the metadata of loaded records in blocks. The garbage collector otherwise misses the processor's cache
// at each of several pointers to a record, which takes seconds per cycle in a hub with a million. A block is freed
// only when all of its records have been replaced, so the waste is at most the size of the database at its start.
// The zero value is ready to use.
type slab struct {
	metas []meta
	slots []*meta
	keys  strings.Builder
}

// place copies a record's metadata into the slab, and returns a slot that has only the copy.
func (s *slab) place(m *meta) []*meta {
	if len(s.metas) == cap(s.metas) {
		s.metas, s.slots = make([]meta, 0, slabRecords), make([]*meta, 0, slabRecords)
		s.keys = strings.Builder{}
		s.keys.Grow(slabRecords * usualKeyBytes)
	}
	at := len(s.metas)
	s.metas = append(s.metas, *m)
	s.keys.WriteString(m.key)
	s.metas[at].key = s.keys.String()[s.keys.Len()-len(m.key):]
	s.slots = append(s.slots, &s.metas[at])
	return s.slots[at : at+1 : at+1]
}
