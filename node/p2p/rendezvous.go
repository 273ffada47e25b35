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
	// maxFound bounds how many peers of one lookup are dialled.
	maxFound = 64
	// lookupTimeout bounds one advertisement or lookup.
	lookupTimeout = time.Minute
	// firstLookup is the delay between Start and the first DHT lookup. It lets
	// the bootstrap peers connect, since a lookup with an empty routing table
	// finds nothing.
	firstLookup = 2 * time.Second
	// topicCheck is how often newly joined topics are looked up, so that they
	// need not wait for the next round.
	topicCheck = 5 * time.Second
	// topicsPerRound limits the topics that one round advertises, and those that
	// it looks up. Each costs tens of messages, and 256 topics are covered within
	// an hour.
	topicsPerRound = 8
	// advertiseAgain is how often a topic is advertised again. Adverts last for
	// hours, but the nodes that store them may leave.
	advertiseAgain = time.Hour
)

// meeting is a node's rendezvous state. All nodes advertise one common name,
// and the members of a topic also advertise the topic's name. It is used by one
// goroutine.
type meeting struct {
	n    *Network
	disc *routing.RoutingDiscovery
	// advertised and sought hold when each topic was last advertised and looked
	// up.
	advertised, sought map[string]time.Time
	// strangers were found but are not members, perhaps only until the next list arrives.
	strangers map[peer.ID]peer.AddrInfo
}

// rendezvousLoop advertises the node in the DHT and dials the other advertised
// nodes.
func (n *Network) rendezvousLoop() {
	m := &meeting{
		n: n, disc: routing.NewRoutingDiscovery(n.dht),
		advertised: make(map[string]time.Time), sought: make(map[string]time.Time), strangers: make(map[peer.ID]peer.AddrInfo),
	}
	for open := n.sleep(firstLookup); open; {
		if n.dht.RoutingTable().Size() == 0 { // a round would find nobody and delay the next
			open = n.sleep(firstLookup)
			continue
		}
		clear(m.strangers)
		m.everybody()
		end := time.Now().Add(jitter(n.settings.DiscoveryInterval))
		for open && time.Now().Before(end) {
			m.newMembers()
			m.topics(time.Now())
			open = n.sleep(min(topicCheck, time.Until(end)))
		}
	}
}

// newMembers dials the strangers of this round that have become members.
func (m *meeting) newMembers() {
	for id, info := range m.strangers {
		if m.n.gater.allowed(id) {
			delete(m.strangers, id)
			_ = m.n.dial(info) // the next round tries again
		}
	}
}

// everybody advertises and looks up the name that all nodes share.
func (m *meeting) everybody() {
	// Adverts last for hours, but repeating them each round is cheap and replaces
	// those stored on nodes that have left.
	m.advertise(m.n.settings.Rendezvous)
	m.find(m.n.settings.Rendezvous, maxFound, func() bool {
		return len(m.n.host.Network().Peers()) < m.n.settings.Limits.ConnectionsLow
	})
}

// topics advertises the joined topics and looks up peers for those with too
// few. Topics with the fewest connected peers come first, then those that have
// waited longest.
func (m *meeting) topics(now time.Time) {
	joined := slices.DeleteFunc(m.n.gossip.GetTopics(), func(t string) bool { return !strings.HasPrefix(t, topicPrefix) })
	slices.Sort(joined)
	for _, known := range []map[string]time.Time{m.advertised, m.sought} {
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
		return peers[t] >= meshDegreeLow || now.Sub(m.sought[t]) < m.n.settings.DiscoveryInterval
	})
	slices.SortStableFunc(lacking, func(a, b string) int {
		return cmp.Or(cmp.Compare(peers[a], peers[b]), m.sought[a].Compare(m.sought[b]))
	})
	for _, t := range lacking[:min(len(lacking), topicsPerRound)] {
		m.sought[t] = now
		wanted := meshDegree - peers[t]
		m.find(t, wanted, func() bool {
			return len(m.n.host.Network().Peers()) < m.n.settings.Limits.ConnectionsHigh
		})
	}
}

func (m *meeting) advertise(name string) bool {
	ctx, cancel := context.WithTimeout(m.n.ctx, lookupTimeout)
	defer cancel()
	if _, err := m.disc.Advertise(ctx, name); err != nil {
		m.n.logger.Debug("rendezvous: advertising failed", "name", name, "error", err)
		return false
	}
	return true
}

// find dials peers that advertised a name, up to the given number and only
// while more returns true.
func (m *meeting) find(name string, most int, more func() bool) {
	ctx, cancel := context.WithTimeout(m.n.ctx, lookupTimeout)
	defer cancel()
	peers, err := m.disc.FindPeers(ctx, name)
	if err != nil {
		m.n.logger.Debug("rendezvous: lookup failed", "name", name, "error", err)
		return
	}
	dialled := 0
	for info := range peers {
		if info.ID == m.n.host.ID() || len(info.Addrs) == 0 || dialled >= most ||
			m.n.host.Network().Connectedness(info.ID) == network.Connected {
			continue
		}
		m.n.host.Peerstore().AddAddrs(info.ID, info.Addrs, peerstore.TempAddrTTL)
		if more() {
			dialled++
			// After other errors, the next round tries again.
			if errors.Is(m.n.dial(info), ErrNotAllowed) && len(m.strangers) < maxFound {
				m.strangers[info.ID] = info
			}
		}
	}
}
