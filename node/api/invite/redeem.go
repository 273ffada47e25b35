package invite

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// maxNames limits the members named in a response.
const maxNames = 50

var (
	errUsed    = errors.New("the invitation has already been used; ask for a new one")
	errRevoked = errors.New("the invitation was revoked; ask for a new one")
	errUnknown = errors.New("the inviting daemon does not know this invitation; ask for a new one")
)

// isGuest includes used, revoked and expired invitations, so that their holders learn the reason.
func (s *Issuer) isGuest(id peer.ID) bool {
	return slices.ContainsFunc(s.ledger.Load().Invitations, func(e entry) bool { return e.Guest == id && !s.forgotten(e) })
}

func (s *Issuer) answer(ctx context.Context, guest peer.ID, raw []byte) ([]byte, error) {
	var req karasuv1.JoinRequest
	if err := proto.Unmarshal(raw, &req); err != nil {
		return nil, err
	}
	repeated, err := s.redeem(ctx, guest, &req)
	if err != nil {
		return proto.Marshal(&karasuv1.JoinResponse{Rejection: err.Error()})
	}
	res := &karasuv1.JoinResponse{Repeated: repeated}
	for _, m := range s.members() {
		res.MemberCount++
		if m.Self {
			m.Name = s.o.Config.Organisation
		} else if m.Name == "" {
			m.Name = m.Organisation.String()
		}
		if len(res.Members) < maxNames {
			res.Members = append(res.Members, m.Name)
		}
	}
	return proto.Marshal(res)
}

func (s *Issuer) members() []membership.Listed {
	members, _, _ := s.o.Circle.Members()
	return slices.DeleteFunc(members, func(m membership.Listed) bool { return !m.Removed.IsZero() })
}

func (s *Issuer) redeem(ctx context.Context, guest peer.ID, req *karasuv1.JoinRequest) (repeated bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.draft()
	i := slices.IndexFunc(l.Invitations, func(e entry) bool { return e.Guest == guest })
	if i < 0 {
		return false, errUnknown
	}
	organisation, err := s.identify(guest, req)
	if err != nil {
		return false, err
	}
	member := slices.ContainsFunc(s.members(), func(m membership.Listed) bool { return m.Organisation == organisation })
	e := &l.Invitations[i]
	repeated = e.UsedBy != ""
	switch {
	case repeated && (e.UsedBy != organisation || !member): // a removed member cannot use it again
		return false, errUsed
	case e.Revoked:
		return false, errRevoked
	case !s.o.Circle.Now().Before(e.Expires):
		return false, expired(e.Expires)
	case s.o.Circle.MayChange() != nil:
		return false, errors.New("the inviting organisation is no longer an admin; ask another admin for an invitation")
	case s.o.Circle.Held():
		return false, errors.New("the inviting daemon was restored from a backup; try again after its admin has run karasu share resume")
	case req.GetCheck():
		return repeated, nil
	}
	if !repeated {
		e.UsedBy = organisation
		if err := s.admit(ctx, l, *e, member); err != nil {
			s.o.Circle.Logger.ErrorContext(ctx, "cannot add the invited member", "name", e.Name, "error", err)
			return false, errors.New("the inviting daemon could not update the members; ask its admin to check the log")
		}
	}
	if len(req.GetDelegation()) > 0 {
		_, err = s.o.Announce(ctx, req.GetDelegation())
	}
	return repeated, err
}

// admit records the use before adding the member: a crash in between wastes the invitation
// instead of allowing a second use. An existing member keeps its name and role.
func (s *Issuer) admit(ctx context.Context, l *ledger, e entry, member bool) error {
	if err := s.save(l); err != nil || member {
		return err
	}
	if _, err := s.o.Circle.Change(ctx, membership.Change{Organisation: e.UsedBy, Name: e.Name, Role: e.Role}); err != nil {
		return err
	}
	s.o.Circle.Logger.InfoContext(ctx, "member joined by invitation", "name", e.Name, "organisation", e.UsedBy.String())
	return nil
}

// identify returns the organisation that a request proves to act for; empty in a check without a host.
func (s *Issuer) identify(guest peer.ID, req *karasuv1.JoinRequest) (peer.ID, error) {
	host := peer.ID(req.GetHost())
	switch {
	case host == "" && req.GetCheck():
		return "", nil
	case s.isGuest(host) || !signedBy(host, joinDomain+string(guest), req.GetSignature()):
		return "", errors.New("invalid host signature")
	case len(req.GetDelegation()) == 0:
		return host, nil
	}
	record, err := commons.Open(req.GetDelegation())
	if err == nil {
		err = membership.CheckAnnounced(record)
	}
	if err != nil {
		return "", fmt.Errorf("invalid delegation: %w", err)
	}
	d, err := commons.DecodeHost(record)
	if err != nil || d.Host != host || !s.o.Circle.Store.Valid(d, s.o.Circle.Now()) {
		return "", errors.New("this host's delegation is expired, revoked or invalid; get a new one with: karasu org request")
	}
	return d.Organisation, nil
}
