package commons

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// Errors returned by the database. It may also return the errors of [Open].
var (
	// ErrNotFound means that no such record is stored.
	ErrNotFound = kv.ErrNotFound
	// ErrInUse means that another process has the database open.
	ErrInUse = kv.ErrInUse
	// ErrCorrupt means that the stored bytes differ from what was written.
	ErrCorrupt = kv.ErrCorrupt
	// ErrDiskFull means that the file system has too little free space to
	// continue safely.
	ErrDiskFull = kv.ErrDiskFull
	// ErrClosed means that the database has been closed.
	ErrClosed = kv.ErrClosed
)

// kind identifies the on-disk format of the database.
const kind = "commons/1"

// Each database key starts with a byte that identifies what is stored under it:
//   - 'r', followed by a record's ID: one byte of flags and then the record's envelope.
//   - 'n', followed by a slot (see slotKey): the highest revision that this node has stored as its own
//     in that slot.
//   - 's': the id of the private database from which this node's records are derived.
//   - 'b': a number that this node's new revisions must exceed. It is present only after a restore.
const (
	recordPrefix = 'r'
	floorPrefix  = 'n'
	sourceKey    = "s"
	baseKey      = "b"
)

// The flags of a stored record.
const (
	flagOwn       = 1 << iota
	flagConfirmed // see [DB.Confirm]
	flagImported  // see [DB.PutImported]
)

// maxBatch is the maximum total size, in bytes, of the records written in one transaction.
const maxBatch = 1 << 20

// Options configure the database. A daemon uses the zero value.
type Options struct {
	// Logger receives Badger's log messages. If it is nil, they are discarded.
	Logger *slog.Logger
	// Now returns the current time, which decides whether a record has expired. If it is nil, time.Now is
	// used.
	Now func() time.Time
	// Loading, if set, is told what fraction of the stored records [OpenDB] has read, whenever that has grown.
	Loading func(fraction float64)
}

// DB stores records. It keeps the signed envelopes on disk, and about 600 bytes of metadata per record in
// memory. A DB is safe for concurrent use.
type DB struct {
	kv *kv.DB
	// index has its own lock. Never acquire mu while holding the index's lock.
	index    *Index
	ownCache ownCache
	// versions numbers the counts of topics.
	versions atomic.Uint64

	mu    sync.RWMutex
	slots map[slot][]*meta
	byID  map[ID]*meta
	// topics, authors and own group the slots; see groups.go.
	topics  map[model.Topic]*topicGroup
	authors map[peer.ID]*authorGroup
	own     slotSet
	// bytes is the total size of the stored envelopes.
	bytes  int64
	floors map[slot]uint64
	// base is a number that this node's new revisions must exceed. It is 0 unless the database was
	// restored from a backup, and it does not change while the database is open.
	base uint64
	// rotations holds each organisation's latest rotation.
	rotations map[peer.ID]Rotation
	// revocations holds the latest revocation of each revoked host.
	revocations map[revoked]Revocation
	// exclusions holds the user's exclusions by author.
	exclusions map[peer.ID][]Exclusion
	// refusals holds those of the node's hubs. hubIndex is nil while there are none.
	refusals map[peer.ID][]Exclusion
	hubIndex *Index
}

// OpenDB opens the database in dir, creating it if necessary. The error wraps [ErrInUse] if another
// process has the database open, and [ErrCorrupt] if the database is damaged.
func OpenDB(dir string, opts Options) (*DB, error) {
	k, err := kv.Open(dir, kind, kv.Options{Logger: opts.Logger, Now: opts.Now})
	if err != nil {
		return nil, err
	}
	d := &DB{
		kv: k, index: NewIndex(k.Now), slots: make(map[slot][]*meta), byID: make(map[ID]*meta),
		topics: make(map[model.Topic]*topicGroup), authors: make(map[peer.ID]*authorGroup), own: slotSet{}, floors: make(map[slot]uint64),
		rotations: make(map[peer.ID]Rotation), revocations: make(map[revoked]Revocation),
	}
	if err = d.load(opts.Loading); err == nil && len(d.rotations)+len(d.revocations) > 0 {
		_, err = d.drop(d.ended)
	}
	if err != nil {
		return nil, errors.Join(err, k.Close())
	}
	return d, nil
}

// load builds the in-memory index from the stored records.
func (d *DB) load(progress func(fraction float64)) error {
	var (
		loaded    slab
		firstByte byte
	)
	return d.kv.View(func(t *kv.Txn) error {
		err := t.Each([]byte{recordPrefix}, func(key, value []byte) error {
			r, own, err := decodeStored(key, value)
			if err != nil {
				return err
			}
			// The records come in the order of their IDs, which are hashes and so are spread evenly.
			if r.ID[0] > firstByte && progress != nil {
				firstByte = r.ID[0]
				progress(float64(firstByte) / (math.MaxUint8 + 1))
			}
			m := metaOf(r, own)
			m.confirmed, m.imported = value[0]&flagConfirmed != 0, value[0]&flagImported != 0
			held := loaded.place(m)
			if others := d.slots[m.slot]; len(others) > 0 {
				held, _ = merge(others, held[0])
			}
			d.replace(held[0].slot, held)
			return nil
		})
		if err != nil {
			return err
		}
		if d.base, err = loadBase(t); err != nil {
			return err
		}
		return t.Each([]byte{floorPrefix}, func(key, value []byte) error {
			s, err := parseSlot(key)
			if err != nil || len(value) != 8 {
				return fmt.Errorf("%w: revision under %q", ErrCorrupt, key)
			}
			d.floors[s] = binary.BigEndian.Uint64(value)
			return nil
		})
	})
}

// decodeStored parses a stored record and reports whether it is this node's own. It does not verify the
// signature again.
func decodeStored(key, value []byte) (*Record, bool, error) {
	if len(value) < 1 {
		return nil, false, fmt.Errorf("%w: record %x is empty", ErrCorrupt, key)
	}
	r, err := reopen(value[1:])
	if err != nil {
		return nil, false, fmt.Errorf("%w: record %x: %w", ErrCorrupt, key, err)
	}
	if string(recordKey(r.ID)) != string(key) {
		return nil, false, fmt.Errorf("%w: record %s is stored under %x", ErrCorrupt, r.ID, key)
	}
	return r, value[0]&flagOwn != 0, nil
}

// replace replaces the records in slot s with newRecords, and updates all in-memory indexes. It does not
// write to disk. The caller must hold d.mu.
func (d *DB) replace(s slot, newRecords []*meta) {
	d.noteRotation(s, newRecords)
	d.noteRevocation(s, newRecords)
	oldRecords := d.slots[s]
	if len(oldRecords) > 0 {
		d.ungroup(oldRecords)
	}
	for _, m := range oldRecords {
		delete(d.byID, m.id)
		if !slices.Contains(newRecords, m) {
			d.unindex(m)
		}
	}
	if len(newRecords) == 0 {
		delete(d.slots, s)
		return
	}
	d.slots[s] = newRecords
	for _, m := range newRecords {
		d.byID[m.id] = m
		d.reindex(m)
	}
	d.group(newRecords)
}

// Put stores a record that has passed [Open] and returns the outcome. If isOwn is true, the record is
// marked as this node's own. When Put returns [Stored], the record is already on disk.
//
// Put returns [ErrFuture] for a record dated in the future, and [ErrExpired] for an expired record.
func (d *DB) Put(ctx context.Context, r *Record, isOwn bool) (Outcome, error) {
	o, err := d.PutAll(ctx, []*Record{r}, isOwn)
	if err != nil {
		return 0, err
	}
	return o[0], nil
}

// PutAll is like [DB.Put] for many records. It writes several records per transaction, and so syncs the
// disk less often. If it fails, it returns the error along with the outcomes of the records processed so
// far.
func (d *DB) PutAll(ctx context.Context, records []*Record, isOwn bool) ([]Outcome, error) {
	return d.putAll(ctx, records, origin{own: isOwn})
}

func (d *DB) putAll(ctx context.Context, records []*Record, from origin) ([]Outcome, error) {
	var done []Outcome
	for len(done) < len(records) {
		if err := ctx.Err(); err != nil {
			return done, err
		}
		n, size, now := 0, 0, d.kv.Now()
		var unacceptable error
		for _, r := range records[len(done):] {
			if unacceptable = r.CheckTime(now); unacceptable != nil {
				break
			}
			if size += len(r.Envelope); n > 0 && size > maxBatch {
				break
			}
			n++
		}
		if n == 0 {
			return done, unacceptable
		}
		outcomes, err := d.put(records[len(done):len(done)+n], from, now)
		if err != nil {
			return done, err
		}
		done = append(done, outcomes...)
	}
	return done, nil
}

// put stores records in one atomic transaction.
func (d *DB) put(records []*Record, from origin, now time.Time) ([]Outcome, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var (
		outcomes []Outcome
		next     = make(map[slot][]*meta)
		floors   = make(map[slot]uint64)
	)
	err := d.kv.Update(func(t *kv.Txn) error {
		outcomes = outcomes[:0]
		clear(next)
		clear(floors)
		for _, r := range records {
			m := metaOf(r, from.own)
			m.imported = from.imported
			if d.ended(m) || d.blocked(m) {
				outcomes = append(outcomes, Stale)
				continue
			}
			held, pending := next[m.slot]
			if !pending {
				held = d.slots[m.slot]
			}
			after, outcome := merge(live(held, now.Unix()), m)
			if outcome == Duplicate && from.own {
				after = claim(after, m.id)
			}
			if err := d.write(t, r, held, after); err != nil {
				return err
			}
			next[m.slot] = after
			outcomes = append(outcomes, outcome)
			if from.own && r.Revision > max(d.floors[m.slot], floors[m.slot]) {
				floors[m.slot] = r.Revision
				if err := t.Set(slotKey(m.slot), binary.BigEndian.AppendUint64(nil, r.Revision)); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	changed, ended := false, false
	for s, held := range next {
		changed = changed || !slices.Equal(d.slots[s], held)
		d.replace(s, held)
		ended = ended || isRotation(s) || isRevocation(s)
	}
	for s, n := range floors {
		d.floors[s] = n
	}
	if changed {
		d.kv.Notify()
	}
	if ended {
		// If the deletion fails, OpenDB deletes the remaining revoked records at the next start.
		_, err = d.dropLocked(d.ended)
	}
	return outcomes, err
}

// claim returns a copy of slotRecords in which the record with the given id is marked as this node's own.
func claim(slotRecords []*meta, id ID) []*meta {
	slotRecords = slices.Clone(slotRecords)
	for i, m := range slotRecords {
		if m.id == id && !m.own {
			c := *m
			c.own, c.imported = true, false
			slotRecords[i] = &c
		}
	}
	return slotRecords
}

// write updates the disk after r has been merged into its slot. oldRecords is the content of the slot
// before the merge, and newRecords is the content afterwards.
func (d *DB) write(t *kv.Txn, r *Record, oldRecords, newRecords []*meta) error {
	for _, m := range oldRecords {
		if !slices.ContainsFunc(newRecords, func(a *meta) bool { return a.id == m.id }) {
			if err := t.Delete(recordKey(m.id)); err != nil {
				return err
			}
		}
	}
	for _, m := range newRecords {
		if m.id != r.ID || slices.Contains(oldRecords, m) {
			continue
		}
		var flags byte
		if m.own {
			flags |= flagOwn
		}
		if m.confirmed {
			flags |= flagConfirmed
		}
		if m.imported {
			flags |= flagImported
		}
		if err := t.Set(recordKey(m.id), append([]byte{flags}, r.Envelope...)); err != nil {
			return err
		}
	}
	return nil
}

// NextRevision returns the revision for a writer's next record under a topic and key. The result is one
// more than the highest revision known in that slot. The database remembers this node's own revisions even
// after their records are deleted.
func (d *DB) NextRevision(by Writer, topic model.Topic, key string) uint64 {
	d.mu.RLock()
	defer d.mu.RUnlock()
	s := slot{by.Organisation, by.Name, topic, key}
	top := d.floors[s]
	for _, m := range d.slots[s] {
		top = max(top, m.revision)
	}
	if top == math.MaxUint64 {
		return top
	}
	return top + 1
}

// Sweep deletes the records that have expired at the given time, and returns how many it deleted.
func (d *DB) Sweep(now time.Time) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var expired []slot
	for _, g := range d.topics {
		if g.counts.hasNoneExpired(now.Unix()) {
			continue
		}
		for first := range g.slots {
			if len(live(d.recordsOf(first), now.Unix())) == 0 {
				expired = append(expired, first.slot)
			}
		}
	}
	return d.deleteSlots(expired)
}

// Subscribe returns a channel that receives a value when the records change. Several changes may produce
// only one value. The returned function unsubscribes and closes the channel.
func (d *DB) Subscribe() (<-chan struct{}, func()) { return d.kv.Subscribe() }

// Now returns the time by which the database decides which records have expired.
func (d *DB) Now() time.Time { return d.kv.Now() }

// CleanShutdown reports whether the database was closed properly the last time it was used.
func (d *DB) CleanShutdown() bool { return d.kv.CleanShutdown() }

// RunGC compacts the database files until ctx is done. Cancelling ctx does not cause an error.
func (d *DB) RunGC(ctx context.Context) error { return d.kv.RunGC(ctx) }

// Close closes the database. Later calls return nil.
func (d *DB) Close() error { return d.kv.Close() }

func recordKey(id ID) []byte { return append([]byte{recordPrefix}, id[:]...) }

// slotKey returns the database key under which this node's highest revision in slot s is stored.
//
// The database key consists of floorPrefix, the length of the author's id, and the id itself. Then come
// the topic, the record key and the writer name, separated by zero bytes. None of these three can contain
// a zero byte. An empty writer name is omitted, along with its separator.
func slotKey(s slot) []byte {
	b := []byte{floorPrefix, byte(len(s.author))}
	b = append(b, s.author...)
	b = append(b, s.topic.String()...)
	b = append(b, 0)
	b = append(b, s.key...)
	if s.writer == "" {
		return b
	}
	b = append(b, 0)
	return append(b, s.writer...)
}
