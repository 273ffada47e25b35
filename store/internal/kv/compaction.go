package kv

import (
	"io/fs"
	"sync"
	"sync/atomic"
	"time"
)

// Each of Badger's compactors looks for work twenty times a second, and cannot be paused. That is
// most of what an idle daemon would do. A small database therefore runs without them, and is compacted
// when a write finds it necessary. So is one that is opened without space, since they would crash.
const (
	// maxSmallBytes is the size of tables up to which a database is opened without compactors. Badger's
	// only other way to compact merges all levels, which takes a few seconds at this size.
	maxSmallBytes = 128 << 20
	// compactionRetry is the wait after a compaction has failed or was postponed.
	compactionRetry = 5 * time.Second
)

// isSmall reports whether the tables in dir have at most maxSmallBytes.
func isSmall(dir string) bool { return sumFiles(dir, fs.FileInfo.Size, ".sst") <= maxSmallBytes }

// compaction is the state of the one compaction that a small database runs at a time.
type compaction struct {
	// running is held while it runs.
	running sync.Mutex
	// closing ends its retries.
	closing chan struct{}
	// postponed is true from when it is due until it has found space.
	postponed atomic.Bool
}

// uncompactedTables counts the tables on level 0 that no compactor of Badger looks after.
func (d *DB) uncompactedTables() int {
	if d.b.Opts().NumCompactors > 0 {
		return 0
	}
	return d.b.Levels()[0].NumTables
}

// needsCompaction is true long before Badger stalls writes, which it does at three times as many tables.
func (d *DB) needsCompaction() bool { return d.uncompactedTables() > d.b.Opts().NumLevelZeroTables }

// checkBacklog returns an [ErrDiskFull] if further writes could make Badger wait for a compaction that has no
// space. It would then not even close.
func (d *DB) checkBacklog() error {
	if !d.compaction.postponed.Load() {
		return nil
	}
	const unflushedTables = Memtables + 1
	if d.uncompactedTables()+unflushedTables < d.b.Opts().NumLevelZeroTablesStall {
		return nil
	}
	return d.space.forCompaction()
}

// compactIfNeeded starts a compaction in the background. The caller holds d.mu.
func (d *DB) compactIfNeeded() {
	if d.needsCompaction() && d.compaction.running.TryLock() {
		go d.compact()
	}
}

// compact retries until it succeeds, because a write that Badger has stalled cannot ask again.
func (d *DB) compact() {
	defer d.compaction.running.Unlock()
	for attempt := 1; ; attempt++ {
		err := d.space.forCompaction()
		d.compaction.postponed.Store(err != nil)
		if err == nil {
			err = d.b.Flatten(1)
		}
		if err == nil {
			return
		}
		if attempt == 1 {
			d.opts.Logger.Warn("compaction of the database is postponed", "dir", d.dir, "error", err)
		}
		select {
		case <-d.compaction.closing:
			return
		case <-time.After(compactionRetry):
		}
	}
}

// endCompaction waits for a running compaction, and prevents further ones.
func (d *DB) endCompaction() {
	close(d.compaction.closing)
	d.compaction.running.Lock()
}
