// Package lease gives a folder to one process at a time, also on a shared file system whose locks
// other hosts do not see.
//
// The holder creates a file in the folder and rewrites it at intervals. Another process takes the
// lease over only after it has watched that file stay unchanged for a whole term, so neither host
// names nor synchronised clocks matter. It need not wait if a lock proves that the holder has ended.
package lease

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// fileName has no ending that a backup includes.
	fileName = "daemon.lease"
	// renewal is the time between two writes of the holder, and term how long a lease lasts without
	// one. A file server may thus stall for nine renewals in a row.
	renewal, term = 3 * time.Second, 30 * time.Second
	// pollInterval is the time between two looks at another holder's file.
	pollInterval = 250 * time.Millisecond
)

// ErrLost means that the lease's file was removed or taken over while the process held it.
var ErrLost = errors.New("this daemon no longer holds its home")

// HeldError means that a process renews the lease whose lock this one cannot see. It wraps
// [private.ErrInUse].
type HeldError struct {
	Dir string
	// Host is empty if the holder has not written its name yet.
	Host string
}

func (e *HeldError) Error() string {
	return fmt.Sprintf("%s is in use by a daemon on the host %q; use that daemon there or with --api, stop it, "+
		"or give this host its own home with KARASU_HOME", e.Dir, model.Clip(e.Host))
}

func (e *HeldError) Unwrap() error { return private.ErrInUse }

// record is the content of the file.
type record struct {
	// Host is only shown to people.
	Host string
	// Token tells one holder from the next.
	Token string
	// LockScope is equal for processes that see each other's locks on the folder. It is empty if
	// the holder has no working lock.
	LockScope string
	// Renewals only grows, so a record covers the one before it.
	Renewals uint64
}

// parse returns the zero record for a file that is empty or damaged.
func parse(content []byte) record {
	var r record
	if json.Unmarshal(content, &r) != nil {
		return record{}
	}
	return r
}

// Options configure a lease. The functions must not be nil.
type Options struct {
	// Waiting is called before the process watches a holder that may have crashed.
	Waiting func(host string, atMost time.Duration)
	// Failed is called with each renewal that fails. After [ErrLost] there are no more, and the
	// process must end without another write to the folder.
	Failed func(error)
}

// Lease is held until [Lease.Release].
type Lease struct {
	path   string
	record record
	unlock func()
	stop   context.CancelFunc
	done   chan struct{}
}

// Acquire takes the lease of an existing folder. The error wraps [private.ErrInUse] if a live
// process holds it. The context bounds only the wait.
func Acquire(ctx context.Context, dir string, o Options) (*Lease, error) {
	scope, unlock, err := lock(dir)
	if err != nil {
		return nil, err
	}
	l, err := acquire(ctx, dir, scope, o)
	if err != nil {
		unlock()
		return nil, err
	}
	l.unlock = unlock
	return l, nil
}

// acquire takes the lease for a process that has locked the folder within a scope, if that is not empty.
func acquire(ctx context.Context, dir, scope string, o Options) (*Lease, error) {
	host, _ := os.Hostname() // it is only shown
	l := &Lease{path: filepath.Join(dir, fileName), record: record{Host: host, Token: rand.Text(), LockScope: scope}, unlock: func() {}}
	err := l.create()
	if errors.Is(err, fs.ErrExist) {
		err = l.takeOver(ctx, o)
	}
	if err != nil {
		return nil, err
	}
	ctx, l.stop = context.WithCancel(context.WithoutCancel(ctx))
	l.done = make(chan struct{})
	go l.keep(ctx, o.Failed)
	return l, nil
}

// create relies on O_EXCL, which is atomic on NFS too.
func (l *Lease) create() error {
	f, err := os.OpenFile(l.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := l.write(f); err != nil {
		return errors.Join(err, os.Remove(l.path))
	}
	return nil
}

// write closes the file, which makes the record visible to other hosts.
func (l *Lease) write(f *os.File) error {
	return errors.Join(json.NewEncoder(f).Encode(l.record), f.Close())
}

// takeOver replaces the file of a holder that has ended.
func (l *Lease) takeOver(ctx context.Context, o Options) error {
	content, err := read(l.path)
	if err != nil {
		return err
	}
	holder := parse(content)
	// This process has the lock that the holder would have if it lived.
	if l.record.LockScope != "" && holder.LockScope == l.record.LockScope {
		return l.replace()
	}
	o.Waiting(holder.Host, term)
	if err := awaitEnd(ctx, l.path, content); err != nil {
		return err
	}
	if err := l.replace(); err != nil {
		return err
	}
	// Another host may have watched the same holder. The one that replaces the file last wins.
	time.Sleep(renewal)
	if err := l.verify(); err != nil {
		return held(l.path)
	}
	return nil
}

func (l *Lease) replace() error {
	if err := os.Remove(l.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	err := l.create()
	if errors.Is(err, fs.ErrExist) {
		return held(l.path)
	}
	return err
}

// Check returns a [HeldError] if a live process holds the lease whose locks this one cannot see. It
// changes nothing, and waits for up to a term.
func Check(ctx context.Context, dir string) error {
	path := filepath.Join(dir, fileName)
	content, err := read(path)
	if content == nil || err != nil {
		return err
	}
	if scope := parse(content).LockScope; scope != "" && scope == lockScope(dir) {
		return nil
	}
	return awaitEnd(ctx, path, content)
}

// awaitEnd returns nil once the file is gone or has kept its content for a term.
func awaitEnd(ctx context.Context, path string, content []byte) error {
	for range term / pollInterval {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
		}
		now, err := read(path)
		if now == nil || err != nil {
			return err
		}
		if !bytes.Equal(now, content) {
			return held(path)
		}
	}
	return nil
}

// read returns nil if there is no file.
func read(path string) ([]byte, error) {
	const maxBytes = 4096
	f, err := os.Open(filepath.Clean(path))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // it is only read
	return io.ReadAll(io.LimitReader(f, maxBytes))
}

func held(path string) error {
	content, _ := read(path) // the refusal stands without a name
	return &HeldError{Dir: filepath.Dir(path), Host: parse(content).Host}
}

// keep renews the lease until the context ends or the lease is lost.
func (l *Lease) keep(ctx context.Context, failed func(error)) {
	defer close(l.done)
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(renewal):
		}
		err := l.renew()
		if err != nil {
			failed(err)
		}
		if errors.Is(err, ErrLost) {
			return
		}
	}
}

// renew overwrites the file in place, which needs no free space.
func (l *Lease) renew() error {
	if err := l.verify(); err != nil {
		return err
	}
	f, err := os.OpenFile(l.path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	l.record.Renewals++
	return l.write(f)
}

// verify checks that the file is still this holder's.
func (l *Lease) verify() error {
	content, err := read(l.path)
	switch holder := parse(content); {
	case err != nil:
		return err
	case content == nil:
		return fmt.Errorf("%w: %s was removed", ErrLost, l.path)
	case holder.Token != l.record.Token:
		return fmt.Errorf("%w: the host %q has taken over %s", ErrLost, model.Clip(holder.Host), l.path)
	}
	return nil
}

// Release ends the lease. Later calls do nothing.
func (l *Lease) Release() error {
	l.stop()
	<-l.done
	defer l.unlock()
	l.unlock = func() {}
	err := l.verify()
	if errors.Is(err, ErrLost) {
		return nil
	}
	if err != nil {
		return err
	}
	return os.Remove(l.path)
}
