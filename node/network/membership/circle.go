package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/watchdog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Errors that callers tell apart.
var (
	// ErrOptions is wrapped by complaints about [Options].
	ErrOptions = errors.New("circle")
	// ErrNotMember says that an organisation is not in the circle.
	ErrNotMember = errors.New("not in the circle")
	// ErrNoCircle says that the network is open, so that there is no list to change.
	ErrNoCircle = errors.New("the network is open: there is no [circle] in config.toml")
	// ErrNotAdmin says that this daemon may not change the list.
	ErrNotAdmin = errors.New("this daemon cannot change the members")
	// ErrHeld rejects a change that would widen access after a restore.
	ErrHeld = errors.New("sharing is paused after a restore or a lost history; review and resume it with: karasu share resume")
	// ErrChange is wrapped by complaints about a change of the list.
	ErrChange = errors.New("membership list")
)

const (
	// lookAgain is how often delegations are looked at for their end.
	lookAgain = time.Minute
	// maxLeap bounds by how much an admin's list may be above the one that made it an
	// admin. Without it one admin could take the highest revision there is, after which
	// nobody could change the list any more.
	maxLeap = 1 << 32
)

// Store is what a circle needs of the commons. It must be safe for concurrent use.
type Store interface {
	// Control lists the usable membership lists and records about keys.
	Control() []commons.Entry
	// Get returns a record; the error wraps [commons.ErrNotFound].
	Get(id commons.ID) (*commons.Record, error)
	// Valid says whether a delegation holds now.
	Valid(d *commons.Delegation, now time.Time) bool
	// Revoked says whether its organisation has revoked the host since.
	Revoked(d *commons.Delegation) bool
	// DropSince deletes received records of organisations that were created at a time or
	// later.
	DropSince(since map[peer.ID]time.Time) (int, error)
	// DropPastShortExpiry ends the lasting records of some authors. Those of a removed member do not last, because it
	// can no longer retract them.
	DropPastShortExpiry(ofAuthor func(peer.ID) bool) (int, error)
	NextRevision(by commons.Writer, topic model.Topic, key string) uint64
	SigningRevision(next uint64) uint64
	Subscribe() (<-chan struct{}, func())
}

// Options of a [Circle].
type Options struct {
	// Name of the circle; empty is an open network, which keeps nobody out.
	Name string
	// Founding admins, who cannot be removed but in every member's configuration.
	Founding []peer.ID
	// Named hosts are let in as long as nothing says that they are revoked or that their
	// organisation is none of the circle: a newcomer has to begin somewhere.
	Named []peer.ID
	// Trusted are organisations outside the circle whose records are accepted. They cannot connect.
	Trusted []peer.ID
	// AppointmentFile remembers who the admins are, for the time after the founders' lists expire.
	AppointmentFile AppointmentFile
	Signer          *commons.Signer
	// Organisation is this one's display name.
	Organisation string
	Store        Store
	// Publish stores own records and gossips them.
	Publish func(ctx context.Context, records []*commons.Record) error
	// Changed is called after the list or the known hosts changed.
	Changed func(ctx context.Context)
	// Held reports that the list may be out of date, so that only removals are allowed. Nil is never.
	Held   func() bool
	Now    func() time.Time
	Logger *slog.Logger
}

// Circle says who is in. It is safe for concurrent use.
type Circle struct {
	Options
	state atomic.Pointer[state]
	// changing is held while the next list is made of the one in force and published: two
	// of one revision would count for nothing. It is taken before mu.
	changing sync.Mutex
	// updating is held until [Options.Changed] has returned. It is taken after changing, and before mu.
	updating sync.Mutex
	// mu is held while the state is made anew.
	mu sync.Mutex
	// known is what was read before, so that each record is read and verified once.
	known map[commons.ID]*decoded
	// recalled are the removals found by [Circle.Recall].
	recalled map[peer.ID]commons.Member
	// remembered is the content of the AppointmentFile.
	remembered chain
}

// decoded is what a record of the control topic holds: a list of this circle and its
// record, a delegation, or nothing of use.
type decoded struct {
	record     *commons.Record
	list       *commons.Membership
	delegation *commons.Delegation
}

// state is what follows from the records of the moment.
type state struct {
	// list is nil where there is none; record holds it.
	list    *commons.Membership
	record  *commons.Record
	members map[peer.ID]commons.Member
	// chain leads to list. Without a list, it holds the appointments of expired ones.
	chain chain
	// amended reports that list has removals that record lacks.
	amended bool
	// signed are the admins' lists as they were signed.
	signed map[commons.Writer]*commons.Membership
	// hosts are the organisations whose a host says to be, the last one first.
	hosts map[peer.ID][]peer.ID
	// revoked are hosts of which an organisation says that they are no more its own.
	revoked map[peer.ID]struct{}
}

// New returns the circle as the store knows it. The error wraps [ErrOptions].
func New(o Options) (*Circle, error) {
	switch {
	case o.Name == "" && len(o.Founding) > 0:
		return nil, fmt.Errorf("%w: admins are set without a circle; set circle.name", ErrOptions)
	case o.Name != "" && !commons.ValidCircle(o.Name):
		return nil, fmt.Errorf("%w: name must be 1 to %d of a-z, 0-9, '.' and '-': %q", ErrOptions, commons.MaxCircle, o.Name)
	case o.Name != "" && len(o.Founding) == 0:
		return nil, fmt.Errorf("%w: %s has no admins; name at least one organisation id under circle.admins", ErrOptions, o.Name)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Held == nil {
		o.Held = func() bool { return false }
	}
	if o.Changed == nil {
		o.Changed = func(context.Context) {}
	}
	o.Logger = o.Logger.With("component", "membership")
	remembered, err := o.AppointmentFile.read(o.Name)
	if err != nil {
		return nil, err
	}
	c := &Circle{Options: o, recalled: make(map[peer.ID]commons.Member), remembered: remembered}
	c.state.Store(&state{})
	if _, err := c.update(); err != nil {
		return nil, err
	}
	return c, nil
}

// Open says that the network has no circle.
func (c *Circle) Open() bool { return c.Name == "" }

// Run keeps up with the commons until the context ends.
func (c *Circle) Run(ctx context.Context) {
	changed, unsubscribe := c.Store.Subscribe()
	defer unsubscribe()
	watchdog.OnChange(ctx, changed, lookAgain, func() {
		if err := watchdog.Do(ctx, "reading the membership list", c.Update); err != nil && ctx.Err() == nil {
			c.Logger.ErrorContext(ctx, "cannot read the membership list", "error", err)
		}
		if err := watchdog.Do(ctx, "renewing the membership list", c.Renew); err != nil && ctx.Err() == nil {
			c.Logger.ErrorContext(ctx, "cannot renew the membership list", "error", err)
		}
	})
}

// Update takes over what the commons say now. That is in effect when it returns, even if another call has found the change.
func (c *Circle) Update(ctx context.Context) error {
	c.updating.Lock()
	defer c.updating.Unlock()
	changed, err := c.update()
	if changed {
		c.Changed(ctx)
	}
	return err
}

// update makes the state anew and says whether it is another one.
func (c *Circle) update() (changed bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.read(); err != nil {
		return false, err
	}
	now := c.Now()
	next := &state{hosts: make(map[peer.ID][]peer.ID), revoked: make(map[peer.ID]struct{})}
	var valid []*commons.Delegation
	lists := make(map[*commons.Membership]*commons.Record)
	for _, d := range c.known {
		switch {
		case d.list != nil:
			lists[d.list] = d.record
		case d.delegation == nil:
		case c.Store.Valid(d.delegation, now):
			valid = append(valid, d.delegation)
		case c.Store.Revoked(d.delegation):
			next.revoked[d.delegation.Host] = struct{}{}
		}
	}
	slices.SortFunc(valid, func(a, b *commons.Delegation) int {
		return cmp.Or(b.Consent.Created.Compare(a.Consent.Created), cmp.Compare(a.Organisation, b.Organisation))
	})
	for _, d := range valid {
		next.hosts[d.Host] = append(next.hosts[d.Host], d.Organisation)
	}
	next.chain = expiredStart(c.Founding, c.remembered, lists, now)
	next.choose(c.Founding, lists, c.recalled)
	before := c.state.Swap(next)
	// Each time: what was on its way into the store when the list came is there by now.
	return !next.equal(before), errors.Join(c.drop(next), c.remember(next.chain))
}

// read decodes the records that are new, and forgets those that count no more. Of lists of
// other circles it keeps nothing: anybody can make any number of them.
func (c *Circle) read() error {
	known := make(map[commons.ID]*decoded)
	for _, e := range c.Store.Control() {
		if d := c.known[e.ID]; d != nil {
			known[e.ID] = d
			continue
		}
		r, err := c.Store.Get(e.ID)
		if errors.Is(err, commons.ErrNotFound) {
			continue // replaced since
		}
		if err != nil {
			return err
		}
		d := &decoded{}
		if r.Kind == karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP {
			if !c.Open() && r.Key == commons.MembersKey(c.Name) {
				d.record = r
				d.list, err = commons.DecodeMembership(r)
			}
		} else if d.delegation, err = commons.DecodeHost(r); errors.Is(err, commons.ErrKind) {
			err = nil // a rotation or revocation, which the store heeds itself
		}
		if err != nil {
			c.Logger.Error("ignoring a control record", "record", r.ID.String(), "author", r.Author.String(), "error", err)
		}
		known[e.ID] = d
	}
	c.known = known
	return nil
}

// choose puts the list in force: of those that founding admins signed the highest, then
// any higher one by an admin of the list so far, by at most maxLeap. So founding admins
// have the last word, and all nodes that know the same lists agree. It continues s.chain.
func (s *state) choose(founding []peer.ID, lists map[*commons.Membership]*commons.Record, recalled map[peer.ID]commons.Member) {
	for {
		best := s.chain.nextList(founding, lists)
		if best == nil {
			break
		}
		s.list, s.record = best, lists[best]
		s.chain = append(s.chain, appointmentIn(best, s.record))
	}
	admins := s.chain.admins(founding)
	s.members = make(map[peer.ID]commons.Member)
	if s.list != nil {
		s.mergeRemovals(admins, lists, recalled)
		for _, m := range s.list.Members {
			s.members[m.Organisation] = m
		}
	} else {
		// A node that was away must accept the admins' next list.
		for _, id := range admins {
			s.members[id] = commons.Member{Organisation: id, Role: karasuv1.Role_ROLE_ADMIN}
		}
	}
	for _, id := range founding {
		m := s.members[id]
		s.members[id] = commons.Member{Organisation: id, Name: m.Name, Role: karasuv1.Role_ROLE_ADMIN}
	}
}

func (s *state) equal(o *state) bool {
	if (s.record == nil) != (o.record == nil) || s.record != nil && s.record.ID != o.record.ID ||
		len(s.hosts) != len(o.hosts) || !maps.Equal(s.revoked, o.revoked) || !maps.Equal(s.members, o.members) {
		return false
	}
	for h, of := range s.hosts {
		if !slices.Equal(of, o.hosts[h]) {
			return false
		}
	}
	return true
}

// drop deletes what removed members may no longer have here.
func (c *Circle) drop(s *state) error {
	since := make(map[peer.ID]time.Time)
	for id, m := range s.members {
		if m.Removed.IsZero() || id == c.Signer.Writer().Organisation {
			continue
		}
		since[id] = m.Removed
		if m.Drop {
			since[id] = time.Time{}
		}
	}
	if len(since) == 0 {
		return nil
	}
	n, err := c.Store.DropSince(since)
	if err == nil {
		var outlasted int
		outlasted, err = c.Store.DropPastShortExpiry(func(author peer.ID) bool {
			_, removed := since[author]
			return removed
		})
		n += outlasted
	}
	if n > 0 {
		c.Logger.Info("dropped records of removed members", "records", n)
	}
	return err
}

// Admit says why a record is not taken: its author is not in the circle, or was removed
// before, or it is a list that overlooks a removal. The error wraps [ErrNotMember].
func (c *Circle) Admit(r *commons.Record) error {
	if c.Open() {
		return nil
	}
	m, ok := c.state.Load().members[r.Author]
	outlasted := r.Lasting() && c.Now().After(r.ShortExpiry())
	switch {
	case r.Author == c.Signer.Writer().Organisation, r.Author == c.Signer.Host():
		return c.checkSuccessor(r) // whether others take it is up to them
	case !ok && slices.Contains(c.Trusted, r.Author):
		return nil
	case !ok:
		return fmt.Errorf("%w %s: organisation %s", ErrNotMember, c.Name, r.Author)
	case m.Removed.IsZero(), !m.Drop && r.Created.Before(m.Removed) && !outlasted:
		return c.checkSuccessor(r)
	}
	return fmt.Errorf("%w %s: organisation %s was removed on %s", ErrNotMember, c.Name, r.Author, m.Removed.Format(time.DateOnly))
}

// Stranger reports that an organisation is not on the list, not trusted, and not this one. Without
// a list, the members are unknown and nobody is a stranger.
func (c *Circle) Stranger(id peer.ID) bool {
	s := c.state.Load()
	_, listed := s.members[id]
	self := id == c.Signer.Writer().Organisation || id == c.Signer.Host()
	return s.list != nil && !listed && !self && !slices.Contains(c.Trusted, id)
}

// Permit says whether the node talks to a host.
func (c *Circle) Permit(host peer.ID) bool {
	if c.Open() || host == c.Signer.Host() {
		return true
	}
	s := c.state.Load()
	_, removed := s.revoked[host]
	for _, id := range append(slices.Clone(s.hosts[host]), host) {
		m, ok := s.members[id]
		if ok && m.Removed.IsZero() {
			return true
		}
		removed = removed || ok
	}
	return !removed && slices.Contains(c.Named, host)
}

// OrganisationOf returns whose a host is: to which it agreed last, or else the host itself.
func (c *Circle) OrganisationOf(host peer.ID) peer.ID {
	of := c.state.Load().hosts[host]
	if len(of) == 0 {
		return host
	}
	return of[0]
}

// Hubs returns the hosts of members that are hubs, sorted.
func (c *Circle) Hubs() []peer.ID {
	s := c.state.Load()
	var out []peer.ID
	for id, m := range s.members {
		if m.Role == karasuv1.Role_ROLE_HUB && m.Removed.IsZero() {
			out = append(append(out, id), s.hostsOf(id)...)
		}
	}
	slices.Sort(out)
	return out
}

// hostsOf returns the hosts that an organisation says are its own, sorted.
func (s *state) hostsOf(organisation peer.ID) []peer.ID {
	var out []peer.ID
	for h, of := range s.hosts {
		if slices.Contains(of, organisation) {
			out = append(out, h)
		}
	}
	slices.Sort(out)
	return out
}

// Listed is a member as [Circle.Members] shows it.
type Listed struct {
	commons.Member
	Founding, Self bool
	// Hosts have a delegation. The organisation's own key may be one more host's.
	Hosts []peer.ID
}

// Members returns the circle's organisations, removed ones last, and the record that
// says so, which is nil where only the founding admins are known.
func (c *Circle) Members() ([]Listed, *commons.Membership, *commons.Record) {
	s := c.state.Load()
	var out []Listed
	for id, m := range s.members {
		out = append(out, Listed{m, slices.Contains(c.Founding, id), id == c.Signer.Writer().Organisation, s.hostsOf(id)})
	}
	slices.SortFunc(out, func(a, b Listed) int {
		return cmp.Or(compareBool(!a.Removed.IsZero(), !b.Removed.IsZero()), compareBool(!a.Founding, !b.Founding),
			cmp.Compare(a.Name, b.Name), cmp.Compare(a.Organisation, b.Organisation))
	})
	return out, s.list, s.record
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
