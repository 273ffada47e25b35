//go:build unix && !aix && !solaris

package statefile

import (
	"errors"
	"os"
	"syscall"
)

// lock waits for a file's lock. Some cluster file systems have none. A daemon's home cannot be on one, but a login
// must still work there, so the edit then goes ahead.
func lock(f *os.File) {
	for {
		if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); !errors.Is(err, syscall.EINTR) {
			return
		}
	}
}

// unlock is needed because closing alone would leave the lock with a child process that is just being started.
func unlock(f *os.File) { _ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN) }
