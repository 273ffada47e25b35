package node

import (
	"cmp"
	"context"
	"maps"
	"os"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api/departure"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/boundary"
	"github.com/karasu-project/karasu/store/commons"
)

// otherAuthors returns the other organisations of which the node has records.
func (a *App) otherAuthors() []peer.ID {
	authors := a.commons.Authors()
	delete(authors, a.signer.Writer().Organisation)
	delete(authors, a.network.ID())
	return slices.Sorted(maps.Keys(authors))
}

// forwardedOrganisations names those whose records a hub has, and its members that have none yet.
func (a *App) forwardedOrganisations() (names []string) {
	ids, authors := a.otherAuthors(), a.commons.Authors()
	for _, member := range a.network.Members() {
		if id, err := peer.Decode(member); err == nil {
			ids = append(ids, a.circle.OrganisationOf(id))
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		names = append(names, cmp.Or(authors[id].Organisation, id.String()))
	}
	slices.Sort(names)
	return names
}

// openDepartures also ends a departure that the last run began. A failure, as on a full disk, must not keep the daemon from starting.
func (a *App) openDepartures(ctx context.Context) (err error) {
	a.departures, err = departure.Open(departure.Options{
		File: a.home.LeavingFile(), Commons: a.commons, Signer: a.signer, Network: a.network, Exchange: a.exchange, Sharing: a.sharing,
		Held: a.hold.Active, Pending: a.pendingRetractions, OrganisationOf: a.circle.OrganisationOf, Finish: a.applyDeparture, Logger: a.logger,
	})
	if err == nil {
		a.complain(ctx, "publish again after a departure", a.departures.Cancel(ctx))
	}
	return err
}

// applyDeparture restarts the node if config.toml no longer has all of its networks.
func (a *App) applyDeparture(ctx context.Context) (hasLeft bool, _ error) {
	file, err := config.Load(a.home)
	if err != nil {
		return false, err
	}
	isGone := func(id string) bool { return !slices.Contains(file.Networks(), id) }
	hasLeft = slices.ContainsFunc(a.config.Networks(), isGone) || file.Circle.Name != a.config.Circle.Name
	if hasLeft && a.issuer != nil {
		_, err = a.issuer.ApplyCircle(ctx, nil)
	}
	return hasLeft, err
}

// unfinishedDeparture says what remains to be done of leaving a network, or returns "".
func (a *App) unfinishedDeparture() string {
	switch {
	case a.forgetErr != nil:
		return "the records of a network that this home has left are deleted at a later start, because that failed: " + a.forgetErr.Error()
	case a.departures.IsOpen():
		return "nothing is published until the daemon has finished or cancelled karasu leave, which takes a minute unless the disk is full"
	}
	return ""
}

// forgetNetwork deletes the peers and the records of a network that the home has left. They must not reach the
// next network, and their retractions would no longer arrive.
func (a *App) forgetNetwork(members boundary.Network) error {
	for _, file := range []string{a.home.PeersFile(), a.home.CircleHubsFile(), a.lastExchangeFile(), a.askedFile()} {
		if err := os.RemoveAll(file); err != nil {
			return err
		}
	}
	kept, err := a.organisationsOf(members)
	if err != nil {
		return err
	}
	n, err := a.commons.DiscardNetworkExcept(a.signer.Writer().Organisation, kept)
	if err == nil {
		a.logger.Info("left a network and deleted the received records", "records", n)
	}
	return err
}

// organisationsOf returns some members, and the organisations that have delegated to them.
func (a *App) organisationsOf(members boundary.Network) (map[peer.ID]bool, error) {
	found := make(map[peer.ID]bool)
	for _, member := range members {
		if id, err := peer.Decode(member); err == nil {
			found[id] = true
		}
	}
	control, err := a.commons.All(func(t model.Topic) bool { return t == commons.ControlTopic() })
	for _, r := range control {
		if d, err := commons.DecodeHost(r); err == nil && found[d.Host] {
			found[r.Author] = true
		}
	}
	return found, err
}
