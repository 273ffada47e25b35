package bucket

import (
	"errors"
	"io"
	"io/fs"
	"sync"
)

var errChanged = errors.New("the object changed after it was listed; try again")

// ErrArchived means that an object is in a storage class from which it cannot be read until somebody restores it.
var ErrArchived = errors.New("the object is archived")

// file streams an object. Consecutive reads share one response, and an interrupted download
// resumes where it stopped.
type file struct {
	fs    *FS
	entry *entry
	// offset is the position of Read.
	offset int64

	mu     sync.Mutex
	body   io.ReadCloser
	bodyAt int64
}

func (f *file) Stat() (fs.FileInfo, error) { return f.entry, nil }

func (f *file) Read(p []byte) (int, error) {
	n, err := f.ReadAt(p, f.offset)
	f.offset += int64(n)
	return n, err
}

func (f *file) ReadAt(p []byte, offset int64) (n int, err error) {
	if offset < 0 {
		return 0, fs.ErrInvalid
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if offset != f.bodyAt {
		f.drop()
		f.bodyAt = offset
	}
	want := int(min(int64(len(p)), max(0, f.entry.size-offset)))
	for failed := 0; n < want; {
		if f.body == nil {
			body, err := f.fs.store.get(f.fs.ctx, f.entry.object, f.bodyAt)
			if err != nil {
				return n, f.fail(err)
			}
			f.body = body
		}
		read, err := io.ReadFull(f.body, p[n:want])
		n, f.bodyAt = n+read, f.bodyAt+int64(read)
		if err == nil {
			break
		}
		f.drop()
		if failed++; failed == attempts {
			return n, f.fail(err)
		}
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// fail does not wrap other errors than [ErrArchived]: readers would take an unexpected EOF for a truncated log.
func (f *file) fail(err error) error {
	f.fs.failures.Add(1)
	if f.fs.ctx.Err() != nil {
		return f.fs.ctx.Err()
	}
	if errors.Is(err, ErrArchived) {
		return ErrArchived
	}
	return errors.New("download failed: " + err.Error())
}

func (f *file) drop() {
	if f.body != nil {
		_ = f.body.Close() // only read
		f.body = nil
	}
}

func (f *file) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.drop()
	return nil
}
