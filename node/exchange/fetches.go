package exchange

import (
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/store/commons"
)

const (
	// claimIdle is how long a session keeps its claims on records while it
	// receives nothing.
	claimIdle = 10 * time.Second
	// maxRefused limits the refused record ids that are remembered.
	maxRefused = 1 << 16
	// unreliableTime is how long the claims of a session are ignored after its
	// peer failed to send what it offered. maxUnreliable limits how many such
	// peers are remembered.
	unreliableTime = 10 * time.Minute
	maxUnreliable  = 4096
)

// fetches prevents sessions from fetching a record twice. It tracks the records
// that are being fetched and those that were recently refused. It is safe for
// concurrent use.
type fetches struct {
	mu         sync.Mutex
	claims     map[commons.ID]*fetcher
	validating map[*fetcher]bool
	refused    map[commons.ID]time.Time // when each entry expires
	// unreliable holds the peers that offered records and did not send them. If
	// claims on their offers were honoured, they could stop a record from being
	// fetched from anyone else.
	unreliable map[peer.ID]time.Time // when each entry expires
}

// fetcher is the fetch state of one session. All fields except peer are guarded
// by fetches.mu.
type fetcher struct {
	peer   peer.ID
	active time.Time
	ids    []commons.ID
	// arrived counts the received records, valid or not.
	arrived int
}

func newFetches() *fetches {
	return &fetches{
		claims: make(map[commons.ID]*fetcher), refused: make(map[commons.ID]time.Time),
		unreliable: make(map[peer.ID]time.Time), validating: make(map[*fetcher]bool),
	}
}

// claim reserves the ids that are not stored, not recently refused and not
// being fetched.
func (s *fetches) claim(f *fetcher, ids []commons.ID, held func(commons.ID) bool, now time.Time) (got []commons.ID, busy int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f.active = now
	for _, id := range ids {
		if held(id) {
			continue
		}
		if until, ok := s.refused[id]; ok {
			if now.Before(until) {
				continue
			}
			delete(s.refused, id)
		}
		if other := s.claims[id]; other != nil && (other == f || (s.validating[other] || now.Sub(other.active) < claimIdle) && !now.Before(s.unreliable[other.peer])) {
			busy++
			continue
		}
		s.claims[id] = f
		f.ids = append(f.ids, id)
		got = append(got, id)
	}
	return got, busy
}

// pending reports how many records running sessions have claimed, and whether any of the
// sessions is validating.
func (s *fetches) pending() (claimed int, validating bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.claims), len(s.validating) > 0
}

// validate marks a session as busy with local work until done is called. Its claims do not
// lapse meanwhile, or an overloaded node would fetch and verify records twice.
func (s *fetches) validate(f *fetcher) (done func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.validating[f] = true
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.validating, f)
		f.active = time.Now()
	}
}

// progress records that a session has received some of its requested records.
func (s *fetches) progress(f *fetcher, arrived int, now time.Time) {
	s.mu.Lock()
	f.active = now
	f.arrived += arrived
	s.mu.Unlock()
}

// release drops a session's claims.
func (s *fetches) release(f *fetcher, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.arrived < len(f.ids) {
		if len(s.unreliable) >= maxUnreliable {
			clear(s.unreliable)
		}
		s.unreliable[f.peer] = now.Add(unreliableTime)
	}
	for _, id := range f.ids {
		if s.claims[id] == f {
			delete(s.claims, id)
		}
	}
	f.ids = nil
}

// refuse remembers a refused record until the given time.
func (s *fetches) refuse(id commons.ID, until, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.refused) >= maxRefused {
		for old, t := range s.refused {
			if !now.Before(t) {
				delete(s.refused, old)
			}
		}
		if len(s.refused) >= maxRefused {
			clear(s.refused)
		}
	}
	s.refused[id] = until
}
