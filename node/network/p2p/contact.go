package p2p

import (
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// userAgent matches what a Karasu node calls itself, and captures its release.
var userAgent = lazyregexp.New(`^karasu/([ -~]{1,64})$`)

// Contact is the last contact with a peer. It is the zero value if none is remembered.
type Contact struct {
	At time.Time
	// Release is the peer's own claim, and may be empty.
	Release string
}

// LastContact returns when a peer was last connected, and which release it ran.
func (n *Network) LastContact(id peer.ID) Contact {
	if n.inside(id) {
		return Contact{At: time.Now(), Release: n.releaseOf(id)}
	}
	return n.good.contact(id)
}

func (n *Network) releaseOf(id peer.ID) string {
	stored, _ := n.host.Peerstore().Get(id, "AgentVersion") // it is missing until the peer is identified
	agent, _ := stored.(string)
	if match := userAgent.FindStringSubmatch(agent); match != nil {
		return match[1]
	}
	return ""
}
