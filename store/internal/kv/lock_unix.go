//go:build unix && !aix && !solaris

package kv

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// lockShared takes the lock that Badger holds on a database's directory, shared,
// so that no process opens it while it is being read.
func lockShared(dir string) (unlock func(), err error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB); err != nil {
		_ = f.Close() // opened for reading
		return nil, lockError(dir, err)
	}
	return func() {
		// Closing alone would leave the lock with a child process that is just being started.
		_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN)
		_ = f.Close()
	}, nil
}

// lockError explains an error of flock.
func lockError(dir string, err error) error {
	unsupported := errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.ENOLCK)
	switch {
	case errors.Is(err, syscall.EWOULDBLOCK):
		return fmt.Errorf("store: %s %w", dir, ErrInUse)
	case unsupported:
		return fmt.Errorf("store: the file system of %s does not support flock (%w); move the home to another one, "+
			"or have it mounted with locks, such as Lustre's option flock or localflock", dir, err)
	}
	return fmt.Errorf("store: locking %s: %w", dir, err)
}
