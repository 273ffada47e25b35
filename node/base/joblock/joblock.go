// Package joblock serialises the requests of one job, while those of different jobs do not wait for each other.
package joblock

import (
	"context"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/model"
)

// Locks has one lock for each job. The zero value is ready for use.
type Locks struct {
	mu sync.Mutex
	// held has a channel for each locked job, which is closed when it is unlocked.
	held map[string]chan struct{}
}

// Lock waits for a job's lock, or until the context ends.
func (l *Locks) Lock(ctx context.Context, job string) (unlock func(), err error) {
	job = model.NormalizeName(job)
	for ctx.Err() == nil {
		released, acquired := l.try(job)
		if acquired {
			return func() { l.release(job) }, nil
		}
		select {
		case <-released:
		case <-ctx.Done():
		}
	}
	return nil, ctx.Err()
}

// LockAll is [Locks.Lock] for several normalised names. It takes them in order, so that two callers cannot deadlock.
func (l *Locks) LockAll(ctx context.Context, jobs ...string) (unlock func(), _ error) {
	var held []func()
	unlock = func() {
		for _, release := range held {
			release()
		}
	}
	for _, job := range slices.Compact(slices.Sorted(slices.Values(jobs))) {
		release, err := l.Lock(ctx, job)
		if err != nil {
			unlock()
			return nil, err
		}
		held = append(held, release)
	}
	return unlock, nil
}

func (l *Locks) try(job string) (released <-chan struct{}, acquired bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if released, isHeld := l.held[job]; isHeld {
		return released, false
	}
	if l.held == nil {
		l.held = map[string]chan struct{}{}
	}
	l.held[job] = make(chan struct{})
	return nil, true
}

func (l *Locks) release(job string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.held[job])
	delete(l.held, job)
}
