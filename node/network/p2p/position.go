package p2p

import (
	"context"
	"fmt"
	"slices"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/karasu-project/karasu/node/network/boundary"
)

// Position describes a node's place among the networks.
type Position struct {
	// Joined lists the community names, the ids of the configured peers, and the circle.
	Joined []string
	// Several reports that the node is in networks that are separate from each other.
	Several bool
	// Forwards reports whether the node passes on the records of other organisations.
	Forwards bool
	// Withdrawn reports that the home has left its network, and exchanges with nobody.
	Withdrawn bool
	// Alone reports that the home has neither joined nor founded a network.
	Alone bool
	// Unjoined is the name or address of a network that the home used to reach without having joined it.
	Unjoined string
	// Indirect has the community names, or else the peer ids, that get the node's records only through a peer that it
	// has joined. Unasked is the same for what such a peer has joined later, or beside the node's community.
	Indirect, Unasked []string
	// Former is the same for what the node's records used to reach, and no longer do.
	Former []string
}

// Position returns the node's current place among the networks.
func (n *Network) Position() Position {
	p := n.position()
	out := Position{Joined: n.settings.joined(), Several: p.Several, Forwards: p.Forwards, Withdrawn: p.Withdrawn(), Alone: p.Alone()}
	out.Former = NamesAmong(p.Former)
	if !p.Closed {
		out.Indirect, out.Unasked = NamesAmong(p.Indirect()), NamesAmong(p.Beyond)
	}
	if p.Alone() {
		out.Unjoined = n.memory.Unjoined()
	}
	return out
}

// NamesAmong returns the community names among some identifiers, or else the peer ids, since those beside
// a name are usually its hubs. The result is sorted, and safe to print.
func NamesAmong(identifiers []string) []string {
	var names, ids []string
	for _, identifier := range identifiers {
		if name, isName := ParseName(identifier); isName {
			names = append(names, name)
		} else if id, err := peer.Decode(identifier); err == nil {
			ids = append(ids, id.String())
		}
	}
	if len(names) == 0 {
		names = ids
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// NoteAuthors names the other organisations of which the node has records, before it starts. Their records are then
// kept from any network that it has joined since its last start. That holds even after an error, until the node stops.
func (n *Network) NoteAuthors(authors []peer.ID) error {
	ids := make([]string, len(authors))
	for i, author := range authors {
		ids[i] = author.String()
	}
	return n.memory.NoteStart(n.position().Settings, n.settings.joined(), ids)
}

// Separate divides some identifiers of the configuration into the networks that are known to be separate.
func (n *Network) Separate(configured []string) (networks [][]string) {
	for _, network := range n.memory.Separate(configured) {
		networks = append(networks, network)
	}
	return networks
}

// Members returns the ids of the homes that are known to have joined this node.
func (n *Network) Members() []string { return n.memory.Members() }

// Forwards returns [Position.Forwards].
func (n *Network) Forwards() bool { return n.position().Forwards }

// KeepApartBy must precede Start. While the node does not forward, hide is called before each peer is admitted, since
// that peer may be the first of a second network. It must be safe for concurrent use.
func (n *Network) KeepApartBy(hide func()) { n.keepApart = hide }

func (n *Network) position() boundary.Position {
	joined := n.settings.joined()
	for _, state := range n.names.all() {
		joined = append(joined, identifiersOf(state.Hubs)...)
	}
	return n.memory.Position(boundary.Settings{Self: n.self.String(), Hub: n.settings.Role == Hub, Closed: n.isClosed(), Joined: joined})
}

// isClosed reports that a circle or an allowlist decides who may connect.
func (n *Network) isClosed() bool { return n.settings.Circle != "" || len(*n.gater.allow.Load()) > 0 }

// joined returns the identifiers that the configuration states.
func (s settings) joined() []string {
	joined := slices.Concat(s.names, identifiersOf(s.bootstrap), identifiersOf(s.relays))
	if s.Circle != "" {
		joined = append(joined, boundary.Circle(s.Circle))
	}
	return joined
}

func identifiersOf(peers []peer.AddrInfo) []string {
	out := make([]string, len(peers))
	for i, p := range peers {
		out[i] = p.ID.String()
	}
	return out
}

func hasPeer(peers []peer.AddrInfo, id peer.ID) bool {
	return slices.ContainsFunc(peers, func(p peer.AddrInfo) bool { return p.ID == id })
}

// noteSource saves from which networks records can arrive, before an accepted peer sends any.
func (n *Network) noteSource(id peer.ID, other boundary.Peer, position boundary.Position) error {
	for _, state := range n.names.all() {
		if err := n.memory.NoteCommunity(state.Name, identifiersOf(state.Hubs)); err != nil {
			return err
		}
	}
	if err := n.memory.NoteMember(other, position.Settings); err != nil {
		return err
	}
	switch {
	case n.isConfigured(id):
		return n.noteConfigured(other, position)
	case n.HasJoined(id):
		return n.memory.NoteListed(other)
	}
	return nil
}

func (n *Network) isConfigured(id peer.ID) bool {
	return hasPeer(n.settings.bootstrap, id) || n.isRelay(id)
}

// HasJoined reports whether the configuration names a peer, by its address or by its community's name.
func (n *Network) HasJoined(id peer.ID) bool { return n.isRelay(id) || hasPeer(n.bootstrapPeers(), id) }

// noteConfigured follows a configured peer out of the networks that it has left. The other connections may
// lead there, so they are closed, and get a new decision when they return.
func (n *Network) noteConfigured(other boundary.Peer, before boundary.Position) error {
	if err := n.memory.NoteConfigured(other); err != nil {
		return err
	}
	now := n.position()
	if len(now.Beyond) > len(before.Beyond) && !now.Closed {
		n.logger.Warn("a configured peer now also forwards this home's records to other networks", "peer", other.ID, "networks", NamesAmong(now.Beyond))
	}
	isLost := func(id string) bool { return !slices.Contains(now.Indirect(), id) }
	if now.Closed || !slices.ContainsFunc(before.Indirect(), isLost) {
		return nil
	}
	for _, id := range n.host.Network().Peers() {
		if !n.HasJoined(id) {
			_ = n.host.Network().ClosePeer(id) // an error means that it is closed already
		}
	}
	return nil
}

// noteOutsider forgets a refused peer. If a home that has joined nothing used to exchange with it, the home
// remembers how to join the peer's network instead.
func (n *Network) noteOutsider(c network.Conn, other boundary.Peer, position boundary.Position) {
	// A hub that has left a network refuses its members for as long as they inherit that.
	if n.isConfigured(c.RemotePeer()) && n.memory.HasMet(other.ID) {
		if err := n.noteConfigured(other, position); err != nil {
			n.logger.Warn("cannot save the home's networks", "error", err)
		}
	}
	wasKnown := n.good.forget(c.RemotePeer())
	neverJoined := position.Alone() && position.Forwards
	inNetwork := other.Hub || len(other.Hello.GetJoined()) > 0
	if !wasKnown || !neverJoined || !inNetwork {
		return
	}
	if err := n.memory.SetUnjoined(n.joinTarget(c.RemotePeer(), other, n.memory.Unjoined())); err != nil {
		n.logger.Warn("cannot save the home's networks", "error", err)
	}
}

// joinTarget returns the best argument for joining a peer's network, given the best so far. A community's
// name is better than a hub's address, which is better than a member's.
func (n *Network) joinTarget(id peer.ID, other boundary.Peer, best string) string {
	for _, identifier := range slices.Concat([]string{best}, other.Hello.GetJoined(), other.Hello.GetInherited()) {
		if name, isName := ParseName(identifier); isName {
			return name
		}
	}
	addrs := slices.DeleteFunc(n.usableAddrs(id), isCircuit)
	if len(addrs) == 0 || best != "" && !other.Hub {
		return best
	}
	return fmt.Sprintf("%s/p2p/%s", addrs[0], id)
}

// admitToDHT is the check for the DHT's streams. A node in several networks stays out of the DHT, where it
// would introduce older nodes of those networks to each other.
func (n *Network) admitToDHT(ctx context.Context, c network.Conn) error {
	if err := n.awaitAdmission(ctx, c); err != nil {
		return err
	}
	if n.position().Several {
		return ErrOtherNetwork
	}
	return nil
}

// advertisedCircuits returns the relayed addresses that peers may learn. They name this node's hubs, so an
// older node of another network that knows this node would connect to those hubs.
func (n *Network) advertisedCircuits() []ma.Multiaddr {
	p := n.position()
	if !p.Closed && (p.Several || p.HasLeft()) {
		return nil
	}
	return n.reserved.circuits()
}
