package private

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/store/internal/kv"
)

// holdPrefix and an ID hold the description of a doubtful workload's holds.
const holdPrefix = string(cachePrefix) + "hold "

// StoredHolds are the results of [DB.SetHolds].
type StoredHolds struct {
	ByID map[string][]byte
	// Program identifies the running program, so that the caller can recognise the holds of another.
	Program string
}

// Holds returns all stored holds.
func (d *DB) Holds(ctx context.Context) (StoredHolds, error) {
	out := StoredHolds{ByID: map[string][]byte{}, Program: hex.EncodeToString(d.cache.program[:])}
	err := d.kv.View(func(t *kv.Txn) error {
		return t.Each([]byte(holdPrefix), func(key, value []byte) error {
			out.ByID[string(key[len(holdPrefix):])] = bytes.Clone(value)
			return ctx.Err()
		})
	})
	return out, err
}

// SetHolds stores the caller's descriptions of some holds, and deletes those that are empty. The caller chooses
// their IDs, which must not reveal a job's name.
func (d *DB) SetHolds(ctx context.Context, byID map[string][]byte) error {
	const holdBatch = 100 // a description may take some kilobytes
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(byID)), holdBatch) {
		err := d.kv.Update(func(t *kv.Txn) error {
			err := ctx.Err()
			for _, id := range ids {
				if key := []byte(holdPrefix + id); len(byID[id]) == 0 {
					err = errors.Join(err, t.Delete(key))
				} else {
					err = errors.Join(err, t.Set(key, byID[id]))
				}
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("store holds: %w", err)
		}
	}
	return nil
}
