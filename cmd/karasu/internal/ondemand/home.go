// Package ondemand starts the daemon of a personal home when a command needs it, and makes it give way
// to another. It is the daemon of karasu daemon, and commands use its API as they use any other's.
//
// Only the home's lease keeps two daemons apart. This package coordinates through the folder on-demand
// of the data folder, so that it also works between hosts that share the home, and needs no process IDs:
//
//   - The folder is locked while the home is created or a daemon starts, so that concurrent commands
//     start only one.
//   - A daemon that was started on demand keeps the file running there. Whoever needs the home renames
//     it to stopping. The daemon then finishes its requests, exits and removes the file.
//   - The file automatic has the hash of a configuration that a command wrote unasked.
package ondemand

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/karasu-project/karasu/node/config"
)

const (
	// patience bounds the wait for a daemon to start or to stop. It covers the 33 seconds after which a
	// crashed host's lease is taken over, and is shorter than the timeout of a request.
	patience = 90 * time.Second
	// grace is how long a process that holds the home without a sign of life here is waited for. It may be
	// karasu doctor, or a daemon on another host.
	grace = 5 * time.Second
	// pollInterval is the time between two looks of a waiting process.
	pollInterval = 20 * time.Millisecond
)

var errLocked = errors.New("another command is starting the daemon")

// Home is a home whose daemon may be started on demand. It need not exist.
type Home struct {
	config.Home
	// Yields is true if a daemon that is starting must not dismiss a running one, which may serve another host.
	Yields bool
}

func (h Home) dir() string           { return filepath.Join(h.DataDir, "on-demand") }
func (h Home) runningFile() string   { return filepath.Join(h.dir(), "running") }
func (h Home) stoppingFile() string  { return filepath.Join(h.dir(), "stopping") }
func (h Home) automaticFile() string { return filepath.Join(h.dir(), "automatic") }
func (h Home) logFile() string       { return filepath.Join(h.dir(), "daemon.log") }

// Served returns the home as a daemon that was started on demand serves it. Its socket is in the data
// folder, because a logout removes $XDG_RUNTIME_DIR, and cron and batch jobs have none.
func (h Home) Served() config.Home {
	served := h.Home
	served.RuntimeDir = h.DataDir
	return served
}

// Enabled reports whether commands start the home's daemon. If config.toml has a mistake, a home whose
// daemon they have started before still counts, so that the failed start reports that mistake.
func (h Home) Enabled() bool {
	settings, err := config.Load(h.Home)
	if errors.Is(err, config.ErrConfig) {
		return exists(h.dir())
	}
	return err == nil && settings.Daemon.OnDemand
}

// absent is false for a home that has only lost its configuration, which its owner must restore.
func (h Home) absent() bool {
	for _, part := range []string{h.ConfigFile(), h.PrivateDir(), h.CommonsDir()} {
		if _, err := os.Lstat(part); !errors.Is(err, fs.ErrNotExist) {
			return false
		}
	}
	return true
}

// CreateIfAbsent creates a personal home. Of concurrent callers, one reports that it did.
func (h Home) CreateIfAbsent(ctx context.Context) (created bool, err error) {
	if !h.absent() {
		return false, nil
	}
	if err := h.Served().CheckSocket(); err != nil {
		return false, err
	}
	lock, err := h.lock(ctx)
	if err != nil {
		return false, err
	}
	defer unlock(lock)
	if !h.absent() {
		return false, nil
	}
	if err := h.Init("", config.InitOptions{Personal: true}); err != nil {
		return false, err
	}
	return true, os.WriteFile(h.automaticFile(), []byte(h.configHash()), 0o600)
}

// IsAutomatic reports whether [Home.CreateIfAbsent] made the home, and nobody has changed its configuration.
func (h Home) IsAutomatic() bool {
	created, err := os.ReadFile(h.automaticFile())
	return err == nil && string(created) == h.configHash()
}

// Unconfigure stops the daemon and removes the configuration, so that init can write another. The key and the databases remain.
func (h Home) Unconfigure(ctx context.Context) error {
	lock, err := h.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock(lock)
	if _, err := h.Stop(ctx); err != nil {
		return err
	}
	if err := os.Remove(h.ConfigFile()); err != nil {
		return err
	}
	return os.RemoveAll(h.dir())
}

// lock waits for the lock of the folder.
func (h Home) lock(ctx context.Context) (*os.File, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, patience, errLocked)
	defer cancel()
	for {
		lock, err := h.tryLock()
		if !errors.Is(err, errLocked) {
			return lock, err
		}
		if err := pause(ctx, pollInterval); err != nil {
			return nil, err
		}
	}
}

// tryLock returns the locked folder, or errLocked.
func (h Home) tryLock() (*os.File, error) {
	if err := os.MkdirAll(h.dir(), 0o700); err != nil {
		return nil, err
	}
	dir, err := os.Open(h.dir())
	if err != nil {
		return nil, err
	}
	if err := flock(dir); err != nil {
		_ = dir.Close()
		return nil, fmt.Errorf("lock %s: %w", h.dir(), err)
	}
	return dir, nil
}

func unlock(lock *os.File) {
	funlock(lock)
	_ = lock.Close() // nothing was written
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}
