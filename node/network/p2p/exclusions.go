package p2p

import (
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// MaxExclusions limits those that a hub announces, so that its greeting stays within what every release reads.
const MaxExclusions = 128

// exclusions carries a hub's exclusions to its members. They travel in the greeting, and so cost no idle traffic.
type exclusions struct {
	// announced and follow are as in [Network.ShareExclusions], or nil.
	announced func() []*karasuv1.HubExclusion
	follow    func(hub peer.ID, greeting *karasuv1.Hello) error
	// asking is held from a repeated greeting until its list is applied, so that the latest list wins.
	asking sync.Mutex
}

// ShareExclusions must precede Start. announced returns what this node tells its peers, and follow gets the greeting
// of each hub that it has joined. Both must be safe for concurrent use.
func (n *Network) ShareExclusions(announced func() []*karasuv1.HubExclusion, follow func(hub peer.ID, greeting *karasuv1.Hello) error) {
	n.exclusions.announced, n.exclusions.follow = announced, follow
}

// AnnounceExclusions makes the connected members fetch this hub's exclusions again. It does not wait for them.
func (n *Network) AnnounceExclusions() {
	for _, c := range n.host.Network().Conns() {
		request := n.hello(c.RemotePeer())
		request.ExclusionsChanged = true
		go func() { _, _ = n.greet(c, request) }() // after a failure, the peer learns them when it reconnects
	}
}

// followExclusions applies those in a peer's response, if the peer is one of this node's own hubs.
func (n *Network) followExclusions(id peer.ID, response *karasuv1.Hello) {
	isOwnHub := response.GetHub() && !response.GetRefused() && n.HasJoined(id)
	if !isOwnHub || n.exclusions.follow == nil || n.ctx.Err() != nil {
		return
	}
	if err := n.exclusions.follow(id, response); err != nil {
		n.logger.Warn("cannot apply a hub's exclusions", "peer", id, "error", err)
	}
}

func (n *Network) refreshExclusions(c network.Conn) {
	if !n.HasJoined(c.RemotePeer()) || n.awaitAdmission(n.ctx, c) != nil {
		return
	}
	n.exclusions.asking.Lock()
	defer n.exclusions.asking.Unlock()
	if response, err := n.askHello(c); err == nil {
		n.followExclusions(c.RemotePeer(), response)
	}
}
