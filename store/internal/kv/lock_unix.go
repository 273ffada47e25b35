//go:build unix && !aix && !solaris

package kv

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// badgerLocks is false, because Badger releases its lock only by closing it. A child process that is just being
// started would then keep the lock, and the database could not be opened again at once.
const badgerLocks = false

// lockExclusive takes the lock that Badger would hold on a database's directory.
func lockExclusive(dir string) (unlock func(), err error) { return lock(dir, syscall.LOCK_EX) }

// lockShared keeps every process from opening a database while it is being read.
func lockShared(dir string) (unlock func(), err error) { return lock(dir, syscall.LOCK_SH) }

// lock uses a bare descriptor, which the garbage collector never closes.
func lock(dir string, how int) (unlock func(), err error) {
	fd, err := syscall.Open(dir, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("store: %w", &os.PathError{Op: "open", Path: dir, Err: err})
	}
	if err := syscall.Flock(fd, how|syscall.LOCK_NB); err != nil {
		_ = syscall.Close(fd) // opened for reading
		return nil, lockError(dir, err)
	}
	return func() {
		_ = syscall.Flock(fd, syscall.LOCK_UN)
		_ = syscall.Close(fd)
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
