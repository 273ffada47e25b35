package ondemand

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// A daemon accepts connections only once it has loaded its records, which takes a while in a large community. Until
// then it keeps rewriting the file starting with the percentage that it has loaded. That lets commands tell it from a
// daemon that is not running. This applies to every daemon, also one that a service manager has started.

const (
	// startingInterval is the time between two writes of the file.
	startingInterval = 250 * time.Millisecond
	// startingSilence is the age at which the file counts as that of a daemon that was killed.
	startingSilence = 10 * time.Second
)

func (h Home) startingFile() string { return filepath.Join(h.DataDir, "starting") }

// Start tells commands that a daemon is starting.
type Start struct {
	percent atomic.Int32
	// End must be called once the daemon is ready or has failed. It may be called again.
	End func()
}

// AnnounceStart keeps the file until the start ends. If it cannot be written, as on a full disk, commands merely do not wait.
func (h Home) AnnounceStart() *Start {
	s := &Start{}
	ctx, cancel := context.WithCancel(context.Background())
	var writing sync.WaitGroup
	writing.Go(func() {
		for {
			_ = os.WriteFile(h.startingFile(), strconv.AppendInt(nil, int64(s.percent.Load()), 10), 0o600)
			if pause(ctx, startingInterval) != nil {
				_ = os.Remove(h.startingFile())
				return
			}
		}
	})
	s.End = func() {
		cancel()
		writing.Wait()
	}
	return s
}

// Loading notes which fraction of the records the daemon has loaded.
func (s *Start) Loading(fraction float64) { s.percent.Store(int32(100 * fraction)) }

// Starting reports whether a daemon of the home is starting, and the percentage of its records that it has loaded.
func (h Home) Starting() (percent int, isStarting bool) {
	info, err := os.Stat(h.startingFile())
	if err != nil || time.Since(info.ModTime()).Abs() > startingSilence {
		return 0, false
	}
	text, _ := os.ReadFile(h.startingFile()) // it is empty for a moment during each write
	percent, _ = strconv.Atoi(strings.TrimSpace(string(text)))
	return min(max(percent, 0), 100), true
}
