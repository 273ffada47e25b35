//go:build unix

package config

import (
	"os"
	"syscall"
)

// lockUntilClosed waits for other edits of a file. Some cluster file systems have no locks, and edits then rely on
// comparing the file's text.
func lockUntilClosed(f *os.File) { _ = syscall.Flock(int(f.Fd()), syscall.LOCK_EX) }
