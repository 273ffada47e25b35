package kv

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"
)

// ErrDiskFull says that the file system has too little room to go on safely.
var ErrDiskFull = errors.New("no space left")

// Badger maps its files into memory and allocates them as they are written, so a full file system ends the
// process with SIGBUS and not with an error. Each step therefore checks first that it has space. Sizes are in bytes.
const (
	// minFree is what a write needs. One transaction can set off a memtable's log, the table that the
	// memtable before it becomes, and a value log: 48 MiB.
	minFree = 2*MemTableSize + ValueLogFileSize
	// probeBytes is what a write needs of a quota. It is more than most transactions write.
	probeBytes = 256 << 10
	// probeInterval is how long that check is trusted, so that an import pays for few of them.
	probeInterval = time.Second
	// bookkeepingBytes covers the manifest and the headers of new logs, which even a database that is only read writes.
	bookkeepingBytes = 128 << 10
)

// space checks the file system and the quota of a database's directory. It is safe for concurrent use.
type space struct {
	dir  string
	opts Options

	mu sync.Mutex
	// probed is when the quota last allowed a write.
	probed time.Time
}

// forWrite returns an [ErrDiskFull] unless a transaction can be written.
func (s *space) forWrite() error {
	if err := checkFree(s.dir, s.opts.Free, minFree); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.probed) < probeInterval {
		return nil
	}
	if err := s.opts.ProbeQuota(s.dir, probeBytes); err != nil {
		return err
	}
	s.probed = time.Now()
	return nil
}

// forFlush returns an [ErrDiskFull] unless the database can be opened or closed, which turns its logs into tables.
func (s *space) forFlush() error { return s.forRewriting(".mem") }

// forCompaction returns an [ErrDiskFull] unless all tables can be written again before the old ones are deleted.
func (s *space) forCompaction() error { return s.forRewriting(".mem", ".sst") }

func (s *space) forRewriting(extensions ...string) error {
	needed := bookkeepingBytes + sumFiles(s.dir, allocated, extensions...)
	if err := checkFree(s.dir, s.opts.Free, needed); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.opts.ProbeQuota(s.dir, needed)
}

// sumFiles adds up the sizes of a directory's files with some extensions.
func sumFiles(dir string, size func(fs.FileInfo) int64, extensions ...string) (total int64) {
	entries, _ := os.ReadDir(dir) // Badger reports a directory that it cannot read
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && slices.Contains(extensions, filepath.Ext(entry.Name())) {
			total += size(info)
		}
	}
	return total
}

func checkFree(dir string, free func(dir string) (int64, error), needed int64) error {
	n, err := free(dir)
	if err != nil {
		return fmt.Errorf("store: free space of %s: %w", dir, err)
	}
	if n < needed {
		return fmt.Errorf("%w in %s: %d MB free, %d MB needed", ErrDiskFull, dir, n>>20, (needed-1)>>20+1)
	}
	return nil
}

// spaceError makes an error of the file system's an [ErrDiskFull].
func spaceError(dir string, err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("%w in %s: %w", ErrDiskFull, dir, err)
	}
	return err
}

// Space says how many bytes are free where a directory is, and how many a database
// needs to be written to. If a quota is full, the error wraps [ErrDiskFull].
func Space(dir string) (free, needed int64, err error) {
	free, err = freeSpace(dir)
	if err == nil && free >= minFree {
		err = probeQuota(dir, probeBytes)
	}
	return free, minFree, err
}
