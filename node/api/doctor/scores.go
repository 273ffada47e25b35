package doctor

import (
	"fmt"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/node/network/p2p"
)

// scores explains the lowest gossip score, if any is negative.
func (c *checks) scores(peers []p2p.PeerInfo) {
	var lowest p2p.PeerInfo
	negative := 0
	for _, p := range peers {
		if p.Score < 0 {
			negative++
		}
		if p.Score < lowest.Score {
			lowest = p
		}
	}
	if negative == 0 {
		return
	}
	finding := fmt.Sprintf("%s has a gossip score of %.1f: %s", lowest.ID, lowest.Score, lowest.ScoreReason)
	if negative > 1 {
		finding += "; " + english.Plural(negative-1, "other peer has", "other peers have") + " a negative score"
	}
	c.warn("scores", "karasu peers shows what was rejected; scores recover within an hour once the cause has gone", "%s", finding)
}
