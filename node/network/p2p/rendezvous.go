package p2p

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/p2p/discovery/routing"
)

const (
	// maxFound limits how many peers are dialled after one DHT lookup.
	maxFound = 64
	// lookupTimeout bounds one advertisement or lookup.
	lookupTimeout = time.Minute
	// firstLookup is the delay between Start and the first DHT lookup. It lets
	// the bootstrap peers connect, since a lookup with an empty routing table
	// finds nothing.
	firstLookup = 2 * time.Second
	// topicCheck is how often the node checks whether a joined topic needs to be advertised or looked up
	// in the DHT. It is much shorter than the discovery interval, so that a newly joined topic finds peers
	// quickly.
	topicCheck = 5 * time.Second
	// topicsPerRound limits how many topics one call of findTopicPeers advertises, and how many it looks
	// up, because each DHT operation costs tens of messages. The limit is still high enough to advertise
	// 256 topics within an hour.
	topicsPerRound = 8
	// advertiseAgain is how often a topic is advertised again in the DHT. Provider records last much
	// longer, but the nodes that store them may go offline.
	advertiseAgain = time.Hour
)

// dhtDiscovery holds the state of peer discovery through the DHT, and is used by only one goroutine. Every
// node advertises itself under one shared rendezvous name, and, unless it is served, under the name of
// each topic that it has joined.
type dhtDiscovery struct {
	n    *Network
	disc *routing.RoutingDiscovery
	// advertised holds when each topic was last advertised.
	advertised map[string]time.Time
	// lookedUp holds when each topic was last looked up.
	lookedUp map[string]time.Time
	// firstLookedUp holds when the search for each topic's peers began.
	firstLookedUp map[string]time.Time
	// listed is when the node was last advertised under the rendezvous name.
	listed time.Time
	// strangers holds discovered peers that were not dialled because they are not members. They may become
	// members when the next membership list arrives.
	strangers map[peer.ID]peer.AddrInfo
}

func newDHTDiscovery(n *Network) *dhtDiscovery {
	return &dhtDiscovery{
		n: n, disc: routing.NewRoutingDiscovery(n.dht), strangers: make(map[peer.ID]peer.AddrInfo),
		advertised: make(map[string]time.Time), lookedUp: make(map[string]time.Time), firstLookedUp: make(map[string]time.Time),
	}
}

// rendezvousLoop advertises the node in the DHT and dials the other advertised
// nodes.
func (n *Network) rendezvousLoop() {
	m := newDHTDiscovery(n)
	for open := n.sleep(firstLookup); open; {
		if n.dht.RoutingTable().Size() == 0 { // a lookup would find nobody, so check again shortly
			open = n.sleep(firstLookup)
			continue
		}
		clear(m.strangers)
		served := n.Served()
		m.findAnyPeers()
		end := time.Now().Add(jitter(n.settings.DiscoveryInterval))
		for open && time.Now().Before(end) && n.Served() == served {
			m.dialNewMembers()
			m.findTopicPeers(time.Now())
			open = n.sleep(min(topicCheck, time.Until(end)))
		}
	}
}

// dialNewMembers dials the peers that were skipped as non-members earlier in this discovery round and have
// since become members.
func (m *dhtDiscovery) dialNewMembers() {
	for id, info := range m.strangers {
		if m.n.gater.allowed(id) {
			delete(m.strangers, id)
			_ = m.n.dial(info) // if the dial fails, the next discovery round tries again
		}
	}
}

// findAnyPeers advertises this node under the rendezvous name that all nodes share, and dials the peers
// found under that name.
func (m *dhtDiscovery) findAnyPeers() {
	if m.n.Served() { // it seeks nobody, but a member with other topics may seek it
		if time.Since(m.listed) >= advertiseAgain && m.advertise(m.n.settings.Rendezvous) {
			m.listed = time.Now()
		}
		return
	}
	// Advertise in every round, although provider records last for hours. Doing so is cheap, and replaces
	// the records that were stored on nodes that have gone offline.
	m.advertise(m.n.settings.Rendezvous)
	m.find(m.n.settings.Rendezvous, maxFound, func() bool {
		return len(m.n.host.Network().Peers()) < m.n.settings.Limits.ConnectionsLow
	})
}

// findTopicPeers advertises the joined topics in the DHT, and looks up more peers for the topics that have
// too few. Topics with the fewest connected peers are looked up first. Ties go to the topic whose last
// lookup is oldest. A served node does neither, because its hub advertises the topics and has their records.
func (m *dhtDiscovery) findTopicPeers(now time.Time) {
	if m.n.Served() {
		clear(m.firstLookedUp)
		return
	}
	joined := slices.DeleteFunc(m.n.gossip.GetTopics(), func(t string) bool { return !strings.HasPrefix(t, topicPrefix) })
	slices.Sort(joined)
	for _, known := range []map[string]time.Time{m.advertised, m.lookedUp, m.firstLookedUp} {
		for t := range known {
			if _, ok := slices.BinarySearch(joined, t); !ok {
				delete(known, t)
			}
		}
	}
	due := slices.DeleteFunc(slices.Clone(joined), func(t string) bool { return now.Sub(m.advertised[t]) < advertiseAgain })
	for _, t := range due[:min(len(due), topicsPerRound)] {
		if m.advertise(t) {
			m.advertised[t] = now
		}
	}
	peers := make(map[string]int, len(joined))
	lacking := slices.DeleteFunc(joined, func(t string) bool {
		peers[t] = len(m.n.gossip.ListPeers(t))
		return peers[t] >= meshDegreeLow || now.Sub(m.lookedUp[t]) < m.lookupPause(t)
	})
	slices.SortStableFunc(lacking, func(a, b string) int {
		return cmp.Or(cmp.Compare(peers[a], peers[b]), m.lookedUp[a].Compare(m.lookedUp[b]))
	})
	for _, t := range lacking[:min(len(lacking), topicsPerRound)] {
		m.lookedUp[t] = now
		if m.firstLookedUp[t].IsZero() {
			m.firstLookedUp[t] = now
		}
		wanted := meshDegree - peers[t]
		m.find(t, wanted, func() bool {
			return len(m.n.host.Network().Peers()) < m.n.settings.Limits.ConnectionsHigh
		})
	}
}

// lookupPause returns the time between a topic's last lookup and its next. It equals the length of the search
// so far, and so doubles, because a small community never has enough peers to end the search.
func (m *dhtDiscovery) lookupPause(topic string) time.Duration {
	var searched time.Duration
	if first, searching := m.firstLookedUp[topic]; searching {
		searched = m.lookedUp[topic].Sub(first)
	}
	return max(m.n.settings.DiscoveryInterval, min(searched, advertiseAgain))
}

func (m *dhtDiscovery) advertise(name string) bool {
	ctx, cancel := context.WithTimeout(m.n.ctx, lookupTimeout)
	defer cancel()
	if _, err := m.disc.Advertise(ctx, name); err != nil {
		m.n.logger.Debug("rendezvous: advertising failed", "name", name, "error", err)
		return false
	}
	return true
}

// find looks up a name in the DHT and dials up to maxDials of the peers that advertise it. It calls
// belowLimit before each dial, and skips the dial if that returns false.
func (m *dhtDiscovery) find(name string, maxDials int, belowLimit func() bool) {
	ctx, cancel := context.WithTimeout(m.n.ctx, lookupTimeout)
	defer cancel()
	peers, err := m.disc.FindPeers(ctx, name)
	if err != nil {
		m.n.logger.Debug("rendezvous: lookup failed", "name", name, "error", err)
		return
	}
	dialled := 0
	for info := range peers {
		dialable := info.ID != m.n.host.ID() && len(info.Addrs) > 0
		connected := m.n.host.Network().Connectedness(info.ID) == network.Connected
		if !dialable || connected || dialled >= maxDials {
			continue
		}
		m.n.host.Peerstore().AddAddrs(info.ID, info.Addrs, peerstore.TempAddrTTL)
		if belowLimit() {
			dialled++
			// Remember non-members, so that they are dialled as soon as they become members. Other failed
			// dials wait for the next discovery round.
			if errors.Is(m.n.dial(info), ErrNotAllowed) && len(m.strangers) < maxFound {
				m.strangers[info.ID] = info
			}
		}
	}
}
