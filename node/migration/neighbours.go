package migration

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/api/departure"
	"github.com/karasu-project/karasu/node/api/publication"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/network/boundary"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/store/commons"
)

// partFromNeighbours ends the exchange that releases up to 0.15.0 had with any home on the local network, as long as
// neither had joined anything. It deletes the neighbours' records, and notes where to send this home's retractions.
func (m *Migrator) partFromNeighbours(ctx context.Context) error {
	return boundary.MigrateNeighbours(m.options.Home.DataDir, func(neighbours, members boundary.Network) error {
		joined := m.options.Config.Networks()
		neighbours = slices.DeleteFunc(neighbours, func(id string) bool { return slices.Contains(joined, id) })
		return errors.Join(m.noteFormerNeighbours(ctx, neighbours), m.dropRecordsOf(neighbours, members))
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

// dropRecordsOf deletes the neighbours' records. Neighbours also forwarded those of strangers. A home without a network
// therefore keeps only its members' records, and loses those from files, which it cannot tell from the others.
func (m *Migrator) dropRecordsOf(neighbours, members boundary.Network) error {
	records, settings := m.options.Commons, m.options.Config
	ofNeighbour, neighboursErr := departure.OrganisationsOf(records, neighbours)
	ofMember, err := departure.OrganisationsOf(records, members)
	if err := errors.Join(neighboursErr, err); err != nil {
		return err
	}
	hasNetwork := settings.HasJoined() || settings.Network.Role == p2p.Hub || len(settings.Network.Allow) > 0
	dropped := map[peer.ID]time.Time{}
	for author := range records.Authors() {
		isChosen := ofMember[author] || author == m.options.Organisation
		if !isChosen && (ofNeighbour[author] || !hasNetwork) {
			dropped[author] = time.Time{}
		}
	}
	_, err = records.DropSince(dropped)
	return err
}
