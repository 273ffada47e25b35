// Package members applies a circle and its organisations' keys to a running node: who is connected, whose records are
// kept, and under which delegation the host signs. Package membership has the rules.
package members

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Service is safe for concurrent use once its exported fields are set.
type Service struct {
	Home     config.Home
	Config   config.Config
	Commons  *commons.DB
	Signer   *commons.Signer
	Circle   *membership.Circle
	Network  *p2p.Network
	Exchange *exchange.Exchange
	Sharing  *sharing.Service
	Logger   *slog.Logger
	// Grant holds the host's delegation, or nil.
	Grant atomic.Pointer[membership.Grant]

	// reloading is held while the home's delegation is read and taken over.
	reloading sync.Mutex
	// saidEnded is the delegation that the log says has been ended.
	saidEnded atomic.Pointer[commons.Delegation]
}

// Changed makes network and exchange follow the circle.
func (s *Service) Changed(ctx context.Context) {
	if err := s.Network.Restrict(s.Circle.Permit, s.Circle.Hubs()); err != nil {
		watchdog.Complain(ctx, s.Logger, "closing connections", err)
	}
	s.checkDelegation(ctx)
	if s.Circle.Open() {
		return
	}
	s.DropStrangers(ctx)
	s.Exchange.Reconsider()
	members, list, _ := s.Circle.Members()
	self := slices.IndexFunc(members, func(m membership.Listed) bool { return m.Self && m.Removed.IsZero() })
	if list != nil {
		s.Logger.InfoContext(ctx, "circle", "name", s.Circle.Name, "revision", list.Revision, "organisations", len(members), "member", self >= 0)
	}
}

// Near says whether a host of an organisation is connected.
func (s *Service) Near(organisation peer.ID) bool {
	return s.connectedHosts(organisation) > 0
}

func (s *Service) connectedHosts(organisation peer.ID) int {
	n := 0
	for _, id := range s.Network.Host().Network().Peers() {
		if s.Circle.OrganisationOf(id) == organisation && s.Network.Host().Network().Connectedness(id) == network.Connected {
			n++
		}
	}
	return n
}

// Members says who is in the circle.
func (s *Service) Members(context.Context) (*karasuv1.ListMembersResponse, error) {
	members, list, record := s.Circle.Members()
	out := &karasuv1.ListMembersResponse{Circle: s.Circle.Name, MayChange: s.Circle.MayChange() == nil}
	if list != nil {
		out.Revision, out.Created, out.NotAfter, out.SignedBy = list.Revision, record.Created.Unix(), record.NotAfter.Unix(), record.Author.String()
	}
	if chain := s.Circle.Appointments(); len(chain) > 0 {
		out.FoundersNotAfter = chain[0].NotAfter.Unix()
	}
	authors := s.Commons.Authors()
	for _, m := range members {
		w := &karasuv1.CircleMember{
			OrganisationId: m.Organisation.String(), Name: m.Name, Role: m.Role, Founding: m.Founding, Dropped: m.Drop,
			Connected: uint32(s.connectedHosts(m.Organisation)), Records: uint32(authors[m.Organisation].Usable), Self: m.Self,
		}
		if m.Name == "" {
			w.Name = authors[m.Organisation].Organisation
			if m.Self {
				w.Name = s.Config.Organisation
			}
		}
		if !m.Removed.IsZero() {
			w.Removed = m.Removed.Unix()
		}
		if m.Organisation == s.Network.ID() || s.Network.Host().Network().Connectedness(m.Organisation) == network.Connected {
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
func (s *Service) ChangeMembers(ctx context.Context, c membership.Change) (*karasuv1.ChangeMembersResponse, error) {
	list, err := s.Circle.Change(ctx, c)
	if err != nil {
		return nil, err
	}
	n := 0
	members, _, _ := s.Circle.Members()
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
func (s *Service) AnnounceOrganisation(ctx context.Context, envelope []byte) (*karasuv1.AnnounceOrganisationResponse, error) {
	r, err := commons.Open(envelope)
	if err == nil {
		err = membership.CheckAnnounced(r)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if d, err := commons.DecodeHost(r); err == nil && !s.Commons.Valid(d, time.Now()) {
		return nil, fmt.Errorf("%w: %w of host %s is %s", ErrRefused, membership.ErrDelegation, d.Host, s.ending(d))
	}
	fresh, err := s.Exchange.Introduce(ctx, r)
	var refusal *exchange.RefusalError
	switch {
	case errors.As(err, &refusal):
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	case err != nil:
		return nil, err
	}
	return &karasuv1.AnnounceOrganisationResponse{
		New: fresh, OrganisationId: r.Author.String(), Peers: uint32(len(s.Network.Host().Network().Peers())),
	}, s.Circle.Update(ctx)
}
