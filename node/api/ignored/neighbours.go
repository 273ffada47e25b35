package ignored

import (
	"cmp"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

// EndParting lets a former neighbour's records count again, because the home now shares a network with it or has
// imported its file. It does nothing for any other author, and an entry that the user has made too stays.
func (s *Service) EndParting(author peer.ID) {
	if !(*s.neighbours.Load())[author] {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	at := s.find(entry{Organisation: author})
	if at < 0 || !s.entries[at].FormerNeighbour {
		return
	}
	entries := slices.Clone(s.entries)
	if e := &entries[at]; e.AlsoByUser {
		e.FormerNeighbour, e.AlsoByUser = false, false
	} else {
		entries = slices.Delete(entries, at, at+1)
	}
	if err := s.replace(entries); err != nil { // the author's next record is another try
		s.opts.Logger.Warn("a former neighbour stays ignored", "organisation", author, "error", err)
	}
}

// FormerNeighbours names those that are ignored only for that reason.
func (s *Service) FormerNeighbours() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.entries {
		if e.FormerNeighbour && !e.AlsoByUser && len(s.runData(e.Organisation)) > 0 {
			names = append(names, cmp.Or(e.Name, e.Organisation.String()))
		}
	}
	return names
}
