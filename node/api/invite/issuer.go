package invite

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	defaultValidSeconds = 7 * 24 * 3600
	maxValidSeconds     = 90 * 24 * 3600
	// retention is how long an invitation stays listed after its expiry.
	retention      = 30 * 24 * time.Hour
	maxInvitations = 2000
)

// Options connect an [Issuer] to its daemon.
type Options struct {
	Home    config.Home
	Config  config.Config
	Key     crypto.PrivKey
	Circle  *membership.Circle
	Network *p2p.Network
	// Announce publishes the delegation record of a new member's host.
	Announce func(ctx context.Context, envelope []byte) (*karasuv1.AnnounceOrganisationResponse, error)
	// Restart requests a restart of the node without blocking, at most once; nil if that is unsupported.
	Restart func(config.Config)
}

// Issuer implements InvitationService and answers join requests. It is safe for concurrent use.
type Issuer struct {
	o Options
	// mu serialises changes. Readers use the immutable ledger without it, since a change of
	// the members calls back into isGuest.
	mu     sync.Mutex
	ledger atomic.Pointer[ledger]
	// restarting lets a client tell this node from its successor.
	restarting atomic.Bool
}

// ledger is the content of invitations.json. It contains no secret.
type ledger struct {
	// Addresses are the ones last given explicitly.
	Addresses   []string `json:"addresses,omitempty"`
	Invitations []entry  `json:"invitations"`
}

type entry struct {
	Guest   peer.ID       `json:"guest"`
	Circle  string        `json:"circle"`
	Name    string        `json:"name"`
	Role    karasuv1.Role `json:"role"`
	Expires time.Time     `json:"expires"`
	Revoked bool          `json:"revoked,omitempty"`
	UsedBy  peer.ID       `json:"used_by,omitempty"`
}

func (e entry) message(now time.Time) *karasuv1.Invitation {
	id := e.Guest.String()
	m := &karasuv1.Invitation{Id: id[max(0, len(id)-8):], Name: e.Name, Role: e.Role, Expires: e.Expires.Unix(), State: "open"}
	switch {
	case e.UsedBy != "":
		m.State, m.UsedBy = "used", e.UsedBy.String()
	case e.Revoked:
		m.State = "revoked"
	case !now.Before(e.Expires):
		m.State = "expired"
	}
	return m
}

// NewIssuer reads the home's invitations and serves their holders on the network.
func NewIssuer(o Options) (*Issuer, error) {
	s, l := &Issuer{o: o}, &ledger{}
	if err := statefile.ReadJSON(o.Home.InvitationsFile(), l); err != nil {
		return nil, err
	}
	l.Invitations = slices.DeleteFunc(l.Invitations, func(e entry) bool { return e.Circle != o.Circle.Name })
	s.ledger.Store(l)
	if !o.Circle.Open() && len(o.Config.Network.Allow) == 0 {
		o.Network.ServeGuests(s.isGuest, s.answer)
	}
	return s, nil
}

// HasInvited reports whether a home has issued an invitation to a circle. Its guests and members dial it, so its
// port must be open. [NewIssuer] reports a damaged file.
func HasInvited(home config.Home, circle string) bool {
	var l ledger
	err := statefile.ReadJSON(home.InvitationsFile(), &l)
	return err == nil && slices.ContainsFunc(l.Invitations, func(e entry) bool { return e.Circle == circle })
}

// draft returns a copy of the ledger for changing, without the entries past their retention.
func (s *Issuer) draft() *ledger {
	l := *s.ledger.Load()
	l.Invitations = slices.DeleteFunc(slices.Clone(l.Invitations), s.forgotten)
	return &l
}

func (s *Issuer) forgotten(e entry) bool { return s.o.Circle.Now().Sub(e.Expires) > retention }

func (s *Issuer) save(l *ledger) error {
	if err := statefile.WriteJSON(s.o.Home.InvitationsFile(), l); err != nil {
		return fmt.Errorf("save invitations: %w", err)
	}
	s.ledger.Store(l)
	return nil
}

// Validate checks the fields of a request for an invitation.
func Validate(m *karasuv1.CreateInvitationRequest) error {
	switch {
	case strings.TrimSpace(m.GetName()) == "":
		return errors.New("name the organisation to invite")
	case m.GetValidSeconds() < 0 || m.GetValidSeconds() > maxValidSeconds:
		return errors.New("the validity must be between 1 second and 90 days")
	case karasuv1.Role_name[int32(m.GetRole())] == "":
		return errors.New("the role must be member, hub or admin")
	case len(m.GetAddresses()) > maxAddresses:
		return fmt.Errorf("an invitation has at most %d addresses", maxAddresses)
	}
	for _, a := range m.GetAddresses() {
		if _, err := ParseAddress(a); err != nil {
			return err
		}
	}
	return commons.ValidateOrganisation(m.GetName())
}

// CreateInvitation implements InvitationService.
func (s *Issuer) CreateInvitation(
	_ context.Context, req *connect.Request[karasuv1.CreateInvitationRequest],
) (*connect.Response[karasuv1.CreateInvitationResponse], error) {
	m := req.Msg
	if err := Validate(m); err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	if s.o.Circle.Held() {
		return nil, precondition(membership.ErrHeld)
	}
	if err := cmp.Or(s.o.Circle.MayChange(), checkAllowlist(s.o.Config)); err != nil {
		return nil, precondition(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	l, now := s.draft(), s.o.Circle.Now()
	if len(l.Invitations) >= maxInvitations {
		return nil, precondition(fmt.Errorf("the limit of %d invitations is reached; use karasu members add", maxInvitations))
	}
	if err := s.o.Network.OpenPort(); err != nil {
		return nil, precondition(errNoPort(err))
	}
	if len(m.GetAddresses()) > 0 {
		l.Addresses = m.GetAddresses()
	}
	text, err := s.newToken(m.GetName(), now.Unix()+cmp.Or(m.GetValidSeconds(), defaultValidSeconds), l.Addresses)
	if err != nil {
		return nil, precondition(err)
	}
	t, err := Parse(text, now)
	if err != nil {
		return nil, err
	}
	e := entry{Guest: t.guest, Circle: t.Circle, Name: t.Name, Role: cmp.Or(m.GetRole(), karasuv1.Role_ROLE_MEMBER), Expires: t.Expires.UTC()}
	l.Invitations = append(l.Invitations, e)
	if err := s.save(l); err != nil {
		return nil, err
	}
	out := &karasuv1.CreateInvitationResponse{Invitation: e.message(now), Token: text, Circle: t.Circle}
	for _, a := range t.Issuer.Addrs {
		out.Addresses = append(out.Addresses, a.String())
	}
	return connect.NewResponse(out), nil
}

func (s *Issuer) newToken(name string, expires int64, addresses []string) (string, error) {
	m := &karasuv1.InvitationToken{
		Circle: s.o.Circle.Name, Issuer: []byte(s.o.Network.ID()), IssuerName: s.o.Config.Organisation,
		Seed: make([]byte, ed25519.SeedSize), Expires: expires, Name: name, NeedsPsk: s.o.Config.Circle.PSKFile != "",
	}
	if _, err := rand.Read(m.Seed); err != nil {
		return "", err
	}
	for _, id := range s.o.Circle.Founding {
		m.Admins = append(m.Admins, []byte(id))
	}
	// They only matter if there are other admins than the founders, and they lengthen the token.
	chain := s.o.Circle.Appointments()
	appointed := func(id peer.ID) bool { return !slices.Contains(s.o.Circle.Founding, id) }
	if len(chain) > 0 && slices.ContainsFunc(chain[0].Admins, appointed) {
		m.Appointments = membership.EncodeAppointments(chain)
	}
	for _, text := range addresses {
		a, err := ParseAddress(text)
		if err != nil {
			return "", err
		}
		m.Addresses = append(m.Addresses, a.Bytes())
	}
	if len(addresses) == 0 {
		for _, a := range Advertised(s.o.Network.Host().Addrs()) {
			m.Addresses = append(m.Addresses, a.Bytes())
		}
	}
	if len(m.Addresses) == 0 {
		return "", errNotReachable
	}
	return seal(m, s.o.Key)
}

// ListInvitations implements InvitationService.
func (s *Issuer) ListInvitations(
	context.Context, *connect.Request[karasuv1.ListInvitationsRequest],
) (*connect.Response[karasuv1.ListInvitationsResponse], error) {
	if s.restarting.Load() {
		return nil, connect.NewError(connect.CodeUnavailable, errors.New("the node is restarting"))
	}
	out := &karasuv1.ListInvitationsResponse{}
	for _, e := range s.draft().Invitations {
		out.Invitations = append(out.Invitations, e.message(s.o.Circle.Now()))
	}
	return connect.NewResponse(out), nil
}

// RevokeInvitation implements InvitationService.
func (s *Issuer) RevokeInvitation(
	_ context.Context, req *connect.Request[karasuv1.RevokeInvitationRequest],
) (*connect.Response[karasuv1.RevokeInvitationResponse], error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l, now, id := s.draft(), s.o.Circle.Now(), req.Msg.GetId()
	out := &karasuv1.RevokeInvitationResponse{}
	var none error = connect.NewError(connect.CodeNotFound, fmt.Errorf("no open invitation %.64q; see: karasu invite list", id))
	for i, e := range l.Invitations {
		switch m := e.message(now); {
		case m.GetId() != id && e.Name != id:
		case e.UsedBy != "":
			none = precondition(fmt.Errorf("the invitation has already been used; remove the member with: karasu members remove %s", e.UsedBy))
		case m.GetState() == "open":
			l.Invitations[i].Revoked = true
			out.Invitations = append(out.Invitations, l.Invitations[i].message(now))
		}
	}
	if len(out.Invitations) == 0 {
		return nil, none
	}
	if err := s.save(l); err != nil {
		return nil, err
	}
	return connect.NewResponse(out), nil
}

// ApplyCircle implements InvitationService.
func (s *Issuer) ApplyCircle(context.Context, *connect.Request[karasuv1.ApplyCircleRequest]) (*connect.Response[karasuv1.ApplyCircleResponse], error) {
	if s.o.Restart == nil {
		return nil, precondition(errors.New("this node is embedded in another program; restart that program"))
	}
	file, err := config.Load(s.o.Home)
	if err != nil {
		return nil, precondition(err)
	}
	// Pending edits of the sharing policy or of listen addresses wait for a real restart: the
	// user has not previewed the former, and the latter could fail.
	next := s.o.Config
	next.Circle, next.Workloads, next.Naming = file.Circle, file.Workloads, file.Naming
	next.Catalog, next.Cost = file.Catalog, file.Cost
	if next.Unnamed() {
		next.Organisation = file.Organisation
	}
	if file.Share.PublishesNothing() { // a reader must not wait
		next.Share = file.Share
	}
	next.Share.Lasting = file.Share.Lasting // karasu join has previewed it
	n := &next.Network
	n.FollowHubs, n.Keep, n.KeepIsDefault = file.Network.FollowHubs, file.Network.Keep, file.Network.KeepIsDefault
	n.Role, n.Bootstrap, n.Relays, n.Allow = file.Network.Role, file.Network.Bootstrap, file.Network.Relays, file.Network.Allow
	if next.IsPersonalHub() != s.o.Config.IsPersonalHub() { // founding opens its port, and leaving closes it
		n.Listen, n.PinsDefaultPort = file.Network.Listen, file.Network.PinsDefaultPort
	}
	network, err := s.o.Home.P2P(next)
	_, catalogErr := s.o.Home.Catalog(next)
	if err := cmp.Or(err, catalogErr, next.Validate(), network.Validate()); err != nil {
		return nil, precondition(err)
	}
	if !s.restarting.Swap(true) {
		s.o.Restart(next)
	}
	return connect.NewResponse(&karasuv1.ApplyCircleResponse{}), nil
}

func precondition(err error) error { return connect.NewError(connect.CodeFailedPrecondition, err) }
