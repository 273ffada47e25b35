package ignored

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/base/statefile"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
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
	// Signer signs this node's decisions under the name Organisation, and Publish stores and sends them.
	Signer       *commons.Signer
	Organisation string
	Publish      func(context.Context, []*commons.Record) error
}

// hubLists is the content of [HubOptions.File].
type hubLists struct {
	// Entries are those of each hub's latest greeting, and have their Hub set.
	Entries []entry `json:"entries,omitempty"`
	// Signers are the hubs whose latest greeting said that they sign their decisions. The records of any other are
	// outdated, as they are after its return to a release without them.
	Signers []peer.ID `json:"signers,omitempty"`
	// OutdatedBelow is the revision under which this hub's own list outranks its signed decisions; see [MigrateDecisions].
	OutdatedBelow uint64 `json:"outdated_below,omitempty"`
	// Overridden are those that the user has undone, for whichever hub lists them.
	Overridden []entry `json:"overridden,omitempty"`
}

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

// HasExclusions reports whether a peer is one of this node's hubs, and blocks some records.
func (s *Service) HasExclusions(hub peer.ID) bool { return (*s.excludingHubs.Load())[hub] }

// Follow replaces the list of a hub by that of its greeting, and forgets those of former hubs. An invalid list changes nothing.
func (s *Service) Follow(hub peer.ID, greeting *karasuv1.Hello) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	isReplaced := func(id peer.ID) bool { return id == hub || !s.opts.Hubs.HasJoined(id) }
	next := s.hubs
	next.Entries = slices.DeleteFunc(slices.Clone(next.Entries), func(e entry) bool { return isReplaced(e.Hub) })
	next.Signers = slices.DeleteFunc(slices.Clone(next.Signers), isReplaced)
	for _, m := range greeting.GetExclusions() {
		decided, err := commons.ParseHubDecision(m)
		if err != nil {
			return err
		}
		next.Entries = append(next.Entries, entryOf(hub, decided.Exclusion))
	}
	if greeting.GetSignsExclusions() {
		next.Signers = append(next.Signers, hub)
	}
	slices.Sort(next.Signers)
	if maps.Equal(setOf(next.Entries), setOf(s.hubs.Entries)) && slices.Equal(next.Signers, s.hubs.Signers) {
		return nil
	}
	return s.replaceHubLists(next)
}

func entryOf(hub peer.ID, x commons.Exclusion) entry {
	e := entry{Hub: hub, Organisation: x.Author, Workload: x.Workload}
	if x.Workload != "" {
		e.Topic = x.Topic.String()
	}
	return e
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
	before := s.listedByHubs()
	isOverridden := len(next.Overridden) != len(s.hubs.Overridden)
	s.hubs = next
	if _, err := s.readDecisions(); err != nil {
		return err
	}
	if !isOverridden && slices.Equal(before, s.listedByHubs()) {
		return nil
	}
	return s.applyHubs()
}

// applyHubs follows a change of the hubs' exclusions. The records of a lifted one are then exchanged again.
func (s *Service) applyHubs() error {
	defer s.opts.Refetch()
	return s.apply()
}

// listedByHubs returns what each of the node's present hubs excludes. A signed decision outranks the hub's greeting,
// which is outdated after a restore until a member has returned that decision.
func (s *Service) listedByHubs() []entry {
	listed := slices.DeleteFunc(slices.Clone(s.hubs.Entries), func(e entry) bool {
		_, isSigned := s.decisions[e.Hub][e.subject()]
		return isSigned
	})
	for _, hub := range s.hubs.Signers {
		for _, d := range s.decisionsOf(hub) {
			if !d.Lifted {
				listed = append(listed, entryOf(hub, d.Exclusion))
			}
		}
	}
	return slices.DeleteFunc(listed, func(e entry) bool { return !s.opts.Hubs.HasJoined(e.Hub) })
}

// ofHubs divides the exclusions of the node's present hubs, each once, by whether it applies them.
func (s *Service) ofHubs() (followed, notFollowed []entry) {
	listed := s.listedByHubs()
	if len(listed) == 0 {
		return nil, nil
	}
	authors, isSeen := s.opts.Commons.Authors(), make(map[entry]bool)
	for _, e := range listed {
		if isSeen[e.subject()] {
			continue
		}
		isSeen[e.subject()] = true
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

// noteRefusals tells the commons which records the hubs refuse, whether this node follows them or not.
func (s *Service) noteRefusals() error {
	var refused []commons.Exclusion
	hubs := make(map[peer.ID]bool)
	for _, e := range s.listedByHubs() {
		x, err := e.exclusion()
		if err != nil {
			return fmt.Errorf("%s: %w; delete the file", s.opts.Hubs.File, err)
		}
		x.Block = true
		refused, hubs[e.Hub] = append(refused, x), true
	}
	s.opts.Commons.NoteRefused(refused)
	s.excludingHubs.Store(&hubs)
	return nil
}

// inForce returns the user's own entries, and then those that the node follows.
func (s *Service) inForce() []entry {
	followed, _ := s.ofHubs()
	return slices.Concat(s.entries, followed)
}

// override stops following an entry of a hub.
func (s *Service) override(e entry) error {
	next := s.hubs
	next.Overridden = append(slices.Clone(next.Overridden), e.subject())
	return s.replaceHubLists(next)
}
