package searches

import (
	"maps"
	"sync"
	"time"
)

const (
	// RenewalInterval is the time between two requests in which a client names its running trials.
	RenewalInterval = 5 * time.Second
	// LeaseTerm is the silence after which another client can take over a trial's size. It allows three lost renewals.
	LeaseTerm = 4 * RenewalInterval
)

// leases remember when each claimed trial was last named by its client. They are not stored, so that a day-long
// trial causes no writes. After a start of the daemon, every client therefore has a whole term.
type leases struct {
	now     func() time.Time
	started time.Time

	mu      sync.Mutex
	renewed map[leaseKey]time.Time
}

type leaseKey struct{ job, trial string }

func newLeases(now func() time.Time) *leases {
	return &leases{now: now, started: now(), renewed: map[leaseKey]time.Time{}}
}

func (l *leases) renew(job, trial string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	maps.DeleteFunc(l.renewed, func(_ leaseKey, last time.Time) bool { return now.Sub(last) >= LeaseTerm })
	l.renewed[leaseKey{job, trial}] = now
}

// silence returns the time since a trial's last renewal, but at most [LeaseTerm].
func (l *leases) silence(job, trial string) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	last, isKnown := l.renewed[leaseKey{job, trial}]
	if !isKnown {
		last = l.started
	}
	return min(l.now().Sub(last), LeaseTerm)
}
