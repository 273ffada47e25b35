package doctor

import (
	"github.com/dustin/go-humanize"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/store/commons"
)

// keep suggests network.keep = "used" to a member that stores all of a large community, although a hub does. It is no
// warning, since nothing is wrong, and scripts may take one for a fault.
func (c *checks) keep(network config.NetworkConfig, stored []commons.TopicCount, hasHub bool) {
	received := 0
	for _, t := range stored {
		received += t.Received
	}
	if hasHub && network.KeepsEverythingByDefault() && received > config.LargeCommunity {
		c.ok("records", `this home stores all %s records of its peers; to store only the programs that it publishes or asks about, `+
			`which any member can then see, set keep = "used" under [network] in config.toml`, humanize.Comma(int64(received)))
	}
}
