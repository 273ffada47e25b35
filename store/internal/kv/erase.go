package kv

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// Badger deletes a key by adding a tombstone. The key and its values stay in the files until a compaction happens to
// merge the two, which in a quiet database may be never. Erasing forces that, with Badger's own compactions, so a
// crash at any point leaves a whole database. The request is cleared last, and the next start then begins again.
const (
	// eraseKey is present from a request to erase until the files have been rewritten.
	eraseKey = "\x00erase"
	// droppedKey is what [DB.rewriteTables] has Badger drop.
	droppedKey = "\x00dropped"
	// firstKey and lastKey enclose every other key. They are only ever written to be deleted.
	firstKey = "\x00"
	lastKey  = "\xff\xff\xff\xff\xff\xff\xff\xff"
	// maxRewrites bounds the rewrites of one start. The second reaches every table.
	maxRewrites = 3
	// anyGarbage is a share of a value log's file that even a single value exceeds.
	anyGarbage = 0.001
)

// Erase asks that all deleted and overwritten data, up to and including this transaction's, leave the database's
// files when it is next opened. That rewrites the whole database. Copies of damaged logs are left to the operator.
func (t *Txn) Erase() error { return t.Set([]byte(eraseKey), nil) }

// eraseIfAsked carries out [Txn.Erase], before anyone else uses the database. A failure, such as a lack of space,
// must not keep the data from being used, so it is logged and left to the next start.
func (d *DB) eraseIfAsked() {
	var isAsked bool
	err := d.View(func(t *Txn) (err error) {
		isAsked, err = t.Has([]byte(eraseKey))
		return err
	})
	if err == nil && !isAsked {
		return
	}
	began := time.Now()
	if err == nil {
		err = d.erase()
	}
	if err != nil {
		d.opts.Logger.Warn("deleted data stays in the database's files until a later start", "dir", d.dir, "error", err)
		return
	}
	d.opts.Logger.Info("erased deleted data from the database's files", "dir", d.dir, "took", time.Since(began).Round(time.Millisecond))
}

func (d *DB) erase() error {
	for range maxRewrites {
		if err := errors.Join(d.space.forWrite(), d.space.forRewriting(".mem", ".sst", ".vlog")); err != nil {
			return err
		}
		if err := d.markOpen(); err != nil {
			return err
		}
		if err := d.rewriteTables(); err != nil {
			return err
		}
		if d.hasOldVersions() {
			continue
		}
		if err := d.rewriteValueLog(anyGarbage); err != nil {
			return err
		}
		return d.write(func(t *Txn) error { return t.Delete([]byte(eraseKey)) })
	}
	return fmt.Errorf("old versions remain after %d rewrites", maxRewrites)
}

// rewriteTables turns the logs into tables, and merges all tables into one level.
//
// Badger has no call for that. Flatten ignores the logs and up to five tables of level 0, but DropPrefix moves all of
// those down if its prefix has a key. Both rewrite only the tables that overlap with one from above. So the new table
// spans all keys, and if all others are in one level already, it overlaps with each of them.
func (d *DB) rewriteTables() error {
	if d.needsCompaction() { // a further table on level 0 could stall
		if err := d.b.Flatten(1); err != nil {
			return err
		}
	}
	err := d.write(func(t *Txn) error {
		return errors.Join(t.Delete([]byte(firstKey)), t.Delete([]byte(lastKey)), t.Set([]byte(droppedKey), nil))
	})
	if err != nil {
		return err
	}
	if err := d.b.DropPrefix([]byte(droppedKey)); err != nil {
		return err
	}
	return d.b.Flatten(1)
}

// hasOldVersions reports whether a table or a log has a tombstone or an overwritten value of another package's key.
// A compaction keeps those that a transaction of its time could still read, even in the last level.
func (d *DB) hasOldVersions() bool {
	t := d.b.NewTransaction(false)
	defer t.Discard()
	it := t.NewIterator(badger.IteratorOptions{AllVersions: true})
	defer it.Close()
	var previous []byte
	for it.Seek([]byte{1}); it.Valid() && string(it.Item().Key()) != lastKey; it.Next() {
		if it.Item().IsDeletedOrExpired() || bytes.Equal(it.Item().Key(), previous) {
			return true
		}
		previous = it.Item().KeyCopy(previous)
	}
	return false
}
