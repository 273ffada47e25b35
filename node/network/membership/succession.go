package membership

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/base/statefile"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// The list in force has its authority from a chain: a founder's list names an admin, whose later
// list may name another. Lists expire and are then deleted, so each node remembers which admins
// the chain named. Once no founder has a valid list, those appointments stand in for the expired
// lists, and the remaining admins carry on. While a founder has one, they change nothing.

// Appointment is what a node remembers of one list in the chain.
type Appointment struct {
	By       peer.ID   `json:"by"`
	Revision uint64    `json:"revision"`
	Admins   []peer.ID `json:"admins"`
	// Created and NotAfter are those of the list.
	Created  time.Time `json:"created"`
	NotAfter time.Time `json:"not_after"`
}

func appointmentIn(list *commons.Membership, r *commons.Record) Appointment {
	a := Appointment{By: r.Author, Revision: list.Revision, Created: r.Created, NotAfter: r.NotAfter}
	for _, m := range list.Members {
		if m.Role == karasuv1.Role_ROLE_ADMIN && m.Removed.IsZero() {
			a.Admins = append(a.Admins, m.Organisation)
		}
	}
	return a
}

func (a Appointment) equal(o Appointment) bool {
	return a.By == o.By && a.Revision == o.Revision && a.NotAfter.Equal(o.NotAfter) && slices.Equal(a.Admins, o.Admins)
}

// chain is the appointments that lead to the list in force, beginning with a founder's.
type chain []Appointment

// admins returns who may sign the next list.
func (c chain) admins(founding []peer.ID) []peer.ID {
	if len(c) == 0 {
		return founding
	}
	return slices.Concat(founding, c[len(c)-1].Admins)
}

func (c chain) revision() uint64 {
	if len(c) == 0 {
		return 0
	}
	return c[len(c)-1].Revision
}

// allows reports whether a list of that author and revision can continue the chain.
func (c chain) allows(founding []peer.ID, author peer.ID, revision uint64) bool {
	follows := len(c) == 0 || revision > c.revision() && revision-c.revision() <= maxLeap
	return follows && slices.Contains(c.admins(founding), author)
}

// nextList returns the highest list that can continue the chain, or nil.
func (c chain) nextList(founding []peer.ID, lists map[*commons.Membership]*commons.Record) *commons.Membership {
	var best *commons.Membership
	for l, r := range lists {
		if !c.allows(founding, r.Author, l.Revision) {
			continue
		}
		if best == nil || l.Revision > best.Revision ||
			l.Revision == best.Revision && slices.Compare(r.ID[:], lists[best].ID[:]) < 0 {
			best = l
		}
	}
	return best
}

// expiredStart returns the remembered appointments that stand in for expired lists: those from the
// start of the chain up to the first valid list that is at least as high.
func expiredStart(founding []peer.ID, remembered chain, lists map[*commons.Membership]*commons.Record, now time.Time) chain {
	var start chain
	for _, a := range remembered {
		valid := start.nextList(founding, lists)
		superseded := valid != nil && (len(start) == 0 || valid.Revision >= a.Revision)
		if superseded || !now.After(a.NotAfter) || !start.allows(founding, a.By, a.Revision) {
			break
		}
		start = append(start, a)
	}
	return start
}

// Appointments returns the chain from a founder's list to the latest one. Some of these lists may
// have expired. It is empty before the first list arrives.
func (c *Circle) Appointments() []Appointment { return slices.Clone(c.state.Load().chain) }

// remember stores a chain that has changed. The caller holds c.mu.
func (c *Circle) remember(next chain) error {
	if len(next) == 0 || slices.EqualFunc(next, c.remembered, Appointment.equal) {
		return nil
	}
	if err := c.AppointmentFile.Write(c.Name, next); err != nil {
		return err
	}
	c.remembered = next
	return nil
}

// AppointmentFile is the path of the file that remembers a chain. Empty keeps it in memory only.
type AppointmentFile string

type storedAppointments struct {
	Circle       string        `json:"circle"`
	Appointments []Appointment `json:"appointments"`
}

// Write replaces the remembered chain.
func (f AppointmentFile) Write(circle string, appointments []Appointment) error {
	if f == "" {
		return nil
	}
	if err := statefile.WriteJSON(string(f), storedAppointments{circle, appointments}); err != nil {
		return fmt.Errorf("remember the circle's admins: %w", err)
	}
	return nil
}

// read ignores the chain of another circle.
func (f AppointmentFile) read(circle string) (chain, error) {
	var stored storedAppointments
	if err := statefile.ReadJSON(string(f), &stored); err != nil || stored.Circle != circle {
		return nil, err
	}
	return stored.Appointments, nil
}

// EncodeAppointments returns a chain as an invitation carries it.
func EncodeAppointments(appointments []Appointment) (out []*karasuv1.Appointment) {
	for _, a := range appointments {
		m := &karasuv1.Appointment{By: []byte(a.By), Revision: a.Revision, Created: a.Created.Unix(), NotAfter: a.NotAfter.Unix()}
		for _, id := range a.Admins {
			m.Admins = append(m.Admins, []byte(id))
		}
		out = append(out, m)
	}
	return out
}

// DecodeAppointments is the inverse of [EncodeAppointments].
func DecodeAppointments(encoded []*karasuv1.Appointment) (out []Appointment, err error) {
	decodeID := func(raw []byte) peer.ID {
		id, idErr := peer.IDFromBytes(raw)
		err = errors.Join(err, idErr)
		return id
	}
	for _, m := range encoded {
		a := Appointment{By: decodeID(m.GetBy()), Revision: m.GetRevision(), Created: time.Unix(m.GetCreated(), 0).UTC(), NotAfter: time.Unix(m.GetNotAfter(), 0).UTC()}
		for _, raw := range m.GetAdmins() {
			a.Admins = append(a.Admins, decodeID(raw))
		}
		out = append(out, a)
	}
	return out, err
}
