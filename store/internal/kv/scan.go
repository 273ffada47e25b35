package kv

import (
	"bytes"
	"slices"

	"github.com/dgraph-io/badger/v4"
)

// Range selects keys of one prefix for [Txn.Scan].
type Range struct {
	Prefix []byte
	// After, if set, starts a forward scan behind the key Prefix+After.
	After []byte
	// Reverse scans from the last key to the first. Keys must be less than 64 bytes
	// longer than Prefix.
	Reverse bool
	// Limit is the maximum number of keys; 0 is no limit.
	Limit int
}

// Scan calls fn with copies of the keys and values in a range, until fn fails.
func (t *Txn) Scan(r Range, fn func(key, payload []byte) error) error {
	it := t.t.NewIterator(badger.IteratorOptions{Prefix: r.Prefix, Reverse: r.Reverse})
	defer it.Close()
	start := r.Prefix
	switch {
	case r.Reverse:
		start = slices.Concat(r.Prefix, bytes.Repeat([]byte{0xff}, 64))
	case len(r.After) > 0:
		start = slices.Concat(r.Prefix, r.After, []byte{0})
	}
	n := 0
	for it.Seek(start); it.Valid(); it.Next() {
		item := it.Item()
		payload, err := value(item)
		if err == nil {
			err = fn(item.KeyCopy(nil), payload)
		}
		if n++; err != nil || n == r.Limit {
			return err
		}
	}
	return nil
}

// IsEmpty reports whether the database has no key but those of this package.
func (t *Txn) IsEmpty() bool {
	it := t.t.NewIterator(badger.IteratorOptions{})
	defer it.Close()
	it.Seek([]byte{1})
	return !it.Valid()
}
