package commons

import (
	"sync"

	"github.com/karasu-project/karasu/store/internal/kv"
)

// maxOwnCacheBytes bounds the envelopes in an [ownCache]. It holds the records of about 1,000 studies.
const maxOwnCacheBytes = 2 << 20

// ownCache keeps this node's decoded records, which every publication compares with its drafts. A record's ID
// is a hash of it, so an entry never becomes wrong. The zero value is empty.
type ownCache struct {
	mu      sync.Mutex
	records map[ID]*Record
	bytes   int
}

// read returns a stored record, which it keeps if that is the node's own.
func (c *ownCache) read(t *kv.Txn, m *meta) (*Record, error) {
	if !m.own {
		return read(t, m.id)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if r := c.records[m.id]; r != nil {
		return r, nil
	}
	r, err := read(t, m.id)
	if err != nil {
		return nil, err
	}
	if c.records == nil || c.bytes+m.size > maxOwnCacheBytes {
		c.records, c.bytes = map[ID]*Record{}, 0
	}
	c.records[m.id], c.bytes = r, c.bytes+m.size
	return r, nil
}
