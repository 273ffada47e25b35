package doctor

import (
	"slices"

	"github.com/dustin/go-humanize/english"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/network/p2p"
)

// names checks the communities that network.bootstrap names.
func (c *checks) names(d p2p.Diagnosis) {
	const name = "community"
	const lookupAdvice = "check the name and this machine's DNS; if a proxy hides DNS, ask the community for a hub's full address"
	for _, n := range d.Names {
		hubs := english.Plural(len(n.Hubs), "hub", "hubs")
		switch {
		case n.LastError != "" && len(n.Hubs) == 0:
			c.fail(name, lookupAdvice, "%s", n.LastError)
		case n.LastError != "":
			c.warn(name, lookupAdvice, "%s; using %s found so far", n.LastError, hubs)
		case len(n.Hubs) == 0:
			c.skip(name, "%s has not been looked up yet", n.Name)
		default:
			c.ok(name, "%s has %s", n.Name, hubs)
		}
		if change := n.Change.String(); change != "" {
			c.warn(name, "if the community confirms the change, accept it with: karasu peers reset", "the hubs of %s have changed in DNS: %s", n.Name, change)
		}
	}
}

// hasStandIn reports that a hub belongs to a community of which another hub is connected.
func hasStandIn(d p2p.Diagnosis, hub peer.ID) bool {
	return slices.ContainsFunc(d.Names, func(n p2p.NameState) bool {
		hubs := peer.AddrInfosToIDs(n.Hubs)
		return slices.Contains(hubs, hub) && count(d.Peers, func(p p2p.PeerInfo) bool { return p.Connected && slices.Contains(hubs, p.ID) }) > 0
	})
}
