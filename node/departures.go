package node

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/node/api/departure"
	"github.com/karasu-project/karasu/node/config"
)

// openDepartures also ends a departure that the last run began. A failure, as on a full disk, must not keep the daemon from starting.
func (a *App) openDepartures(ctx context.Context) (err error) {
	a.departures, err = departure.Open(departure.Options{
		File: a.home.LeavingFile(), Commons: a.commons, Signer: a.signer, Network: a.network, Exchange: a.exchange, Sharing: a.sharing,
		Held: a.hold.Active, Pending: a.publication.PendingRetractions, OrganisationOf: a.circle.OrganisationOf, Finish: a.applyDeparture, Logger: a.logger,
	})
	if err == nil {
		a.publication.Departures = a.departures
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
