package membership

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// listLife is how long a list is good for. Daemons of admins renew it at half of it, so
// that it ends only where no admin runs one for half a year.
const listLife = 365 * 24 * time.Hour

// Change is what becomes of one organisation.
type Change struct {
	Organisation peer.ID
	// Remove takes it out; Drop then drops what is held of it, too.
	Remove, Drop bool
	// Name and Role of a member; unspecified is what it was, or a member.
	Name string
	Role karasuv1.Role
}

// MayChange says whether this daemon may change the list: it is an admin's, and signs
// with its organisation's own key or a delegation for that.
func (c *Circle) MayChange() error {
	if c.Open() {
		return ErrNoCircle
	}
	m, ok := c.state.Load().members[c.Signer.Writer().Organisation]
	switch {
	case !ok || m.Role != karasuv1.Role_ROLE_ADMIN || !m.Removed.IsZero():
		return fmt.Errorf("%w: organisation %s is not an admin of %s", ErrNotAdmin, c.Signer.Writer().Organisation, c.Name)
	case !c.Signer.Admin():
		return fmt.Errorf("%w: its delegation lacks --admin", ErrNotAdmin)
	}
	return nil
}

// Change signs and publishes the list with one change, and returns it. The errors wrap
// [ErrNoCircle], [ErrNotAdmin], [ErrHeld] or [ErrChange].
func (c *Circle) Change(ctx context.Context, change Change) (*commons.Membership, error) {
	c.changing.Lock()
	defer c.changing.Unlock()
	if err := c.Update(ctx); err != nil {
		return nil, err
	}
	if err := c.MayChange(); err != nil {
		return nil, err
	}
	if c.Held() && !change.Remove {
		return nil, ErrHeld
	}
	next := c.nextRevision()
	if err := c.apply(next, change); err != nil {
		return nil, err
	}
	if err := c.sign(ctx, next); err != nil {
		return nil, err
	}
	return next, c.Update(ctx)
}

// nextRevision returns a copy of the list in force with the next revision. If all lists have
// expired, it has only the admins that the founders or their successors appointed.
func (c *Circle) nextRevision() *commons.Membership {
	s := c.state.Load()
	next := &commons.Membership{Circle: c.Name, Revision: s.chain.revision() + 1}
	if s.list != nil {
		next.Members = slices.Clone(s.list.Members)
		return next
	}
	for _, id := range slices.Sorted(slices.Values(s.chain.admins(nil))) {
		next.Members = append(next.Members, commons.Member{Organisation: id, Role: karasuv1.Role_ROLE_ADMIN, Admissions: 1})
	}
	return next
}

// apply makes the change in the list.
func (c *Circle) apply(list *commons.Membership, change Change) error {
	at, known := find(list, change.Organisation)
	founding := slices.Contains(c.Founding, change.Organisation)
	switch {
	case change.Remove && founding:
		return fmt.Errorf("%w: %s is a founding admin; remove it from circle.admins in every member's config.toml first", ErrChange, change.Organisation)
	case change.Remove && !known:
		return fmt.Errorf("%w: %s is not a member", ErrChange, change.Organisation)
	case change.Remove:
		m := &list.Members[at]
		if m.Removed.IsZero() {
			// To the day, as records' times are: what it shared today goes, too.
			m.Removed = c.today()
		}
		m.Drop = m.Drop || change.Drop
		return nil
	case change.Drop:
		return fmt.Errorf("%w: dropping records requires removing the member", ErrChange)
	case founding && change.Role != karasuv1.Role_ROLE_UNSPECIFIED && change.Role != karasuv1.Role_ROLE_ADMIN:
		return fmt.Errorf("%w: %s is a founding admin; its role is set in config.toml", ErrChange, change.Organisation)
	}
	if err := commons.ValidateOrganisation(change.Name); err != nil {
		return fmt.Errorf("%w: name: %w", ErrChange, err)
	}
	if !known {
		if len(list.Members) >= commons.MaxMembers {
			return fmt.Errorf("%w: it contains %d organisations, at most %d", ErrChange, len(list.Members), commons.MaxMembers)
		}
		list.Members = slices.Insert(list.Members, at, commons.Member{Organisation: change.Organisation, Role: karasuv1.Role_ROLE_MEMBER})
	}
	m := &list.Members[at]
	if !known || !m.Removed.IsZero() {
		m.Admissions++
	}
	m.Removed, m.Drop = time.Time{}, false
	if change.Name != "" {
		m.Name = change.Name
	}
	switch {
	case founding:
		m.Role = karasuv1.Role_ROLE_ADMIN
	case change.Role != karasuv1.Role_ROLE_UNSPECIFIED:
		m.Role = change.Role
	}
	return nil
}

// Renew signs the list in force anew where it is past half of its life or lacks a removal, and
// this daemon may.
func (c *Circle) Renew(ctx context.Context) error {
	c.changing.Lock()
	defer c.changing.Unlock()
	s := c.state.Load()
	may := c.MayChange() == nil
	if s.record == nil || !may {
		return nil
	}
	due := c.needsRenewal(s.chain[len(s.chain)-1])
	// Another admin's renewal does not extend the founders' list, from which a member learns who the admins are.
	if slices.Contains(c.Founding, c.Signer.Writer().Organisation) {
		due = due || c.needsRenewal(s.chain[0])
	}
	if !s.amended && (c.Held() || !due) {
		return nil
	}
	if err := c.sign(ctx, c.nextRevision()); err != nil {
		return err
	}
	return c.Update(ctx)
}

// needsRenewal reports that a list is past half of its life and a new one would live longer, or
// that this organisation signed it while its clock was ahead, so that peers reject it.
func (c *Circle) needsRenewal(a Appointment) bool {
	if a.By == c.Signer.Writer().Organisation && commons.DatedAhead(a.Created, c.Now()) {
		return true
	}
	half := a.Created.Add(a.NotAfter.Sub(a.Created) / 2)
	return !c.Now().Before(half) && c.until().Sub(a.NotAfter) >= 24*time.Hour
}

func (c *Circle) today() time.Time { return dayOf(c.Now()) }

func (c *Circle) until() time.Time { return c.Signer.Until(c.today().Add(listLife)) }

func (c *Circle) sign(ctx context.Context, list *commons.Membership) error {
	body, err := commons.MarshalBody(commons.EncodeMembership(list))
	if err != nil {
		return fmt.Errorf("%w: %w", ErrChange, err)
	}
	topic, key := commons.ControlTopic(), commons.MembersKey(list.Circle)
	r, err := c.Signer.Seal(&karasuv1.Record{
		Topic: topic.String(), Kind: karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP, Key: key,
		Revision: c.Store.SigningRevision(c.Store.NextRevision(c.Signer.Writer(), topic, key)),
		Created:  c.today().Unix(), NotAfter: c.until().Unix(),
		Organisation: c.Organisation, Body: body,
	})
	if err != nil {
		return err
	}
	return c.Publish(ctx, []*commons.Record{r})
}
