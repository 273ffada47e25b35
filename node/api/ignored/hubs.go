package ignored

import (
	"fmt"
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/base/statefile"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A hub announces what its operator has stopped forwarding, and its members may follow that. A member keeps
// its copies, so that the hub or its own user can undo it. A hub that follows another deletes them, as it would
// otherwise serve them to newcomers. Nobody announces what they only follow, or two hubs could never undo an entry.

// HubOptions configure the exchange of exclusions with hubs and members.
type HubOptions struct {
	// File stores the hubs' lists, so that they apply without a connection. It need not exist.
	File string
	// Follows is the setting network.follow_hubs.
	Follows   bool
	HasJoined func(hub peer.ID) bool
	// IsHub is true if this node announces its own entries, up to MaxAnnounced. Announce is called after each change.
	IsHub        bool
	MaxAnnounced int
	Announce     func()
}

// hubLists is the content of [HubOptions.File].
type hubLists struct {
	// Entries have their Hub set.
	Entries []entry `json:"entries,omitempty"`
	// Overridden are those that the user has undone, for whichever hub lists them.
	Overridden []entry `json:"overridden,omitempty"`
}

var pseudonymPattern = lazyregexp.New(`^[0-9a-f]{8,64}$`)

// Announced returns the entries that this node tells its members.
func (s *Service) Announced() []*karasuv1.HubExclusion { return *s.announced.Load() }

func (s *Service) listAnnounced() (list []*karasuv1.HubExclusion) {
	for _, e := range s.entries {
		if e.Announced && s.opts.Hubs.IsHub && len(list) < s.opts.Hubs.MaxAnnounced {
			list = append(list, &karasuv1.HubExclusion{Organisation: []byte(e.Organisation), Workload: e.Workload, Topic: e.Topic})
		}
	}
	return list
}

func (s *Service) canAnnounce() bool {
	return s.opts.Hubs.IsHub && len(s.Announced()) < s.opts.Hubs.MaxAnnounced
}

// Follow replaces the list of a hub, and forgets those of former hubs. An invalid list changes nothing.
func (s *Service) Follow(hub peer.ID, list []*karasuv1.HubExclusion) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := s.hubs
	next.Entries = slices.DeleteFunc(slices.Clone(next.Entries), func(e entry) bool { return e.Hub == hub || !s.opts.Hubs.HasJoined(e.Hub) })
	for _, m := range list {
		e, err := entryOf(hub, m)
		if err != nil {
			return err
		}
		next.Entries = append(next.Entries, e)
	}
	if maps.Equal(setOf(next.Entries), setOf(s.hubs.Entries)) {
		return nil
	}
	return s.replaceHubLists(next)
}

func entryOf(hub peer.ID, m *karasuv1.HubExclusion) (entry, error) {
	author, err := peer.IDFromBytes(m.GetOrganisation())
	e := entry{Hub: hub, Organisation: author}
	if err != nil || m.GetWorkload() == "" {
		return e, err
	}
	if !pseudonymPattern.MatchString(m.GetWorkload()) {
		return e, fmt.Errorf("%q is no workload's pseudonym", model.Clip(m.GetWorkload()))
	}
	e.Workload, e.Topic = m.GetWorkload(), m.GetTopic()
	_, err = e.exclusion()
	return e, err
}

func setOf(entries []entry) map[entry]bool {
	set := make(map[entry]bool)
	for _, e := range entries {
		set[e] = true
	}
	return set
}

func (s *Service) replaceHubLists(next hubLists) error {
	if err := statefile.WriteJSON(s.opts.Hubs.File, next); err != nil {
		return fmt.Errorf("saving the hubs' exclusions: %w", err)
	}
	s.hubs = next
	if s.opts.Hubs.IsHub {
		defer s.opts.Refetch()
	}
	return s.apply()
}

// ofHubs divides the exclusions of the node's present hubs, each once, by whether it applies them.
func (s *Service) ofHubs() (followed, notFollowed []entry) {
	if len(s.hubs.Entries) == 0 {
		return nil, nil
	}
	authors := s.opts.Commons.Authors()
	for _, e := range s.hubs.Entries {
		isListed := slices.ContainsFunc(followed, e.hasSubjectOf) || slices.ContainsFunc(notFollowed, e.hasSubjectOf)
		if isListed || !s.opts.Hubs.HasJoined(e.Hub) {
			continue
		}
		e.Name = authors[e.Organisation].Organisation
		isOwn := e.Organisation == s.opts.Self().Organisation
		if !s.opts.Hubs.Follows || isOwn || slices.ContainsFunc(s.hubs.Overridden, e.hasSubjectOf) {
			notFollowed = append(notFollowed, e)
			continue
		}
		e.StopForwarding = s.opts.Hubs.IsHub
		followed = append(followed, e)
	}
	return followed, notFollowed
}

// inForce returns the user's own entries, and then those that the node follows.
func (s *Service) inForce() []entry {
	followed, _ := s.ofHubs()
	return slices.Concat(s.entries, followed)
}

// override stops following an entry of a hub.
func (s *Service) override(e entry) error {
	next := s.hubs
	next.Overridden = append(slices.Clone(next.Overridden), entry{Organisation: e.Organisation, Workload: e.Workload})
	return s.replaceHubLists(next)
}
