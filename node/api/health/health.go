// Package health gathers a node's metrics, and checks whether it is alive and ready. Package metrics serves both.
package health

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/karasu-project/karasu/node/api/doctor"
	"github.com/karasu-project/karasu/node/api/metrics"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/node/runs/importer"
	"github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// Monitor reads the state of a running node. It is safe for concurrent use once its exported fields are set.
type Monitor struct {
	Version  string
	Config   config.Config
	DB       *private.DB
	Commons  *commons.DB
	Signer   *commons.Signer
	Network  *p2p.Network
	Exchange *exchange.Exchange
	Importer *importer.Importer
	Tuning   *tuning.Service
	Elastic  *elastic.Service
	Sharing  *sharing.Service
	Hold     *sharing.Hold
	Watchdog *watchdog.Watchdog
	// Credentials lists the tokens and certificates that expire.
	Credentials func() []doctor.Credential

	syncWatch syncWatch
}

const (
	// A node that has partners reconciles once every sync_interval on average. Ten
	// intervals without one success are no chance, and 5 minutes no restart of a peer.
	stuckIntervals = 10
	stuckAfter     = 5 * time.Minute

	// TaskPatience is when a task counts as stuck. Clients give up after two minutes.
	TaskPatience = 5 * time.Minute
	// A restart ends a stuck task, but is advised only after restartPatience, so that slow work on a large home can finish.
	restartPatience = time.Hour
)

// syncWatch finds out whether reconciliation is stuck. It is safe for concurrent use.
type syncWatch struct {
	mu sync.Mutex
	// since is from when on there were partners whenever it was looked; zero is that
	// there were none the last time.
	since time.Time
}

// check returns an error where there have been partners for longer than patience, and
// no session ended well in that time. Last is when one did.
func (w *syncWatch) check(now time.Time, partners int, last time.Time, patience time.Duration) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if partners == 0 {
		w.since = time.Time{}
		return nil // nobody to reconcile with is a state, not a fault
	}
	if w.since.IsZero() {
		w.since = now
	}
	if now.Sub(w.since) <= patience || now.Sub(last) <= patience {
		return nil
	}
	return fmt.Errorf("no reconciliation with any of %d peers has succeeded for %s; see the log at level DEBUG", partners, now.Sub(later(w.since, last)).Round(time.Second))
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// progress checks that no task has run for longer than patience. It names no job.
func progress(w *watchdog.Watchdog, patience time.Duration) metrics.Check {
	var err error
	if stuck := w.StartedBefore(time.Now().Add(-patience)); len(stuck) > 0 {
		err = fmt.Errorf("%s has run for %s; see karasu doctor", stuck[0].Kind, time.Since(stuck[0].Start).Round(time.Second))
	}
	return metrics.Passed("no task is stuck", err)
}

// Alive reports whether the daemon can read its databases and ends its tasks. If not, it needs
// a restart.
func (m *Monitor) Alive(ctx context.Context) []metrics.Check {
	_, private := m.DB.Secret(ctx)
	_, commons := m.Commons.Source()
	return []metrics.Check{
		metrics.Passed("private store can be read", private),
		metrics.Passed("commons can be read", commons),
		progress(m.Watchdog, restartPatience),
	}
}

// Ready says whether the daemon does its work.
func (m *Monitor) Ready(context.Context) []metrics.Check {
	var network error
	if len(m.Network.Addrs()) == 0 {
		network = errors.New("not listening on any address; see network.listen in config.toml")
	}
	patience := max(stuckAfter, stuckIntervals*time.Duration(m.Config.Network.SyncInterval))
	return []metrics.Check{
		metrics.Passed("private store can be written", m.DB.Probe()),
		metrics.Passed("commons can be written", m.Commons.Probe()),
		metrics.Passed("network is up", network),
		metrics.Passed("reconciliation goes on", m.syncWatch.check(time.Now(), m.Exchange.Partners(), m.Exchange.Stats().LastSync, patience)),
		progress(m.Watchdog, TaskPatience),
	}
}
