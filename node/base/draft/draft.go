// Package draft lets a command remove the temporary files and folders that a killed one has left. Those of backups
// and restores hold private keys.
package draft

import (
	"errors"
	"os"
	"path/filepath"
)

// MkdirTemp is [os.MkdirTemp] for a folder that [Sweep] spares until release is called, or the process ends.
func MkdirTemp(parent, pattern string) (dir string, release func(), err error) {
	if dir, err = os.MkdirTemp(parent, pattern); err != nil {
		return "", nil, err
	}
	f, err := os.Open(dir)
	if err != nil {
		return "", nil, errors.Join(err, os.Remove(dir))
	}
	lock(f)
	return dir, func() { _ = f.Close() }, nil
}

// CreateTemp is [os.CreateTemp] for a file that [Sweep] spares until it is closed.
func CreateTemp(parent, pattern string) (*os.File, error) {
	f, err := os.CreateTemp(parent, pattern)
	if err == nil {
		lock(f)
	}
	return f, err
}

// Sweep removes the drafts in a folder that no process uses. It skips those that it cannot open, such as another user's.
func Sweep(parent, pattern string) error {
	entries, _ := os.ReadDir(parent) // a folder that is missing or unreadable has none
	var errs []error
	for _, e := range entries {
		isDraft, _ := filepath.Match(pattern, e.Name()) // the patterns are constants
		path := filepath.Join(parent, e.Name())
		if isDraft && (e.IsDir() || e.Type().IsRegular()) && isAbandoned(path) {
			errs = append(errs, os.RemoveAll(path))
		}
	}
	return errors.Join(errs...)
}

// isAbandoned is false for an empty draft, whose process may be about to lock it.
func isAbandoned(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()   // only read
	names, _ := f.Readdirnames(1)      // a file has no names
	size, _ := f.Read(make([]byte, 1)) // a folder has no bytes
	return len(names)+size > 0 && !isLocked(f)
}
