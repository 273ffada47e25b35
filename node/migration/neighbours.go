package migration

import (
	"context"
	"errors"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/api/departure"
	"github.com/karasu-project/karasu/node/api/ignored"
	"github.com/karasu-project/karasu/node/api/publication"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/network/boundary"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/store/commons"
)

// partFromNeighbours ends the exchange that releases up to 0.15.0 had with any home on the local network, as long as
// neither had joined anything. It ignores the neighbours' records, and notes where to send this home's retractions.
func (m *Migrator) partFromNeighbours(ctx context.Context) error {
	return boundary.MigrateNeighbours(m.options.Home.DataDir, m.options.Config.Networks(), func(neighbours, members boundary.Network) error {
		return errors.Join(m.noteFormerNeighbours(ctx, neighbours), m.ignoreNeighbours(neighbours, members))
	})
}

func (m *Migrator) noteFormerNeighbours(ctx context.Context, neighbours boundary.Network) error {
	home := m.options.Home
	remembered, err := p2p.RememberedPeers(home.PeersFile())
	if err != nil { // the daemon starts without that file too
		m.options.Logger.WarnContext(ctx, "former neighbours get no retractions, since their addresses are lost", "error", err)
	}
	return statefile.WriteJSON(home.FormerNeighboursFile(), publication.FormerNeighbours{
		Peers: slices.DeleteFunc(remembered, func(p peer.AddrInfo) bool { return !slices.Contains(neighbours, p.ID.String()) }),
		Until: m.options.Commons.Now().Add(commons.MaxLifetime),
	})
}

// ignoreNeighbours keeps the records of those that the owner has not chosen from answers and from peers. The records of
// other authors stay as they are, since one that a neighbour has forwarded cannot be told from one that came in a file.
func (m *Migrator) ignoreNeighbours(neighbours, members boundary.Network) error {
	records, settings := m.options.Commons, m.options.Config
	if settings.Circle.Name != "" { // it accepts only the records of organisations that an admin or the owner has chosen
		return nil
	}
	isNeighbour, neighboursErr := departure.OrganisationsOf(records, neighbours)
	isChosen, err := departure.OrganisationsOf(records, slices.Concat(members, settings.Networks(), settings.Network.Allow))
	if err := errors.Join(neighboursErr, err); err != nil {
		return err
	}
	names := map[peer.ID]string{}
	for id, author := range records.Authors() {
		if isNeighbour[id] && !isChosen[id] && id != m.options.Organisation {
			names[id] = author.Organisation
		}
	}
	return ignored.MigrateNeighbours(m.options.Home.IgnoredFile(), names)
}
