// Package publication stands between the records that package sharing has signed and the network. It decides whether
// one may be sent now, delivers retractions, and tells the operator what has left the node.
package publication

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/api/departure"
	"github.com/karasu-project/karasu/node/api/ignored"
	"github.com/karasu-project/karasu/node/api/members"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/interest"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Service is safe for concurrent use once its fields are set.
type Service struct {
	Home       config.Home
	Config     config.Config
	Commons    *commons.DB
	Signer     *commons.Signer
	Circle     *membership.Circle
	Network    *p2p.Network
	Exchange   *exchange.Exchange
	Follower   *interest.Follower
	Members    *members.Service
	Sharing    *sharing.Service
	History    *sharing.History
	Hold       *sharing.Hold
	AuditLog   *share.AuditLog
	Departures *departure.Service
	Evidence   *ignored.Service
	Logger     *slog.Logger
}

// Preview shows exactly the records that leave, and what is withheld. The zero trial is the policy as configured.
func (s *Service) Preview(ctx context.Context, trial share.Trial) (*karasuv1.PreviewShareResponse, error) {
	out, err := s.Sharing.Preview(ctx, trial)
	if err != nil {
		return nil, err
	}
	_, out.Outdated = s.Config.ChangedIn(s.Home)
	if s.Config.Network.Role == p2p.Hub {
		out.ForwardedOrganisations = s.forwardedOrganisations()
	}
	for _, addr := range s.Network.Addrs() {
		out.Addresses = append(out.Addresses, addr.String())
	}
	return out, nil
}

// Retract withdraws what was shared of a job or a topic and keeps it from leaving, or
// lets it leave again. Unless it undoes a retraction, it waits up to ten seconds for
// the connected peers to confirm the node's retractions.
func (s *Service) Retract(ctx context.Context, req *karasuv1.RetractShareRequest) (*karasuv1.RetractShareResponse, error) {
	out, err := s.Sharing.Retract(ctx, req)
	if err != nil {
		return nil, err
	}
	if !req.GetUndo() {
		out.Receipts, out.FormerNetworks = s.deliverRetractions(ctx), s.Network.Position().Former
	}
	out.UnconfirmedRetractions = uint32(len(s.PendingRetractions()))
	return out, nil
}

// Records describes the records of the commons that a request asks for.
func (s *Service) Records(ctx context.Context, req *karasuv1.ListRecordsRequest) (*karasuv1.ListRecordsResponse, error) {
	s.Follower.AwaitRecords(ctx)
	return s.Sharing.Records(ctx, req)
}

// Record decodes and verifies a record of the commons by its id or its first digits.
// The error wraps [api.ErrNoRecord] where there is none, or more than one.
func (s *Service) Record(ctx context.Context, digits string) (*karasuv1.GetRecordResponse, error) {
	return s.Sharing.Record(ctx, digits)
}

// OtherAuthors returns the other organisations of which the node has records.
func (s *Service) OtherAuthors() []peer.ID {
	authors := s.Commons.Authors()
	delete(authors, s.Signer.Writer().Organisation)
	delete(authors, s.Network.ID())
	return slices.Sorted(maps.Keys(authors))
}

// forwardedOrganisations names those whose records a hub has, and its members that have none yet.
func (s *Service) forwardedOrganisations() (names []string) {
	ids, authors := s.OtherAuthors(), s.Commons.Authors()
	for _, member := range s.Network.Members() {
		if id, err := peer.Decode(member); err == nil {
			ids = append(ids, s.Circle.OrganisationOf(id))
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		names = append(names, cmp.Or(authors[id].Organisation, id.String()))
	}
	slices.Sort(names)
	return names
}
