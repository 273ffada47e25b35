package p2p

import (
	"context"

	"github.com/ipfs/go-datastore"
	dssync "github.com/ipfs/go-datastore/sync"
)

const (
	// maxAdverts limits the DHT provider records (adverts) that a node stores for
	// others, at about 300 bytes each. A lookup scans all of them.
	maxAdverts = 1 << 15
	// maxPeerAdverts limits the adverts of one peer: one per joined topic and one
	// for the peer itself.
	maxPeerAdverts = MaxPeerTopics + 1
)

// adverts stores which peer advertises which name; keys end in the peer's id.
// The DHT accepts any name from any peer for two days, so adverts over the
// limits are dropped. They are dropped silently, because an error would fail
// the rest of the batch. Renewals are always accepted. It is not safe for
// concurrent use.
type adverts struct {
	*datastore.MapDatastore
	all int
	of  map[string]int // by peer id, as encoded in the key
}

// newAdverts returns a datastore for the DHT's provider records.
func newAdverts() datastore.Batching {
	return dssync.MutexWrap(&adverts{MapDatastore: datastore.NewMapDatastore(), of: make(map[string]int)})
}

// Put stores an advert unless a limit is reached.
func (a *adverts) Put(ctx context.Context, key datastore.Key, value []byte) error {
	known, err := a.Has(ctx, key)
	if err != nil {
		return err
	}
	if !known {
		by := key.BaseNamespace()
		if a.all >= maxAdverts || a.of[by] >= maxPeerAdverts {
			return nil
		}
		a.all++
		a.of[by]++
	}
	return a.MapDatastore.Put(ctx, key, value)
}

// Delete forgets an advert.
func (a *adverts) Delete(ctx context.Context, key datastore.Key) error {
	known, err := a.Has(ctx, key)
	if err != nil || !known {
		return err
	}
	by := key.BaseNamespace()
	a.all--
	if a.of[by]--; a.of[by] == 0 {
		delete(a.of, by)
	}
	return a.MapDatastore.Delete(ctx, key)
}

// Batch returns a batch that applies its changes through Put and Delete.
func (a *adverts) Batch(context.Context) (datastore.Batch, error) {
	return datastore.NewBasicBatch(a), nil
}
