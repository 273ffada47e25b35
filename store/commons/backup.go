package commons

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/karasu-project/karasu/store/internal/kv"
)

// ErrBackup is wrapped by errors about a backup that is truncated, damaged or
// of another kind of database.
var ErrBackup = kv.ErrBackup

// Backup writes a consistent snapshot of the database, which may be in use.
func (d *DB) Backup(ctx context.Context, w io.Writer) error { return d.kv.Backup(ctx, w) }

// VerifyBackup reads a whole backup, verifies every checksum and returns the
// number of keys. It writes nothing. To verify signatures, run [Fsck] after
// [Restore].
func VerifyBackup(ctx context.Context, r io.Reader) (keys int, err error) {
	return kv.VerifyBackup(ctx, r, kind)
}

// Restore creates a database from a backup in dir, which must not contain one.
//
// Records may have been signed after the backup was taken, and reusing one of
// their revisions would be equivocation. New revisions therefore start above
// the current Unix time in seconds. That exceeds every earlier revision, since
// no key is signed more than once per second for long.
func Restore(ctx context.Context, dir string, r io.Reader, now time.Time) error {
	return kv.Restore(ctx, dir, kind, r, kv.Options{}, func(t *kv.Txn) error {
		return t.Set([]byte(baseKey), binary.BigEndian.AppendUint64(nil, uint64(max(now.Unix(), 0))))
	})
}

// loadBase reads the revision above which a restored database signs.
func loadBase(t *kv.Txn) (uint64, error) {
	b, err := t.Get([]byte(baseKey))
	if errors.Is(err, ErrNotFound) {
		return 0, nil
	}
	if err == nil && len(b) != 8 {
		err = fmt.Errorf("%w: revision base has %d bytes, want 8", ErrCorrupt, len(b))
	}
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(b), nil
}

// SigningRevision returns the revision for a new record of this node, given its
// [DB.NextRevision]. After a restore, the result also exceeds every revision
// that was signed before.
func (d *DB) SigningRevision(next uint64) uint64 { return max(next, d.base+1) }

// Probe tests whether the database is writable by writing to it.
func (d *DB) Probe() error { return d.kv.Probe() }

// DiskBytes returns the size of the database on disk.
func (d *DB) DiskBytes() (int64, error) { return d.kv.DiskBytes() }
