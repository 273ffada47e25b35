package node

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/api/ignored"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// openEvidence applies the list of ignored organisations and workloads to the commons.
func (a *App) openEvidence() (*ignored.Service, error) {
	return ignored.Open(ignored.Options{
		File: a.home.IgnoredFile(), Commons: a.commons, Self: a.signer.Writer, OrganisationOf: a.circle.OrganisationOf, Refetch: a.exchange.Reconsider,
		Hubs: ignored.HubOptions{
			File: a.home.HubExclusionsFile(), Follows: a.config.Network.FollowHubs, HasJoined: a.network.HasJoined,
			IsHub: a.config.Network.Role == p2p.Hub, MaxAnnounced: p2p.MaxExclusions, Announce: a.network.AnnounceExclusions,
			Signer: a.signer, Organisation: a.config.Organisation, Publish: a.exchange.Publish,
		},
		IsUser: a.isUser, UsersChanged: func(ctx context.Context) error { return a.sharing.UsersChanged(ctx) }, Logger: a.logger,
	})
}

// isUser reports whether a name is that of a user's token, or of a user whose jobs remain.
func (a *App) isUser(ctx context.Context, user users.User) (bool, error) {
	if slices.ContainsFunc(a.tokens.List(), func(t *karasuv1.ApiToken) bool { return t.GetName() == string(user) && api.IsUserToken(t) }) {
		return true, nil
	}
	owned, err := a.private.SelectWorkloads(ctx, private.Filter{JobPrefix: user.Prefix()})
	return len(owned) > 0 && users.Of(owned[0].Workload.Job) == user, err
}
