//go:build linux || darwin || freebsd

package short

import "syscall"

// freeBytes returns the space that an ordinary user has in a folder's file system. It does not show a quota.
func freeBytes(dir string) (_ float64, isKnown bool) {
	var s syscall.Statfs_t
	err := syscall.Statfs(dir, &s)
	return float64(s.Bavail) * float64(s.Bsize), err == nil && s.Blocks > 0
}
