package kv

import (
	"os"
	"syscall"
)

// reserve allocates a file's space without writing to it. The error may be [errors.ErrUnsupported].
func reserve(f *os.File, bytes int64) error { return syscall.Fallocate(int(f.Fd()), 0, 0, bytes) }
