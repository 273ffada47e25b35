// Package p2p provides a node's libp2p host, peer discovery, access control and
// gossip layer. It transports bytes and knows nothing about records, which
// package exchange interprets.
//
// A [Network] finds peers in four independent ways: configured addresses, peers
// remembered from earlier starts, multicast DNS on the local network, and a
// rendezvous in Karasu's own Kademlia DHT. With an allowlist the network is a
// consortium: other peers are not dialled, and their inbound connections are
// denied once the handshake reveals their key.
//
// The package cannot access private runs, because it imports nothing from the
// store.
package p2p
