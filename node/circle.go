package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// newCircle makes the circle of the configuration. It publishes by the exchange, which
// is made after it.
func (a *App) newCircle() (*membership.Circle, error) {
	founding, err := a.config.Circle.Founding()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", config.ErrConfig, err)
	}
	trusted, err := a.config.Circle.Trusted()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", config.ErrConfig, err)
	}
	var named []peer.ID
	for _, addr := range append(slices.Clone(a.config.Network.Bootstrap), a.config.Network.Relays...) {
		if info, err := peer.AddrInfoFromString(addr); err == nil {
			named = append(named, info.ID)
		}
	}
	for _, id := range a.config.Network.Allow {
		if id, err := peer.Decode(id); err == nil {
			named = append(named, id)
		}
	}
	c, err := membership.New(membership.Options{
		Name: a.config.Circle.Name, Founding: founding, Named: named, Trusted: trusted, AppointmentFile: a.home.AppointmentsFile(),
		Signer: a.signer, Organisation: a.config.Organisation, Store: a.commons, Logger: a.logger,
		Publish: func(ctx context.Context, records []*commons.Record) error { return a.exchange.Publish(ctx, records) },
		Changed: a.circleChanged, Held: a.hold.Active,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", config.ErrConfig, err)
	}
	return c, nil
}

// circleChanged makes network and exchange follow the circle.
func (a *App) circleChanged(ctx context.Context) {
	if err := a.network.Restrict(a.circle.Permit, a.circle.Hubs()); err != nil {
		a.complain(ctx, "closing connections", err)
	}
	a.checkDelegation(ctx)
	if a.circle.Open() {
		return
	}
	a.dropStrangers(ctx)
	a.exchange.Reconsider()
	members, list, _ := a.circle.Members()
	self := slices.IndexFunc(members, func(m membership.Listed) bool { return m.Self && m.Removed.IsZero() })
	if list != nil {
		a.logger.InfoContext(ctx, "circle", "name", a.circle.Name, "revision", list.Revision, "organisations", len(members), "member", self >= 0)
	}
}

// near says whether a host of an organisation is connected.
func (a *App) near(organisation peer.ID) bool {
	return a.connectedHosts(organisation) > 0
}

func (a *App) connectedHosts(organisation peer.ID) int {
	n := 0
	for _, id := range a.network.Host().Network().Peers() {
		if a.circle.OrganisationOf(id) == organisation && a.network.Host().Network().Connectedness(id) == network.Connected {
			n++
		}
	}
	return n
}

// Members says who is in the circle.
func (a *App) Members(context.Context) (*karasuv1.ListMembersResponse, error) {
	members, list, record := a.circle.Members()
	out := &karasuv1.ListMembersResponse{Circle: a.circle.Name, MayChange: a.circle.MayChange() == nil}
	if list != nil {
		out.Revision, out.Created, out.NotAfter, out.SignedBy = list.Revision, record.Created.Unix(), record.NotAfter.Unix(), record.Author.String()
	}
	if chain := a.circle.Appointments(); len(chain) > 0 {
		out.FoundersNotAfter = chain[0].NotAfter.Unix()
	}
	authors := a.commons.Authors()
	for _, m := range members {
		w := &karasuv1.CircleMember{
			OrganisationId: m.Organisation.String(), Name: m.Name, Role: m.Role, Founding: m.Founding, Dropped: m.Drop,
			Connected: uint32(a.connectedHosts(m.Organisation)), Records: uint32(authors[m.Organisation].Usable), Self: m.Self,
		}
		if m.Name == "" {
			w.Name = authors[m.Organisation].Organisation
			if m.Self {
				w.Name = a.config.Organisation
			}
		}
		if !m.Removed.IsZero() {
			w.Removed = m.Removed.Unix()
		}
		if m.Organisation == a.network.ID() || a.network.Host().Network().Connectedness(m.Organisation) == network.Connected {
			m.Hosts = append(m.Hosts, m.Organisation)
		}
		for _, h := range m.Hosts {
			w.Hosts = append(w.Hosts, h.String())
		}
		out.Members = append(out.Members, w)
	}
	return out, nil
}

// ChangeMembers signs the list with one change.
func (a *App) ChangeMembers(ctx context.Context, c membership.Change) (*karasuv1.ChangeMembersResponse, error) {
	list, err := a.circle.Change(ctx, c)
	if err != nil {
		return nil, err
	}
	n := 0
	members, _, _ := a.circle.Members()
	for _, m := range members {
		if m.Removed.IsZero() {
			n++
		}
	}
	return &karasuv1.ChangeMembersResponse{Revision: list.Revision, Members: uint32(n)}, nil
}

// ErrRefused is wrapped where a record that a user handed in is not taken.
var ErrRefused = errors.New("record rejected")

// AnnounceOrganisation publishes what an organisation's key signed about its hosts. A
// delegation that its organisation has ended since is refused, as it would be of no use.
func (a *App) AnnounceOrganisation(ctx context.Context, envelope []byte) (*karasuv1.AnnounceOrganisationResponse, error) {
	r, err := commons.Open(envelope)
	if err == nil {
		err = membership.CheckAnnounced(r)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if d, err := commons.DecodeHost(r); err == nil && !a.commons.Valid(d, time.Now()) {
		return nil, fmt.Errorf("%w: %w of host %s is %s", ErrRefused, membership.ErrDelegation, d.Host, a.ending(d))
	}
	fresh, err := a.exchange.Introduce(ctx, r)
	var refusal *exchange.RefusalError
	switch {
	case errors.As(err, &refusal):
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	case err != nil:
		return nil, err
	}
	return &karasuv1.AnnounceOrganisationResponse{
		New: fresh, OrganisationId: r.Author.String(), Peers: uint32(len(a.network.Host().Network().Peers())),
	}, a.circle.Update(ctx)
}
