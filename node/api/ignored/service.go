// Package ignored keeps the user's list of ignored organisations, workloads and users of a site, and serves
// EvidenceService. The commons applies the list to records, so no reader of records has to know about it.
//
// The list is a file of the home, so that it outlives the commons, which peers can refill.
package ignored

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"connectrpc.com/connect"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/base/users"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Options configure a [Service]. All fields are required.
type Options struct {
	// File stores the list. It need not exist.
	File    string
	Commons *commons.DB
	// Self returns the identity under which the node signs.
	Self func() commons.Writer
	// OrganisationOf returns the organisation for which a host signs, or else the host's own id.
	OrganisationOf func(host peer.ID) peer.ID
	// Refetch asks the peers again for the records that were refused.
	Refetch func()
	// IsUser reports whether a site's user has a token or a job.
	IsUser func(context.Context, users.User) (bool, error)
	// UsersChanged is called after a change of what [Service.Ignores] reports.
	UsersChanged func(context.Context) error
	Hubs         HubOptions
	Logger       *slog.Logger
}

// Service implements EvidenceService. It is safe for concurrent use.
type Service struct {
	opts Options

	mu      sync.Mutex
	entries []entry
	hubs    hubLists
	// decisions has the latest one of each host about each [entry.subject].
	decisions map[peer.ID]map[entry]decision
	// excludingHubs and neighbours can be read without mu, so that no session waits.
	excludingHubs, neighbours atomic.Pointer[map[peer.ID]bool]
	// announced can be read without mu, so that no greeting waits.
	announced atomic.Pointer[[]*karasuv1.HubExclusion]
	// users can be read without mu, which is held during [Options.UsersChanged].
	users atomic.Pointer[map[users.User]bool]
}

// entry is one ignored organisation, workload or user, as the file stores it.
type entry struct {
	// User is set only if no other field is.
	User         users.User `json:"user,omitempty"`
	Organisation peer.ID    `json:"organisation_id,omitempty"`
	Name         string     `json:"organisation,omitempty"`
	Workload     string     `json:"workload,omitempty"`
	// Topic is the full name of the workload's topic.
	Topic          string `json:"topic,omitempty"`
	StopForwarding bool   `json:"stop_forwarding,omitempty"`
	// Announced is false for the entries of earlier releases, which told nobody.
	Announced bool `json:"announced,omitempty"`
	// Revision is that of the decision to announce the entry, or 0 if its time is unknown.
	Revision uint64 `json:"revision,omitempty"`
	// FormerNeighbour is as in [karasuv1.IgnoredEvidence]. AlsoByUser is true if the user has ignored that neighbour too.
	FormerNeighbour bool `json:"former_neighbour,omitempty"`
	AlsoByUser      bool `json:"also_by_user,omitempty"`
	// Hub is set if the entry is that hub's.
	Hub peer.ID `json:"hub,omitempty"`
}

// subject returns only the entry's organisation and workload, or its user.
func (e entry) subject() entry {
	return entry{User: e.User, Organisation: e.Organisation, Workload: e.Workload}
}

func (e entry) hasSubjectOf(o entry) bool { return e.subject() == o.subject() }

func (e entry) exclusion() (commons.Exclusion, error) {
	x := commons.Exclusion{Author: e.Organisation, Workload: e.Workload, Block: e.StopForwarding, Withhold: e.FormerNeighbour}
	if err := e.Organisation.Validate(); err != nil {
		return x, fmt.Errorf("organisation_id: %w", err)
	}
	if e.Workload == "" {
		return x, nil
	}
	var err error
	x.Topic, err = model.ParseTopic(e.Topic)
	return x, err
}

// Open reads the list and applies it to the commons. Call it before any record is read or exchanged.
func Open(opts Options) (*Service, error) {
	s := &Service{opts: opts}
	if err := cmp.Or(statefile.ReadJSON(opts.File, &s.entries), statefile.ReadJSON(opts.Hubs.File, &s.hubs)); err != nil {
		return nil, err
	}
	if _, err := s.readDecisions(); err != nil {
		return nil, err
	}
	return s, s.apply()
}

func (s *Service) apply() error {
	var exclusions []commons.Exclusion
	ignored, neighbours := map[users.User]bool{}, map[peer.ID]bool{}
	for i, e := range s.inForce() {
		if e.User != "" {
			ignored[e.User] = true
			continue
		}
		x, err := e.exclusion()
		if err != nil {
			return fmt.Errorf("%s, entry %d: %w; correct or remove the entry", s.opts.File, i+1, err)
		}
		exclusions = append(exclusions, x)
		if e.FormerNeighbour {
			neighbours[e.Organisation] = true
		}
	}
	if err := s.noteRefusals(); err != nil {
		return err
	}
	s.neighbours.Store(&neighbours)
	s.announced.Store(new(s.listAnnounced()))
	s.users.Store(&ignored)
	return s.opts.Commons.Exclude(exclusions)
}

// Ignores reports whether a site's user is on the list.
func (s *Service) Ignores(user users.User) bool { return (*s.users.Load())[user] }

// ListIgnored implements the service.
func (s *Service) ListIgnored(context.Context, *connect.Request[karasuv1.ListIgnoredRequest]) (*connect.Response[karasuv1.ListIgnoredResponse], error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	ignored, err := s.describe(s.inForce()...)
	if err != nil {
		return nil, err
	}
	_, others := s.ofHubs()
	notFollowed, err := s.describe(others...)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.ListIgnoredResponse{Ignored: ignored, FollowsHubs: new(s.opts.Hubs.Follows), NotFollowed: notFollowed}), nil
}

// Blocked describes the user's entries whose records the node deletes and refuses.
func (s *Service) Blocked() ([]*karasuv1.IgnoredEvidence, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.describe(slices.DeleteFunc(slices.Clone(s.entries), func(e entry) bool { return !e.StopForwarding })...)
}

// Ignore implements the service.
func (s *Service) Ignore(ctx context.Context, req *connect.Request[karasuv1.IgnoreRequest]) (*connect.Response[karasuv1.IgnoreResponse], error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	edit := s.add
	if req.Msg.GetUndo() {
		edit = s.remove
	}
	changed, entries, err := edit(ctx, req.Msg)
	if err != nil {
		return nil, err
	}
	described, err := s.describe(changed) // before blocked records are deleted
	if err != nil {
		return nil, err
	}
	if err := s.save(ctx, changed, entries, req.Msg.GetUndo()); err != nil {
		return nil, err
	}
	if req.Msg.GetUndo() && (changed.StopForwarding || changed.FormerNeighbour) {
		s.opts.Refetch()
	}
	if changed.User != "" {
		if err := s.opts.UsersChanged(ctx); err != nil {
			return nil, err
		}
	}
	ignored, err := s.describe(s.inForce()...)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.IgnoreResponse{Changed: described[0], Ignored: ignored}), nil
}

// save stores the list in which one entry has been added or removed. If only the first step succeeds, as in a crash,
// [Service.Update] takes the second.
func (s *Service) save(ctx context.Context, changed entry, entries []entry, isRemoved bool) error {
	switch {
	case changed.Hub != "":
		return s.override(changed)
	case !changed.Announced:
		return s.replace(entries)
	}
	defer s.opts.Hubs.Announce()
	if isRemoved {
		if err := s.sign(ctx, changed, true, s.nextRevision(changed)); err != nil {
			return err
		}
		return s.replace(entries)
	}
	if err := s.replace(entries); err != nil {
		return err
	}
	return s.sign(ctx, changed, false, max(changed.Revision, 1))
}

// add returns the entry that a request asks for, and the list with it.
func (s *Service) add(ctx context.Context, req *karasuv1.IgnoreRequest) (entry, []entry, error) {
	e, err := s.resolve(ctx, req)
	if err != nil {
		return e, nil, err
	}
	if e.Organisation == s.opts.Self().Organisation {
		return e, nil, api.Invalid("%s is this organisation; withdraw its records with karasu share retract", e.Organisation)
	}
	entries := slices.Clone(s.entries)
	at := s.find(e)
	if at < 0 {
		at, entries = len(entries), append(entries, e)
	}
	added := &entries[at]
	added.AlsoByUser = added.FormerNeighbour
	if req.GetStopForwarding() {
		added.StopForwarding, added.Announced = true, added.Announced || s.canAnnounce()
	}
	// Repeating an exclusion is a new decision, which outranks a lifting that a restored hub has yet to get back.
	if req.GetStopForwarding() && added.Announced {
		added.Revision = s.nextRevision(*added)
	}
	return *added, entries, nil
}

// remove returns the entry that a request names, and the list without it.
func (s *Service) remove(ctx context.Context, req *karasuv1.IgnoreRequest) (entry, []entry, error) {
	if req.GetStopForwarding() {
		return entry{}, nil, api.Invalid("an undo removes the whole entry, and cannot be combined with stop_forwarding")
	}
	e, err := s.resolve(ctx, req)
	if err != nil {
		return e, nil, err
	}
	inForce := s.inForce()
	at := slices.IndexFunc(inForce, e.hasSubjectOf)
	if at < 0 {
		what := strings.TrimSpace(model.Clip(req.GetOrganisation()+req.GetUser()) + " " + req.GetWorkload())
		return e, nil, api.Invalid("there is no entry for %q; karasu peers ignore lists the entries", what)
	}
	return inForce[at], slices.DeleteFunc(slices.Clone(s.entries), e.hasSubjectOf), nil
}

// find returns the index of the user's entry with the same subject, or -1.
func (s *Service) find(e entry) int { return slices.IndexFunc(s.entries, e.hasSubjectOf) }

// replace saves a new list, and then applies it.
func (s *Service) replace(entries []entry) error {
	if err := statefile.WriteJSON(s.opts.File, entries); err != nil {
		return fmt.Errorf("saving the list of ignored evidence: %w", err)
	}
	s.entries = entries
	return s.apply()
}

// describe converts entries to messages, and counts the stored run data that each covers.
func (s *Service) describe(entries ...entry) ([]*karasuv1.IgnoredEvidence, error) {
	if len(entries) == 0 {
		return nil, nil
	}
	out := make([]*karasuv1.IgnoredEvidence, len(entries))
	for i, e := range entries {
		if e.User != "" {
			out[i] = &karasuv1.IgnoredEvidence{User: string(e.User)}
			continue
		}
		x, err := e.exclusion()
		if err != nil {
			return nil, err
		}
		out[i] = &karasuv1.IgnoredEvidence{
			OrganisationId: e.Organisation.String(), Organisation: e.Name, Workload: e.Workload, Topic: e.Topic, StopForwarding: e.StopForwarding,
			Hub: e.Hub.String(), Announced: e.Announced, FormerNeighbour: e.FormerNeighbour,
		}
		for _, h := range s.runData(e.Organisation) {
			if x.Covers(h) {
				out[i].Records++
			}
		}
	}
	return out, nil
}

// runData returns an author's stored records that are or could be evidence.
func (s *Service) runData(author peer.ID) []commons.Held {
	records := s.opts.Commons.HeldBy(author, func(t model.Topic) bool { return t != commons.ControlTopic() })
	return slices.DeleteFunc(records, func(h commons.Held) bool { return h.State != commons.Counts && h.State != commons.Ignored })
}
