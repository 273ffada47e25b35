package statefile

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Edit replaces a file by what change makes of its content, which is nil if the file does not exist. It holds the
// file's lock from the read to the write, so concurrent edits by any processes all take effect. Nothing is written
// if change fails, or returns the content as it was.
func Edit(path string, change func(content []byte) ([]byte, error)) error {
	return Locked(path, func() error {
		before, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		after, err := change(before)
		if err != nil || bytes.Equal(before, after) {
			return err
		}
		return Write(path, after)
	})
}

// Locked calls edit while it holds the lock of a path, for an edit that is more than [Edit] can do. The path's folder
// must exist. edit may lock other paths, but not this one again.
//
// The lock is a file beside the path, since a write replaces the path itself. It exists only while it is held, or
// after its holder was killed, which also releases it.
func Locked(path string, edit func() error) error {
	name := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".lock")
	lock, err := acquire(name)
	if err != nil {
		return err
	}
	defer func() {
		_ = os.Remove(name) // the next holder can use one that remains
		unlock(lock)
		_ = lock.Close() // nothing was written
	}()
	return edit()
}

// acquire waits for a lock file. Its holder removes it, so whoever has waited for that one tries again with a new one.
func acquire(name string) (*os.File, error) {
	for {
		f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return nil, err
		}
		lock(f)
		held, heldErr := f.Stat()
		named, namedErr := os.Stat(name)
		if heldErr == nil && namedErr == nil && os.SameFile(held, named) {
			return f, nil
		}
		_ = f.Close() // nothing was written
		if namedErr != nil && !errors.Is(namedErr, fs.ErrNotExist) {
			return nil, namedErr
		}
	}
}
