// Package statefile keeps small files, and replaces them so that a crash leaves the old or the new content.
package statefile

import (
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
)

// Write replaces a file. Its mode becomes 0600.
func Write(path string, data []byte) error {
	return Stream(path, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// Stream is [Write] for content that a function produces.
func Stream(path string, write func(io.Writer) error) error {
	return StreamWithMode(path, 0o600, write)
}

// StreamWithMode is [Stream] for a file that others may read. The umask applies to the mode.
func StreamWithMode(path string, mode os.FileMode, write func(io.Writer) error) error {
	f, err := os.OpenFile(filepath.Join(filepath.Dir(path), ".karasu-"+rand.Text()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) //nolint:errcheck // gone once it is renamed
	if err := errors.Join(write(f), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
