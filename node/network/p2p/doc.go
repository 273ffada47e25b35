// Package p2p provides a node's libp2p host, peer discovery, access control and
// gossip layer (GossipSub). It only transports bytes; package exchange
// interprets them as records.
//
// A [Network] finds peers in four independent ways: configured addresses, peers
// remembered from earlier starts, multicast DNS on the local network, and a
// rendezvous in Karasu's own Kademlia DHT.
//
// However a peer was found, the two nodes first greet each other, and exchange
// records only if they are in the same network; see docs/design/community.md.
//
// An allowlist or a circle closes the network. The node then dials only members,
// and denies other peers' connections as soon as the handshake reveals their
// identity.
//
// The package cannot access private runs, because it imports nothing from the
// store.
//
// # Terms
//
//   - A hub is a node that all others can dial and use as a relay. Any other node
//     is a leaf.
//   - A community name is a DNS name whose dnsaddr TXT records list hubs.
//   - A member is a peer that both the allowlist and the circle permit.
//   - A guest is a non-member with an invitation. It may connect only to ask to
//     join the circle.
//   - An advert is a DHT provider record, with which a node lists itself under a
//     topic or under the rendezvous name that all nodes share.
//
// # Departures from the defaults of libp2p
//
//   - All networks share the DHT prefix and topic names, so that older members stay connected. Package boundary
//     separates them.
//   - A hub allows 24 relayed connections per peer, without a data limit, since gossip ignores limited connections.
//   - A public hub dials private addresses only for configured peers and local neighbours. No node remembers the
//     private addresses of a peer on the internet, or routes DHT queries to a peer that has no others.
//   - Remembered peers expire 30 days after the last contact. Of a peer's addresses, the one that worked is kept
//     first.
//   - Adverts are renewed hourly instead of every 22 hours, because a hub loses them when it restarts. A node that is
//     looking for peers renews its general advert with each search.
//   - The pause between lookups of a topic doubles from two minutes to an hour, since a small community never has
//     enough peers.
//   - Gossip protects its peers from being trimmed, so the limit on connections that binds is the hard one: 256, or
//     2,048 at a hub.
//   - Most topics have little traffic, so silence and restarts cost a peer no score. Only the greylist and floods
//     of requests to join a mesh do.
//
// A clock that is an hour ahead makes relay reservations look expired, and karasu doctor then names the clock.
package p2p
