//go:build unix && !aix && !solaris

package lease

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"github.com/karasu-project/karasu/store/private"
)

// lock locks the folder, and returns the scope in which others see that. The scope is empty if the
// file system has no working locks. Folders are locked, not files, because an NFSv3 server would
// keep a file's lock until its crashed host returns.
func lock(dir string) (scope string, unlock func(), err error) {
	unlock, err = tryLock(dir)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return "", nil, fmt.Errorf("%s %w", dir, private.ErrInUse)
	}
	if err != nil {
		return "", func() {}, nil //nolint:nilerr // the databases need locks too, and explain the error
	}
	// Some file systems grant every lock.
	if unlockAgain, err := tryLock(dir); err == nil {
		unlockAgain()
		return "", unlock, nil
	}
	return lockScope(dir), unlock, nil
}

func tryLock(dir string) (unlock func(), err error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return func() {
		_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN) // a child process may share the descriptor
		_ = f.Close()
	}, nil
}

// lockScope names the running kernel and the mounted file system, or is empty. Containers on one
// machine have the same boot ID, whatever their host names are.
func lockScope(dir string) string {
	var stat syscall.Stat_t
	if syscall.Stat(dir, &stat) != nil {
		return ""
	}
	if boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id"); err == nil {
		return fmt.Sprint("boot ", strings.TrimSpace(string(boot)), ", device ", stat.Dev)
	}
	if host, err := os.Hostname(); err == nil {
		return fmt.Sprint("host ", host, ", device ", stat.Dev)
	}
	return ""
}
