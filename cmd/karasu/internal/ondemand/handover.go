package ondemand

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/karasu-project/karasu/model/tomllimit"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/store/private"
)

// watchInterval is the time between two looks of a daemon at its file, and of its successor at the home.
const watchInterval = 250 * time.Millisecond

// Stamp identifies this program and the text of config.toml. A daemon takes it before it reads that file.
func (h Home) Stamp() string {
	stamp := h.configHash()
	program, _ := os.Executable() // without it, only the configuration counts
	if info, err := os.Stat(program); err == nil {
		stamp += fmt.Sprintf(" %d %d", info.Size(), info.ModTime().Unix())
	}
	return stamp
}

func (h Home) configHash() string {
	text, _ := tomllimit.ReadFile(h.ConfigFile()) // loading the file reports the error
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// outdated reports whether the daemon was started on demand before an upgrade or an edit of config.toml.
// Nobody else would restart it. It is not outdated if no successor could start: after an edit with a mistake,
// or if this program is too old for the home's store.
func (h Home) outdated() bool {
	stamp, err := os.ReadFile(h.runningFile())
	if err != nil || string(stamp) == h.Stamp() {
		return false
	}
	_, err = config.Load(h.Home)
	return err == nil && !private.IsUnreadable(h.PrivateDir())
}

// HoldCommands makes commands wait for the calling daemon, instead of starting one, until release is called.
func (h Home) HoldCommands(ctx context.Context) (release func(), err error) {
	if !h.Enabled() {
		return func() {}, nil
	}
	lock, err := h.lock(ctx)
	if err != nil {
		return nil, err
	}
	return func() { unlock(lock) }, nil
}

// ReleaseCommands ends the hold that a daemon has inherited from the command that started it.
func ReleaseCommands() { funlock(os.Stdin) }

// TakeOver calls open, which acquires the home, until a daemon that was started on demand has given way.
// It calls it once in other homes, and in one whose store this program could not open anyway.
func (h Home) TakeOver(ctx context.Context, open func() error) error {
	if !exists(h.dir()) || private.IsUnreadable(h.PrivateDir()) {
		return open()
	}
	began := time.Now()
	lastSeen := began
	for {
		if h.predecessorIsLeaving() {
			lastSeen = time.Now()
		}
		err := open()
		if err == nil {
			h.Leave() // for a predecessor that was killed
			return nil
		}
		sawOneLeaving := lastSeen != began
		mayGiveWay := time.Since(lastSeen) < grace && time.Since(began) < patience && (!h.Yields || sawOneLeaving)
		if !errors.Is(err, private.ErrInUse) || !mayGiveWay {
			return err
		}
		if err := pause(ctx, watchInterval); err != nil {
			return err
		}
	}
}

// predecessorIsLeaving reports whether another daemon is giving up the home. A daemon that does not yield asks it to.
func (h Home) predecessorIsLeaving() bool {
	if h.Yields {
		return exists(h.stoppingFile())
	}
	return h.dismiss()
}

// dismiss asks a daemon that was started on demand to stop, and reports whether there may be one.
func (h Home) dismiss() bool {
	_ = os.Rename(h.runningFile(), h.stoppingFile()) // usually there is none
	return exists(h.stoppingFile())
}

// Stop ends a daemon that was started on demand, and reports whether it did.
func (h Home) Stop(ctx context.Context) (stopped bool, err error) {
	// Unless it answers here, it is on another host or was killed.
	limit := grace
	conn := h.connect(ctx)
	answers := conn != nil
	if answers {
		_ = conn.Close()
		limit = patience
	}
	if !h.dismiss() {
		return false, nil
	}
	for began := time.Now(); time.Since(began) < limit; {
		if !exists(h.stoppingFile()) {
			return true, nil
		}
		if err := pause(ctx, pollInterval); err != nil {
			return false, err
		}
	}
	if answers {
		return false, fmt.Errorf("the daemon is still serving a request, and stops after it; see %s", h.logFile())
	}
	return false, nil
}

// Enter records that the calling daemon, which holds the home, was started on demand.
func (h Home) Enter(stamp string) error { return os.WriteFile(h.runningFile(), []byte(stamp), 0o600) }

// RunsOnDemand reports whether the daemon that has just answered was started on demand.
func (h Home) RunsOnDemand() bool { return exists(h.runningFile()) }

// AwaitExit returns the reason for which a daemon that was started on demand should exit. The daemon
// then calls [Home.Leave], once it has released the home.
func (h Home) AwaitExit(ctx context.Context, idle func() bool) (reason string) {
	defer h.dismiss()
	for pause(ctx, watchInterval) == nil {
		// Opening the file makes NFS ask its server.
		_, err := os.ReadFile(h.runningFile())
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return "dismissed by another command"
		case idle():
			return "idle"
		}
	}
	return "asked to stop"
}

// Leave records that the dismissed daemon has ended.
func (h Home) Leave() { _ = os.Remove(h.stoppingFile()) } // the next daemon tries again
