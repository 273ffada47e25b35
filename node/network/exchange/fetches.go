package exchange

import (
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/store/commons"
)

const (
	// claimIdle is how long a session may receive nothing before other sessions are allowed to fetch the
	// records that it has reserved.
	claimIdle = 10 * time.Second
	// maxRefused limits the refused record ids that are remembered.
	maxRefused = 1 << 16
	// unreliableTime is how long a peer counts as unreliable after it offered records and did not send
	// them. During that time, a record requested from that peer may also be fetched from others.
	unreliableTime = 10 * time.Minute
	// maxUnreliable limits the number of unreliable peers that are remembered.
	maxUnreliable = 4096
)

// fetches tracks the records being fetched, so that concurrent sessions do not fetch the same one. A
// session claims (reserves) a record's id before requesting the record, and other sessions skip claimed
// ids. Recently refused records are skipped too. All methods are safe for concurrent use.
type fetches struct {
	mu         sync.Mutex
	claims     map[commons.ID]*fetcher
	validating map[*fetcher]bool
	refused    map[commons.ID]time.Time // when each refused record may be fetched again
	// unreliable holds the peers that offered records and did not send them. A record requested from such
	// a peer may also be fetched from other peers, so that the peer cannot block a record by offering and
	// then withholding it.
	unreliable map[peer.ID]time.Time // when each entry expires
}

// fetcher is the fetch state of one session. Its peer field is constant, and the other fields are guarded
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

// claim reserves ids for the session f to fetch. It skips records that are stored, were recently refused,
// or are already being fetched. It returns the reserved ids, and the number of records that are already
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

// pending returns the number of records that running sessions have reserved for fetching. It also reports
// whether any session is validating received records.
func (s *fetches) pending() (claimed int, validating bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.claims), len(s.validating) > 0
}

// validate marks the session f as validating records, until the returned function is called. Meanwhile,
// the session's claims do not time out. This keeps an overloaded node from fetching and verifying the same
// records twice.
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

// progress notes that the session f has received more of the records that it requested.
func (s *fetches) progress(f *fetcher, arrived int, now time.Time) {
	s.mu.Lock()
	f.active = now
	f.arrived += arrived
	s.mu.Unlock()
}

// release frees the ids that the session f has reserved. If some of the records never arrived, it marks
// the session's peer as unreliable.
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

// refuse keeps a refused record from being fetched again before retryAt.
func (s *fetches) refuse(id commons.ID, retryAt, now time.Time) {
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
	s.refused[id] = retryAt
}
