// Package boundary decides with which peers a home exchanges records, and whether it may pass on the records
// of others. It opens no connection; package p2p asks it. docs/design/community.md has an overview.
//
// A network is described by identifiers: community names, peer ids and the result of [Circle].
//
// A node's identifiers are those in network.bootstrap and network.relays, and the hubs that DNS lists for its
// names. It also inherits what each bootstrap peer had joined when they first met. A home that joined one hub by
// its address thus inherits the community's name, and the other hubs accept it too. What that hub joins later is
// not inherited, and karasu doctor warns of it. Gossip, reconciliation and the DHT all wait for this check.
//
// A record does not name its network, so a home with records of several networks forwards none, unless it is a hub.
// Whatever it joins later is another network, unless it shares an identifier with an earlier one. So is the time
// before its first join, if that left it with members or with others' records. Two communities are always
// separate, and so is one that was removed from config.toml by hand. The members of a hub that has left a network
// still have its records, and count it as a second network.
package boundary

import (
	"slices"
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// MaxIdentifiers limits each list in a Hello. It allows 15 communities with 16 hubs each.
const MaxIdentifiers = 256

const circlePrefix = "circle:"

// Circle returns the identifier of a circle.
func Circle(name string) string { return circlePrefix + name }

// IsCircle reports whether an identifier is that of a circle.
func IsCircle(identifier string) bool { return strings.HasPrefix(identifier, circlePrefix) }

// Network holds the identifiers of one network.
type Network []string

// Overlaps reports whether two networks share an identifier.
func (n Network) Overlaps(other Network) bool {
	return slices.ContainsFunc(n, func(id string) bool { return slices.Contains(other, id) })
}

// merge unites the networks that overlap, directly or through others.
func merge(networks []Network) []Network {
	var separate []Network
	for _, n := range networks {
		var others []Network
		for _, earlier := range separate {
			if earlier.Overlaps(n) {
				n = slices.Concat(n, earlier)
			} else {
				others = append(others, earlier)
			}
		}
		separate = slices.Concat(others, []Network{n})
	}
	return separate
}

// Settings are the facts about a node that its configuration and DNS determine.
type Settings struct {
	// Self is the node's peer id.
	Self string
	Hub  bool
	// Closed reports that a circle or an allowlist decides who may connect.
	Closed bool
	// Joined has the identifiers of everything that the node has joined.
	Joined Network
}

// Position is a node's place among the networks at one moment. [Memory.Position] computes it.
type Position struct {
	Settings
	// Several reports that the node has joined networks that are separate from each other.
	Several bool
	// Forwards reports whether the node may pass on the records of other organisations.
	Forwards bool
	// Beyond has the networks to which the node's hubs and bootstrap peers forward, and that it does not inherit.
	Beyond Network
	// Former has the networks that the node's records used to reach, and no longer do.
	Former Network

	// inherited has what the node's bootstrap peers have joined.
	inherited Network
	// left has the networks that the home has left and not joined again.
	left Network
	// removed has the hubs that were taken out of the configuration by hand.
	removed Network
	// hasMembers reports that other homes have joined this one.
	hasMembers bool
	// separates reports that the node has joined a network after another, which its members must not inherit.
	separates bool
}

// Indirect returns everything that gets the node's records through a peer that it has joined.
func (p Position) Indirect() Network { return slices.Concat(p.inherited, p.Beyond) }

// HasLeft reports whether the home has left a network that it has not joined again.
func (p Position) HasLeft() bool { return len(p.left) > 0 }

// Withdrawn reports that the home has left a network and has neither another nor members, so that it exchanges with nobody.
func (p Position) Withdrawn() bool {
	return p.HasLeft() && len(p.Joined) == 0 && !p.Closed && !p.hasMembers
}

// Alone reports that the node has neither joined nor founded a network. Only a peer that names it can exchange with it.
func (p Position) Alone() bool { return len(p.Joined) == 0 && !p.Hub && !p.Closed && !p.HasLeft() }

// Hello describes the node to a peer.
func (p Position) Hello() *karasuv1.Hello {
	return &karasuv1.Hello{
		Joined:    p.Joined[:min(len(p.Joined), MaxIdentifiers)],
		Inherited: p.inherited[:min(len(p.inherited), MaxIdentifiers)],
		Hub:       p.Hub, Several: p.Several || p.separates, Chosen: p.Closed, HasLeft: p.HasLeft(),
	}
}

// Peer is the other end of a connection.
type Peer struct {
	ID  string
	Hub bool
	// Hello is nil if the peer does not know the greeting. It could then carry records between networks, and is refused.
	Hello *karasuv1.Hello
	// Chosen reports that a program told this node to connect to the peer.
	Chosen bool
	// Earlier reports that this node exchanged with the peer before its upgrade from release 0.8.0 or an earlier one.
	Earlier bool
}

func (p Peer) network() Network {
	return slices.Concat([]string{p.ID}, p.Hello.GetJoined(), p.Hello.GetInherited())
}

// forwardsTo returns what the peer has joined, unless it keeps its networks apart. A circle is joined by
// invitation, never through a member's address.
func (p Peer) forwardsTo() Network {
	if p.Hello.GetSeveral() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.Hello.GetJoined()), IsCircle)
}

// Accepts reports whether the node exchanges records with a peer. That always needs a choice by one of the two owners:
// how the nodes have found each other, such as on a local network, makes no difference. Both nodes must accept, and each
// applies the first of these rules that matches:
//
//  1. A peer that a circle or an allowlist has admitted is accepted.
//  2. A home that has left a network, has joined none since, and that nobody has joined refuses everyone.
//  3. A peer that this node has joined, itself or through a network, is accepted.
//  4. A peer in a network that this home has left is refused if it could carry records there.
//  5. Any other peer is accepted only if it has joined this node.
func (p Position) Accepts(peer Peer) bool {
	theirs := peer.network()
	switch {
	case peer.Hello == nil, peer.Hello.GetRefused():
		return false
	case p.Closed, peer.Chosen:
		return true
	case p.Withdrawn():
		return false
	case theirs.Overlaps(p.Joined), theirs.Overlaps(p.inherited), p.staysLinkedTo(peer):
		return true
	case theirs.Overlaps(without(p.left, Network{p.Self})):
		// A member that is also in that network is harmless if it carries nothing between them.
		return peer.Hello.GetSeveral() && slices.Contains(peer.Hello.GetJoined(), p.Self)
	}
	return slices.Contains(theirs, p.Self) || peer.Hello.GetChosen()
}

// staysLinkedTo reports that two hubs formed one community before the upgrade. They may have met only through
// a member, and the upgrade must not split them.
func (p Position) staysLinkedTo(peer Peer) bool {
	wereLinked := p.Hub && peer.Hub && peer.Earlier
	return wereLinked && !p.separatedFrom(peer)
}

// separatedFrom reports that a peer may belong to a network that this home has left or removed from its configuration.
func (p Position) separatedFrom(peer Peer) bool {
	return p.HasLeft() || slices.Contains(p.removed, peer.ID)
}
