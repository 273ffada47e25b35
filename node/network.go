package node

import (
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/api/departure"
	"github.com/karasu-project/karasu/node/api/invite"
	"github.com/karasu-project/karasu/node/api/members"
	"github.com/karasu-project/karasu/node/api/publication"
	"github.com/karasu-project/karasu/node/network/boundary"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/interest"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/store/commons"
)

// openNetwork builds the libp2p host, the circle and the exchange. None of them listens or dials yet.
func (a *App) openNetwork(ctx context.Context, key crypto.PrivKey, grant *membership.Grant, networking p2p.Config) (err error) {
	self := a.signer.Own().Writer().Organisation.String()
	a.forgetErr = boundary.FinishDeparture(a.home.DataDir, self, a.config.Networks(), func(left boundary.Network) error {
		return departure.ForgetNetwork(a.home, a.commons, a.signer.Writer().Organisation, a.logger, left)
	})
	a.complain(ctx, "leave the network", a.forgetErr) // queries must work on a full disk
	if a.network, err = p2p.New(ctx, key, networking, a.logger); err != nil {
		return err
	}
	if a.circle, err = a.newCircle(); err != nil {
		return err
	}
	a.wireNetworkServices(ctx, grant)
	a.complain(ctx, "save the home's networks", a.network.NoteAuthors(a.publication.OtherAuthors()))
	if err = a.network.Restrict(a.circle.Permit, a.circle.Hubs()); err != nil {
		return err
	}
	a.arrivals = exchange.NewArrivalLog(a.logger)
	exchanging := exchange.Options{
		Host: a.network.Host(), PubSub: a.network.PubSub(), Store: a.commons, Self: a.signer.Writer, Admit: a.members.Admit, Patterns: a.config.Network.Subscriptions(), Wanted: a.follower.Wanted,
		SyncInterval: time.Duration(a.config.Network.SyncInterval), Logger: a.logger, Tap: a.options.Tap, Leaving: a.publication.Leaving,
		Held: a.hold.Active, Superseded: a.members.RecallRemovals, AnnounceOwnOnly: a.config.AnnouncesOwnOnly(),
		Receipts: a.commons, Forwards: a.network.Forwards, Outside: a.network.Outside, Now: a.commons.Now, Received: a.arrivals.Note,
		ForwardsImported: networking.Role == p2p.Hub, ImportsAnyTopic: a.config.Network.KeepsUsedOnly(), ApplyControl: a.members.ApplyControl,
		Quotas:   exchange.Quotas{TotalBytes: int64(a.config.Network.MaxCommons), Authors: a.config.Network.MaxOrganisations},
		Returned: func(records []*commons.Record) error { return a.sharing.NoteReturned(records) },
		Vouched:  func(author peer.ID) { a.evidence.EndParting(author) }, HasExclusions: func(id peer.ID) bool { return a.evidence.HasExclusions(id) },
	}
	if networking.Role != p2p.Hub {
		exchanging.Served, exchanging.Hubs = a.network.Served, a.network.Hubs
		if a.config.HasJoined() {
			exchanging.Unconfirmed = exchange.LoadUnconfirmed(a.home.DataDir)
		}
	}
	if a.config.Network.AnnounceTopics && !a.config.Unnamed() {
		exchanging.Seal, exchanging.Organisation = a.publication.Seal, a.config.Organisation
	}
	if a.exchange, err = exchange.New(exchanging); err != nil {
		return err
	}
	a.follower.Exchange, a.members.Exchange, a.publication.Exchange = a.exchange, a.exchange, a.exchange
	if a.evidence, err = a.openEvidence(); err != nil {
		return err
	}
	a.publication.Evidence = a.evidence
	a.network.ShareExclusions(a.evidence.Announced, a.evidence.Follow)
	a.network.KeepApartBy(a.exchange.LeaveUndisclosed)
	a.network.RelyOn(a.exchange.StoresAll)
	a.network.ScoreBy(func(id peer.ID) float64 {
		if a.exchange.Greylisted(id) {
			return p2p.Excluded
		}
		return 0
	})
	return nil
}

func (a *App) networkConfig() (p2p.Config, error) {
	c, err := a.home.P2P(a.config)
	if a.options.Network != nil {
		replaced := *a.options.Network
		replaced.PSK, replaced.Circle = c.PSK, c.Circle
		return replaced, err
	}
	c.Version, c.GoodPeersPath, c.Hubs = a.options.Version, a.home.PeersFile(), a.home.Hubs()
	c.BoundaryDir, c.CircleHubsPath = a.home.DataDir, a.home.CircleHubsFile()
	c.Awaited = c.Awaited || invite.HasInvited(a.home, c.Circle)
	if a.config.Isolated() {
		c.GoodPeersPath = "" // it would dial the peers of a community that it has left
	}
	return c, err
}

// wireNetworkServices gives the follower, the members and the publication all that exists before the exchange.
func (a *App) wireNetworkServices(ctx context.Context, grant *membership.Grant) {
	n := a.config.Network
	a.follower = interest.Follower{
		DataDir: a.home.DataDir, Labels: a.labels, Commons: a.commons, Signer: a.signer, Network: a.network, Held: a.hold.Active, Logger: a.logger,
		KeepsUsedOnly: n.KeepsUsedOnly(), KeepIsDefault: n.KeepIsDefault, HasBootstrap: len(n.Bootstrap) > 0, IsHub: n.Role == p2p.Hub,
	}
	a.follower.Open(ctx, time.Duration(n.SyncInterval))
	a.members = members.Service{
		Home: a.home, Config: a.config, Commons: a.commons, Signer: a.signer, Circle: a.circle, Network: a.network, Logger: a.logger,
	}
	a.members.Grant.Store(grant)
	a.publication = publication.Service{
		Home: a.home, Config: a.config, Commons: a.commons, Signer: a.signer, Circle: a.circle, Network: a.network, Logger: a.logger,
		Follower: &a.follower, Members: &a.members, History: &a.history, Hold: a.hold, AuditLog: a.audit,
	}
}
