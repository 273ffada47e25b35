package p2p

import (
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/karasu-project/karasu/node/base/statefile"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxAddressBytes limits an address that a peer reports for a hub. It allows the longest host name.
const maxAddressBytes = 320

// circleHubs holds the addresses of a circle's hubs, and saves them in a file. Unlike remembered peers, they
// do not expire. It is safe for concurrent use.
type circleHubs struct {
	path string

	mu sync.Mutex
	// hubs has the most recently changed hub first. The slice is replaced, never modified.
	hubs []peer.AddrInfo
	// met holds the hubs to which this node has been connected since it started.
	met sync.Map
}

func (h *circleHubs) load(path string) error {
	h.path = path
	return statefile.ReadJSON(path, &h.hubs)
}

func (h *circleHubs) all() []peer.AddrInfo {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hubs
}

// add puts a hub's addresses before those that are known. A wrong report thus does not replace a working address.
func (h *circleHubs) add(hub peer.AddrInfo) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var known []ma.Multiaddr
	var others []peer.AddrInfo
	for _, earlier := range h.hubs {
		if earlier.ID == hub.ID {
			known = earlier.Addrs
		} else {
			others = append(others, earlier)
		}
	}
	reported := hub.Addrs[:min(len(hub.Addrs), maxHubAddresses/2)]
	fresh := slices.DeleteFunc(slices.Clone(reported), func(a ma.Multiaddr) bool { return slices.ContainsFunc(known, a.Equal) })
	if len(fresh) == 0 {
		return nil
	}
	addrs := slices.Concat(fresh, known)
	hub.Addrs = addrs[:min(len(addrs), maxHubAddresses)]
	h.hubs = slices.Concat([]peer.AddrInfo{hub}, others[:min(len(others), maxHubs-1)])
	if h.path == "" {
		return nil
	}
	return statefile.WriteJSON(h.path, h.hubs)
}

// noteCircleHub saves the addresses of a connected peer if it is a hub of the circle. When this node meets a
// hub for the first time, it tells its other peers.
//
//nolint:contextcheck,nolintlint // the greetings end with the network, whoever calls
func (n *Network) noteCircleHub(id peer.ID) {
	if n.settings.Circle == "" || !n.isHub(id) {
		return
	}
	n.addCircleHub(peer.AddrInfo{ID: id, Addrs: slices.DeleteFunc(n.usableAddrs(id), isCircuit)})
	if _, met := n.circleHubs.met.LoadOrStore(id, true); met {
		return
	}
	for _, c := range n.host.Network().Conns() {
		if c.RemotePeer() != id {
			go func() { _, _ = n.askHello(c) }() // after a failure, the peer learns it when it reconnects
		}
	}
}

func (n *Network) addCircleHub(hub peer.AddrInfo) {
	if n.ctx.Err() != nil {
		return // the node has stopped, and no longer owns the home
	}
	if err := n.circleHubs.add(hub); err != nil {
		n.logger.Warn("cannot save the circle's hubs", "error", err)
	}
}

// connectedHubAddresses returns the hub_addresses of a Hello.
func (n *Network) connectedHubAddresses() (out [][]byte) {
	for _, hub := range n.circleHubs.all() {
		addrs, err := peer.AddrInfoToP2pAddrs(&hub)
		if err != nil || n.host.Network().Connectedness(hub.ID) != network.Connected {
			continue
		}
		for _, a := range addrs {
			out = append(out, a.Bytes())
		}
	}
	return out
}

// learnHubs saves the hubs that a member of the circle reports. Whether they are members is checked when
// they are dialled, because a newcomer has no membership list yet.
func (n *Network) learnHubs(hello *karasuv1.Hello) {
	if n.settings.Circle == "" {
		return
	}
	var addrs []ma.Multiaddr
	for _, raw := range hello.GetHubAddresses() {
		if a, err := ma.NewMultiaddrBytes(raw); err == nil && len(raw) <= maxAddressBytes {
			addrs = append(addrs, a)
		}
	}
	for _, hub := range hubsAmong(addrs) {
		if hub.ID != n.self && !n.inside(hub.ID) {
			n.addCircleHub(hub)
		}
	}
}
