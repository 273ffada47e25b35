package browse

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Peers describes the node's peers.
type Peers struct {
	Commons  *commons.DB
	Signer   *commons.Signer
	Circle   *membership.Circle
	Network  *p2p.Network
	Exchange *exchange.Exchange
}

// List lists the peers that the daemon knows: those of the network, then authors
// whose records came by way of others.
func (s *Peers) List(context.Context) ([]*karasuv1.Peer, error) {
	authors := s.Commons.Authors()
	peers := s.Network.Peers()
	offenders := make(map[peer.ID]exchange.Offender)
	for _, o := range s.Exchange.Offenders() {
		offenders[o.ID] = o
	}
	strangers := make(map[peer.ID]uint32)
	for _, t := range s.Network.TurnedAway() {
		strangers[t.ID] = uint32(min(t.Times, math.MaxUint32))
	}
	out := make([]*karasuv1.Peer, 0, len(peers))
	present := make(map[peer.ID]bool)
	for _, p := range peers {
		organisation := s.Circle.OrganisationOf(p.ID)
		present[organisation] = true
		author := authors[organisation]
		wire := &karasuv1.Peer{
			PeerId: p.ID.String(), Organisation: author.Organisation, Connected: p.Connected,
			LatencyMs: float64(p.Latency.Microseconds()) / 1e3, Records: uint32(author.Usable),
			Bootstrap: p.Bootstrap, LastError: p.LastError, Relayed: p.Relayed, Hub: p.Hub,
			OrganisationId: organisation.String(), Equivocations: uint32(author.Equivocations), TurnedAway: strangers[p.ID],
		}
		if p.Scored {
			wire.Score, wire.ScoreReason = proto.Float64(p.Score), p.ScoreReason
		}
		for _, addr := range p.Addrs {
			wire.Addresses = append(wire.Addresses, addr.String())
		}
		addContact(wire, s.Network.LastContact(p.ID))
		blame(wire, offenders[p.ID])
		delete(offenders, p.ID)
		delete(strangers, p.ID)
		out = append(out, wire)
	}
	present[s.Signer.Writer().Organisation] = true
	for _, id := range slices.Sorted(maps.Keys(authors)) {
		if author := authors[id]; !present[id] && author.Usable+author.Equivocations > 0 {
			wire := &karasuv1.Peer{
				PeerId: id.String(), Organisation: author.Organisation, Records: uint32(author.Usable), ViaOthers: true,
				OrganisationId: id.String(), Equivocations: uint32(author.Equivocations), TurnedAway: strangers[id],
			}
			delete(strangers, id)
			addContact(wire, s.Network.LastContact(id))
			blame(wire, offenders[id])
			delete(offenders, id)
			out = append(out, wire)
		}
	}
	// Who misbehaved and left is worth knowing, too.
	for _, id := range slices.Sorted(maps.Keys(offenders)) {
		wire := &karasuv1.Peer{PeerId: id.String(), OrganisationId: s.Circle.OrganisationOf(id).String(), TurnedAway: strangers[id]}
		blame(wire, offenders[id])
		delete(strangers, id)
		out = append(out, wire)
	}
	// So is who is kept out.
	for _, id := range slices.Sorted(maps.Keys(strangers)) {
		out = append(out, &karasuv1.Peer{PeerId: id.String(), OrganisationId: s.Circle.OrganisationOf(id).String(), TurnedAway: strangers[id]})
	}
	return out, nil
}

func addContact(p *karasuv1.Peer, c p2p.Contact) {
	if !c.At.IsZero() {
		p.Release, p.LastContact = c.Release, c.At.Unix()
	}
}

// blame says what was a peer's fault; the zero offender is nothing.
func blame(p *karasuv1.Peer, o exchange.Offender) {
	p.GreylistedSeconds, p.LastRefusal = o.Greylisted.Seconds(), o.Last
	for reason, n := range o.Refused {
		p.Refusals = append(p.Refusals, &karasuv1.Refusal{Reason: string(reason), Count: n})
	}
	slices.SortFunc(p.Refusals, func(x, y *karasuv1.Refusal) int {
		return cmp.Or(cmp.Compare(y.GetCount(), x.GetCount()), cmp.Compare(x.GetReason(), y.GetReason()))
	})
}

// Reset forgets remembered peers, pauses and offences, and dials anew.
func (s *Peers) Reset(context.Context) (forgotten, pardoned int, err error) {
	return s.Network.Reset(), s.Exchange.Pardon(), nil
}

// CloneWarning returns [exchange.Exchange.CloneWarning].
func (s *Peers) CloneWarning() string { return s.Exchange.CloneWarning() }
