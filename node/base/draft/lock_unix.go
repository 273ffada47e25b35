//go:build unix

package draft

import (
	"errors"
	"os"
	"syscall"
)

// lock marks a draft as in use. Some cluster file systems have no locks, and a concurrent command then fails
// because its draft is gone.
func lock(f *os.File) { _ = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }

func isLocked(f *os.File) bool {
	return errors.Is(syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}
