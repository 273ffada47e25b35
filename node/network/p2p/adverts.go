package p2p

import (
	"context"

	"github.com/ipfs/go-datastore"
	dssync "github.com/ipfs/go-datastore/sync"
)

const (
	// maxAdverts limits the DHT provider records (adverts) that a node stores for other peers. Each takes
	// about 300 bytes, and a lookup scans all of them. A served member needs only one.
	maxAdverts = 1 << 15
	// maxPeerAdverts limits the provider records stored for one peer. It allows one per joined topic, plus
	// the control topic and the rendezvous name that all nodes advertise.
	maxPeerAdverts = MaxPeerTopics + 2
)

// adverts is a size-limited datastore for DHT provider records. Each key ends in the id of the advertising
// peer.
//
// The limits are needed because the DHT accepts a provider record for any name from any peer, and keeps it
// for two days. A new record that exceeds a limit is dropped silently, because an error would fail the
// rest of the batch. Renewals of stored records are always accepted.
//
// The datastore is not safe for concurrent use.
type adverts struct {
	*datastore.MapDatastore
	all int
	of  map[string]int // number of records by peer id, as encoded in the key
}

// newAdverts returns a datastore for the DHT's provider records.
func newAdverts() datastore.Batching {
	return dssync.MutexWrap(&adverts{MapDatastore: datastore.NewMapDatastore(), of: make(map[string]int)})
}

// Put stores a provider record. It silently drops a new record if a limit is reached.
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

// Delete removes a provider record.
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
