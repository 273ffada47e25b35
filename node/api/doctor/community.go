package doctor

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// expiryNotice is how long before a study's expiry a hub is warned.
const expiryNotice = 30 * 24 * time.Hour

// position reports what is unusual about the networks that the home is in.
func (c *checks) position(p p2p.Position) {
	const name = "networks"
	switch {
	case p.Unjoined != "":
		c.warn(name, report.JoinAdvice(p.Unjoined), "%s", report.UnjoinedNotice)
	case len(p.Unasked) > 0:
		c.warn(name, "to accept that, join it with karasu join; otherwise run karasu leave",
			"a peer that you have joined forwards your records to %s, which you have not joined", some(p.Unasked))
	case p.Several:
		c.ok(name, "this home is in several networks, and sends each only its own records")
	case !p.Forwards:
		c.ok(name, "this home has records from an earlier network, so it sends only its own")
	}
}

// departure reports an unfinished one, and the retraction of everything that a killed one of release 0.9.0 left behind.
func (c *checks) departure(d Daemon) {
	if d.UnfinishedDeparture != "" {
		c.warn("departure", "if this remains, free some disk space and restart the daemon", "%s", d.UnfinishedDeparture)
	}
	if d.Config.HasJoined() && slices.Contains(d.RetractedTopics, "*/*/*") {
		c.warn("retractions", "if you did not mean that, run: karasu share retract --topic '*/*/*' --undo", "all topics are retracted, so this home publishes nothing")
	}
}

// expiry warns of the studies of other organisations that will soon be lost. A running author renews a record
// halfway, so one in its last quarter has an absent author.
func (c *checks) expiry(records []commons.Held, now time.Time) {
	type study struct {
		author    peer.ID
		pseudonym string
	}
	studies, authors := make(map[study]bool), make(map[string]bool)
	first := now.Add(expiryNotice)
	for _, h := range records {
		isStudy := h.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY || h.Kind == karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL
		soon := h.NotAfter.Sub(now) < min(expiryNotice, h.NotAfter.Sub(h.Created)/4)
		if !isStudy || !soon || h.Own || h.State != commons.Counts {
			continue
		}
		pseudonym, _, _ := strings.Cut(h.Key, "/")
		studies[study{h.Author, pseudonym}] = true
		authors[cmp.Or(h.Organisation, h.Author.String())] = true
		if h.NotAfter.Before(first) {
			first = h.NotAfter
		}
	}
	if len(studies) > 0 {
		c.warn("expiry", "ask the authors to set lasting = true under [share] in config.toml, and to run their daemons once",
			"%s of %s will expire, the first on %s", english.Plural(len(studies), "summary", "summaries"), some(slices.Sorted(maps.Keys(authors))), first.Format(time.DateOnly))
	}
}

// countPeerBeyondLimit gives a peer to the topics that lack gossip peers only because a node gossips in a limited number
// of topics. A peer that stores them exchanges their records by reconciliation.
func countPeerBeyondLimit(topicPeers map[string]int, d Daemon) {
	storesAll := func(p p2p.PeerInfo) bool { return p.Connected && d.Exchange.StoresAll(p.ID) }
	gossips := topicPeers[commons.ControlTopic().String()] > 0
	topics := max(len(d.Stored), len(d.Exchange.Known())) // a member may store only a few of the hub's
	if topics > exchange.DefaultMaxTopics && gossips && slices.ContainsFunc(d.Network.Peers(), storesAll) {
		for topic, peers := range topicPeers {
			topicPeers[topic] = max(peers, 1)
		}
	}
}
