package departure

import (
	"log/slog"
	"os"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/boundary"
	"github.com/karasu-project/karasu/node/network/interest"
	"github.com/karasu-project/karasu/store/commons"
)

// ForgetNetwork deletes the peers and the records of a network that the home has left. They must not reach the
// next network, and their retractions would no longer arrive.
func ForgetNetwork(home config.Home, records *commons.DB, own peer.ID, logger *slog.Logger, members boundary.Network) error {
	for _, file := range append(interest.Files(home.DataDir), home.PeersFile(), home.CircleHubsFile()) {
		if err := os.RemoveAll(file); err != nil {
			return err
		}
	}
	kept, err := OrganisationsOf(records, members)
	if err != nil {
		return err
	}
	n, err := records.DiscardNetworkExcept(own, kept)
	if err == nil {
		logger.Info("left a network and deleted the received records", "records", n)
	}
	return err
}

// OrganisationsOf returns some peers, and the organisations that have delegated to them.
func OrganisationsOf(records *commons.DB, members boundary.Network) (map[peer.ID]bool, error) {
	found := make(map[peer.ID]bool)
	for _, member := range members {
		if id, err := peer.Decode(member); err == nil {
			found[id] = true
		}
	}
	control, err := records.All(func(t model.Topic) bool { return t == commons.ControlTopic() })
	for _, r := range control {
		if d, err := commons.DecodeHost(r); err == nil && found[d.Host] {
			found[r.Author] = true
		}
	}
	return found, err
}
