package private

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"fmt"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// Cached results save work after a restart. They are optional, and valid only for the
// program that wrote them, so their encoding is no part of the database format.
//
//	'd' workload kind   the program, the workload's revision and the packed result
//	'd'                 the program and the settings that all executions are named by
const (
	cachePrefix = 'd'
	// cacheBatch is how many bytes of results are written at once, and the limit for one.
	cacheBatch = 768 << 10
	// programIDSize is the length of the program's ID in bytes.
	programIDSize = 16
)

// CacheKind identifies a result that is computed from one workload.
type CacheKind byte

// The kinds of cached results.
const (
	CachedDrafts CacheKind = iota
	CachedSummary
	CachedStageRuns
	CachedCheckpointIndex
	CachedDoubts
	cacheKinds
)

type cacheSlot struct {
	workload workloadID
	kind     CacheKind
}

func (s cacheSlot) key() []byte { return append(s.workload.key(cachePrefix), byte(s.kind)) }

// resultCache holds the results that are not on disk yet.
type resultCache struct {
	program [programIDSize]byte

	mu      sync.Mutex
	packer  packer
	pending map[cacheSlot][]byte
	bytes   int
}

func (c *resultCache) header(revision uint64) []byte {
	return binary.BigEndian.AppendUint64(c.program[:], revision)
}

// Cached decodes what [DB.Cache] stored for a revision of a workload into a pointer to a
// zero value. It reports false if there is no usable result.
func (d *DB) Cached(kind CacheKind, w model.Workload, revision uint64, into any) bool {
	c, slot := d.cache, cacheSlot{idOf(w), kind}
	c.mu.Lock()
	defer c.mu.Unlock()
	value := c.pending[slot]
	if value == nil {
		value = d.cachedValue(slot.key())
	}
	value, current := bytes.CutPrefix(value, c.header(revision))
	if !current {
		return false
	}
	value, err := c.packer.unpack(value)
	return err == nil && gob.NewDecoder(bytes.NewReader(value)).Decode(into) == nil
}

func (d *DB) cachedValue(key []byte) (value []byte) {
	_ = d.kv.View(func(t *kv.Txn) (err error) { // an unreadable value is computed again
		value, err = t.Get(key)
		return err
	})
	return value
}

// Cache stores a result, encoded with [gob], for a [WorkloadCount.Revision]. It is deleted
// with any of the workload's runs. Very large results are skipped, and a crash loses the latest.
func (d *DB) Cache(kind CacheKind, w model.Workload, revision uint64, result any) error {
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(result); err != nil {
		return fmt.Errorf("cache a result: %w", err)
	}
	c := d.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	value, err := c.packer.pack(encoded.Bytes())
	if err != nil || len(value) > cacheBatch {
		return err
	}
	c.pending[cacheSlot{idOf(w), kind}] = append(c.header(revision), value...)
	if c.bytes += len(value); c.bytes < cacheBatch && len(c.pending) < indexBatch {
		return nil
	}
	return d.saveCache()
}

// saveCache writes the pending results that are still current. The caller holds d.cache.mu.
func (d *DB) saveCache() error {
	c := d.cache
	if len(c.pending) == 0 {
		return nil
	}
	err := d.update(func(t *indexTxn) (err error) {
		for slot, value := range c.pending {
			if e := d.table.get(slot.workload); e != nil && bytes.HasPrefix(value, c.header(e.revision)) {
				err = errors.Join(err, t.Set(slot.key(), value))
			}
		}
		return err
	})
	clear(c.pending)
	if c.bytes = 0; errors.Is(err, ErrDiskFull) {
		return nil
	}
	return err
}

// dropCache deletes a workload's results, so that nothing remains of a deleted run.
func (t *indexTxn) dropCache(id workloadID) error {
	if t.uncached[id] {
		return nil
	}
	t.uncached[id] = true
	for kind := range cacheKinds {
		key := cacheSlot{id, kind}.key()
		present, err := t.Has(key)
		if present {
			err = t.Delete(key)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// NamedBy reports whether this program last called [DB.SetNamedBy] with the same settings.
func (d *DB) NamedBy(settings string) bool {
	return bytes.Equal(d.cachedValue([]byte{cachePrefix}), d.cache.naming(settings))
}

// SetNamedBy records the settings that all executions are named by, which completes an upgrade.
func (d *DB) SetNamedBy(settings string) error {
	err := d.kv.Update(func(t *kv.Txn) error {
		return t.Set([]byte{cachePrefix}, d.cache.naming(settings))
	})
	if err == nil {
		d.upgraded.Store(false)
	}
	return err
}

func (c *resultCache) naming(settings string) []byte {
	sum := sha256.Sum256([]byte(settings))
	return append(c.program[:], sum[:]...)
}
