package kv

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// A file system does not count a user's quota in its free space, so only a file shows that the quota is full.

const probeFile = "space.probe"

// probeQuota returns an [ErrDiskFull] if a directory takes no file of a size. It leaves other errors to the real write.
func probeQuota(dir string, bytes int64) error {
	if err := spaceError(dir, writeProbe(filepath.Join(dir, probeFile), bytes)); errors.Is(err, ErrDiskFull) {
		return fmt.Errorf("%w; delete some files, or have your quota raised", err)
	}
	return nil
}

func writeProbe(path string, bytes int64) error {
	f, err := os.OpenFile(filepath.Clean(path), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_ = os.Remove(path) // at once, so that a crash leaves nothing

	// Not every file system counts reserved space, so a small probe is always written.
	if bytes > probeBytes {
		if err := reserve(f, bytes); !errors.Is(err, errors.ErrUnsupported) {
			return cmp.Or(err, f.Close())
		}
	}
	_, err = io.CopyN(f, rand.Reader, bytes) // zeros may be compressed away
	return cmp.Or(err, f.Sync(), f.Close())
}
