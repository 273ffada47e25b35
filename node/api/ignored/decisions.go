package ignored

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/base/watchdog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// A hub's list would return to an earlier state with each restore. The hub therefore signs every decision to exclude
// something or to lift that, as a record on the control topic. Members of any release store such records, and return
// those that the hub lacks.
//
// Each organisation or workload has a slot of its own, and a record's revision is the time of the decision. The latest
// decision thus wins everywhere, also if a restored hub decides about something else before any member has connected.
// A renewal keeps the revision, so that it cannot outrank a later decision which the hub has yet to get back.

const (
	// renewalCheck is how often a quiet hub looks for decisions that are past half of their lifetime.
	renewalCheck = time.Hour
	day          = 24 * time.Hour
)

// decision is a hub's record.
type decision struct {
	commons.HubDecision
	id                commons.ID
	revision          uint64
	created, notAfter time.Time
}

// Run calls [Service.Update] whenever the commons has changed, until the context ends.
func (s *Service) Run(ctx context.Context) {
	changed, unsubscribe := s.opts.Commons.Subscribe()
	defer unsubscribe()
	watchdog.OnChange(ctx, changed, renewalCheck, func() {
		watchdog.Complain(ctx, s.opts.Logger, "update the hubs' exclusions", s.Update(ctx))
	})
}

// Update applies the stored decisions of this node and of its hubs. A hub then signs those that lack a lasting record.
func (s *Service) Update(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.listedByHubs()
	hasChanged, err := s.readDecisions()
	if err == nil && hasChanged && !slices.Equal(before, s.listedByHubs()) {
		err = s.applyHubs()
	}
	if err != nil || !s.opts.Hubs.IsHub {
		return err
	}
	if entries := s.withOwnDecisions(); !slices.Equal(entries, s.entries) {
		if err := s.replace(entries); err != nil {
			return err
		}
		s.opts.Hubs.Announce()
		s.opts.Refetch()
	}
	return s.signDue(ctx)
}

// readDecisions finds the latest decision about each subject, for this node and for each of its hubs that signs them.
func (s *Service) readDecisions() (hasChanged bool, _ error) {
	known := make(map[commons.ID]decision)
	for _, bySubject := range s.decisions {
		for _, d := range bySubject {
			known[d.id] = d
		}
	}
	stored, next := s.opts.Commons.HubDecisions(), make(map[peer.ID]map[entry]decision)
	for _, host := range append(slices.Clone(s.hubs.Signers), s.opts.Hubs.Signer.Host()) {
		next[host] = make(map[entry]decision)
		for _, id := range stored[host] {
			d, err := s.readDecision(id, known)
			switch {
			case errors.Is(err, commons.ErrMalformed): // a release that does not know the kind has stored it unchecked
				continue
			case errors.Is(err, commons.ErrNotFound): // it has just been replaced, which causes another update
				return false, nil
			case err != nil:
				return false, err
			}
			// A host has a second slot for a subject if it has been given a delegation since.
			subject := entryOf("", d.Exclusion).subject()
			if other := next[host][subject]; cmp.Or(cmp.Compare(d.revision, other.revision), d.notAfter.Compare(other.notAfter)) > 0 {
				next[host][subject] = d
			}
		}
	}
	hasChanged = !maps.EqualFunc(s.decisions, next, maps.Equal)
	s.decisions = next
	return hasChanged, nil
}

func (s *Service) readDecision(id commons.ID, known map[commons.ID]decision) (decision, error) {
	if d, isKnown := known[id]; isKnown {
		return d, nil
	}
	r, err := s.opts.Commons.Get(id)
	if err != nil {
		return decision{}, err
	}
	decided, err := commons.DecodeHubDecision(r)
	return decision{decided, id, r.Revision, r.Created, r.NotAfter}, err
}

// decisionsOf returns those of a host, oldest first.
func (s *Service) decisionsOf(host peer.ID) []decision {
	return slices.SortedFunc(maps.Values(s.decisions[host]), func(a, b decision) int {
		return cmp.Or(cmp.Compare(a.revision, b.revision), cmp.Compare(a.Author, b.Author), cmp.Compare(a.Workload, b.Workload))
	})
}

// withOwnDecisions returns the user's entries after those of this hub's decisions that are later than they are.
func (s *Service) withOwnDecisions() []entry {
	entries := slices.Clone(s.entries)
	for _, d := range s.decisionsOf(s.opts.Hubs.Signer.Host()) {
		decided := entryOf("", d.Exclusion)
		at := slices.IndexFunc(entries, decided.hasSubjectOf)
		isAnnounced := at >= 0 && entries[at].Announced
		switch {
		case d.revision < s.hubs.OutdatedBelow, isAnnounced && entries[at].Revision >= d.revision:
		case d.Lifted && isAnnounced:
			entries = slices.Delete(entries, at, at+1)
		case !d.Lifted:
			if at < 0 {
				decided.Name = s.opts.Commons.Authors()[d.Author].Organisation
				at, entries = len(entries), append(entries, decided)
			}
			e := &entries[at]
			e.StopForwarding, e.Announced, e.Revision, e.FormerNeighbour, e.AlsoByUser = true, true, d.revision, false, false
		}
	}
	return entries
}

// signDue signs each announced entry whose decision has no record, and replaces the records that are outdated or old.
func (s *Service) signDue(ctx context.Context) error {
	var errs []error
	self := s.opts.Hubs.Signer.Host()
	for _, e := range s.entries {
		// An entry without a revision is older than any decision that has a time.
		if revision := max(e.Revision, 1); e.Announced && s.decisions[self][e.subject()].revision < revision {
			errs = append(errs, s.sign(ctx, e, false, revision))
		}
	}
	now := s.opts.Commons.Now()
	for _, d := range s.decisionsOf(self) {
		e := entryOf("", d.Exclusion)
		isPastHalf := now.After(d.created.Add(d.notAfter.Sub(d.created) / 2))
		switch _, until := s.lifetime(); {
		case d.revision < s.hubs.OutdatedBelow:
			at := s.find(e)
			errs = append(errs, s.sign(ctx, e, at < 0 || !s.entries[at].Announced, s.hubs.OutdatedBelow))
		case isPastHalf && until.Sub(d.notAfter) >= day:
			errs = append(errs, s.sign(ctx, e, d.Lifted, d.revision))
		}
	}
	return errors.Join(errs...)
}

// nextRevision returns that of a decision which the operator makes now.
func (s *Service) nextRevision(e entry) uint64 {
	key := commons.HubDecision{Exclusion: commons.Exclusion{Author: e.Organisation, Workload: e.Workload}}.Key()
	afterStored := s.opts.Commons.NextRevision(s.opts.Self(), commons.ControlTopic(), key)
	return max(uint64(s.opts.Commons.Now().Unix()), afterStored, e.Revision+1)
}

func (s *Service) lifetime() (created, notAfter time.Time) {
	created = s.opts.Commons.Now().UTC().Truncate(day)
	return created, s.opts.Hubs.Signer.Until(created.Add(commons.MaxLifetime))
}

func (s *Service) sign(ctx context.Context, e entry, isLifted bool, revision uint64) error {
	x, err := e.exclusion()
	if err != nil {
		return err
	}
	decided := commons.HubDecision{Exclusion: x, Lifted: isLifted}
	body, err := commons.MarshalBody(decided.Message())
	if err != nil {
		return err
	}
	created, notAfter := s.lifetime()
	r, err := s.opts.Hubs.Signer.Seal(&karasuv1.Record{
		Topic: commons.ControlTopic().String(), Kind: karasuv1.RecordKind_RECORD_KIND_EXCLUSION, Key: decided.Key(), Revision: revision,
		Created: created.Unix(), NotAfter: notAfter.Unix(), Organisation: s.opts.Hubs.Organisation, Body: body,
	})
	if err != nil {
		return err
	}
	return s.opts.Hubs.Publish(ctx, []*commons.Record{r})
}
